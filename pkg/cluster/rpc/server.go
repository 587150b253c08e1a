package rpc

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/net/netutil"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"logstore/internal/growstack"
	"logstore/pkg/model/tenant"
)

// Handler answers a call. The request is valid until it returns; the answer must not be modified afterwards. The
// context has the caller's tenant, if any, and ends at the caller's deadline or when the caller disconnects.
type Handler func(ctx context.Context, req []byte) ([]byte, error)

// StreamHandler answers with any number of messages, which must not be modified once they are sent. send blocks while
// the reader is slow and fails when it has disconnected.
type StreamHandler func(ctx context.Context, req []byte, send func(message []byte) error) error

// service is the gRPC name of the service; the name of the handler follows.
const service = "/logstore.Member/"

// The metadata keys of a call.
const (
	headerTenant  = "x-scope-orgid"
	headerCluster = "logstore-cluster"
	headerSecret  = "logstore-secret"
	headerTrace   = "traceparent"
)

// Server runs handlers for other members.
type Server struct {
	cfg     Config
	metrics *serverMetrics
	grpc    *grpc.Server
	health  *health.Server
	// stopping is closed when push streams must end.
	stopping chan struct{}

	mu       sync.RWMutex
	handlers map[string]StreamHandler
	pushes   *pushStreamHandler
}

// NewServer returns a server without handlers. It accepts compressed calls whatever the configuration is.
func NewServer(cfg Config, reg prometheus.Registerer) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, metrics: newServerMetrics(reg), health: health.NewServer(),
		handlers: map[string]StreamHandler{}, stopping: make(chan struct{}),
	}
	c := cfg.Server
	opts := []grpc.ServerOption{
		grpc.ForceServerCodecV2(codec{}), grpc.UnknownServiceHandler(s.serve),
		grpc.MaxRecvMsgSize(c.MaxRecv), grpc.MaxSendMsgSize(c.MaxSend), grpc.MaxConcurrentStreams(uint32(max(c.MaxStreams, 0))),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: c.KeepaliveTime, Timeout: c.KeepaliveTimeout}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: c.MinPing, PermitWithoutStream: c.PingWithoutStream}),
		grpc.InitialWindowSize(windowSize), grpc.InitialConnWindowSize(4 * windowSize),
		grpc.ReadBufferSize(bufferSize), grpc.WriteBufferSize(bufferSize), grpc.ConnectionTimeout(handshakeTimeout),
	}
	if c.TLS != nil {
		opts = append(opts, grpc.Creds(credentials.NewTLS(c.TLS)))
	}
	s.grpc = grpc.NewServer(opts...)
	grpc_health_v1.RegisterHealthServer(s.grpc, s.health)
	s.Handle(pingName, func(context.Context, []byte) ([]byte, error) { return nil, nil })
	return s, nil
}

// handshakeTimeout is the time-out of the handshake of a new connection. Stopping the server waits for it.
const handshakeTimeout = 5 * time.Second

// windowSize is the flow control window of a stream.
const windowSize = 1 << 20

// bufferSize is the size of the read and write buffers of a connection.
const bufferSize = 64 << 10

// Handle registers the handler of a call. It replaces an earlier one of the same name.
func (s *Server) Handle(name string, h Handler) {
	s.HandleStream(name, func(ctx context.Context, req []byte, send func([]byte) error) error {
		answer, err := h(ctx, req)
		if err != nil {
			return err
		}
		return send(answer)
	})
}

// HandleStream registers the handler of a stream.
func (s *Server) HandleStream(name string, h StreamHandler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handlers[name] = h
}

func (s *Server) handler(name string) (StreamHandler, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if h := s.handlers[name]; h != nil {
		return h, nil
	}
	return nil, fmt.Errorf("%w %q", ErrUnknown, name)
}

