package shipper

import (
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/singleflight"

	"logstore/internal/lru"
	"logstore/pkg/shipper/series"
)

// fileKey identifies the content of one tenant in a file.
type fileKey struct{ path, tenant string }

// decodedStreams is a value of the cache of series: a *series.Set of a bbolt file, or the *series.TSDBStreams of a
// TSDB file.
type decodedStreams interface{ Bytes() int64 }

// decodedFiles caches what lookups have decoded of local files and of copies.
type decodedFiles struct {
	sets    *decodedCache[decodedStreams]
	rows    *decodedCache[*series.ChunkRows]
	metrics *metrics
}

func newDecodedFiles(cfg *Config, m *metrics) *decodedFiles {
	return &decodedFiles{
		sets:    newDecodedCache[decodedStreams](cfg.SeriesCacheBytes, m.seriesBytes),
		rows:    newDecodedCache[*series.ChunkRows](cfg.RowCacheBytes, m.rowBytes),
		metrics: m,
	}
}

// forget removes the decoded content of a file.
func (d *decodedFiles) forget(path string) {
	d.sets.forget(path)
	d.rows.forget(path)
}

// A lookup adds the streams that it decoded to the cache if they are at least minNewStreams, and at least one in
// newStreamsShare of those that are cached. Fewer streams are not worth a copy of the cached ones.
const (
	minNewStreams   = 64
	newStreamsShare = 32
)

// cachedStreams returns the cached streams of a tenant in a TSDB file.
func (d *decodedFiles) cachedStreams(key fileKey) *series.TSDBStreams {
	value, _ := d.sets.find(key)
	streams, _ := value.(*series.TSDBStreams)
	return streams
}

// keepStreams adds the streams that a lookup has decoded to the cache. If two lookups do so at the same time, the
// streams of one may be lost, and a later lookup adds them.
func (d *decodedFiles) keepStreams(key fileKey, decoded *series.TSDBStreams) {
	if decoded.Len() < minNewStreams {
		return
	}
	d.metrics.decodes.Inc()
	if cached := d.cachedStreams(key); decoded.Len() >= cached.Len()/newStreamsShare {
		d.sets.put(key, cached.Union(decoded))
	}
}

// decodedCache is an LRU cache of the decoded content of immutable files, bounded in bytes. Its values are shared and
// must not be changed.
//
// A new value evicts only those that were unused for decodedRest. So a query over more files than fit does not thrash
// the cache: some files stay, and others are decoded each time.
type decodedCache[V interface{ Bytes() int64 }] struct {
	limit int64
	size  prometheus.Gauge
	// decoding deduplicates concurrent decodes of a value.
	decoding singleflight.Group
	// decoders bounds the concurrent decodes by the processors. A decode allocates several times its result, and a
	// lookup opens many days at once.
	decoders chan struct{}

	mu     sync.Mutex
	values *lru.Cache[fileKey, *decoded[V]]
}

type decoded[V any] struct {
	value V
	used  time.Time
}

const (
	// decodedRest is how long a value is protected from eviction after its last use.
	decodedRest = time.Minute
	// decodedBytes is the overhead of a value.
	decodedBytes = 256
)

func newDecodedCache[V interface{ Bytes() int64 }](limit int64, size prometheus.Gauge) *decodedCache[V] {
	return &decodedCache[V]{
		limit:    limit,
		size:     size,
		decoders: make(chan struct{}, max(runtime.GOMAXPROCS(0), 2)),
		values:   lru.New[fileKey, *decoded[V]](limit),
	}
}

// find returns a value if it is cached.
func (c *decodedCache[V]) find(key fileKey) (value V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, ok := c.values.Get(key)
	if ok {
		value, d.used = d.value, time.Now()
	}
	return value, ok
}

// get returns a value, and decodes it if it is not cached.
func (c *decodedCache[V]) get(key fileKey, decode func() (V, error)) (V, error) {
	if value, ok := c.find(key); ok {
		return value, nil
	}
	value, err, _ := c.decoding.Do(key.path+"\x00"+key.tenant, func() (any, error) {
		c.decoders <- struct{}{}
		defer func() { <-c.decoders }()
		value, err := decode()
		if err == nil {
			c.put(key, value)
		}
		return value, err
	})
	return value.(V), err
}

func (c *decodedCache[V]) put(key fileKey, value V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	bytes, now := decodedBytes+value.Bytes(), time.Now()
	for c.values.Bytes()+bytes > c.limit {
		if _, oldest, ok := c.values.Oldest(); !ok || now.Sub(oldest.used) < decodedRest {
			return
		}
		c.values.RemoveOldest()
	}
	c.values.Put(key, &decoded[V]{value, now}, bytes)
	c.size.Set(float64(c.values.Bytes()))
}

// forget removes the values of a file.
func (c *decodedCache[V]) forget(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.values.All() {
		if key.path == path {
			c.values.Remove(key)
		}
	}
	c.size.Set(float64(c.values.Bytes()))
}
