package server

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"

	"logstore/internal/network"
)

// Server is an HTTP server and its listener.
type Server struct {
	http     *http.Server
	listener net.Listener
	tls      bool
	grace    time.Duration
}

// ServerConfig configures the listener and the time-outs of a Server.
type ServerConfig struct {
	Network, Address string
	// Sockets opens the listener; nil: the sockets of the system.
	Sockets network.Network
	// ConnLimit limits the number of connections; 0 is unlimited.
	ConnLimit int
	// TLS is nil for plain HTTP.
	TLS                                                   *tls.Config
	HeaderTimeout, ReadTimeout, WriteTimeout, IdleTimeout time.Duration
	// Grace is the time for active requests to finish at shutdown.
	Grace time.Duration
}

// Listen binds the port, so that a port in use is an error at once. onShutdown is called at shutdown.
func Listen(cfg ServerConfig, handler http.Handler, onShutdown func(), logger *slog.Logger) (*Server, error) {
	l, err := network.System{}.Or(cfg.Sockets).Listen(context.Background(), cfg.Network, cfg.Address)
	if err != nil {
		return nil, err
	}
	if cfg.ConnLimit > 0 {
		// More connections wait until one of these ends, as in Loki.
		l = netutil.LimitListener(l, cfg.ConnLimit)
	}
	s := &Server{listener: l, tls: cfg.TLS != nil, grace: cfg.Grace}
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

const (
	// maxHeader limits the headers of a request, in bytes.
	maxHeader = 1 << 20
	// http2Ping is the time after which an idle HTTP/2 connection is pinged.
	http2Ping = 30 * time.Second
)

// Addr returns where the server listens.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// Close releases the port of a server that never ran.
func (s *Server) Close() error { return s.listener.Close() }

// Run serves until ctx ends and lets active requests finish within the grace period.
func (s *Server) Run(ctx context.Context) error {
	done := make(chan error, 1)
	go func() {
		if s.tls {
			done <- s.http.ServeTLS(s.listener, "", "")
			return
		}
		done <- s.http.Serve(s.listener)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.Background(), s.grace)
	defer cancel()
	err := s.http.Shutdown(grace)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close() // the rest of the stop must not wait for slow clients
	}
	if serve := <-done; !errors.Is(serve, http.ErrServerClosed) {
		err = errors.Join(err, serve)
	}
	return err
}
