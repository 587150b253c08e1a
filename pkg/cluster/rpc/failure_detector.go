package rpc

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

// pingName is the call that checks whether a member answers.
const pingName = "ping"

// ping checks whether a member answers in time and updates its state. A busy machine may miss one ping, so a second one
// follows at once.
func (p *Pool) ping(ctx context.Context, m *peer) {
	if m.isDown() {
		p.probe(ctx, m)
		return
	}
	for range maxMissedPings {
		err := p.pingOnce(ctx, m)
		switch {
		case err == nil, ctx.Err() != nil:
			return
		case errors.Is(err, ErrUnreachable):
			p.fail(m, suspect, err)
			return
		case Refused(err):
			p.fail(m, Unresponsive, err)
			return
		}
	}
	p.fail(m, Unresponsive, context.DeadlineExceeded)
}

// pingOnce sends one ping, and marks the member as up if it answers.
func (p *Pool) pingOnce(ctx context.Context, m *peer) error {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Client.PingTimeout)
	defer cancel()
	_, _, err := p.exchange(ctx, m, connPush, pingName, nil)
	switch {
	case err == nil:
		p.up(m)
	case Refused(err):
		p.refusedBy(m, err)
	}
	return err
}

// Refused reports whether a running member rejected the call because its secret or its cluster differs from the
// caller's.
func Refused(err error) bool { return errors.Is(err, ErrSecret) || errors.Is(err, ErrCluster) }

// refusedBy records that a member rejects the calls of this one.
func (p *Pool) refusedBy(m *peer, why error) {
	m.mu.Lock()
	known := m.refused != nil
	m.refused = why
	m.mu.Unlock()
	if !known {
		p.log.Error("peer rejects calls, query results may be incomplete", "peer", m.addr, "err", why)
	}
}

// Refuses reports whether a member rejects the calls of this one.
func (p *Pool) Refuses(addr string) bool {
	m := p.known(addr)
	return m != nil && m.refusal() != nil
}

// unreachable returns the ErrUnreachable of a member that is down, with the reason if it rejects calls.
func (m *peer) unreachable() error {
	if why := m.refusal(); why != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, why)
	}
	return ErrUnreachable
}

// refusal returns why the member rejects calls, nil if it does not.
func (m *peer) refusal() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.refused
}

// maxMissedPings is the number of consecutive pings without an answer after which a member is down.
const maxMissedPings = 2

// binding cancels a call when the member goes down, so that no caller waits for an unresponsive one.
type binding struct {
	ctx context.Context
	// alive ends when the member goes down.
	alive context.Context
	end   func()
}

func (m *peer) bind(ctx context.Context) binding {
	ctx, cancel := context.WithCancelCause(ctx)
	m.mu.Lock()
	alive := m.alive
	m.mu.Unlock()
	stop := context.AfterFunc(alive, func() { cancel(m.unreachable()) })
	m.calls.Add(1)
	return binding{ctx: ctx, alive: alive, end: sync.OnceFunc(func() {
		m.calls.Add(-1)
		stop()
		cancel(nil)
	})}
}

func (m *peer) isDown() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.down
}

func (m *peer) hasAnswered() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.answered
}

// probe checks whether a member that is down answers again, for the time-out of a ping at most. If not, it records
// whether the member refuses connections.
func (p *Pool) probe(ctx context.Context, m *peer) bool {
	m.mu.Lock()
	m.probed = time.Now()
	m.mu.Unlock()
	within, cancel := context.WithTimeout(ctx, p.cfg.Client.PingTimeout)
	defer cancel()
	for within.Err() == nil {
		if err := p.probeTCP(within, m); errors.Is(err, syscall.ECONNREFUSED) {
			return false
		} else if err != nil {
			break
		}
		for _, c := range m.conns {
			connectNow(c)
		}
		if err := p.pingOnce(within, m); err == nil {
			return true
		} else if m.refusal() != nil {
			p.fail(m, Unresponsive, err)
			return false
		}
		select {
		case <-within.Done():
		case <-time.After(p.cfg.Client.PingTimeout / 20):
		}
	}
	// The kernel accepts connections for a process that is exiting: only afterwards are Unresponsive and Down
	// distinguishable.
	for range finalProbes {
		// Without time for a probe the state stays as it is. If this process was stalled, the deadline may have passed
		// before ctx ends.
		if deadline, ok := ctx.Deadline(); ctx.Err() != nil || ok && time.Until(deadline) < probeTimeout {
			return false
		}
		if p.connectionRefused(ctx, m) {
			return false
		}
	}
	p.fail(m, Unresponsive, context.DeadlineExceeded)
	return false
}

