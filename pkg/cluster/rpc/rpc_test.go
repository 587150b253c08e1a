package rpc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"logstore/integration/harness/testservers"
	"logstore/internal/leaktest"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// eventually is the longest wait on a busy machine, tick the interval of checks.
const (
	eventually = time.Minute
	tick       = 10 * time.Millisecond
)

var discard = slog.New(slog.DiscardHandler)

// member is a test server with its address.
type member struct {
	*Server
	addr string
	stop func()
}

func startMember(t *testing.T, cfg Config) *member {
	t.Helper()
	return serveMember(t, cfg, listen(t, testservers.FreeAddress(t)))
}

// listen listens on an address of FreeAddress, which the system does not assign again while a member is stopped.
func listen(t *testing.T, addr string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	require.NoError(t, err)
	return l
}

func serveMember(t *testing.T, cfg Config, l net.Listener) *member {
	t.Helper()
	cfg.Addr = cmp.Or(cfg.Addr, l.Addr().String())
	s, err := NewServer(cfg, prometheus.NewRegistry())
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Serve(ctx, l) }()
	m := &member{Server: s, addr: l.Addr().String()}
	m.stop = func() {
		if cancel != nil {
			cancel()
			require.NoError(t, <-done)
			cancel = nil
		}
	}
	t.Cleanup(m.stop)
	return m
}

func startPool(t *testing.T, cfg Config, self *member) *Pool {
	t.Helper()
	addr, local := "", (*Server)(nil)
	if self != nil {
		addr, local = self.addr, self.Server
	}
	p, err := NewPool(cfg, addr, local, prometheus.NewRegistry(), discard)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- p.Run(ctx, func() []string {
			var all []string
			for _, m := range p.all() {
				all = append(all, m.addr)
			}
			return all
		})
	}()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-done)
	})
	return p
}

func testConfig() Config {
	cfg := DefaultConfig
	cfg.Server.Grace = 100 * time.Millisecond
	cfg.Client.PingPeriod = 20 * time.Millisecond
	return cfg
}

var errRegistered = errors.New("something known")

func handlers(s *Server) {
	s.Handle("echo", func(ctx context.Context, req []byte) ([]byte, error) { return req, nil })
	s.Handle("who", func(ctx context.Context, _ []byte) ([]byte, error) {
		id, err := tenant.Raw(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot tell: %w", err)
		}
		deadline, ok := ctx.Deadline()
		return fmt.Appendf(nil, "%s %v %v", id, ok, time.Until(deadline) > 30*time.Second), nil
	})
	s.Handle("fail", func(context.Context, []byte) ([]byte, error) {
		return nil, fmt.Errorf("broken: %w: %w", errRegistered, writeapi.ErrUnavailable)
	})
	s.HandleStream("twice", func(_ context.Context, req []byte, send func([]byte) error) error {
		for range 2 {
			if err := send(req); err != nil {
				return err
			}
		}
		return nil
	})
}

