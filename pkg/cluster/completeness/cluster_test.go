package completeness

import (
	"context"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

const testHorizon = 5 * time.Minute

// testCluster has ledgers that ping each other every second, on virtual time. The address of a member is its ID.
type testCluster struct {
	t      *testing.T
	factor int
	dir    string

	mu      sync.Mutex
	ring    []ring.Member
	running map[string]*testMember
	// cut has the members that neither answer nor ping, and earlier those that run an earlier release.
	cut     map[string]bool
	earlier map[string]bool
	stored  map[string]time.Time
}

// testMember is a process of a testCluster, and its Peers.
type testMember struct {
	*Ledger
	c    *testCluster
	stop func()
}

// inCluster runs a test with running members that have exchanged their reports.
func inCluster(t *testing.T, factor int, ids []string, test func(t *testing.T, c *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{
			t:       t,
			factor:  factor,
			dir:     t.TempDir(),
			running: map[string]*testMember{},
			cut:     map[string]bool{},
			earlier: map[string]bool{},
			stored:  map[string]time.Time{},
		}
		c.start(ids...)
		defer func() { c.kill(slices.Collect(maps.Keys(c.running))...) }()
		pass(2 * lease)
		test(t, c)
	})
}

// pass lets time pass, until half way between two pings.
func pass(d time.Duration) {
	time.Sleep(d + time.Second/2)
	synctest.Wait()
}

func (c *testCluster) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

func (c *testCluster) unlistLocked(id string) {
	c.ring = slices.DeleteFunc(c.ring, func(m ring.Member) bool { return m.ID == id })
}

func (c *testCluster) start(ids ...string) {
	for _, id := range ids {
		c.change(func() {
			c.unlistLocked(id)
			c.ring = append(c.ring, ring.Member{ID: id, Addr: id, Healthy: true, State: ring.Active})
		})
		m := &testMember{c: c}
		cfg := Config{Self: id, Factor: c.factor, Horizon: testHorizon, File: filepath.Join(c.dir, id, "placements")}
		cfg.AwaitFor = testHorizon / 2
		m.Ledger = New(cfg, Deps{
			Members: func(dst []ring.Member) []ring.Member {
				c.change(func() {
					for _, other := range c.ring {
						other.Self = other.ID == id
						dst = append(dst, other)
					}
				})
				return dst
			},
			Changed: func() <-chan struct{} { return nil },
			Peers:   m,
			Stored: func(context.Context) (stored map[string]time.Time) {
				c.change(func() { stored = maps.Clone(c.stored) })
				return stored
			},
			Died: func() {},
			Log:  slog.New(slog.DiscardHandler),
		})
		ctx, cancel := context.WithCancel(context.Background())
		var wg sync.WaitGroup
		m.stop = func() { cancel(); wg.Wait() }
		c.change(func() { c.running[id] = m })
		wg.Go(func() { _ = m.Run(ctx) })
		wg.Go(func() { m.runPings(ctx) })
	}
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
	c.change(func() { c.unlistLocked(id) })
	c.kill(id)
}

// write makes a member acknowledge a write that has no hint, and returns how long that took.
func (c *testCluster) write(by string, holders ...string) time.Duration {
	begin := time.Now()
	c.running[by].Expose(on(holders...), begin)
	c.running[by].Announce(c.t.Context(), on(holders...))
	return time.Since(begin)
}

// warnings returns the warnings of a query on a member.
func (c *testCluster) warnings(id string) []string { return c.running[id].Now(c.t.Context()).Warnings }

func (m *testMember) runPings(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		members, watched := m.sync(), m.Watched()
		for _, other := range members {
			if !other.Self && (watched == nil || watched[other.Addr]) {
				_ = m.Ping(ctx, other.Addr)
			}
		}
	}
}

func (m *testMember) PeerState(_ context.Context, addr string) (state rpc.PeerState) {
	m.c.change(func() {
		switch {
		case m.c.cut[addr] || m.c.cut[m.cfg.Self]:
			state = rpc.Unresponsive
		case m.c.running[addr] == nil:
			state = rpc.Down
		}
	})
	return state
}

func (m *testMember) Health(addr string) rpc.Health {
	if m.PeerState(context.Background(), addr) != rpc.Up {
		return rpc.Unavailable
	}
	return rpc.Healthy
}

func (*testMember) Refuses(string) bool { return false }

func (m *testMember) Ping(ctx context.Context, addr string) error {
	if m.PeerState(ctx, addr) == rpc.Unresponsive {
		return context.DeadlineExceeded
	}
	var other *testMember
	var earlier, silent bool
	m.c.change(func() { other, earlier, silent = m.c.running[addr], m.c.earlier[addr], m.c.earlier[m.cfg.Self] })
	switch {
	case silent:
	case other == nil:
		m.Refused(addr, time.Now())
		return rpc.ErrNotRunning
	case earlier:
		m.Answered(addr, time.Now(), 0, nil)
	default:
		m.Answered(addr, time.Now(), 0, other.Answer(m.Question()))
	}
	return nil
}