// connectionRefused reports whether a connection to a member is refused within probeTimeout.
func (p *Pool) connectionRefused(ctx context.Context, m *peer) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return errors.Is(p.probeTCP(ctx, m), syscall.ECONNREFUSED)
}

// connectNow ends the backoff of a connection that failed. It must not be done for others, which have no backoff: gRPC
// iterates over its map of connections without a lock, and the process crashes if one is added concurrently.
func connectNow(c *grpc.ClientConn) {
	if c.GetState() == connectivity.TransientFailure {
		c.ResetConnectBackoff()
	}
}

// probeTCP opens a connection to a member and closes it. If it is refused, the member's state is Down.
func (p *Pool) probeTCP(ctx context.Context, m *peer) error {
	conn, err := p.cfg.dial(ctx, m.addr)
	if err == nil {
		return conn.Close() // nothing was sent
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		p.fail(m, Down, err)
	}
	return err
}

// PeerState is the state of a peer in the failure detector.
type PeerState uint8

const (
	// Up members answer, as far as is known.
	Up PeerState = iota
	// Down members refuse connections. The process may run all the same, behind a proxy or a firewall.
	Down
	// Unresponsive members do not answer. The process may be running, and accept the pushes of clients that reach it.
	Unresponsive
	// suspect is the state of a member whose connection has just failed, until a probe shows whether it is Down or
	// Unresponsive.
	suspect
)

// probeInterval is the least time between two probes of a member that is down by callers of PeerState, and probeTimeout
// the time that such a probe may take: the member may be back, and have lines that no other member has.
//
// A dead member is probed again and again, and this process may be stalled during a probe, on a busy machine. So a
// member becomes Unresponsive only after finalProbes in a row.
const (
	probeInterval = 250 * time.Millisecond
	probeTimeout  = 100 * time.Millisecond
	finalProbes   = 3
)

// PeerState returns the state of a member. It may wait for a probe, for the time-out of a ping at most.
func (p *Pool) PeerState(ctx context.Context, addr string) PeerState {
	if addr == "" {
		return Down // See ring.Member.
	}
	m := p.known(addr)
	if m == nil {
		return Up
	}
	a, probed := m.state()
	switch {
	case a == suspect:
		p.probe(ctx, m)
		a, _ = m.state()
	case a == Down && time.Since(probed) > probeInterval: // Only the pings wait for an unresponsive member.
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		if p.probe(ctx, m) {
			return Up
		}
	}
	if a == suspect {
		return Unresponsive // the caller has no time to wait for more
	}
	return a
}

// known returns the peer of an address, nil if it was never called.
func (p *Pool) known(addr string) *peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.peers[addr]
}

// state returns the state of the peer, and when it was last probed.
func (m *peer) state() (PeerState, time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.down {
		return Up, m.probed
	}
	return m.downState, m.probed
}

// dial opens a connection to a member. The time-out is short for one that is down: after lost packets TCP would wait
// for seconds before it retransmits, even if the network works again.
func (p *Pool) dial(ctx context.Context, addr string) (net.Conn, error) {
	if p.Health(addr) == Unavailable {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.cfg.Client.PingTimeout/2)
		defer cancel()
	}
	return p.cfg.dial(ctx, addr)
}