// TestCalls makes the same calls to another member and to the local one.
func TestCalls(t *testing.T) {
	RegisterError("test", errRegistered)
	a, b := startMember(t, testConfig()), startMember(t, testConfig())
	handlers(a.Server)
	handlers(b.Server)
	p := startPool(t, testConfig(), a)
	manyFrames := 5 * maxFrame // more than gRPC allows a message by default
	if os.Getenv("LOGSTORE_SOAK") != "" {
		manyFrames = 20 * maxFrame
	}
	for _, addr := range []string{a.addr, b.addr} {
		t.Run(fmt.Sprint("own=", addr == a.addr), func(t *testing.T) {
			for _, size := range []int{0, 1, maxFrame - 64, maxFrame, manyFrames + 7} {
				req := make([]byte, size)
				_, _ = rand.NewChaCha8([32]byte{}).Read(req)
				got, err := p.Call(t.Context(), addr, "echo", req)
				require.NoError(t, err)
				require.True(t, bytes.Equal(req, got), "of %d bytes", size)
				s, err := p.Stream(t.Context(), addr, "twice", req)
				require.NoError(t, err)
				for range 2 {
					got, err := s.Next()
					require.NoError(t, err)
					require.True(t, bytes.Equal(req, got), "of %d bytes", size)
				}
				_, err = s.Next()
				require.ErrorIs(t, err, io.EOF)
				s.Close()
			}
			ctx, cancel := context.WithTimeout(tenant.Inject(t.Context(), "acme|b"), time.Minute)
			defer cancel()
			got, err := p.Call(ctx, addr, "who", nil)
			require.NoError(t, err)
			require.Equal(t, "acme|b true true", string(got))
			_, err = p.Call(t.Context(), addr, "who", nil)
			require.ErrorIs(t, err, tenant.ErrNoOrgID)
			_, err = p.Call(t.Context(), addr, "fail", nil)
			require.ErrorIs(t, err, errRegistered)
			require.ErrorIs(t, err, writeapi.ErrUnavailable)
			require.NotErrorIs(t, err, ErrUnreachable)
			require.ErrorContains(t, err, "broken: something known")
			_, err = p.Call(t.Context(), addr, "nothing", nil)
			require.ErrorIs(t, err, ErrUnknown)
			require.Equal(t, Healthy, p.Health(addr))
		})
	}
}

func TestSlowReaderHoldsSenderBack(t *testing.T) {
	m := startMember(t, testConfig())
	var sent atomic.Int64
	ended := make(chan error, 1)
	m.HandleStream("flood", func(ctx context.Context, _ []byte, send func([]byte) error) error {
		for {
			if err := send(make([]byte, 1<<20)); err != nil {
				ended <- err
				return err
			}
			sent.Add(1)
		}
	})
	p := startPool(t, testConfig(), nil)
	s, err := p.Stream(t.Context(), m.addr, "flood", nil)
	require.NoError(t, err)
	_, err = s.Next()
	require.NoError(t, err)
	time.Sleep(300 * time.Millisecond)
	require.Less(t, sent.Load(), int64(20))
	s.Close()
	require.Error(t, <-ended)
}

