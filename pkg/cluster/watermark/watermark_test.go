package watermark

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

// testCluster has members that call each other on loopback, and logs what they do.
type testCluster struct {
	members []*testMember

	mu      sync.Mutex
	ring    []ring.Member
	events  []string
	awaited []string
}

// testMember is a member, and also its ring, its Memory, its Index and its Copies.
type testMember struct {
	*Tracker
	c    *testCluster
	id   string
	stop func()
	// flushing is called during a flush. It may be nil.
	flushing func()
	// replaying is the error of Replayed.
	replaying error

	flushed           time.Time
	written, uploaded int
}

// testIndex is the Index of a member.
type testIndex struct{ *testMember }

func newTestCluster(t *testing.T, n int) *testCluster {
	t.Helper()
	c, log, cfg := &testCluster{}, slog.New(slog.DiscardHandler), rpc.DefaultConfig
	cfg.Server.Grace = time.Millisecond
	for i := range n {
		m := &testMember{c: c, id: fmt.Sprint(i)}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		server, err := rpc.NewServer(cfg, prometheus.NewRegistry())
		require.NoError(t, err)
		pool, err := rpc.NewPool(cfg, l.Addr().String(), server, prometheus.NewRegistry(), log)
		require.NoError(t, err)
		m.Tracker = New(Deps{
			Self:           m.id,
			Members:        cluster.New(m, pool, log),
			Awaited:        func(context.Context) ([]string, error) { return c.awaited, nil },
			Passed:         func() time.Time { return time.Time{} },
			BeforeFlush:    func() {},
			AfterFlush:     func(time.Time) {},
			PeerHandedOver: func() { _ = m.log(m.id + " is told") },
		})
		m.Track(server, m, testIndex{m}, m)
		ctx, cancel := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { _ = server.Serve(ctx, l) })
		running.Go(func() { _ = pool.Run(ctx, func() []string { return nil }) })
		m.stop = func() { cancel(); running.Wait() }
		t.Cleanup(m.stop)
		c.members = append(c.members, m)
		entry := ring.Member{ID: m.id, Addr: l.Addr().String(), Healthy: true, Incarnation: uint64(i)}
		c.change(func() { c.ring = append(c.ring, entry) })
	}
	return c
}

func (c *testCluster) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

func (m *testMember) log(event string) error {
	m.c.change(func() { m.c.events = append(m.c.events, event) })
	return nil
}

func (m *testMember) Readable(dst []ring.Member) []ring.Member {
	m.c.change(func() {
		for _, other := range m.c.ring {
			other.Self = other.ID == m.id
			dst = append(dst, other)
		}
	})
	return dst
}

func (*testMember) Tokenless() []ring.Member          { return nil }
func (*testMember) Changed() <-chan struct{}          { return nil }
func (*testMember) HasUnflushed() bool                { return false }
func (m *testMember) FlushedBefore() time.Time        { return m.flushed }
func (m *testMember) EndCopies(context.Context) error { return m.log("end") }

func (m *testMember) Replayed() (err error) {
	m.c.change(func() { err = m.replaying })
	return err
}

func (*testMember) FlushBefore(context.Context, time.Time) error {
	return errors.New("a barrier must also empty the write-ahead log")
}

func (m *testMember) Drain(context.Context) error {
	var flushing func()
	if m.c.change(func() { flushing = m.flushing }); flushing != nil {
		flushing()
	}
	return m.log("flush")
}

func (testIndex) Flush(context.Context) error                    { return nil }
func (i testIndex) FlushBefore(context.Context, time.Time) error { return i.log("upload") }

func (i testIndex) UploadBarrier() func() bool {
	waiting := i.written
	return func() bool { return i.uploaded >= waiting }
}

func TestBarrier(t *testing.T) {
	const whole = "end end end flush flush flush"
	during := func(m *testMember, fn func()) { m.c.change(func() { m.flushing = fn }) }
	for name, tc := range map[string]struct {
		prepare func(c *testCluster)
		events  string
		failure string
	}{
		"no member flushes before all have ended their copies": {func(*testCluster) {}, whole, ""},
		"hints are kept while a member is down": {func(c *testCluster) {
			c.members[2].stop()
		}, "", "member 2"},
		"hints are kept while a member replays its log": {func(c *testCluster) {
			c.change(func() { c.members[1].replaying = errors.New("still replaying") })
		}, "", "still replaying"},
		"a member is awaited": {func(c *testCluster) {
			c.awaited = []string{"x"}
		}, "", "forget=x"},
		"a member hands lines over": {func(c *testCluster) {
			during(c.members[1], c.members[1].HandOver)
		}, "end end end flush flush", "handed lines over to peers"},
		"a member restarts": {func(c *testCluster) {
			during(c.members[0], func() { c.change(func() { c.ring[1].Incarnation = 7 }) })
		}, whole, "1 has just started"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, 3)
			tc.prepare(c)
			if err := c.members[0].Barrier(t.Context()); tc.failure == "" {
				require.NoError(t, err)
			} else {
				require.ErrorIs(t, err, ErrMemberMissing)
				require.ErrorContains(t, err, tc.failure)
			}
			c.change(func() { require.Equal(t, tc.events, strings.Join(c.events, " ")) })
		})
	}
}

func TestIndexBarrier(t *testing.T) {
	c := newTestCluster(t, 3)
	require.NoError(t, c.members[0].IndexBarrier(t.Context(), time.Hour))
	c.change(func() { require.Equal(t, slices.Repeat([]string{"upload"}, 3), c.events) })
	c.members[1].HandOver()
	require.ErrorContains(t, c.members[0].IndexBarrier(t.Context(), time.Hour), "handed lines over to peers")
}

// TestWatermark checks that flushed lines count only once the index files of that time are uploaded, even if there is
// always a newer file. Files that were handed over count as uploaded, but do not raise the watermark.
func TestWatermark(t *testing.T) {
	m := newTestCluster(t, 1).members[0]
	m.written, m.flushed = 1, time.Unix(100, 0)
	require.Zero(t, m.Own())
	m.written, m.flushed = 2, time.Unix(200, 0)
	require.Zero(t, m.Own())
	m.uploaded = 1
	require.Equal(t, time.Unix(100, 0), m.Own())
	require.False(t, m.Empty())
	m.uploaded, m.flushed = 2, time.Unix(300, 0)
	require.Equal(t, time.Unix(300, 0), m.Own())
	require.True(t, m.Empty())
	m.HandOver()
	m.flushed = time.Unix(400, 0)
	require.Equal(t, time.Unix(300, 0), m.Own())
	require.Error(t, m.HandedOver())
}

func TestLaterRowsDoNotHoldBackTheWatermarkOfAFlush(t *testing.T) {
	m := newTestCluster(t, 1).members[0]
	m.flushed = time.Now()
	require.NoError(t, m.Barrier(t.Context()))
	m.written++
	require.Equal(t, m.flushed, m.Own())
}

func TestOnlyAHandOverIsAnnounced(t *testing.T) {
	c := newTestCluster(t, 3)
	m := c.members[0]
	m.AnnounceHandOver(t.Context())
	c.change(func() { require.Empty(t, c.events) })

	m.HandOver()
	require.Eventually(t, func() (told bool) {
		m.AnnounceHandOver(t.Context())
		c.change(func() { told = slices.Contains(c.events, "1 is told") && slices.Contains(c.events, "2 is told") })
		return told
	}, time.Minute, time.Millisecond)
}
