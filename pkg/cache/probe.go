package cache

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// probeTimeout bounds a command of a probe: a first connection takes longer than the commands after it.
const probeTimeout = 5 * time.Second

// Probe sets, gets and deletes a key of Redis and calls step after each command, until one fails.
func Probe(ctx context.Context, cfg RedisConfig, key string, step func(command string, took time.Duration, err error)) error {
	cfg.Timeout = max(cfg.Timeout, probeTimeout)
	c, err := newRedisClient(cfg, newBreakerRegistry(nil))
	if err != nil {
		return err
	}
	defer c.leave() //nolint:errcheck // nothing waits in it
	value := []byte("written by a check of the configuration")
	for _, command := range []struct {
		name string
		do   func(context.Context, redis.UniversalClient) error
	}{
		{"SET", func(ctx context.Context, client redis.UniversalClient) error {
			return client.Set(ctx, key, value, time.Minute).Err()
		}},
		{"GET", func(ctx context.Context, client redis.UniversalClient) error {
			got, err := client.Get(ctx, key).Bytes()
			if err == nil && !bytes.Equal(got, value) {
				err = errors.New("the data read back differs from what was written")
			}
			return err
		}},
		{"DEL", func(ctx context.Context, client redis.UniversalClient) error { return client.Del(ctx, key).Err() }},
	} {
		start := time.Now()
		limited, cancel := context.WithTimeout(ctx, probeTimeout)
		err := c.do(func(client redis.UniversalClient) error { return command.do(limited, client) })
		cancel()
		step(command.name, time.Since(start), err)
		if err != nil {
			return fmt.Errorf("cannot %s: %w", command.name, err)
		}
	}
	return nil
}
