package componentconfig

import (
	"errors"
	"time"

	"logstore/pkg/cache"
	"logstore/pkg/config"
)

// Names of the caches, as in their metrics.
const (
	CacheChunks  = "chunks"
	CacheWritten = "write-dedupe"
	CacheIndex   = "index-queries"
	CacheResults = "results"
	CacheInstant = "instant-metric-results"
	CacheStats   = "index-stats-results"
	CacheVolume  = "volume-results"
	CacheSeries  = "series-results"
	CacheLabels  = "label-results"
)

// Cache is one cache of the process.
type Cache struct {
	cache.Config // without Memcached.TLS
	MemcachedTLS *ClientTLS
	// Compressed is true if values are stored compressed.
	Compressed bool
}

// Loki's default sizes of an embedded cache, and of the write-behind queue of a remote one. Nine of them would be too much
// for a small machine, so those with the default size are limited to a share of the memory.
const (
	defaultCacheMB   = 100
	defaultWriteback = 500 << 20
)

// Shares of the memory that a cache of the default size may take: the large ones and the others.
const (
	largeShare = 16
	smallShare = 64
)

func (m *builder) caches() {
	c, q := m.cfg, &m.cfg.QueryRange
	for _, one := range []struct {
		name, prefix, path string
		on                 bool
		cfg                config.Cache
		share              int64
		compression        string
	}{
		{CacheChunks, "lsc1:", "chunk_store_config.chunk_cache_config", true, c.ChunkStore.ChunkCacheConfig, largeShare, ""},
		{CacheWritten, "lsw1:", "chunk_store_config.write_dedupe_cache_config", true, c.ChunkStore.WriteDedupeCacheConfig, smallShare, ""},
		{CacheIndex, "lsi1:", "storage_config.index_queries_cache_config", true, c.Storage.IndexQueriesCacheConfig, smallShare, ""},
		{CacheResults, "lsr1:", "query_range.results_cache", q.CacheResults, q.ResultsCache.Cache, largeShare, q.ResultsCache.Compression},
		{CacheInstant, "lsm1:", "query_range.instant_metric_results_cache", q.CacheInstantMetricResults, q.InstantMetricResultsCache.Cache, smallShare, q.InstantMetricResultsCache.Compression},
		{CacheStats, "lst1:", "query_range.index_stats_results_cache", q.CacheIndexStatsResults, q.IndexStatsResultsCache.Cache, smallShare, q.IndexStatsResultsCache.Compression},
		{CacheVolume, "lsv1:", "query_range.volume_results_cache", q.CacheVolumeResults, q.VolumeResultsCache.Cache, smallShare, q.VolumeResultsCache.Compression},
		{CacheSeries, "lss1:", "query_range.series_results_cache", q.CacheSeriesResults, q.SeriesResultsCache.Cache, smallShare, q.SeriesResultsCache.Compression},
		{CacheLabels, "lsl1:", "query_range.label_results_cache", q.CacheLabelResults, q.LabelResultsCache.Cache, smallShare, q.LabelResultsCache.Compression},
	} {
		made := cacheOf(one.cfg, m.host.Memory/one.share)
		made.Name, made.Prefix, made.Compressed = one.name, one.prefix, one.compression == "snappy"
		// A disabled cache is validated, too: it may be enabled later.
		m.check(one.path, errors.Join(made.Redis.Validate(), made.Memcached.Validate()))
		if one.on {
			m.Caches = append(m.Caches, made)
		}
	}
}

// cacheOf converts a cache to cache.Config. share is the memory limit of one with the default size.
func cacheOf(c config.Cache, share int64) Cache {
	out := Cache{Config: cache.Config{Write: cache.WriteConfig{
		Goroutines: c.Background.WritebackGoroutines, MaxItems: c.Background.WritebackBuffer, MaxBytes: int64(c.Background.WritebackSizeLimit),
	}}}
	if out.Write.MaxBytes == defaultWriteback {
		out.Write.MaxBytes = min(out.Write.MaxBytes, share)
	}
	if e := c.EmbeddedCache; e.Enabled {
		out.Local = localCache(e, c.DefaultValidity, share)
	}
	out.Redis = Redis(c)
	if m := c.MemcachedClient; m.Enabled() {
		out.Memcached = m.MemcachedConfig
		out.Memcached.BatchSize, out.Memcached.Parallelism, out.Memcached.Expiration = c.Memcached.BatchSize, c.Memcached.Parallelism, c.Memcached.Expiration
		if out.Memcached.Expiration == 0 {
			out.Memcached.Expiration = c.DefaultValidity
		}
		if m.TLSEnabled {
			out.MemcachedTLS = new(clientTLS(m.TLSPaths))
		}
	}
	return out
}

// localCache converts an embedded cache to cache.LocalConfig. One that is bounded only by its items is limited to share.
func localCache(e config.EmbeddedCache, validity time.Duration, share int64) cache.LocalConfig {
	out := cache.LocalConfig{MaxBytes: int64(e.MaxSizeMB) << 20, MaxItems: e.MaxSizeItems, TTL: e.TTL}
	switch {
	case e.MaxSizeMB == 0 && e.MaxSizeItems > 0:
		out.MaxBytes = share
	case e.MaxSizeMB == defaultCacheMB:
		out.MaxBytes = min(out.MaxBytes, share)
	}
	if out.TTL == 0 {
		out.TTL = validity
	}
	return out
}

// Redis converts the Redis block of a cache to cache.RedisConfig. Without an endpoint the result is empty.
func Redis(c config.Cache) cache.RedisConfig {
	out := c.Redis.RedisConfig
	if out.Endpoint == "" {
		return cache.RedisConfig{}
	}
	if out.Expiration == 0 {
		out.Expiration = c.DefaultValidity
	}
	return out
}
