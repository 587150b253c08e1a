package home

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

var (
	kind       = Objects{Name: "rules", Prefix: "rules/"}
	errRefused = errors.New("refused")
)

// server is an object store that counts its requests, and may be down.
type server struct {
	*objstoretest.Memory
	name     string
	private  bool
	down     atomic.Bool
	requests atomic.Int64
	// writeError, if it is set, is the answer to all writes.
	writeError atomic.Pointer[error]
}

func newServer(name string) *server { return &server{Memory: objstoretest.NewMemory(), name: name} }

func (s *server) Name() string { return s.name }

// client is the connection of one process to a server. Requests take some time, and fail once the process has crashed.
type client struct {
	*server
	of *process
}

func (c client) request(write bool) error {
	c.requests.Add(1)
	time.Sleep(rand.N(20 * time.Millisecond))
	if write && c.of.writesLeft.Add(-1) < 0 {
		c.of.crashed.Store(true)
	}
	if c.down.Load() || c.of.crashed.Load() {
		return errors.Join(errRefused, objstore.ErrUnavailable)
	}
	if err := c.writeError.Load(); write && err != nil {
		return *err
	}
	return nil
}

func (c client) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if err := c.request(true); err != nil {
		return err
	}
	return c.Memory.Put(ctx, key, body, opts...)
}

func (c client) Create(ctx context.Context, key string, body []byte) error {
	if err := c.request(true); err != nil {
		return err
	}
	return c.Memory.Create(ctx, key, body)
}

func (c client) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	if err := c.request(true); err != nil {
		return err
	}
	return c.Memory.Delete(ctx, key, opts...)
}

func (c client) Get(ctx context.Context, key string) ([]byte, error) {
	if err := c.request(false); err != nil {
		return nil, err
	}
	return c.Memory.Get(ctx, key)
}

func (c client) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	if err := c.request(false); err != nil {
		return err
	}
	return c.Memory.List(ctx, prefix, fn, opts...)
}

// installation is a store that runs alone, or a cluster.
type installation struct {
	t         *testing.T
	label     string
	clustered bool

	mu sync.Mutex
	// ring has the members that have not left.
	ring map[string]*process
}

func newInstallation(t *testing.T, label string, clustered bool) *installation {
	return &installation{t: t, label: label, clustered: clustered, ring: map[string]*process{}}
}

type member struct {
	*installation
	name string
	// defined are the stores that its configuration defines without using them.
	defined []*server
	// index is the store whose record points to the home, if it is set.
	index *server
	// directory is the store that the configuration calls filesystem, if it is set.
	directory *server
	// labelsInUse is the result of Config.LabelsInUse.
	labelsInUse []string
	*process
}

type process struct {
	*Home
	stop       func()
	crashed    atomic.Bool
	joined     atomic.Bool
	writesLeft atomic.Int64
}

func (in *installation) member(name string) *member {
	m := &member{installation: in, name: name}
	in.t.Cleanup(m.shutDown)
	return m
}

// open returns a process that has not started. The first store is the configured home.
func (m *member) open(stores ...*server) *process {
	p := &process{}
	p.writesLeft.Store(1 << 40)
	cfg := Config{Name: kind.Name, Items: kind, Cluster: m.label, Member: m.name}
	labels := m.labelsInUse
	cfg.LabelsInUse = func(context.Context) ([]string, error) { return labels, nil }
	if m.index != nil {
		cfg.Index = m.index.name
	}
	for _, s := range stores {
		cfg.Stores = append(cfg.Stores, Store{Bucket: objstore.Guarded(client{s, p}), Private: s.private})
	}
	defined := m.defined
	if directory := m.directory; directory != nil {
		defined = append(slices.Clip(defined), directory)
		cfg.Directories = func() map[string]objstore.Bucket {
			return map[string]objstore.Bucket{"filesystem": client{directory, p}}
		}
	}
	cfg.Open = func(name string) objstore.Bucket {
		if i := slices.IndexFunc(defined, func(s *server) bool { return s.name == name }); i >= 0 {
			return client{defined[i], p}
		}
		return nil
	}
	p.Home = New(cfg, slog.New(slog.NewTextHandler(m.t.Output(), nil)).With("member", m.name))
	return p
}

// restart runs a new process, and waits until it has settled what it can.
func (m *member) restart(stores ...*server) {
	m.shutDown()
	m.start(m.open(stores...))
	time.Sleep(time.Minute)
}

