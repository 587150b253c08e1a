package cache

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Cache keeps values by key. It is safe for concurrent use, and none of its methods fails: a value that cannot be read
// is a miss, and one that cannot be stored is dropped.
type Cache interface {
	// Get returns a value for each key, in the order of the keys; nil for a miss. The values are shared: the caller
	// must not change them. It waits while a server delivers values, but not beyond ReadBudget for a silent one, and
	// not beyond the end of ctx.
	Get(ctx context.Context, keys ...string) [][]byte
	// Put stores a value, which must not be empty. It never waits; the value may be found at once, later or never. The
	// cache owns the bytes from now on: the caller must not change them.
	Put(key string, value []byte)
	// Run works in the background until ctx ends, and returns when all its goroutines have ended. Get and Put may be
	// called before, during and after; a cache that does not run may store nothing.
	Run(ctx context.Context) error
}

// ReadBudget is how long a server has for one batch of reads, not counting the transfer of the values. It is far above
// promptRead, because a busy machine delays the client, too.
const ReadBudget = 250 * time.Millisecond

// Config describes a cache. The zero value is a cache that stores nothing.
type Config struct {
	// Name is that of the cache in metrics and in the log.
	Name string
	// Prefix is prepended to every key in Redis and memcached.
	Prefix string
	Local  LocalConfig
	Redis  RedisConfig
	// Memcached is used unless there is a Redis.
	Memcached MemcachedConfig
	// Write bounds the write-behind queue of Redis or memcached.
	Write WriteConfig
}

// Deps are the dependencies of a cache.
type Deps struct {
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	// Clients are shared by caches in the same Redis; nil gives each a client of its own.
	Clients *Clients
}

// New returns the cache that the Config describes: in this process if Local has a size, in Redis if it has an
// endpoint, else in memcached if that has servers, in two tiers if it is both, or one that stores nothing.
func New(cfg Config, deps Deps) (Cache, error) {
	if err := errors.Join(cfg.Redis.Validate(), cfg.Memcached.Validate()); err != nil {
		return nil, err
	}
	var tiers []Cache
	if cfg.Local.MaxBytes > 0 {
		tiers = append(tiers, NewLocal(cfg.Name, cfg.Local, deps))
	}
	if cfg.Redis.Endpoint != "" {
		r, err := NewRedis(cfg, deps)
		if err != nil {
			return nil, err
		}
		tiers = append(tiers, traced{Cache: r, name: cfg.Name, system: "redis"})
	}
	if cfg.Redis.Endpoint == "" && cfg.Memcached.Enabled() {
		tiers = append(tiers, traced{Cache: NewMemcached(cfg, deps), name: cfg.Name, system: "memcached"})
	}
	switch len(tiers) {
	case 0:
		return Noop{}, nil
	case 1:
		return tiers[0], nil
	}
	return NewTiered(tiers[0], tiers[1]), nil
}

// Enabled reports whether there is a cache that may store something: it is neither nil nor Noop.
func Enabled(c Cache) bool {
	_, nothing := c.(Noop)
	return c != nil && !nothing
}

// Shared reports whether other processes may find what is put into the cache.
func Shared(c Cache) bool {
	_, local := c.(*Local)
	return Enabled(c) && !local
}

// Noop is a cache that stores nothing.
type Noop struct{}

// Get implements Cache.
func (Noop) Get(_ context.Context, keys ...string) [][]byte { return make([][]byte, len(keys)) }

// Put implements Cache.
func (Noop) Put(string, []byte) {}

// Run implements Cache.
func (Noop) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}