func TestUnreachable(t *testing.T) {
	m := startMember(t, testConfig())
	handlers(m.Server)
	p := startPool(t, testConfig(), nil)
	_, err := p.Call(t.Context(), m.addr, "echo", nil)
	require.NoError(t, err)
	m.stop()
	_, err = p.Call(t.Context(), m.addr, "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	require.Equal(t, Unavailable, p.Health(m.addr))
	handlers(serveMember(t, testConfig(), listen(t, m.addr)).Server)
	require.Eventually(t, func() bool {
		_, err = p.Call(t.Context(), m.addr, "echo", nil)
		return err == nil && p.Health(m.addr) == Healthy
	}, eventually, tick)
}

func TestSlowMemberComesBack(t *testing.T) {
	m := startMember(t, testConfig())
	p := startPool(t, testConfig(), nil)
	require.Equal(t, Healthy, p.Health(m.addr))
	p.ReportSlow(m.addr)
	require.Equal(t, Slow, p.Health(m.addr))
	require.Eventually(t, func() bool { return p.Health(m.addr) == Healthy }, eventually, tick)
}

// TestPushTimeout checks that the timeout of a push grows with its size and with the duration of the last pushes, up to a second.
func TestPushTimeout(t *testing.T) {
	m := startMember(t, testConfig())
	p := startPool(t, testConfig(), nil)
	require.Equal(t, maxPushTimeout, p.PushTimeout(m.addr, 100), "nothing is known")
	peer, err := p.peer(m.addr)
	require.NoError(t, err)
	for range 100 {
		peer.took(2 * time.Millisecond)
	}
	require.Equal(t, minPushTimeout, p.PushTimeout(m.addr, 0))
	require.Equal(t, minPushTimeout+125*time.Millisecond, p.PushTimeout(m.addr, 512<<10))
	require.Equal(t, maxPushTimeout, p.PushTimeout(m.addr, 64<<20))
	for range 100 {
		peer.took(400 * time.Millisecond)
	}
	require.InDelta(t, 400*time.Millisecond, p.PushTimeout(m.addr, 512<<10), float64(50*time.Millisecond))
}

// TestSilentMember has a member that accepts connections and never responds.
func TestSilentMember(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	cfg := testConfig()
	cfg.Client.PingTimeout = time.Minute // no ping ends the call
	_, err = startPool(t, cfg, nil).Call(ctx, l.Addr().String(), "echo", nil)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	cfg.Client.PingTimeout = 50 * time.Millisecond
	p := startPool(t, cfg, nil)
	go func() { _, _ = p.Call(t.Context(), l.Addr().String(), "echo", nil) }() // it ends when the member is found to be unavailable
	require.Eventually(t, func() bool { return p.Health(l.Addr().String()) == Unavailable }, eventually, tick)
}

// answers reports whether a member responds. One that is unavailable is probed again.
func answers(t *testing.T, p *Pool, addr string) bool {
	t.Helper()
	if p.Health(addr) != Unavailable {
		return true
	}
	m, err := p.peer(addr)
	require.NoError(t, err)
	return p.probe(t.Context(), m)
}

// TestAnswers probes a member that is down: this does not wait for the next ping, and not for long if the member is still
// down.
func TestAnswers(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = time.Hour
	m := startMember(t, cfg)
	handlers(m.Server)
	p := startPool(t, cfg, nil)
	require.True(t, answers(t, p, m.addr), "nothing is known against it")
	_, err := p.Call(t.Context(), m.addr, "echo", nil)
	require.NoError(t, err)
	m.stop()
	_, err = p.Call(t.Context(), m.addr, "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	require.False(t, answers(t, p, m.addr))
	handlers(serveMember(t, cfg, listen(t, m.addr)).Server)
	require.Eventually(t, func() bool { return answers(t, p, m.addr) }, eventually, tick)
	require.Equal(t, Healthy, p.Health(m.addr))
	_, err = p.Call(t.Context(), m.addr, "echo", nil)
	require.NoError(t, err)
}

// TestFirstCallAfterReturn calls a member that responds to pings again, over a connection whose first attempts failed: the
// call waits for the connection, and the member is not found to be unavailable.
func TestFirstCallAfterReturn(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = time.Hour
	m := startMember(t, cfg)
	handlers(m.Server)
	p := startPool(t, cfg, nil)
	other, err := p.peer(m.addr)
	require.NoError(t, err)
	var attempts atomic.Int32
	early := grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
		if attempts.Add(1) <= 3 {
			return nil, syscall.ETIMEDOUT
		}
		return p.dial(ctx, addr)
	})
	late, err := grpc.NewClient("passthrough:///"+m.addr, append(p.dialOptions(p.dial), early)...)
	require.NoError(t, err)
	require.NoError(t, other.conns[connCall].Close())
	other.conns[connCall] = late
	p.fail(other, Unresponsive, context.DeadlineExceeded)
	require.True(t, answers(t, p, m.addr))
	answer, err := p.Call(t.Context(), m.addr, "echo", []byte("hello"))
	require.NoError(t, err)
	require.Equal(t, "hello", string(answer))
	require.Greater(t, attempts.Load(), int32(3))
	require.Equal(t, Healthy, p.Health(m.addr))
}

func TestOtherCluster(t *testing.T) {
	cfg := testConfig()
	cfg.Cluster = "blue"
	m := startMember(t, cfg)
	handlers(m.Server)
	_, err := startPool(t, cfg, nil).Call(t.Context(), m.addr, "echo", nil)
	require.NoError(t, err)
	_, err = startPool(t, testConfig(), nil).Call(t.Context(), m.addr, "echo", nil)
	require.ErrorIs(t, err, ErrCluster)
}

