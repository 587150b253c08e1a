package syslog

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

const (
	// connectionQueueSize bounds the bytes that all connections have in the queue. It is small because messages are
	// safer with their sender, and separate so that a fast connection leaves the datagrams their room.
	connectionQueueSize = 2 << 20
	// frameOverhead is roughly the memory of a frame besides its data, and the size of the metadata that it will get.
	frameOverhead = 128
)

// frame is a message as it was received.
type frame struct {
	data      []byte
	truncated bool
	sender    netip.Addr
	arrival   time.Time
	datagram  bool
	// header is shared by the frames of a connection. It is nil for a datagram.
	header *lastHeader
}

func (f *frame) size() int { return len(f.data) + frameOverhead }

// queue holds frames in the order of their arrival. It has many writers and one reader.
type queue struct {
	datagramLimit int
	// added has a value if a frame was added since the reader last looked.
	added chan struct{}

	mu              sync.Mutex
	frames          []frame
	datagramBytes   int
	connectionBytes int
	// taken is closed and replaced when frames are taken.
	taken  chan struct{}
	closed bool
}

func newQueue(datagramLimit int) *queue {
	return &queue{datagramLimit: datagramLimit, added: make(chan struct{}, 1), taken: make(chan struct{})}
}

// put adds a frame and reports whether it did. If the queue is full, a datagram is refused at once, and the frame of a
// connection waits until ctx ends.
func (q *queue) put(ctx context.Context, f frame) bool {
	for {
		q.mu.Lock()
		used, limit := q.shareLocked(&f)
		fits, taken := *used < limit, q.taken
		if fits {
			*used += f.size()
			q.frames = append(q.frames, f)
		}
		q.mu.Unlock()
		if fits {
			q.wake()
			return true
		}
		if f.datagram {
			return false
		}
		select {
		case <-taken:
		case <-ctx.Done():
			return false
		}
	}
}

// shareLocked returns the used bytes and the limit of the part of the queue that a frame belongs to.
func (q *queue) shareLocked(f *frame) (used *int, limit int) {
	if f.datagram {
		return &q.datagramBytes, q.datagramLimit
	}
	return &q.connectionBytes, connectionQueueSize
}

// take waits for frames, and returns the oldest ones: at least one, and no more than size bytes otherwise. It returns
// nil when the queue is closed and empty.
func (q *queue) take(size int) []frame {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.frames) == 0 {
		if q.closed {
			return nil
		}
		q.mu.Unlock()
		<-q.added
		q.mu.Lock()
	}
	n := 0
	for ; n < len(q.frames) && (n == 0 || q.frames[n].size() <= size); n++ {
		used, _ := q.shareLocked(&q.frames[n])
		*used -= q.frames[n].size()
		size -= q.frames[n].size()
	}
	batch := append([]frame(nil), q.frames[:n]...)
	clear(q.frames[:n])
	q.frames = q.frames[n:]
	close(q.taken)
	q.taken = make(chan struct{})
	return batch
}

// close tells the reader that no more frames will be added.
func (q *queue) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.wake()
}

func (q *queue) wake() {
	select {
	case q.added <- struct{}{}:
	default:
	}
}

func (q *queue) bytes() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.datagramBytes + q.connectionBytes
}
