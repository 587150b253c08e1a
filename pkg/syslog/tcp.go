package syslog

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"logstore/internal/backoff"
)

const (
	handshakeTimeout = 10 * time.Second
	// roomPoll is how often a connection that waits for room looks for it.
	roomPoll = 20 * time.Millisecond
	// headerRoom is what a frame may have besides a line of the greatest length.
	headerRoom = 4 << 10
	// defaultLineLimit bounds the lines of a tenant that has no max_line_size.
	defaultLineLimit = 1 << 20
)

// acceptor is a net.Listener with a deadline, such as a *net.TCPListener.
type acceptor interface {
	net.Listener
	SetDeadline(time.Time) error
}

// listener is a listening socket of TCP, or of TLS if it has a configuration for it.
type listener struct {
	acceptor
	transport string
	tls       *tls.Config
}

// serveTCP accepts connections until the socket is drained, and returns when all of them have ended. The connections
// end their reads with stop and abort, and wait for the queue until grace ends.
func (s *Server) serveTCP(stop, abort, grace context.Context, l listener) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer l.Close()
	d := newDrainer(stop, abort, l.SetDeadline)
	defer d.release()
	for {
		var conn net.Conn
		err := d.do(func() (err error) {
			conn, err = l.Accept()
			return err
		})
		switch {
		case errors.Is(err, io.EOF):
			return
		case errors.Is(err, errSilence):
			continue
		case err != nil:
			s.warnings.warn("cannot accept syslog connection", "err", err)
			_ = backoff.Sleep(abort, errorPause) // The drainer looks at abort.
			continue
		}
		c := newConnection(stop, abort, conn)
		if !s.admit(abort, c) {
			c.stop()
			_ = c.Close() // Nothing was written.
			return
		}
		wg.Go(func() {
			defer s.connections.remove(c)
			defer c.stop()
			defer func() { _ = c.Close() }() // The sender may be gone.
			s.serveConnection(grace, c, l)
		})
	}
}

// admit waits until there is room for a connection, or until ctx ends. Further connections wait in the kernel.
func (s *Server) admit(ctx context.Context, c *connection) bool {
	for !s.connections.add(c) {
		s.warnings.warn("too many syslog connections, new ones wait", "max_connections", s.cfg.MaxConnections)
		if backoff.Sleep(ctx, roomPoll) != nil {
			return false
		}
	}
	return true
}

// serveConnection puts the messages of a connection into the queue.
func (s *Server) serveConnection(ctx context.Context, c *connection, l listener) {
	from, _ := netip.ParseAddrPort(c.RemoteAddr().String()) // The address of a TCP connection is valid.
	sender := from.Addr().Unmap()
	frames, err := handshake(ctx, c, l.tls)
	if err != nil {
		if !errors.Is(err, io.EOF) { // Health checks connect and leave.
			s.metrics.badHandshakes.Inc()
			s.warnings.warn("syslog handshake failed", "sender", sender, "err", err)
		}
		if isRefusal(err) {
			s.countBadHandshake(sender)
		}
		return
	}
	received := s.metrics.received.WithLabelValues(l.transport)
	header := &lastHeader{}
	for err == nil {
		f := frame{sender: sender, header: header}
		f.data, f.truncated, err = frames.next(s.frameLimit())
		if f.data = trimFrame(f.data); len(f.data) == 0 {
			continue
		}
		f.arrival = time.Now()
		received.Inc()
		if f.truncated {
			s.metrics.truncated.Inc()
		}
		c.markBusy()
		s.unpushed.Add(1)
		if !s.queue.put(ctx, f) {
			s.unpushed.Add(-1)
			s.lostAtShutdown.Add(1)
		}
		c.markIdle()
	}
}

// handshake completes the handshake of TLS. Without TLS it makes sure that the sender does not begin one, because its
// bytes would be stored as messages.
func handshake(ctx context.Context, c *connection, cfg *tls.Config) (*framer, error) {
	if cfg == nil {
		c.announceStop(c.Conn)
		frames := newFramer(c)
		first, err := frames.peek(1)
		if bytes.HasPrefix(first, []byte{0x16, 0x03}) {
			err = errors.New("the sender uses TLS, but this is the plain TCP port (logstore.syslog.listen_tcp): " +
				"send to the port of logstore.syslog.listen_tls")
		}
		return frames, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	session := tls.Server(c, cfg)
	if err := session.HandshakeContext(ctx); err != nil {
		return nil, err
	}

	c.session = session
	c.announceStop(session, c.Conn)
	return newFramer(session), nil
}

// isRefusal reports whether a handshake has failed because the two sides disagree. A health check or a scanner only
// closes or resets the connection, or stays silent.
func isRefusal(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "read" {
		return false
	}
	return !errors.Is(err, io.EOF) && !errors.Is(err, errSilence) &&
		!errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled)
}

// frameLimit bounds the memory for a message. A frame of this size has a line that is too long for the tenant, so the
// distributor rejects or truncates it as it does with any other line.
func (s *Server) frameLimit() int {
	if limit := s.limits().MaxLineSize; limit > 0 {
		return limit + headerRoom
	}
	return defaultLineLimit + headerRoom
}