// TestSecret checks that calls and pings without the secret, or with a wrong one, are rejected.
func TestSecret(t *testing.T) {
	cfg, wrong := testConfig(), testConfig()
	cfg.Secret, wrong.Secret = "s3cret", "s3cre"
	m := startMember(t, cfg)
	handlers(m.Server)
	_, err := startPool(t, cfg, nil).Call(t.Context(), m.addr, "echo", nil)
	require.NoError(t, err)
	for _, other := range []Config{testConfig(), wrong} {
		other.OldSecret, other.Secret = other.Secret, "" // The caller sends its secret, and asks for no proof.
		_, err = startPool(t, other, nil).Call(t.Context(), m.addr, "echo", nil)
		require.ErrorIs(t, err, ErrSecret)
		require.NotContains(t, err.Error(), "s3cret")
	}
}

// TestNewSecret gives members a new secret one after the other: at each step all of them accept each other's calls.
func TestNewSecret(t *testing.T) {
	with := func(secret, old string) Config {
		cfg := testConfig()
		cfg.Secret, cfg.OldSecret = secret, old
		return cfg
	}
	before, between, after := with("old", ""), with("new", "old"), with("new", "")
	for _, step := range [][2]Config{{before, between}, {between, between}, {between, after}} {
		for i, caller := range step {
			m := startMember(t, step[1-i])
			handlers(m.Server)
			_, err := startPool(t, caller, nil).Call(t.Context(), m.addr, "echo", nil)
			require.NoError(t, err)
		}
	}
	m := startMember(t, after)
	handlers(m.Server)
	p := startPool(t, before, nil)
	_, err := p.Call(t.Context(), m.addr, "echo", nil)
	require.Error(t, err)
	require.True(t, p.Refuses(m.addr))
	p.ReportSlow(m.addr) // now it is pinged
	require.Eventually(t, func() bool { return p.Refuses(m.addr) && p.Health(m.addr) == Unavailable }, eventually, tick)
	require.Equal(t, Unresponsive, p.PeerState(t.Context(), m.addr))
}

func TestKeepClosesOthers(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = time.Hour // so that no ping adds a removed member again
	a, b := startMember(t, cfg), startMember(t, cfg)
	handlers(a.Server)
	handlers(b.Server)
	p := startPool(t, cfg, nil)
	for _, m := range []*member{a, b} {
		_, err := p.Call(t.Context(), m.addr, "echo", nil)
		require.NoError(t, err)
	}
	require.Len(t, p.all(), 2)
	p.Keep([]string{b.addr})
	require.Len(t, p.all(), 1)
	_, err := p.Call(t.Context(), b.addr, "echo", nil)
	require.NoError(t, err)
}

func TestMessageLimit(t *testing.T) {
	m := startMember(t, testConfig())
	handlers(m.Server)
	cfg := testConfig()
	cfg.MaxMessage = 3 << 20
	_, err := startPool(t, cfg, nil).Call(t.Context(), m.addr, "echo", make([]byte, 4<<20))
	require.ErrorContains(t, err, "more than")
}