// serve runs the handler of one call.
func (s *Server) serve(_ any, stream grpc.ServerStream) error {
	growstack.Grow()
	method, _ := grpc.MethodFromServerStream(stream)
	name, ok := strings.CutPrefix(method, service)
	if !ok {
		return s.refuseForeign(method)
	}
	ctx := stream.Context()
	begin := time.Now()
	err := s.run(ctx, name, stream)
	if name != pingName || err != nil { // most calls are pings, which would distort the durations
		s.metrics.observe(name, err, time.Since(begin))
	}
	if err == nil {
		return nil
	}
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return status.FromContextError(ctx.Err()).Err()
	}
	trailer, st := toStatus(err)
	stream.SetTrailer(trailer)
	return st
}

// refuseForeign returns the error for a method of another service, which is most often a push.
func (s *Server) refuseForeign(method string) error {
	port := "server.http_listen_port"
	if s.cfg.HTTPPort != 0 {
		port += fmt.Sprint(": ", s.cfg.HTTPPort)
	}
	return status.Errorf(codes.Unimplemented, "unknown method %s: this port is only for the members of the cluster. "+
		"Only logs are stored: send OTLP and Loki's pushes, over gRPC or HTTP, to the HTTP port (%s)", method, port)
}

func (s *Server) run(ctx context.Context, name string, stream grpc.ServerStream) error {
	md, _ := metadata.FromIncomingContext(ctx)
	if theirs := md.Get(headerCluster); !s.cfg.sameCluster(theirs) {
		return fmt.Errorf("%w: this member belongs to %q, the caller to %q",
			ErrCluster, s.cfg.Cluster, strings.Join(theirs, ", "))
	}
	if name == proveName {
		proof := s.cfg.keys().Prove(proveName, s.cfg.Addr, first(md, headerChallenge))
		return sendMessage(stream, []byte(proof), s.cfg.frameSize())
	}
	if !s.cfg.acceptsSecret(md.Get(headerSecret)) {
		return ErrSecret
	}
	if id := first(md, headerTenant); id != "" {
		ctx = tenant.Inject(ctx, id)
	}
	if name == pushStreamName {
		s.mu.RLock()
		h := s.pushes
		s.mu.RUnlock()
		if h == nil {
			return fmt.Errorf("%w %q", ErrUnknown, name)
		}
		return s.servePushStream(stream, h)
	}
	h, err := s.handler(name)
	if err != nil {
		return err
	}
	ctx, span := s.cfg.request(ctx, name, first(md, headerTrace))
	defer func() { span.End(err) }()
	req, err := receiveMessage(stream, s.cfg.MaxMessage, nil)
	if err != nil {
		return err
	}
	err = h(ctx, req, func(message []byte) error { return sendMessage(stream, message, s.cfg.frameSize()) })
	return err
}

// acceptsSecret reports whether the caller sent a valid secret, or none is required.
func (c Config) acceptsSecret(shown []string) bool {
	if c.Secret == "" {
		return true
	}
	found := 0
	for _, own := range []string{c.Secret, c.OldSecret} {
		for _, theirs := range shown {
			if own != "" {
				found |= subtle.ConstantTimeCompare([]byte(theirs), []byte(own))
			}
		}
	}
	return found == 1
}

func first(md metadata.MD, key string) string {
	if v := md.Get(key); len(v) > 0 {
		return v[0]
	}
	return ""
}

// call runs a handler for a call of this process.
func (s *Server) call(ctx context.Context, name string, req []byte) (answer []byte, err error) {
	h, err := s.handler(name)
	if err == nil {
		err = h(ctx, req, func(message []byte) error {
			answer = message
			return nil
		})
	}
	return answer, err
}

// Serve handles calls on a listener, which it closes, until ctx ends; then running calls may finish within the grace
// period.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	if s.cfg.Server.ConnLimit > 0 {
		l = netutil.LimitListener(l, s.cfg.Server.ConnLimit)
	}
	done := make(chan error, 1)
	go func() { done <- s.grpc.Serve(l) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	s.health.Shutdown()
	close(s.stopping)
	timer := time.AfterFunc(s.cfg.Server.Grace, s.grpc.Stop)
	defer timer.Stop()
	s.grpc.GracefulStop()
	if err := <-done; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
		return err
	}
	return nil
}
