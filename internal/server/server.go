package server

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"syscall"
	"time"

	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"

	"logstore/internal/network"
)

// Server is an HTTP server and its listeners.
type Server struct {
	http      *http.Server
	listeners []net.Listener
	tls       bool
	grace     time.Duration
}

// ServerConfig configures the listener and the time-outs of a Server.
type ServerConfig struct {
	Network, Address string
	// AlsoIPv6Loopback adds a listener on ::1 with the same port, if the machine has that address.
	AlsoIPv6Loopback bool
	// Sockets opens the listener; nil: the sockets of the system.
	Sockets network.Network
	// ConnLimit limits the number of connections of each listener; 0 is unlimited.
	ConnLimit int
	// TLS is nil for plain HTTP.
	TLS                                                   *tls.Config
	HeaderTimeout, ReadTimeout, WriteTimeout, IdleTimeout time.Duration
	// Grace is the time for active requests to finish at shutdown.
	Grace time.Duration
}

// Listen binds the port, so that a port in use is an error at once. onShutdown is called at shutdown.
func Listen(cfg ServerConfig, handler http.Handler, onShutdown func(), logger *slog.Logger) (*Server, error) {
	listeners, err := bind(cfg)
	if err != nil {
		return nil, err
	}
	if cfg.ConnLimit > 0 {
		// More connections wait until one of these ends, as in Loki.
		for i, l := range listeners {
			listeners[i] = netutil.LimitListener(l, cfg.ConnLimit)
		}
	}
	s := &Server{listeners: listeners, tls: cfg.TLS != nil, grace: cfg.Grace}
	s.http = &http.Server{
		Handler: handler, ReadHeaderTimeout: cfg.HeaderTimeout, ReadTimeout: cfg.ReadTimeout,
		WriteTimeout: cfg.WriteTimeout, IdleTimeout: cfg.IdleTimeout, MaxHeaderBytes: maxHeader, TLSConfig: cfg.TLS,
		HTTP2:    &http.HTTP2Config{WriteByteTimeout: cfg.WriteTimeout, SendPingTimeout: http2Ping},
		ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
	}
	s.http.Protocols = &http.Protocols{}
	s.http.Protocols.SetHTTP1(true)
	s.http.Protocols.SetHTTP2(true)
	s.http.Protocols.SetUnencryptedHTTP2(true) // for gRPC without TLS
	s.http.RegisterOnShutdown(onShutdown)
	return s, nil
}

func bind(cfg ServerConfig) ([]net.Listener, error) {
	sockets := network.System{}.Or(cfg.Sockets)
	first, err := sockets.Listen(context.Background(), cfg.Network, cfg.Address)
	if err != nil {
		return nil, err
	}
	if cfg.AlsoIPv6Loopback {
		_, port, _ := net.SplitHostPort(first.Addr().String())
		second, err := sockets.Listen(context.Background(), cfg.Network, net.JoinHostPort("::1", port))
		if err == nil {
			return []net.Listener{first, second}, nil
		}
		if errors.Is(err, syscall.EADDRINUSE) { // Clients of localhost would reach the other program.
			return nil, errors.Join(err, first.Close())
		}
	}
	return []net.Listener{first}, nil
}

const (
	// maxHeader limits the headers of a request, in bytes.
	maxHeader = 1 << 20
	// http2Ping is the time after which an idle HTTP/2 connection is pinged.
	http2Ping = 30 * time.Second
)

// Addr returns the first of Addrs.
func (s *Server) Addr() string { return s.Addrs()[0] }

// Addrs returns where the server listens.
func (s *Server) Addrs() (addrs []string) {
	for _, l := range s.listeners {
		addrs = append(addrs, l.Addr().String())
	}
	return addrs
}

// Close releases the port of a server that never ran.
func (s *Server) Close() (err error) {
	for _, l := range s.listeners {
		err = errors.Join(err, l.Close())
	}
	return err
}

// Run serves until ctx ends and lets active requests finish within the grace period.
func (s *Server) Run(ctx context.Context) error {
	serving, ctx := errgroup.WithContext(ctx) // A listener that fails stops the other one, too.
	for _, l := range s.listeners {
		serving.Go(func() error {
			if s.tls {
				return s.http.ServeTLS(l, "", "")
			}
			return s.http.Serve(l)
		})
	}
	<-ctx.Done()
	grace, cancel := context.WithTimeout(context.Background(), s.grace)
	defer cancel()
	err := s.http.Shutdown(grace)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close() // the rest of the stop must not wait for slow clients
	}
	if serve := serving.Wait(); !errors.Is(serve, http.ErrServerClosed) {
		err = errors.Join(err, serve)
	}
	return err
}
