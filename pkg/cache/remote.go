package cache

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/redis/go-redis/v9"
)

// remote is a cache on other machines: what Redis and memcached have in common. Each server has a part of the keys and
// a breaker of its own: the keys of a server that is down are misses, and the others are still read. Keys are read in
// batches (read_queue.go). Values that are put are written later, many at a time (write-behind).
type remote struct {
	name, prefix string
	// timeout bounds the search for the servers of keys.
	timeout, expiration time.Duration
	// locate returns the server that has a key, its breaker, and the key's name there. There may be none.
	locate func(ctx context.Context, key string) (server, *breaker, string)
	// reachable reports without waiting whether there is a server that may be called.
	reachable func() bool
	reads     *readQueues
	writes    *writeBehind
	metrics   *metrics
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

// Get implements Cache. The servers are read concurrently.
func (r *remote) Get(ctx context.Context, keys ...string) [][]byte {
	out := make([][]byte, len(keys))
	limited, cancel := context.WithTimeout(ctx, min(ReadBudget, r.timeout))
	parts := r.byServer(limited, keys)
	cancel()
	if len(parts) == 0 {
		return out
	}
	r.metrics.fetched.Add(float64(len(keys)))
	start := time.Now()
	defer func() { r.metrics.seconds.Observe(time.Since(start).Seconds()) }()

	reads := make([][]*keyRead, len(parts))
	for i, p := range parts {
		reads[i] = r.reads.add(ctx, p)
	}
	for i, p := range parts {
		for j, read := range reads[i] {
			select {
			case <-read.done:
				out[p.at[j]] = r.unwrap(keys[p.at[j]], read.value)
			case <-ctx.Done():
				return out
			}
		}
	}
	return out
}

// unwrap returns the value in an envelope, or nil if there is none or it is damaged.
func (r *remote) unwrap(key string, envelope []byte) []byte {
	if envelope == nil {
		return nil
	}
	value, ok := open(r.prefix+key, envelope)
	if !ok {
		r.metrics.corrupt.Inc()
		return nil
	}
	r.metrics.hits.Inc()
	return value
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
		switch {
		case err == nil || refused:
			p.breaker.wrote(len(values), err)
		case isLate(err):
			p.breaker.check(p.names[0]) // A server that is late with a large write may still be read.
		default:
			p.breaker.failed(p.names[0], err)
		}
	}
	r.metrics.dropped.Add(float64(dropped))
}
