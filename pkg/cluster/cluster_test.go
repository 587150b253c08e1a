package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// testRing is a ring whose members do not change.
type testRing []ring.Member

func (r testRing) Tokenless() []ring.Member                 { return nil }
func (r testRing) Readable(dst []ring.Member) []ring.Member { return append(dst, r...) }
func (r testRing) Changed() <-chan struct{}                 { return nil }

var double = Call[int, int]{Name: "double", Question: JSON[int](), Answer: JSON[int]()}

// endless is a number to which a member with a pause never responds.
const endless = 1

// serve starts a member that doubles numbers after a pause, and returns its address.
func serve(t *testing.T, pause time.Duration) string {
	t.Helper()
	cfg := rpc.DefaultConfig
	cfg.Server.Grace = time.Millisecond
	s, err := rpc.NewServer(cfg, prometheus.NewRegistry())
	require.NoError(t, err)
	double.Serve(s, func(ctx context.Context, n int) (int, error) {
		if n < 0 {
			return 0, errors.New("too small")
		}
		if pause > 0 && n == endless {
			<-ctx.Done()
		}
		time.Sleep(pause)
		return 2 * n, ctx.Err()
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Serve(ctx, l) }()
	t.Cleanup(func() { cancel(); require.NoError(t, <-done) })
	return l.Addr().String()
}

// TestAsk sends a request to members of which one is down: only its own result is an error, and the others respond, however
// slow they are.
func TestAsk(t *testing.T) {
	quick, slow, gone := serve(t, 0), serve(t, 300*time.Millisecond), "127.0.0.1:1"
	pool, err := rpc.NewPool(rpc.DefaultConfig, "self:1", nil, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	m := New(testRing{
		{ID: "gone", Addr: gone, Healthy: true}, {ID: "quick", Addr: quick, Healthy: true}, {ID: "self", Addr: "self:1", Healthy: true, Self: true},
		{ID: "slow", Addr: slow, Healthy: false}, {ID: "starting"},
	}, pool, slog.New(slog.DiscardHandler))
	go func() { done <- pool.Run(ctx, func() []string { return m.Addrs(Everybody) }) }()
	defer func() { cancel(); require.NoError(t, <-done) }()

	answers := double.Ask(t.Context(), m, Everybody, 21)
	require.Len(t, answers, 3)
	require.ErrorIs(t, answers[0].Err, rpc.ErrUnreachable)
	require.ErrorContains(t, answers[0].Err, gone)
	for _, a := range answers[1:] {
		require.NoError(t, a.Err)
		require.Equal(t, 42, a.Value)
	}
	require.ErrorContains(t, Failed(answers), "member gone")
	require.Equal(t, []string{quick, slow}, m.Addrs(Answering), "whatever the ring says")
	require.Equal(t, []string{gone, quick}, m.Addrs(Living))
	require.Equal(t, []string{quick}, m.Addrs(Quick))
	require.ErrorContains(t, double.Ask(t.Context(), m, Quick, -1)[0].Err, "too small")

	first := double.First(t.Context(), m, func(yield func(ring.Member) bool) {
		for _, other := range m.ring.Readable(nil)[:4] {
			if !yield(other) {
				return
			}
		}
	}, 4)
	require.NoError(t, first.Err)
	require.Equal(t, 8, first.Value)
	require.Equal(t, "quick", first.Member.ID)

	impatient := double
	impatient.Timeout = time.Second
	answers = impatient.Ask(t.Context(), m, Answering, endless)
	require.NoError(t, answers[0].Err)
	require.ErrorIs(t, answers[1].Err, context.DeadlineExceeded)
	require.Equal(t, rpc.Healthy, pool.Health(slow), "that says nothing of the member")
	others, alone := m.Isolated(t.Context())
	require.True(t, others)
	require.Zero(t, alone)
}

// TestFollow has a member end the stream of its pushes, as if it was too slow or disconnected: the subscriber connects again,
// and learns since when it may have missed pushes.
func TestFollow(t *testing.T) {
	cfg := rpc.DefaultConfig
	cfg.Server.Grace = time.Millisecond
	s, err := rpc.NewServer(cfg, prometheus.NewRegistry())
	require.NoError(t, err)
	var streams atomic.Int32
	s.HandleStream("observe", func(ctx context.Context, _ []byte, send func([]byte) error) error {
		if streams.Add(1) == 1 {
			return errors.New("too many pushes")
		}
		if err := send(rpc.EncodePush([]*writeapi.Stream{{Text: `{a="b"}`, Hash: labels.StableHash(labels.FromStrings("a", "b")), Entries: []wire.PushEntry{{Timestamp: 1, Line: []byte("x")}}}})); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	serving, stop := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- s.Serve(serving, l) }()
	defer func() { stop(); require.NoError(t, <-served) }()
	pool, err := rpc.NewPool(cfg, "self:1", nil, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer pool.Keep(nil)
	m := New(testRing{{ID: "other", Addr: l.Addr().String(), Healthy: true}}, pool, slog.New(slog.DiscardHandler))

	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "acme"))
	pushed, missed, done := make(chan int, 10), make(chan bool, 10), make(chan struct{})
	begin := time.Now()
	go func() {
		defer close(done)
		m.Subscribe(ctx, nil, Subscriber{
			Incomplete: func(context.Context, []ring.Member, bool) bool { return true },
			Pushed:     func(streams []writeapi.Stream) { pushed <- len(streams) },
			Missed: func(since time.Time, over bool) {
				require.WithinRange(t, since, begin.Add(-detectionTime), time.Now())
				missed <- over
			},
		})
	}()
	require.Equal(t, 1, <-pushed)
	require.False(t, <-missed, "the member answers, but no query is sure to find what it has stored meanwhile")
	require.True(t, <-missed)
	cancel()
	<-done
}