// fail marks a member as down, with its state and the cause, and cancels the calls to it.
func (p *Pool) fail(m *peer, state PeerState, why error) {
	m.mu.Lock()
	was := m.down
	if !was || state != suspect {
		m.downState = state
	}
	m.down, m.answered = true, false
	m.kill()
	m.mu.Unlock()
	if was {
		return
	}
	m.pushStream.abort()
	p.metrics.downs.Inc()
	p.log.Warn("peer unreachable, failing over", "peer", m.addr, "err", why)
	if state == suspect {
		p.check(m)
	}
}

// up marks a member as up.
func (p *Pool) up(m *peer) {
	if m.isDown() && p.back != nil {
		p.back()
	}
	m.mu.Lock()
	was := m.down
	m.down, m.answered, m.refused = false, true, nil
	if was {
		m.alive, m.kill = context.WithCancel(context.Background())
	}
	m.mu.Unlock()
	if was {
		for _, c := range m.conns {
			connectNow(c)
		}
		p.log.Info("peer reachable again", "peer", m.addr)
	}
}

// Health is the preference of a member for pushes.
type Health uint8

// From the best to the worst.
const (
	// Healthy members answer, as far as is known.
	Healthy Health = iota
	// Slow members did not answer a push in time: others are preferred.
	Slow
	// Unavailable members could not be reached, or did not answer a ping.
	Unavailable
)

// Health returns the health of a member. One that was never called is Healthy.
func (p *Pool) Health(addr string) Health {
	if addr == p.self {
		return Healthy
	}
	if addr == "" {
		return Unavailable // See ring.Member.
	}
	m := p.known(addr)
	if m == nil {
		return Healthy
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.down:
		return Unavailable
	case time.Now().Before(m.slowUntil):
		return Slow
	}
	return Healthy
}

// The bounds of the time for which a member counts as slow. It doubles each time, until the member answers a push in
// time.
const (
	minSlow = time.Second
	maxSlow = 30 * time.Second
)

// ReportSlow marks a member that did not answer a push in time as slow, and pings it.
func (p *Pool) ReportSlow(addr string) {
	m, err := p.peer(addr)
	if err != nil || addr == p.self {
		return
	}
	m.mu.Lock()
	if now := time.Now(); now.After(m.slowUntil) {
		m.slowHold = min(max(2*m.slowHold, minSlow), maxSlow)
		m.slowUntil = now.Add(m.slowHold)
		p.metrics.lates.Inc()
	}
	m.mu.Unlock()
	p.check(m)
}

// check pings a member in the background, unless a ping is in flight.
func (p *Pool) check(m *peer) {
	if !m.pinging.CompareAndSwap(false, true) {
		return
	}
	if !p.spawn(func() {
		defer m.pinging.Store(false)
		p.ping(context.Background(), m)
	}) {
		m.pinging.Store(false)
	}
}

// The bounds of PushTimeout. The lower one grows by a second for each slowestPush bytes: that a busy member needs time
// for a large push is no reason for a hedged request.
const (
	minPushTimeout = 100 * time.Millisecond
	maxPushTimeout = time.Second
	slowestPush    = 4 << 20
)

// PushTimeout returns how long a push of that size to a member may take before the caller should send a hedged request
// to another one. It is derived from the mean and deviation of recent pushes, like TCP's retransmission time-out.
func (p *Pool) PushTimeout(addr string, size int) time.Duration {
	m := p.known(addr)
	if m == nil {
		return maxPushTimeout
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.mean == 0 {
		return maxPushTimeout
	}
	least := minPushTimeout + time.Duration(size)*time.Second/slowestPush
	return min(max(time.Duration(m.mean+4*m.deviation), least), maxPushTimeout)
}

// took records the duration of a push.
func (m *peer) took(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d < maxPushTimeout {
		m.slowHold, m.slowUntil = 0, time.Time{}
	}
	if m.mean == 0 {
		m.mean, m.deviation = float64(d), float64(d)/2
		return
	}
	diff := float64(d) - m.mean
	m.mean += diff / 8
	m.deviation += (math.Abs(diff) - m.deviation) / 4
}
