package completeness

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/ring"
	"logstore/pkg/wal"
)

const (
	testHorizon  = time.Hour
	testAwaitFor = testHorizon / 2
)

// testCluster has ledgers with one ring and one bucket, on virtual time. The address of a member is its ID.
type testCluster struct {
	t      *testing.T
	factor int
	zones  map[string]string
	dir    string
	bucket *objstoretest.Memory
	// configure changes the ledgers that start from now on. It may be nil.
	configure func(cfg *Config, deps *Deps)

	mu        sync.Mutex
	ring      []ring.Member
	running   map[string]*testMember
	processes uint64
	// cut has the members that reach no peer, and offline those that do not reach the bucket.
	cut     map[string]bool
	offline map[string]bool
	// lag is the age from which listings show an object.
	lag    time.Duration
	stored map[string]time.Time
}

// testMember is a process of a testCluster. It is also its Peers and its Bucket.
type testMember struct {
	*Ledger
	objstore.Bucket
	c    *testCluster
	id   string
	stop func()
	// requests counts its requests to the bucket, and refreshes the calls of Deps.Flushed.
	requests  atomic.Int64
	refreshes atomic.Int64
}

// inCluster runs a test with running members.
func inCluster(t *testing.T, factor int, ids []string, test func(t *testing.T, c *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{
			t:       t,
			factor:  factor,
			dir:     t.TempDir(),
			bucket:  objstoretest.NewMemory(),
			running: map[string]*testMember{},
			cut:     map[string]bool{},
			offline: map[string]bool{},
			stored:  map[string]time.Time{},
		}
		c.start(ids...)
		defer func() { c.kill(slices.Collect(maps.Keys(c.running))...) }()
		pass(time.Minute)
		test(t, c)
	})
}

// pass lets time pass, until half way between two checks of the ledgers.
func pass(d time.Duration) {
	time.Sleep(d + time.Second/2)
	synctest.Wait()
}

// change changes the cluster, and shows the ring to the running members.
func (c *testCluster) change(fn func()) {
	var running []*testMember
	c.locked(func() {
		fn()
		running = slices.Collect(maps.Values(c.running))
	})
	for _, m := range running {
		m.sync()
		m.save()
	}
}

func (c *testCluster) locked(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

func (c *testCluster) unlistLocked(id string) {
	c.ring = slices.DeleteFunc(c.ring, func(m ring.Member) bool { return m.ID == id })
}

// start starts processes that join the ring, unless they are cut off.
func (c *testCluster) start(ids ...string) {
	for _, id := range ids {
		self := c.newProcess(id)
		m := &testMember{Bucket: c.bucket, c: c, id: id}
		cfg := Config{Self: self, Writes: true, Factor: c.factor, Horizon: testHorizon, AwaitFor: testAwaitFor}
		cfg.File = filepath.Join(c.dir, id, "placements")
		deps := Deps{
			Members: func(dst []ring.Member) []ring.Member { return append(dst, m.ring(self)...) },
			Changed: func() <-chan struct{} { return nil },
			Peers:   m,
			Bucket:  m,
			Watermarks: func(context.Context) (marks watermark.Marks) {
				c.locked(func() { marks.Members = maps.Clone(c.stored) })
				return marks
			},
			Watermark: func() (mark time.Time) {
				c.locked(func() { mark = c.stored[id] })
				return mark
			},
			Flushed: func() { m.refreshes.Add(1) },
			Lost:    func() {},
			Log:     slog.New(slog.DiscardHandler),
		}
		walDir := filepath.Join(c.dir, id, "wal")
		_, absent := os.Stat(walDir)
		require.NoError(c.t, os.MkdirAll(walDir, 0o700))
		deps.WAL = wal.NewIdentity(wal.IdentityConfig{Dir: walDir, Log: deps.Log})
		deps.WAL.Open()
		if c.configure != nil {
			c.configure(&cfg, &deps)
		}
		m.Ledger = New(cfg, deps)
		ctx, cancel := context.WithCancel(context.Background())
		m.Register(ctx, absent == nil)
		var wg sync.WaitGroup
		m.stop = func() { cancel(); wg.Wait() }
		c.change(func() {
			if c.running[id] = m; !c.cut[id] {
				c.unlistLocked(id)
				c.ring = append(c.ring, self)
			}
		})
		wg.Go(func() { _ = m.Run(ctx) })
	}
}

func (c *testCluster) newProcess(id string) ring.Member {
	c.processes++
	return ring.Member{ID: id, Addr: id, Zone: c.zones[id], Healthy: true, State: ring.Active, Incarnation: c.processes}
}

// ring returns the ring as a process sees it.
func (m *testMember) ring(self ring.Member) (members []ring.Member) {
	self.Self = true
	m.c.locked(func() {
		for _, other := range m.c.ring {
			if other.Healthy = other.Healthy && !m.c.cut[other.ID] && !m.c.cut[m.id]; other.ID != m.id {
				members = append(members, other)
			}
		}
	})
	return append(members, self)
}

func (c *testCluster) kill(ids ...string) {
	for _, id := range ids {
		m := c.running[id]
		c.change(func() {
			delete(c.running, id)
			if i := slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id }); i >= 0 {
				c.ring[i].Healthy = false
			}
		})
		m.stop()
	}
}