func (m *member) start(p *process) {
	m.process = p
	var c Cluster
	if m.clustered {
		c = Cluster{Joined: p.joined.Load, Ask: m.ask}
	}
	ctx, cancel := context.WithCancel(context.Background())
	Start(ctx, c, p.Home)
	m.installation.mu.Lock()
	m.ring[m.name] = p
	m.installation.mu.Unlock()
	p.joined.Store(true)
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx) })
	p.stop = func() {
		cancel()
		running.Wait()
	}
}

func (m *member) ask(_ context.Context, own View) (views []View, silent []string) {
	m.installation.mu.Lock()
	ring := maps.Clone(m.ring)
	m.installation.mu.Unlock()
	for name, p := range ring {
		switch {
		case name == own.Member:
		case p.crashed.Load() || ring[own.Member] == nil || ring[own.Member].crashed.Load():
			silent = append(silent, name)
		default:
			views = append(views, p.Answer(own))
		}
	}
	return views, silent
}

// shutDown ends the process. Unless it has crashed, the member leaves the ring.
func (m *member) shutDown() {
	if m.process == nil {
		return
	}
	m.stop()
	m.installation.mu.Lock()
	defer m.installation.mu.Unlock()
	if !m.crashed.Load() {
		delete(m.ring, m.name)
	}
	m.process = nil
}

func (m *member) kill() {
	m.crashed.Store(true)
	m.shutDown()
}

func (m *member) put(names ...string) {
	m.t.Helper()
	put(m.t, m.Home, names...)
}

func (m *member) remove(name string) {
	m.t.Helper()
	require.NoError(m.t, m.Delete(m.t.Context(), kind.Prefix+name))
}

func (m *member) requireItems(names ...string) {
	m.t.Helper()
	requireItems(m.t, m.Home, names...)
}

func (m *member) requireSettled(names ...string) {
	m.t.Helper()
	require.NoError(m.t, m.Unsettled())
	m.requireItems(names...)
}

// requireDoubt demands that the state is unsettled for a reason.
func (m *member) requireDoubt(reason string) {
	m.t.Helper()
	require.ErrorContains(m.t, m.Unsettled(), reason)
}

func (m *member) requireReadOnly() {
	m.t.Helper()
	require.ErrorContains(m.t, m.Put(m.t.Context(), kind.Prefix+"refused", nil), "the location of the state")
}

// settle runs the operator's command beside the running process.
func (m *member) settle(from string, stores ...*server) {
	m.t.Helper()
	s, err := m.open(stores...).Settle(m.t.Context(), Choice{From: strings.Fields(from)}, true)
	require.NoError(m.t, err)
	require.NotNil(m.t, s)
	time.Sleep(time.Minute)
	var names []string
	for key := range s.Items {
		names = append(names, key[len(kind.Prefix):])
	}
	m.requireSettled(names...)
}

// contents returns all objects of some stores.
func contents(t *testing.T, stores ...*server) map[string]string {
	all := map[string]string{}
	for _, s := range stores {
		for _, key := range objstoretest.Keys(t, s, "") {
			body, err := s.Get(t.Context(), key)
			require.NoError(t, err)
			all[s.name+"/"+key] = string(body)
		}
	}
	return all
}

func put(t *testing.T, b objstore.Bucket, names ...string) {
	t.Helper()
	for _, name := range names {
		require.NoError(t, b.Put(t.Context(), kind.Prefix+name, []byte(name)))
	}
}

func requireItems(t *testing.T, b objstore.Bucket, names ...string) {
	t.Helper()
	var got []string
	for _, key := range objstoretest.Keys(t, b, kind.Prefix) {
		got = append(got, key[len(kind.Prefix):])
	}
	require.ElementsMatch(t, names, got, "in %s", b.Name())
}

func empty(t *testing.T, b objstore.Bucket) {
	t.Helper()
	for _, key := range objstoretest.Keys(t, b, "") {
		require.NoError(t, b.Delete(t.Context(), key))
	}
}

// scenario runs a test with a fake clock, two stores, and a store that runs alone.
func scenario(t *testing.T, name string, test func(t *testing.T, m *member, old, next *server)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			test(t, newInstallation(t, "prod", false).member("one"), newServer("old"), newServer("next"))
		})
	})
}
