package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"

	"logstore/internal/trace"
	"logstore/pkg/model/tenant"
)

// Call runs the handler of that name on a member and returns its answer, which belongs to the caller. req must not be
// modified, even after Call has returned: an abandoned call may still be sending it.
func (p *Pool) Call(ctx context.Context, member, name string, req []byte) ([]byte, error) {
	answer, _, err := p.CallWithHeader(ctx, member, name, req)
	return answer, err
}

// CallWithHeader is Call, and also returns the header of the response. A call of this member has none.
func (p *Pool) CallWithHeader(ctx context.Context, member, name string, req []byte) ([]byte, Header, error) {
	if member == p.self {
		answer, err := p.local.call(ctx, name, req)
		return answer, nil, err
	}
	m, err := p.peer(member)
	if err != nil {
		return nil, nil, err
	}
	ctx, span := trace.StartCall(ctx, "call "+name)
	span.Text("server.address", member)
	begin := time.Now()
	bound, err := p.begin(ctx, m)
	var answer []byte
	var header Header
	if err == nil {
		answer, header, err = p.exchange(bound.ctx, m, connCall, name, req)
		err = p.classifyError(ctx, bound, m, err)
		bound.end()
	}
	p.metrics.observe(name, err, time.Since(begin))
	span.End(err)
	return answer, header, err
}

// begin returns a binding for a call, which ends when the member goes down. It fails at once if the member is down.
func (p *Pool) begin(ctx context.Context, m *peer) (binding, error) {
	if p.PeerState(ctx, m.addr) != Up {
		return binding{}, fmt.Errorf("call to %s: %w", m.addr, m.unreachable())
	}
	return m.bind(ctx), nil
}

// classifyError returns the error of a failed call, and marks an unreachable member as down. If the caller's context
// has ended, that is no failure of the member.
func (p *Pool) classifyError(caller context.Context, bound binding, m *peer, err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	if caller.Err() != nil {
		return fmt.Errorf("call to %s: %w", m.addr, caller.Err())
	}
	if errors.Is(err, ErrUnreachable) && bound.alive.Err() == nil {
		p.fail(m, suspect, err)
	}
	return err
}

var (
	// streamDesc describes a call with any number of frames.
	streamDesc = grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	// oneFrameDesc describes a call whose request is one frame. gRPC sends the end of the request with that frame.
	oneFrameDesc = grpc.StreamDesc{ServerStreams: true}
)

// clusterNames returns the headers that name the cluster.
func (p *Pool) clusterNames() []string {
	var pairs []string
	// Older versions read only the first one.
	for _, cluster := range []string{p.cfg.Cluster, p.cfg.OtherCluster} {
		if cluster != "" {
			pairs = append(pairs, headerCluster, cluster)
		}
	}
	return pairs
}

// identity returns the headers that authenticate this member to others.
func (p *Pool) identity() []string {
	pairs := p.clusterNames()
	// Older versions read only the first secret, and members without the new secret accept only the old one.
	for _, secret := range []string{p.cfg.OldSecret, p.cfg.Secret} {
		if secret != "" {
			pairs = append(pairs, headerSecret, secret)
		}
	}
	return pairs
}

// open begins a call.
func (p *Pool) open(ctx context.Context, m *peer, l connClass, name string, req []byte) (grpc.ClientStream, error) {
	pairs := make([]string, 0, 10)
	if id, err := tenant.Raw(ctx); err == nil {
		pairs = append(pairs, headerTenant, id)
	}
	pairs = append(pairs, p.identity()...)
	if parent := trace.Parent(ctx); parent != "" {
		pairs = append(pairs, headerTrace, parent)
	}
	desc := &streamDesc
	if len(req) <= p.cfg.frameSize() {
		desc = &oneFrameDesc
	}
	headed := metadata.AppendToOutgoingContext(ctx, pairs...)
	stream, err := m.conns[l].NewStream(headed, desc, service+name)
	if err != nil && p.reconnect(ctx, m, l) {
		stream, err = m.conns[l].NewStream(headed, desc, service+name)
	}
	if err != nil {
		return nil, fromStatus(ctx, m.addr, err, nil)
	}
	// io.EOF means that the call has ended; receiving returns the cause.
	if err := sendMessage(stream, req, p.cfg.frameSize()); err != nil && !errors.Is(err, io.EOF) {
		return nil, fromStatus(ctx, m.addr, err, stream.Trailer())
	}
	if err := stream.CloseSend(); err != nil {
		return nil, fromStatus(ctx, m.addr, err, stream.Trailer())
	}
	return stream, nil
}

