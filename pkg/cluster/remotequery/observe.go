package remotequery

import (
	"context"
	"errors"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// observeName is the call that streams the pushes that a member stores.
const observeName = "observe"

// observeQueue is the number of pushes that may wait for a slow reader. Beyond that the stream ends with an error, so
// that the reader can query what it has missed.
const observeQueue = 256

// observeBytes bounds the pushes that wait for all readers, in a process with ample memory.
const observeBytes = 256 << 20

// pushQueue has the encoded pushes that wait for one reader.
type pushQueue struct {
	backlog  *membudget.Backlog
	messages chan []byte

	mu     sync.Mutex
	bytes  int64
	closed bool
}

// add reports whether there was room for a message.
func (q *pushQueue) add(message []byte) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(q.messages) == cap(q.messages) || !q.backlog.Take(q.bytes, int64(cap(message))) {
		return false
	}
	q.bytes += int64(cap(message))
	q.messages <- message
	return true
}

// sent returns the memory of a message.
func (q *pushQueue) sent(message []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.bytes -= int64(cap(message))
	q.backlog.Give(int64(cap(message)))
}

// close returns the memory of the remaining messages.
func (q *pushQueue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.backlog.Give(q.bytes)
}

// errBehind ends the stream of a reader that is too slow.
var errBehind = errors.New("the tail cannot keep up with incoming lines")

// ServeObserve streams the pushes of a tenant to other members. observe must call fn for each stored push until cancel
// is called; fn does not block and retains nothing.
func ServeObserve(s *rpc.Server, observe func(fn func(tenant string, streams []writeapi.Stream)) (cancel func())) {
	backlog := membudget.NewBacklog(membudget.ForClients(observeBytes))
	s.HandleStream(observeName, func(ctx context.Context, req []byte, send func([]byte) error) error {
		id, err := tenant.ID(ctx)
		if err != nil {
			return err
		}
		d := newDecoder(req)
		sel := d.selection()
		if err := d.end(); err != nil {
			return err
		}
		queue := &pushQueue{backlog: backlog, messages: make(chan []byte, observeQueue)}
		defer queue.close()
		ctx, end := context.WithCancelCause(ctx)
		defer end(nil)
		defer observe(func(who string, streams []writeapi.Stream) {
			if who != id || ctx.Err() != nil {
				return
			}
			var wanted []*writeapi.Stream
			for i := range streams {
				if labels.Selector(sel.Matchers).Matches(streams[i].Labels) {
					wanted = append(wanted, &streams[i])
				}
			}
			if len(wanted) == 0 {
				return
			}
			if !queue.add(rpc.EncodePush(wanted)) {
				end(errBehind)
			}
		})()
		for {
			select {
			case message := <-queue.messages:
				if err := send(message); err != nil {
					return err
				}
				queue.sent(message)
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	})
}

// Observe calls fn for each push of the context's tenant that a member stores, one after the other, until the context
// ends or the member fails. The streams are valid until fn returns, except for their labels, which may be retained.
func Observe(ctx context.Context, p *rpc.Pool, member string, matchers []*labels.Matcher, fn func(streams []writeapi.Stream)) error {
	messages, err := p.Stream(ctx, member, observeName, appendSelection([]byte{formatVersion}, logql.Selection{Matchers: matchers}))
	if err != nil {
		return err
	}
	defer messages.Close()
	for {
		message, err := messages.Next()
		if err != nil {
			return err
		}
		if err := rpc.DecodePush(message, fn); err != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}
