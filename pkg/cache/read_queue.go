package cache

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A query reads up to 150 chunks at a time, each by a Get of its own. Sent one by one, these reads would wait for
// connections and share the network, until all of them were late and the server looked dead. So the keys wait in a
// queue for each server, and a few goroutines read them in batches. Only the round trip of a batch is timed: a key
// waits in the queue for as long as the server delivers, and becomes a miss when the breaker opens.

const (
	// maxReaders bounds the batches that one cache has in flight to one server.
	maxReaders = 4
	// maxBatchKeys and maxBatchBytes bound a batch. The bytes are estimated from the last batches.
	maxBatchKeys  = 64
	maxBatchBytes = 1 << 20
	// promptRead is the time in which a healthy server responds, not counting the transfer of the values.
	promptRead = 50 * time.Millisecond
	// slowestLink is the throughput, in bytes a second, that a batch gets from a healthy server.
	slowestLink = 10 << 20
)

// errSlow is the error of a server that responds, but no sooner than the bucket would.
var errSlow = fmt.Errorf("the cache server is too slow: responses take longer than %s", promptRead)

// transferTime returns how long values of so many bytes may take on the network.
func transferTime(bytes int) time.Duration { return time.Duration(bytes) * time.Second / slowestLink }

// isPrompt reports whether a response of so many bytes came as soon as a healthy server sends it.
func isPrompt(took time.Duration, bytes int) bool { return took <= promptRead+transferTime(bytes) }

// keyRead is a key that a Get waits for.
type keyRead struct {
	// caller is the context of the Get. The key is not read after it has ended.
	caller context.Context
	name   string
	// retried is set once the key is queued again after a time-out. A second time-out counts.
	retried bool
	// value is set before done is closed. It is nil for a miss.
	value []byte
	done  chan struct{}
}

// readQueues has the keys of one cache that wait to be read.
type readQueues struct {
	// readers and batchKeys are maxReaders and maxBatchKeys, or less if the configuration says so.
	readers   int
	batchKeys int
	metrics   *metrics

	mu sync.Mutex
	// servers has a queue for each server that has readers.
	servers map[*breaker]*readQueue
	// keyBytes estimates the bytes that a key brings, where a miss brings none. It rises at once, and falls slowly.
	keyBytes int
}

// readQueue has the keys that wait for one server. The mutex of readQueues guards waiting and readers.
type readQueue struct {
	server  server
	breaker *breaker
	waiting []*keyRead
	readers int
}

// newReadQueues returns the queues of a cache. readers and batchKeys are the configured bounds, or zero.
func newReadQueues(readers, batchKeys int, m *metrics) *readQueues {
	if readers <= 0 || readers > maxReaders {
		readers = maxReaders
	}
	if batchKeys <= 0 || batchKeys > maxBatchKeys {
		batchKeys = maxBatchKeys
	}
	return &readQueues{
		readers:   readers,
		batchKeys: batchKeys,
		metrics:   m,
		servers:   map[*breaker]*readQueue{},
		keyBytes:  maxBatchBytes / 16,
	}
}

