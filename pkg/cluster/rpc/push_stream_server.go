package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"logstore/internal/decbuf"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// pushStreamHandler stores the pushes of all push streams to this member.
type pushStreamHandler struct {
	cfg    Config
	store  func(ctx context.Context, tenant string, streams []writeapi.Stream) error
	labels *labelCache
}

// pushStreamServer is the receiving end of one push stream.
type pushStreamServer struct {
	*pushStreamHandler
	server *Server
	stream grpc.ServerStream

	// mu is held while a batch is stored and answered; once ended is set, no further batch is stored.
	mu    sync.Mutex
	ended bool
}

// servePushStream stores the pushes of a push stream until the other side ends it or this member stops.
func (s *Server) servePushStream(stream grpc.ServerStream, h *pushStreamHandler) error {
	e := &pushStreamServer{pushStreamHandler: h, server: s, stream: stream}
	end := make(chan error, 1)
	go func() { end <- e.read() }()
	var err error
	select {
	case err = <-end:
	case <-s.stopping:
		// The current batch is answered. Later ones are not, and their senders fail over to another member.
		e.mu.Lock()
		e.ended = true
		e.mu.Unlock()
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// read stores one batch after the other. A batch has all pushes that arrived while the previous one was stored, so more
// goroutines would not help.
func (e *pushStreamServer) read() error {
	buf := getMessage(0)
	defer func() { putMessage(buf) }()
	for {
		message, err := receiveMessage(e.stream, e.server.cfg.MaxMessage, buf[:0])
		if err != nil {
			return err
		}
		if err := e.batch(message); err != nil {
			return err
		}
		if buf = message; cap(buf) > maxPooledMessage {
			buf = nil
		}
	}
}

// batch stores the pushes of a message and answers it.
func (e *pushStreamServer) batch(message []byte) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ended {
		return io.EOF
	}
	begin := time.Now()
	answer, err := e.apply(e.stream.Context(), message)
	e.server.metrics.observe(pushName, err, time.Since(begin))
	if err != nil {
		return err
	}
	return sendMessage(e.stream, answer, e.server.cfg.frameSize())
}

// incoming is a push of a batch.
type incoming struct {
	tenant  string
	timeout time.Duration
	message []byte
	// The push has the streams lo to hi of the decoder; err is why it cannot be stored.
	lo, hi int
	err    error
}

// apply stores the pushes of a batch and returns the answer. Consecutive pushes of one tenant are stored together.
func (h *pushStreamHandler) apply(ctx context.Context, message []byte) ([]byte, error) {
	d := newDecoder(message)
	number := d.Uvarint()
	n := d.Count(1)
	pushes := make([]incoming, 0, min(n, 64))
	for ; n > 0 && !d.Failed(); n-- {
		pushes = append(pushes, incoming{
			tenant: d.Text(), timeout: time.Duration(min(d.Uvarint(), maxTimeout)) * time.Millisecond, message: d.Section(),
		})
	}
	if err := d.end(); err != nil {
		return nil, err
	}
	answer := binary.AppendUvarint(append(make([]byte, 0, 16+len(pushes)), formatVersion), number)
	for len(pushes) > 0 {
		n := 1
		for n < len(pushes) && pushes[n].tenant == pushes[0].tenant {
			n++
		}
		answer = h.storeAll(ctx, pushes[:n], answer)
		pushes = pushes[n:]
	}
	return answer, nil
}

// maxTimeout bounds time-outs in milliseconds.
const maxTimeout = uint64(time.Hour / time.Millisecond)

// storeAll stores pushes of one tenant and appends their outcomes.
func (h *pushStreamHandler) storeAll(ctx context.Context, pushes []incoming, answer []byte) []byte {
	d := pushDecoders.Get().(*pushDecoder)
	defer d.release()
	timeout := time.Duration(0)
	for i := range pushes {
		p := &pushes[i]
		timeout = max(timeout, p.timeout)
		p.lo = len(d.streams)
		if p.err = d.decode(p.message, h.labels); p.err != nil {
			d.streams = d.streams[:p.lo]
		}
		p.hi = len(d.streams)
	}
	named, parent, _ := strings.Cut(pushes[0].tenant, traceSeparator)
	ctx, cancel := context.WithTimeout(tenant.Inject(ctx, named), timeout)
	defer cancel()
	ctx, span := h.cfg.request(ctx, pushName, parent)
	id, err := tenant.ID(ctx)
	defer func() { span.End(err) }()
	if err == nil && len(d.streams) > 0 {
		err = h.store(ctx, id, d.streams)
	}
	var refused *writeapi.RejectedError
	if errors.As(err, &refused) {
		err = nil
	}
	for i := range pushes {
		p := &pushes[i]
		if p.err == nil {
			p.err = err
		}
		answer = appendOutcome(answer, p, refused)
	}
	return answer
}

func appendOutcome(answer []byte, p *incoming, refused *writeapi.RejectedError) []byte {
	if p.err != nil {
		answer = append(answer, outcomeFailed)
		answer = decbuf.AppendString(answer, strings.ToValidUTF8(p.err.Error(), "?"))
		return decbuf.AppendString(answer, strings.Join(namesOf(p.err), ","))
	}
	own := &writeapi.RejectedError{}
	if refused != nil {
		for _, r := range refused.Rejections {
			if r.Stream >= p.lo && r.Stream < p.hi {
				r.Stream -= p.lo
				own.Rejections = append(own.Rejections, r)
			}
		}
	}
	if len(own.Rejections) == 0 {
		return append(answer, outcomeStored)
	}
	list := appendRejections(nil, own)
	answer = binary.AppendUvarint(append(answer, outcomeRefused), uint64(len(list)))
	return append(answer, list...)
}