// reconnect connects again to a member that answers pings, after a connection has failed, and reports whether it
// succeeded. An attempt that began while the member was down may fail after the member has answered a ping on another
// connection; that does not mean that it is down again. No call was sent yet, so the caller can retry.
func (p *Pool) reconnect(ctx context.Context, m *peer, l connClass) bool {
	conn := m.conns[l]
	ctx, cancel := context.WithTimeout(ctx, max(p.cfg.Client.ConnectTimeout, p.cfg.Client.PingTimeout))
	defer cancel()
	for m.hasAnswered() && p.listens(ctx, m.addr) {
		connectNow(conn)
		conn.Connect()
		state := conn.GetState()
		if state == connectivity.Ready {
			return true
		}
		pause, cancel := context.WithTimeout(ctx, reconnectPause)
		conn.WaitForStateChange(pause, state)
		cancel()
	}
	return false
}

// reconnectPause is the time between two attempts to connect to a member whose port accepts connections.
const reconnectPause = 50 * time.Millisecond

// listens reports whether an address accepts connections.
func (p *Pool) listens(ctx context.Context, addr string) bool {
	conn, err := p.cfg.dial(ctx, addr)
	return err == nil && conn.Close() == nil
}

// exchange sends a request and waits for the one answer.
func (p *Pool) exchange(ctx context.Context, m *peer, l connClass, name string, req []byte) ([]byte, Header, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // gRPC releases a stream only when it or its context ends
	stream, err := p.open(ctx, m, l, name, req)
	if err != nil {
		return nil, nil, err
	}
	answer, err := receiveMessage(stream, p.cfg.MaxMessage, nil)
	if err != nil {
		return nil, nil, p.ended(ctx, m, stream, err)
	}
	return answer, headerOf(stream), nil
}

// ended returns the error with which the member ended a call.
func (p *Pool) ended(ctx context.Context, m *peer, stream grpc.ClientStream, err error) error {
	if errors.Is(err, errFrame) {
		return &RemoteError{Member: m.addr, Text: err.Error()}
	}
	if errors.Is(err, io.EOF) {
		return io.EOF
	}
	return fromStatus(ctx, m.addr, err, stream.Trailer())
}

// Messages iterates over the answers of a stream. It is not safe for concurrent use.
type Messages struct {
	stream grpc.ClientStream
	next   func() ([]byte, error)
	close  func()
}

// Next returns the next message, which belongs to the caller, and io.EOF after the last one.
func (s *Messages) Next() ([]byte, error) { return s.next() }

// Header returns the header of the response. Next must have returned a message before.
func (s *Messages) Header() Header { return headerOf(s.stream) }

// Close ends the stream, if it has not ended: the handler's context is cancelled. It may be called several times.
func (s *Messages) Close() { s.close() }

// Stream runs the stream handler of that name on another member. The caller must close the returned Messages; the end
// of ctx closes them as well.
func (p *Pool) Stream(ctx context.Context, member, name string, req []byte) (*Messages, error) {
	m, err := p.peer(member)
	if err != nil {
		return nil, err
	}
	ctx, span := trace.StartCall(ctx, "call "+name)
	span.Text("server.address", member)
	begin := time.Now()
	bound, err := p.begin(ctx, m)
	var stream grpc.ClientStream
	if err == nil {
		if stream, err = p.open(bound.ctx, m, connStream, name, req); err != nil {
			err = p.classifyError(ctx, bound, m, err)
			bound.end()
		}
	}
	p.metrics.observe(name, err, time.Since(begin))
	if err != nil {
		span.End(err)
		return nil, err
	}
	next := func() ([]byte, error) {
		message, err := receiveMessage(stream, p.cfg.MaxMessage, nil)
		if err != nil {
			return nil, p.classifyError(ctx, bound, m, p.ended(bound.ctx, m, stream, err))
		}
		return message, nil
	}
	return &Messages{stream: stream, next: next, close: sync.OnceFunc(func() { bound.end(); span.End(nil) })}, nil
}