// add queues the keys of a server, and returns a read for each of them.
func (r *readQueues) add(ctx context.Context, keys *serverKeys) []*keyRead {
	reads := make([]*keyRead, len(keys.names))
	for i, name := range keys.names {
		reads[i] = &keyRead{caller: ctx, name: name, done: make(chan struct{})}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	q := r.servers[keys.breaker]
	if q == nil {
		q = &readQueue{server: keys.server, breaker: keys.breaker}
		r.servers[keys.breaker] = q
	}
	q.waiting = append(q.waiting, reads...)
	batches := (len(reads)-1)/r.batchSizeLocked() + 1
	for range min(batches, r.readers-q.readers) {
		q.readers++
		go r.drain(q)
	}
	return reads
}

func (r *readQueues) batchSizeLocked() int {
	return max(1, min(r.batchKeys, maxBatchBytes/max(1, r.keyBytes)))
}

// drain reads batches until the queue is empty.
func (r *readQueues) drain(q *readQueue) {
	for {
		batch, expectedBytes := r.take(q)
		if len(batch) == 0 {
			return
		}
		var unread []*keyRead
		if q.breaker.allow() {
			batch, unread = r.read(q, batch, expectedBytes)
		}
		for _, k := range batch {
			close(k.done)
		}
		if len(unread) > 0 {
			r.mu.Lock()
			q.waiting = append(unread, q.waiting...)
			r.mu.Unlock()
		}
	}
}

// take removes the next batch from the queue. If there is none, the calling reader has left the queue.
func (r *readQueues) take(q *readQueue) (batch []*keyRead, expectedBytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for size := r.batchSizeLocked(); len(q.waiting) > 0 && len(batch) < size; {
		k := q.waiting[0]
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		if k.caller.Err() == nil {
			batch = append(batch, k)
		}
	}
	if len(batch) == 0 {
		q.readers--
	}
	if q.readers == 0 {
		delete(r.servers, q.breaker)
	}
	return batch, len(batch) * r.keyBytes
}

// read sends one batch, and tells the breaker how the server did. A batch whose values were larger than expected may
// run out of time although the server delivers. Its remaining keys are then returned as unread, for smaller batches.
func (r *readQueues) read(q *readQueue, batch []*keyRead, expectedBytes int) (finished, unread []*keyRead) {
	names := make([]string, len(batch))
	for i, k := range batch {
		names[i] = k.name
	}
	// A batch serves several callers, so it ends with the client and not with one of them.
	client := q.breaker.guard.tasks.Context()
	budget := ReadBudget + transferTime(expectedBytes)
	ctx, cancel := context.WithTimeout(client, budget)
	defer cancel()
	began, before := time.Now(), q.breaker.brought.Load()
	values, missing, err := q.server.get(ctx, names)
	took := time.Since(began)

	bytes, hits := 0, 0
	for i, value := range values {
		if batch[i].value = value; value != nil {
			bytes, hits = bytes+len(value), hits+1
		}
	}
	q.breaker.brought.Add(int64(bytes))

	if err == nil {
		r.learn(bytes / len(batch))
		q.breaker.responded(names[0], took, bytes)
		return batch, nil
	}

	// A process that notices its own deadline late has not been running, which says nothing about the server. Nor does
	// one time-out of the client that is shorter than ReadBudget, as memcached's is by default.
	inconclusive := isLate(err) && (took > budget+promptRead || took < ReadBudget)
	if inconclusive && !batch[0].retried {
		for _, k := range batch {
			k.retried = true
		}
		return nil, batch
	}
	delivers := isLate(err) && q.breaker.busy(before)
	if delivers && hits > 0 {
		r.learn(bytes / hits)
		unread = slices.DeleteFunc(slices.Clone(batch), func(k *keyRead) bool { return k.value != nil })
		return slices.DeleteFunc(batch, func(k *keyRead) bool { return k.value == nil }), unread
	}
	r.learn(maxBatchBytes) // The batch may have been too large.
	r.metrics.failures.Inc()
	if !delivers && client.Err() == nil {
		q.breaker.failed(missing, err)
	}
	return batch, nil
}

// learn updates the estimate of the bytes of a key with the mean of a batch.
func (r *readQueues) learn(keyBytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.keyBytes = max(keyBytes, (r.keyBytes+keyBytes)/2)
}

// probeServer reads a key twice: once to connect, and once more to see whether the server responds promptly. It does
// not send a ping, since some servers are fast with that and slow with values.
func probeServer(ctx context.Context, s server, name string, timeout time.Duration) error {
	var took time.Duration
	var bytes int
	for range 2 {
		limited, cancel := context.WithTimeout(ctx, timeout)
		began := time.Now()
		values, _, err := s.get(limited, []string{name})
		cancel()
		if err != nil {
			return err
		}
		took, bytes = time.Since(began), len(values[0])
	}
	if !isPrompt(took, bytes) {
		return errSlow
	}
	return nil
}
