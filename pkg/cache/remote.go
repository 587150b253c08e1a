package cache

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// remote is a cache on other machines: what Redis and memcached have in common. Each server has a part of the keys and
// a breaker of its own: the keys of a server that is down are misses, and the others are still read. Values that are
// put are written later, many at a time (write-behind).
type remote struct {
	name, prefix string
	// timeout bounds a read besides ReadBudget.
	timeout, expiration time.Duration
	// locate returns the server that has a key, its breaker, and the key's name there. There may be none.
	locate func(ctx context.Context, key string) (server, *breaker, string)
	// reachable reports without waiting whether there is a server that may be called.
	reachable func() bool
	writes    *writeBehind
	metrics   *metrics
	// typical is the moving average of the size of values. turns is a semaphore for concurrent reads of large ones; nil
	// does not bound them.
	typical atomic.Int64
	turns   chan struct{}
}

// server stores values by name.
type server interface {
	// get returns a value for each name, nil for a miss. With an error, missing is the name of a value that the server
	// failed to return.
	get(ctx context.Context, names []string) (values [][]byte, missing string, err error)
	// set returns an error if no value was stored; refused is true if the server itself refused them, and may still be
	// read.
	set(ctx context.Context, names []string, values [][]byte, expiration time.Duration) (refused bool, err error)
}

// serverKeys are the keys that one server has.
type serverKeys struct {
	server
	breaker *breaker
	at      []int // where they are among all keys
	names   []string
}

// byServer divides keys among their servers, leaving out servers whose breaker is open.
func (r *remote) byServer(ctx context.Context, keys []string) []*serverKeys {
	var out []*serverKeys
	known := map[*breaker]*serverKeys{}
	for i, key := range keys {
		s, b, name := r.locate(ctx, key)
		if b == nil {
			continue
		}
		p, ok := known[b]
		if !ok && b.allow() {
			p = &serverKeys{server: s, breaker: b}
			out = append(out, p)
		}
		if known[b] = p; p != nil {
			p.at, p.names = append(p.at, i), append(p.names, name)
		}
	}
	return out
}

// Concurrent reads of values of a megabyte would all be late, since they share the network: so few are read at a time
// that they need half of ReadBudget on a link of a gigabit. The other half is how long a read waits for its turn.
const (
	largeReads = 2
	maxTurn    = ReadBudget / 2
)

// Get implements Cache. The servers are read concurrently; a value that does not arrive in time is a miss.
func (r *remote) Get(ctx context.Context, keys ...string) [][]byte {
	out := make([][]byte, len(keys))
	limited, cancel := context.WithTimeout(ctx, min(ReadBudget, r.timeout))
	defer cancel()
	parts := r.byServer(limited, keys)
	if len(parts) == 0 {
		return out
	}
	r.metrics.fetched.Add(float64(len(keys)))
	start := time.Now()
	if done := r.turn(limited); done != nil {
		var wg sync.WaitGroup
		for _, p := range parts[1:] {
			wg.Go(func() { r.read(ctx, limited, p, keys, out) })
		}
		r.read(ctx, limited, parts[0], keys, out)
		wg.Wait()
		done()
	}
	r.metrics.seconds.Observe(time.Since(start).Seconds())
	return out
}

// turn waits until a read may start, and returns the function to call after it, or nil if that takes too long.
func (r *remote) turn(ctx context.Context) (done func()) {
	if r.turns == nil || r.typical.Load() < largeBytes/4 {
		return func() {}
	}
	timer := time.NewTimer(maxTurn)
	defer timer.Stop()
	select {
	case r.turns <- struct{}{}:
		return func() { <-r.turns }
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil
}

// learn adds the size of a value to the moving average.
func (r *remote) learn(size int) {
	old := r.typical.Load()
	r.typical.Store(old + (int64(size)-old)/8) // one of two concurrent updates may be lost
}

// read reads the keys of one part from its server. asker is the caller's context, ctx has the time limit in addition.
func (r *remote) read(asker, ctx context.Context, p *serverKeys, keys []string, out [][]byte) {
	if !p.breaker.allow() {
		return // the breaker has opened while this read waited for its turn
	}
	before := p.breaker.brought.Load()
	values, missing, err := p.get(ctx, p.names)
	for i, data := range values {
		if data == nil {
			continue
		}
		p.breaker.brought.Add(int64(len(data)))
		r.learn(len(data))
		value, ok := open(r.prefix+keys[p.at[i]], data)
		if !ok {
			r.metrics.corrupt.Inc()
			continue
		}
		out[p.at[i]] = value
		r.metrics.hits.Inc()
	}
	if err == nil || asker.Err() != nil {
		return
	}
	r.metrics.failures.Inc()
	if !isLate(err) || !p.breaker.busy(before) {
		p.breaker.failed(missing, err)
	}
}

// isLate reports whether the error is a time-out.
func isLate(err error) bool {
	var timeout net.Error
	return errors.Is(err, redis.ErrPoolTimeout) || errors.As(err, &timeout) && timeout.Timeout()
}

// Put implements Cache.
func (r *remote) Put(key string, value []byte) {
	if len(value) == 0 || !r.reachable() {
		return
	}
	r.learn(len(value))
	r.writes.put(pair{key: key, value: value})
}

// write sends a batch to its servers.
func (r *remote) write(ctx context.Context, batch []pair) {
	keys := make([]string, len(batch))
	for i, v := range batch {
		keys[i] = v.key
	}
	limited, cancel := context.WithTimeout(ctx, r.timeout)
	parts := r.byServer(limited, keys)
	cancel()
	dropped := len(batch)
	for _, p := range parts {
		dropped -= len(p.at)
		values := make([][]byte, len(p.at))
		for i, at := range p.at {
			values[i] = seal(r.prefix+keys[at], batch[at].value)
		}
		refused, err := p.set(ctx, p.names, values, r.expiration)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			r.metrics.failures.Inc()
		}
		if err == nil || refused {
			p.breaker.wrote(len(values), err)
		} else {
			p.breaker.failed(p.names[0], err)
		}
	}
	r.metrics.dropped.Add(float64(dropped))
}
