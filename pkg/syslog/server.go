package syslog

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/backoff"
	"logstore/pkg/limits"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
)

// minGrace is the least time that a shutdown gets. It is enough to drain the sockets and to push once.
const minGrace = 2 * time.Second

// Distributor takes the pushes of the tenant in the context. It may modify a request, and retains nothing of it. A
// *distributor.PushError says what was refused. After any other error the push is repeated.
type Distributor interface {
	Push(ctx context.Context, req *wire.PushRequest) error
}

// Deps are the dependencies of a Server.
type Deps struct {
	Distributor Distributor
	Limits      *limits.Overrides
	// Ready returns an error until the store has started. Messages wait in the queue until then.
	Ready func() error
	// Discards counts the messages that are lost in the listener. It may be nil.
	Discards *discards.Counter
	// TLS is needed for Config.ListenTLS.
	TLS        *tls.Config
	Registerer prometheus.Registerer
	Log        *slog.Logger
}

// Server receives syslog messages and pushes them.
type Server struct {
	cfg         Config
	deps        Deps
	queue       *queue
	connections *connections
	metrics     *metrics
	warnings    *warnings
	// udp and listeners are set by Listen.
	udp       *net.UDPConn
	listeners []listener
	// lostAtShutdown counts the messages that could not be pushed within Config.Grace.
	lostAtShutdown atomic.Int64
	// closing ends with CloseConnections, and closed is closed when all connections have ended.
	closing      context.Context
	beginClosing context.CancelFunc
	closed       chan struct{}
	// unpushed counts the messages that were read from connections, and are neither pushed nor lost yet.
	unpushed atomic.Int64
}

// New returns a server. It binds no port.
func New(cfg Config, deps Deps) *Server {
	q := newQueue(cfg.UDPQueueSize)
	m := newMetrics(deps.Registerer, q)
	closing, beginClosing := context.WithCancel(context.Background())
	return &Server{
		closing:      closing,
		beginClosing: beginClosing,
		closed:       make(chan struct{}),
		cfg:          cfg,
		deps:         deps,
		queue:        q,
		connections:  &connections{limit: cfg.MaxConnections, metrics: m, active: map[*connection]struct{}{}},
		metrics:      m,
		warnings:     &warnings{log: deps.Log, last: map[string]time.Time{}},
	}
}

func (s *Server) limits() *limits.Limits { return s.deps.Limits.For(s.cfg.Tenant) }

// countLost counts lost messages for the usage report.
func (s *Server) countLost(reason string, sender discards.Sender, messages int) {
	key := discards.Key{Tenant: s.cfg.Tenant, Reason: reason, Outcome: discards.Lost}
	s.deps.Discards.Add(key, sender, discards.Amount{Lines: int64(messages)})
}

// countBadHandshake counts a connection whose messages were never read. Its sender still has them.
func (s *Server) countBadHandshake(from netip.Addr) {
	key := discards.Key{Tenant: s.cfg.Tenant, Reason: discards.SyslogHandshake, Outcome: discards.Retried}
	s.deps.Discards.Add(key, senderAt(from), discards.Amount{Pushes: 1})
}

func senderAt(address netip.Addr) discards.Sender {
	return discards.Sender{Client: wire.Client{Address: address}}
}

// Listen binds all ports or none. Run closes them.
func (s *Server) Listen() error {
	attrs := []any{"tenant", s.cfg.Tenant}
	for _, port := range []struct{ transport, address string }{
		{"udp", s.cfg.ListenUDP}, {"tcp", s.cfg.ListenTCP}, {"tls", s.cfg.ListenTLS},
	} {
		if port.address == "" {
			continue
		}
		addr, err := s.bind(port.transport, port.address)
		if err != nil {
			s.unbind()
			return fmt.Errorf("cannot listen for syslog on %s (logstore.syslog.listen_%s): %w",
				port.address, port.transport, err)
		}
		attrs = append(attrs, port.transport, addr.String())
	}
	s.deps.Log.Info("listening for syslog", attrs...)
	return nil
}

func (s *Server) bind(transport, address string) (net.Addr, error) {
	var config net.ListenConfig
	if transport == "udp" {
		conn, err := config.ListenPacket(context.Background(), "udp", address)
		if err != nil {
			return nil, err
		}
		s.udp = conn.(*net.UDPConn)
		_ = s.udp.SetReadBuffer(socketBuffer) // The default size works, too.
		return conn.LocalAddr(), nil
	}
	tcp, err := config.Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	l := listener{acceptor: tcp.(*net.TCPListener), transport: transport}
	if transport == "tls" {
		l.tls = s.deps.TLS
	}
	s.listeners = append(s.listeners, l)
	return l.Addr(), nil
}

func (s *Server) unbind() {
	if s.udp != nil {
		_ = s.udp.Close() // Nothing was written.
	}
	for _, l := range s.listeners {
		_ = l.Close() // Nothing was written.
	}
}

// CloseConnections closes the ports of TCP and TLS, and waits until what has arrived there is pushed, for minGrace at
// most. Run delivers the rest. The senders keep their next messages, which those of UDP cannot: that port stays open.
func (s *Server) CloseConnections() {
	if s.closing.Err() != nil {
		return // An earlier call has waited.
	}
	s.beginClosing()
	ctx, cancel := context.WithTimeout(context.Background(), minGrace)
	defer cancel()
	select {
	case <-s.closed:
	case <-ctx.Done():
	}
	for s.unpushed.Load() > 0 && ctx.Err() == nil {
		_ = backoff.Sleep(ctx, readyPoll) // The loop looks at ctx.
	}
}

// Run serves the ports of Listen until ctx ends. Then it reads what has arrived, for at most half of Config.Grace, and
// delivers it within Config.Grace.
func (s *Server) Run(ctx context.Context) error {
	grace, endGrace := context.WithCancel(context.WithoutCancel(ctx))
	defer endGrace()
	abort, endReads := context.WithCancel(grace)
	defer endReads()

	defer context.AfterFunc(ctx, s.beginClosing)()

	var readers, listeners, delivery sync.WaitGroup
	delivery.Go(func() { s.deliver(grace) })
	if s.udp != nil {
		readers.Go(func() { s.serveUDP(ctx, abort) })
		readers.Go(func() { s.countSocketDrops(ctx) })
	}
	for _, l := range s.listeners {
		listeners.Go(func() { s.serveTCP(s.closing, abort, grace, l) })
	}
	readers.Go(func() {
		listeners.Wait()
		close(s.closed)
	})

	<-ctx.Done()
	limit := max(s.cfg.Grace, minGrace)
	defer time.AfterFunc(limit/2, endReads).Stop()
	defer time.AfterFunc(limit, endGrace).Stop()
	readers.Wait()
	s.queue.close()
	delivery.Wait()
	if lost := s.lostAtShutdown.Load(); lost > 0 {
		s.deps.Log.Error("syslog messages lost at shutdown", "messages", lost, "graceful_shutdown_timeout", limit)
	}
	return nil
}
