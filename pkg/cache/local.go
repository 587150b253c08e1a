package cache

import (
	"context"
	"sync"
	"time"

	"logstore/internal/lru"
)

// LocalConfig describes a cache in this process.
type LocalConfig struct {
	// MaxBytes bounds keys and values; zero means no such cache.
	MaxBytes int64
	// MaxItems bounds the number of values; zero means no bound.
	MaxItems int
	// TTL is how long a value is kept after it was put; zero means until there is no room.
	TTL time.Duration
}

// itemBytes is about what an item takes besides its key and value.
const itemBytes = 160

// Local is an LRU cache in this process.
type Local struct {
	cfg     LocalConfig
	metrics *metrics

	mu    sync.Mutex
	items *lru.Cache[string, item]
}

type item struct {
	value   []byte
	expires time.Time // zero: never
}

// NewLocal returns an empty cache.
func NewLocal(name string, cfg LocalConfig, deps Deps) *Local {
	return &Local{cfg: cfg, metrics: newMetrics(name, tierLocal, deps.Registerer), items: lru.New[string, item](cfg.MaxBytes)}
}

// Get implements Cache.
func (l *Local) Get(_ context.Context, keys ...string) [][]byte {
	out := make([][]byte, len(keys))
	now := time.Now()
	hits := 0
	l.mu.Lock()
	for i, key := range keys {
		it, ok := l.items.Get(key)
		if !ok {
			continue
		}
		if !it.expires.IsZero() && !now.Before(it.expires) {
			l.items.Remove(key)
			continue
		}
		out[i] = it.value
		hits++
	}
	l.mu.Unlock()
	l.metrics.fetched.Add(float64(len(keys)))
	l.metrics.hits.Add(float64(hits))
	return out
}

// Put implements Cache. A value that is larger than an eighth of the cache is not kept, since it would evict many
// others.
func (l *Local) Put(key string, value []byte) {
	it, size := item{value: value}, int64(len(key)+len(value)+itemBytes)
	if len(value) == 0 || size > l.cfg.MaxBytes/8 {
		return
	}
	if l.cfg.TTL > 0 {
		it.expires = time.Now().Add(l.cfg.TTL)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	evicted := l.items.Put(key, it, size)
	for ; l.cfg.MaxItems > 0 && l.items.Len() > l.cfg.MaxItems; evicted++ {
		l.items.RemoveOldest()
	}
	l.metrics.evicted.Add(float64(evicted))
	l.metrics.items.Set(float64(l.items.Len()))
	l.metrics.bytes.Set(float64(l.items.Bytes()))
}

// Run implements Cache; there is nothing to do.
func (l *Local) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}
