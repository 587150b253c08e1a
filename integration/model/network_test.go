//go:build linux

package model

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// memNetwork is a network in memory that behaves like TCP between machines. The port of a dead process refuses
// connections, and the port of a frozen process accepts them. Partitions and slow links are in link_test.go.
type memNetwork struct {
	// latency is the time that data take between two members whose links are not slow.
	latency time.Duration

	mu        sync.Mutex
	listeners map[string]*memListener
	conns     map[*memConn]struct{}
	partition partition
	slow      map[netip.Addr]link
	// changed is closed and replaced when a partition, a freeze or a process ends.
	changed chan struct{}
}

func newMemNetwork(latency time.Duration) *memNetwork {
	return &memNetwork{
		latency:   latency,
		listeners: map[string]*memListener{},
		conns:     map[*memConn]struct{}{},
		changed:   make(chan struct{}),
	}
}

// change runs fn under the lock, and then wakes everybody who waits for the network.
func (n *memNetwork) change(fn func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	fn()
	close(n.changed)
	n.changed = make(chan struct{})
}

// endpoint is the network of one process. It implements network.Network.
type endpoint struct {
	net *memNetwork
	ip  netip.Addr

	// The network's mutex guards these fields.
	frozen bool
	dead   bool
}

func (e *endpoint) Listen(_ context.Context, _, address string) (net.Listener, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addr, err := netip.ParseAddrPort(net.JoinHostPort(e.ip.String(), port))
	if err != nil {
		return nil, err
	}
	l := &memListener{owner: e, addr: addr, backlog: make(chan *memConn, 4096), closed: make(chan struct{})}
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	if !e.dead {
		e.net.listeners[addr.String()] = l
	}
	return l, nil
}

func (e *endpoint) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n := e.net
	n.mu.Lock()
	for !e.dead && (e.frozen || n.partition.holdsDial(e.ip, to.Addr())) {
		changed := n.changed
		n.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
		}
		n.mu.Lock()
	}
	defer n.mu.Unlock()
	l := n.listeners[address]
	if e.dead || l == nil || len(l.backlog) == cap(l.backlog) || n.partition.refuses(e.ip, to) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	client := &memConn{owner: e, addr: netip.AddrPortFrom(e.ip, 50000), wake: make(chan struct{}, 1), dialed: true}
	server := &memConn{owner: l.owner, addr: to, wake: make(chan struct{}, 1), peer: client}
	client.peer = server
	n.conns[client], n.conns[server] = struct{}{}, struct{}{}
	l.backlog <- server
	return client, nil
}

// kill closes all sockets of the process, as the kernel does.
func (e *endpoint) kill() {
	e.net.change(func() {
		e.dead, e.frozen = true, false
		for addr, l := range e.net.listeners {
			if l.owner == e {
				delete(e.net.listeners, addr)
			}
		}
		for c := range e.net.conns {
			if c.owner == e {
				c.closeLocked()
			}
		}
	})
}

type memListener struct {
	owner   *endpoint
	addr    netip.AddrPort
	backlog chan *memConn
	closed  chan struct{}
	once    sync.Once
}

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.backlog:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memListener) Close() error {
	n := l.owner.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[l.addr.String()] == l {
		delete(n.listeners, l.addr.String())
	}
	l.once.Do(func() { close(l.closed) })
	for {
		select {
		case c := <-l.backlog:
			c.closeLocked()
		default:
			return nil
		}
	}
}

func (l *memListener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

// memConn is one end of a connection. Its buffer has no bound, so a write never waits.
type memConn struct {
	owner *endpoint
	addr  netip.AddrPort
	peer  *memConn
	wake  chan struct{}
	// dialed is set at the end that has opened the connection.
	dialed bool

	// The network's mutex guards these fields.
	inFlight []segment
	// busyUntil is when a link of bounded bandwidth has sent all data for this end.
	busyUntil time.Time
	received  bytes.Buffer
	closed    bool
	reset     bool
	deadline  time.Time
}

func (c *memConn) signal() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *memConn) heldLocked() bool {
	return c.owner.frozen || c.peer.owner.frozen || c.owner.net.partition.holdsData(c)
}

func (c *memConn) Read(p []byte) (int, error) {
	n := c.owner.net
	for {
		n.mu.Lock()
		count, done, err := c.readLocked(p)
		changed, deadline := n.changed, c.deadline
		if !done && !c.heldLocked() && len(c.inFlight) > 0 {
			if next := c.inFlight[0].arrival; deadline.IsZero() || next.Before(deadline) {
				deadline = next
			}
		}
		n.mu.Unlock()
		if done {
			return count, err
		}
		var expired <-chan time.Time
		if !deadline.IsZero() {
			expired = time.After(time.Until(deadline))
		}
		select {
		case <-c.wake:
		case <-changed:
		case <-expired:
		}
	}
}

func (c *memConn) readLocked(p []byte) (count int, done bool, err error) {
	c.arriveLocked()
	switch {
	case c.closed:
		return 0, true, net.ErrClosed
	case !c.deadline.IsZero() && !time.Now().Before(c.deadline):
		return 0, true, os.ErrDeadlineExceeded
	case c.heldLocked():
		return 0, false, nil
	case c.reset:
		return 0, true, &net.OpError{Op: "read", Net: "tcp", Err: syscall.ECONNRESET}
	case c.received.Len() > 0:
		count, err = c.received.Read(p)
		return count, true, err
	}
	return 0, c.peer.closed && len(c.inFlight) == 0, io.EOF
}

func (c *memConn) Write(p []byte) (int, error) {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	// The end of the peer does not overtake its data. Between a failed write and a failed read, gRPC retries without a
	// pause, so that virtual time would stand still.
	c.arriveLocked()
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case (c.reset || c.peer.closed && len(c.inFlight) == 0) && !c.heldLocked():
		return 0, &net.OpError{Op: "write", Net: "tcp", Err: syscall.EPIPE}
	}
	c.peer.carryLocked(bytes.Clone(p))
	return len(p), nil
}

func (c *memConn) Close() error {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	c.closeLocked()
	return nil
}

func (c *memConn) closeLocked() {
	c.closed = true
	delete(c.owner.net.conns, c)
	c.signal()
	c.peer.signal()
}

func (c *memConn) SetReadDeadline(t time.Time) error {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	c.deadline = t
	c.signal()
	return nil
}

func (c *memConn) SetDeadline(t time.Time) error  { return c.SetReadDeadline(t) }
func (*memConn) SetWriteDeadline(time.Time) error { return nil }
func (c *memConn) LocalAddr() net.Addr            { return net.TCPAddrFromAddrPort(c.addr) }
func (c *memConn) RemoteAddr() net.Addr           { return c.peer.LocalAddr() }
