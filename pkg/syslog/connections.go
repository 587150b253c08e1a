package syslog

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// connection is an accepted connection. Its reads go through a drainer.
type connection struct {
	net.Conn
	drainer *drainer
	// session is set after a successful handshake of TLS.
	session *tls.Conn
	// stop makes the connection read what has arrived, and then end.
	stop context.CancelFunc
	// idleSince is the time of the last complete message, or nil while the connection waits for the queue.
	idleSince atomic.Pointer[time.Time]
}

func newConnection(stop, abort context.Context, conn net.Conn) *connection {
	stop, cancel := context.WithCancel(stop)
	return &connection{Conn: conn, drainer: newDrainer(stop, abort, conn.SetReadDeadline), stop: cancel}
}

// announceStop closes the writing half of each layer when the connection is stopped, which in TLS sends close_notify.
// A sender that notices the end of its connection keeps its next messages for a new one.
func (c *connection) announceStop(layers ...net.Conn) {
	context.AfterFunc(c.drainer.stop, func() {
		for _, layer := range layers {
			if half, ok := layer.(interface{ CloseWrite() error }); ok {
				_ = half.CloseWrite() // The connection may be closed.
			}
		}
	})
}

// Close closes the connection. A session of TLS ends with close_notify, as section 4.4 of RFC 5425 demands.
func (c *connection) Close() error {
	if c.session != nil {
		_ = c.session.CloseWrite() // The sender may be gone.
	}
	return c.Conn.Close()
}

// Read implements io.Reader, with the errors of drainer.do.
func (c *connection) Read(b []byte) (n int, err error) {
	err = c.drainer.do(func() (err error) {
		n, err = c.Conn.Read(b)
		return err
	})
	return n, err
}

func (c *connection) markIdle() { c.idleSince.Store(new(time.Now())) }
func (c *connection) markBusy() { c.idleSince.Store(nil) }

// connections bounds the open connections.
//
// An idle connection stays open as long as there is room, because many senders lose a message when they find their
// connection closed. Without room, a new connection evicts the one that has been idle longest.
type connections struct {
	limit   int
	metrics *metrics

	mu     sync.Mutex
	active map[*connection]struct{}
	// evicted is the number of evicted connections that have not ended yet. limit bounds it, too.
	evicted int
}

// add reports whether it has found or made room for a connection.
func (cs *connections) add(c *connection) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if len(cs.active) >= cs.limit && !cs.evictLocked() {
		return false
	}
	c.markIdle()
	cs.active[c] = struct{}{}
	cs.metrics.connections.Inc()
	return true
}

func (cs *connections) evictLocked() bool {
	var victim *connection
	oldest := time.Now().Add(-silence)
	for c := range cs.active {
		if since := c.idleSince.Load(); since != nil && since.Before(oldest) {
			victim, oldest = c, *since
		}
	}
	if victim == nil || cs.evicted >= cs.limit {
		return false
	}
	victim.stop()
	delete(cs.active, victim)
	cs.evicted++
	cs.metrics.evicted.Inc()
	return true
}

func (cs *connections) remove(c *connection) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if _, ok := cs.active[c]; !ok {
		cs.evicted--
	}
	delete(cs.active, c)
	cs.metrics.connections.Dec()
}