// leave stops a member gracefully.
func (c *testCluster) leave(id string) {
	c.change(func() {
		c.ring[slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id })].State = ring.Leaving
	})
	c.running[id].Leave(c.t.Context())
	c.change(func() { c.unlistLocked(id) })
	c.kill(id)
}

// remove kills a member, and lets the ring remove it.
func (c *testCluster) remove(id string) {
	c.kill(id)
	pass(time.Minute)
	c.change(func() { c.unlistLocked(id) })
	pass(time.Second)
}

func (c *testCluster) wipe(id string) { require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, id))) }

func (c *testCluster) setCut(id string, on bool)     { c.change(func() { c.cut[id] = on }) }
func (c *testCluster) setOffline(id string, on bool) { c.change(func() { c.offline[id] = on }) }

// flush raises the watermarks of members, and lets the others notice that.
func (c *testCluster) flush(ids ...string) {
	pass(time.Second)
	c.change(func() {
		for _, id := range ids {
			c.stored[id] = time.Now()
		}
	})
	pass(2 * tickPeriod)
}

// tryWrite offers a member a write that has no hint, and returns nil if it may be acknowledged.
func (c *testCluster) tryWrite(by string, holders ...string) error {
	c.running[by].Expose(on(holders...), time.Now())
	return c.running[by].Record(c.t.Context(), on(holders...))
}

func (c *testCluster) write(by string, holders ...string) {
	require.NoError(c.t, c.tryWrite(by, holders...))
}

// hint makes a member acknowledge a write that has a hint.
func (c *testCluster) hint(by string, holders ...string) {
	c.running[by].Pin(on(holders...))
	require.NoError(c.t, c.running[by].Record(c.t.Context(), on(holders...)))
}

// read makes a read on a member, which misses the members that it does not reach.
func (c *testCluster) read(id string) *Read {
	m := c.running[id]
	r := m.Begin(c.t.Context(), m.Ticket(), 0, &logql.FetchStats{})
	for _, other := range r.Members() {
		if !other.Self && m.Health(other.Addr) == rpc.Unavailable {
			r.Miss(c.t.Context(), &other, nil)
		}
	}
	return r
}

// warnings returns the warnings of a query on a member.
func (c *testCluster) warnings(id string) []string {
	return verdictWithoutNames(c.read(id).fetches).Warnings
}

func (c *testCluster) awaited(id string) []string {
	ids, err := c.running[id].Awaited(c.t.Context())
	require.NoError(c.t, err)
	return ids
}

func (c *testCluster) keys() []string { return objstoretest.Keys(c.t, c.bucket, registerPrefix) }

func (m *testMember) Health(addr string) (health rpc.Health) {
	m.c.locked(func() {
		if m.c.cut[addr] || m.c.cut[m.id] || m.c.running[addr] == nil {
			health = rpc.Unavailable
		}
	})
	return health
}

func (*testMember) Refuses(string) bool { return false }

// request counts a request to the bucket, and returns the lag of listings.
func (m *testMember) request() (lag time.Duration, err error) {
	m.requests.Add(1)
	m.c.locked(func() {
		if lag = m.c.lag; m.c.offline[m.id] {
			err = errors.New("no route to the bucket")
		}
	})
	return lag, err
}

func (m *testMember) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if _, err := m.request(); err != nil {
		return err
	}
	return m.Bucket.Put(ctx, key, body, opts...)
}

func (m *testMember) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	lag, err := m.request()
	if err != nil {
		return err
	}
	return m.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if time.Since(o.ModTime) < lag {
			return nil
		}
		return fn(o)
	}, opts...)
}
