package rpc

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/keepalive"
)

// connClass is a connection class: each has a connection of its own to a member.
type connClass int

const (
	connPush connClass = iota
	connCall
	connStream
	connClasses
)

// Pool calls other members. It is safe for concurrent use.
type Pool struct {
	cfg     Config
	log     *slog.Logger
	metrics *poolMetrics
	// self is the address of this member, whose calls local handles.
	self  string
	local *Server

	// back is set by OnBack, or nil.
	back func()

	mu     sync.Mutex
	closed bool
	peers  map[string]*peer
	// running are the goroutines started by spawn.
	running sync.WaitGroup
}

// NewPool returns a pool without connections: they are opened when a member is first called. Calls of the address self
// run the handlers of local.
func NewPool(cfg Config, self string, local *Server, reg prometheus.Registerer, log *slog.Logger) (*Pool, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	p := &Pool{cfg: cfg, log: log, self: self, local: local, peers: map[string]*peer{}}
	p.metrics = newPoolMetrics(reg, p)
	return p, nil
}

// OnBack sets a function that is called when a member that was down answers again, before the pool marks it as up.
// OnBack must be called before Run, and fn must not block.
func (p *Pool) OnBack(fn func()) { p.back = fn }

// peer is the pool's state of a member.
type peer struct {
	addr  string
	conns [connClasses]*grpc.ClientConn
	// pushStream carries the pushes, on the connection of class connPush.
	pushStream pushStream
	// inflight counts the bytes of unanswered pushes.
	inflight atomic.Int64
	pinging  atomic.Bool
	// calls is the number of calls in flight, without pushes.
	calls atomic.Int32

	mu sync.Mutex
	// down is set from a failure until the member answers a ping; downState is its state meanwhile.
	down      bool
	downState PeerState
	// answered is set from an answered ping until the next failure.
	answered bool
	// refused is why the member, though running, rejects the calls of this one; nil if it does not.
	refused error
	// probed is the time of the last probe while the member was down.
	probed time.Time
	// alive ends when the member goes down.
	alive context.Context
	kill  context.CancelFunc
	// slowUntil is the time until which the member counts as slow; slowHold is the length of that period.
	slowUntil time.Time
	slowHold  time.Duration
	// mean and deviation are moving averages of the duration of a push, in nanoseconds.
	mean, deviation float64
}

func errClosed(addr string) error {
	return fmt.Errorf("call to %s: %w: the connection pool is closed", addr, ErrUnreachable)
}

// peer returns the peer of an address, and creates it if needed.
func (p *Pool) peer(addr string) (*peer, error) {
	if addr == "" {
		return nil, fmt.Errorf("%w: the peer's address is now used by another member", ErrUnreachable)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errClosed(addr)
	}
	if m := p.peers[addr]; m != nil {
		return m, nil
	}
	m := &peer{addr: addr}
	m.pushStream.pool, m.pushStream.peer = p, m
	m.alive, m.kill = context.WithCancel(context.Background())
	for i := range m.conns {
		conn, err := grpc.NewClient("passthrough:///"+addr, p.dialOptions(p.dialProved)...)
		if err != nil {
			return nil, fmt.Errorf("call to %s: %w: %w", addr, ErrUnreachable, err)
		}
		m.conns[i] = conn
	}
	p.peers[addr] = m
	return m, nil
}

func (p *Pool) dialOptions(dial func(context.Context, string) (net.Conn, error)) []grpc.DialOption {
	c := p.cfg.Client
	creds := insecure.NewCredentials()
	if c.TLS != nil {
		creds = newFreshTLS(c.TLS)
	}
	call := []grpc.CallOption{grpc.ForceCodecV2(codec{}), grpc.MaxCallRecvMsgSize(c.MaxRecv), grpc.MaxCallSendMsgSize(c.MaxSend)}
	if c.Compression != "" {
		// Not all members support snappy for gRPC: gzip is used instead.
		call = append(call, grpc.UseCompressor(gzip.Name))
	}
	return []grpc.DialOption{
		grpc.WithTransportCredentials(creds), grpc.WithDefaultCallOptions(call...), grpc.WithDisableServiceConfig(), grpc.WithNoProxy(),
		grpc.WithContextDialer(dial), grpc.WithDisableRetry(), grpc.WithIdleTimeout(0), // see connectNow
		grpc.WithInitialWindowSize(windowSize), grpc.WithInitialConnWindowSize(4 * windowSize),
		grpc.WithReadBufferSize(bufferSize), grpc.WithWriteBufferSize(bufferSize),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: max(10*time.Second, p.cfg.Server.MinPing), Timeout: 5 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second},
			MinConnectTimeout: c.ConnectTimeout,
		}),
	}
}

// Keep closes the connections to all members but those at the addresses.
func (p *Pool) Keep(addrs []string) {
	p.mu.Lock()
	var gone []*peer
	for addr, m := range p.peers {
		if !slices.Contains(addrs, addr) {
			delete(p.peers, addr)
			gone = append(gone, m)
		}
	}
	p.mu.Unlock()
	for _, m := range gone {
		p.log.Debug("peer left the ring, closing connections", "peer", m.addr)
		m.close()
	}
}

func (m *peer) close() {
	m.mu.Lock()
	m.kill()
	m.mu.Unlock()
	for _, c := range m.conns {
		_ = c.Close() // the only error is that it was closed before
	}
}

// spawn runs fn in a goroutine, for which Run waits at its end. It returns false, without calling fn, if the pool is
// closed.
func (p *Pool) spawn(fn func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.running.Go(fn)
	}
	return !p.closed
}

func (p *Pool) all() []*peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.peers))
}

// Run pings the members that members returns, so that the failure detector has their state before they are called, and
// closes the connections to all others. When ctx ends it closes the pool.
func (p *Pool) Run(ctx context.Context, members func() []string) error {
	ping := time.NewTicker(p.cfg.Client.PingPeriod)
	defer ping.Stop()
	cleanup := time.NewTicker(p.cfg.Client.Cleanup)
	defer cleanup.Stop()
	for period := 0; ; {
		select {
		case <-ctx.Done():
			p.mu.Lock()
			p.closed = true
			p.mu.Unlock()
			p.Keep(nil)
			p.running.Wait()
			return nil
		case <-cleanup.C:
			p.Keep(members())
		case <-ping.C:
			period++
			addrs := members()
			if p.cfg.Client.HealthCheck {
				for _, addr := range addrs {
					_, _ = p.peer(addr) // an address that gRPC cannot read fails when it is called
				}
			}
			for _, m := range p.due(period, addrs) {
				if p.cfg.Client.HealthCheck || m.isDown() || m.calls.Load() > 0 {
					p.check(m)
				}
			}
		}
	}
}
