package cache

import (
	"context"
	"fmt"
)

// Redis is a cache in a Redis server, a sentinel group or a cluster. A batch of reads is one pipeline to one server.
type Redis struct {
	remote
	client *redisClient
}

// NewRedis returns a cache in Redis. It does not connect yet.
func NewRedis(cfg Config, deps Deps) (*Redis, error) {
	client, err := deps.Clients.of(cfg.Redis, deps)
	if err != nil {
		return nil, fmt.Errorf("cannot use cache %s: %w", cfg.Name, err)
	}
	r := &Redis{client: client, remote: remote{
		name: cfg.Name, prefix: cfg.Prefix, timeout: client.timeout, expiration: cfg.Redis.Expiration,
		metrics:   newMetrics(cfg.Name, "redis", deps.Registerer),
		reachable: func() bool { return client.breaker("").allow() },
		locate: func(ctx context.Context, key string) (server, *breaker, string) {
			name := cfg.Prefix + key
			return client, client.shard(ctx, name), name
		},
	}}
	r.reads = newReadQueues(cfg.Redis.PoolSize, 0, r.metrics)
	r.writes = newWriteBehind(cfg.Write, r.metrics, r.write)
	client.join(cfg.Name, r.metrics)
	return r, nil
}

// Run implements Cache.
func (r *Redis) Run(ctx context.Context) error {
	r.client.breaker("").check(r.prefix + "probe")
	r.writes.run(ctx)
	if err := r.client.leave(); err != nil {
		return fmt.Errorf("cannot close the client of cache %s: %w", r.name, err)
	}
	return nil
}
