package cache

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
)

// TestRedisClusterFailover kills a master and gives its slots to another server. Calls must find that server without
// probes, which become rare, and probes must find it without calls.
func TestRedisClusterFailover(t *testing.T) {
	t.Parallel()
	for name, hasRecovered := range map[string]func(*redisClient) bool{
		"calls":  func(c *redisClient) bool { return c.shard(t.Context(), "key").allow() },
		"probes": func(c *redisClient) bool { return c.probe(t.Context(), "key") == nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, next := testservers.StartRedis(t), testservers.StartRedis(t)
			var master atomic.Pointer[testservers.Redis]
			master.Store(old)

			c, err := newRedisClient(RedisConfig{Endpoint: old.Address}, newBreakerRegistry(nil))
			require.NoError(t, err)
			defer func() { require.NoError(t, c.leave()) }()
			options := c.options.Cluster()
			options.ClusterStateReloadInterval = time.Hour // The periodic reload must not pass the test.
			options.ClusterSlots = func(context.Context) ([]redis.ClusterSlot, error) {
				return []redis.ClusterSlot{{End: 16383, Nodes: []redis.ClusterNode{{Addr: master.Load().Address}}}}, nil
			}
			c.left, c.client = append(c.left, c.client), redis.NewClusterClient(options)

			shard := c.shard(t.Context(), "key")
			require.NotSame(t, c.breaker(""), shard)
			old.Kill()
			shard.open = true // Unlike a failure, this starts no probes.
			require.False(t, hasRecovered(c))

			master.Store(next)
			require.Eventually(t, func() bool { return hasRecovered(c) }, time.Minute, 10*time.Millisecond)
			require.NotSame(t, shard, c.shard(t.Context(), "key"))
		})
	}
}