// TestCallerGivesUp has callers cancel calls to a healthy member because another one has failed: that does not affect the
// state of the healthy member.
func TestCallerGivesUp(t *testing.T) {
	m := startMember(t, testConfig())
	m.Handle("wait", func(ctx context.Context, _ []byte) ([]byte, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	p := startPool(t, testConfig(), nil)
	for _, call := range []func(context.Context) error{
		func(ctx context.Context) error { _, err := p.Call(ctx, m.addr, "wait", nil); return err },
		func(ctx context.Context) error {
			s, err := p.Stream(ctx, m.addr, "wait", nil)
			if err != nil {
				return err
			}
			defer s.Close()
			_, err = s.Next()
			return err
		},
	} {
		ctx, cancel := context.WithCancelCause(t.Context())
		done := make(chan error, 1)
		go func() { done <- call(ctx) }()
		time.Sleep(50 * time.Millisecond)
		cancel(fmt.Errorf("call of another member: %w", ErrUnreachable))
		err := <-done
		require.ErrorIs(t, err, context.Canceled)
		require.NotContains(t, err.Error(), "another member")
		require.Equal(t, Healthy, p.Health(m.addr))
	}
}

// TestAbsence distinguishes members that are down from unresponsive ones.
func TestAbsence(t *testing.T) {
	cfg := testConfig()
	idle := startMember(t, cfg)
	well := startMember(t, cfg)
	handlers(well.Server)
	mute, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := startPool(t, cfg, nil)
	for _, addr := range []string{idle.addr, well.addr, mute.Addr().String()} {
		_, err := p.peer(addr)
		require.NoError(t, err)
	}
	_, err = p.Call(t.Context(), well.addr, "echo", nil)
	require.NoError(t, err)
	require.Equal(t, Up, p.PeerState(t.Context(), idle.addr))

	// A call that is in progress ends when its member is found to be unresponsive, and new ones fail at once.
	begin := time.Now()
	_, err = p.Call(t.Context(), mute.Addr().String(), "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	_, err = p.Call(t.Context(), mute.Addr().String(), "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	require.Less(t, time.Since(begin), eventually)
	require.Equal(t, Unresponsive, p.PeerState(t.Context(), mute.Addr().String()))

	idle.stop()
	well.stop()
	_, err = p.Call(t.Context(), well.addr, "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	require.Equal(t, Down, p.PeerState(t.Context(), well.addr))
	require.Eventually(t, func() bool { return p.PeerState(t.Context(), idle.addr) == Down }, eventually, tick)
	require.NoError(t, mute.Close())
	require.Eventually(t, func() bool { return p.PeerState(t.Context(), mute.Addr().String()) == Down }, eventually, tick)
}

// TestBackAtOnce restarts a process: the next query of its state finds it, without waiting for a ping.
func TestBackAtOnce(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = time.Hour
	first := startMember(t, cfg)
	p := startPool(t, cfg, nil)
	first.stop()
	_, err := p.Call(t.Context(), first.addr, "echo", nil)
	require.ErrorIs(t, err, ErrUnreachable)
	require.Equal(t, Down, p.PeerState(t.Context(), first.addr))
	serveMember(t, cfg, listen(t, first.addr))
	require.Eventually(t, func() bool { return p.PeerState(t.Context(), first.addr) == Up }, eventually, tick)
}

// TestEnding has a process that ends while it is probed: the system still accepts connections for it, and nothing responds.
// It counts as down, not as unresponsive.
func TestEnding(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingTimeout = 2 * time.Second
	ending, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() {
		for {
			conn, err := ending.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { _ = conn.Close() })
		}
	}()
	p := startPool(t, cfg, nil)
	m, err := p.peer(ending.Addr().String())
	require.NoError(t, err)
	time.AfterFunc(cfg.Client.PingTimeout/10, func() { _ = ending.Close() })
	p.fail(m, suspect, ErrUnreachable)
	require.Equal(t, Down, p.PeerState(t.Context(), ending.Addr().String()))
}

// TestBack has a member that returns, and checks that OnBack is called before the member counts as available.
func TestBack(t *testing.T) {
	cfg := testConfig()
	well := startMember(t, cfg)
	p := startPool(t, cfg, nil)
	health := make(chan Health, 10)
	p.OnBack(func() { health <- p.Health(well.addr) })
	m, err := p.peer(well.addr)
	require.NoError(t, err)
	p.fail(m, Unresponsive, context.DeadlineExceeded)
	require.True(t, answers(t, p, well.addr))
	require.Equal(t, Unavailable, <-health)
	require.Equal(t, Healthy, p.Health(well.addr))
}
