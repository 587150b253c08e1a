//go:build linux

package model

import (
	"context"
	"sync"

	"logstore/pkg/cache"
)

// cacheClient stands for Redis: all members share its values, and the values outlive every process.
type cacheClient struct {
	cache.Noop
	values  *sync.Map
	name    string
	prefix  string
	process *process
}

func (c *cacheClient) Get(_ context.Context, keys ...string) [][]byte {
	out := make([][]byte, len(keys))
	for i, key := range keys {
		if value, ok := c.values.Load(c.prefix + key); ok {
			out[i] = value.([]byte)
			c.process.world.countHits(c.name, 1)
		}
	}
	return out
}

func (c *cacheClient) Put(key string, value []byte) {
	if frozen, dead, _, _ := c.process.condition(); !frozen && !dead {
		c.values.Store(c.prefix+key, value)
	}
}

func (p *process) newCache(cfg cache.Config, deps cache.Deps) (cache.Cache, error) {
	p.world.countHits(cfg.Name, 0)
	if cfg.Redis.Endpoint == "" {
		p.localCaches = append(p.localCaches, cfg.Name)
		return cache.New(cfg, deps)
	}
	return &cacheClient{values: &p.world.redis, name: cfg.Name, prefix: cfg.Prefix, process: p}, nil
}
