package config

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"logstore/internal/blocks"
	"logstore/internal/imageargs"
	"logstore/pkg/limits"
	"logstore/pkg/store/memberdir"
)

// deriver completes a configuration after file and flags were read: it copies the values of `common`, old keys and
// path_prefix to the keys that depend on them. It does not change keys that were set.
type deriver struct {
	c *Config
	// set has the paths that were set, sorted.
	set []string
}

func newDeriver(c *Config) deriver {
	c.positions.from = map[string]string{}
	return deriver{c: c, set: slices.Sorted(maps.Keys(c.positions.set))}
}

func (d deriver) run() {
	d.directories()
	d.commonStorage()
	d.rings()
	d.bareHosts()
	d.grpcAddress()
	d.replicationFactor()
	d.oldKeys()
	d.caches()
	d.indexPaths()
	d.readOnly()
	noteGivenLimits(&d.c.Limits.Limits, "limits_config.", d.c.positions.set)
	if c := d.c; d.isSet("ingester.max_chunk_age") { // a user who sets it means all chunks
		derive(d, "logstore.small_chunk_age", &c.Logstore.SmallChunkAge, "ingester.max_chunk_age", c.Ingester.MaxChunkAge)
	}
}

// bareHosts removes the brackets around the IPv6 address of this member, which older releases of Loki needed.
func (d deriver) bareHosts() {
	c := d.c
	for _, host := range []*string{
		&c.Common.InstanceAddr, &c.Common.Ring.InstanceAddr, &c.Ingester.Lifecycler.Address, &c.Memberlist.AdvertiseAddr,
	} {
		if strings.HasPrefix(*host, "[") && strings.HasSuffix(*host, "]") {
			*host = (*host)[1 : len(*host)-1]
		}
	}
}

// chooseLoopback closes a store without a configuration file to the network. With a file, an unset address means all
// interfaces, as in Loki. A cluster needs the network, and a container is reached only through the ports it publishes.
//
// It follows run, and is no part of Defaults, with which files are compared.
func (d deriver) chooseLoopback() {
	c := d.c
	clustered := c.Ingester.Lifecycler.Ring.KVStore.Store == RingMemberlist
	if c.positions.file != "" || d.isSet("server.http_listen_address") || clustered || imageargs.InImage() {
		return
	}
	c.Server.HTTPListenAddress, c.choseLoopback = "127.0.0.1", true
	if c.Server.HTTPListenNetwork == "tcp6" {
		c.Server.HTTPListenAddress = "::1"
	}
	d.grpcAddress()
}

// grpcAddress makes the gRPC port of a store without a cluster listen where its HTTP port does. A member of a cluster
// may serve HTTP to a local proxy alone, and must still be reachable by its peers.
func (d deriver) grpcAddress() {
	s := &d.c.Server
	clustered := d.c.Ingester.Lifecycler.Ring.KVStore.Store == RingMemberlist
	if clustered || s.GRPCListenAddress != "" || s.HTTPListenAddress == "" {
		return
	}
	// The network comes along, because an IPv6 address cannot be bound with tcp4.
	s.GRPCListenAddress, s.GRPCListenNetwork = s.HTTPListenAddress, s.HTTPListenNetwork
	d.c.positions.from["server.grpc_listen_address"] = "server.http_listen_address"
}

// isSet reports whether a key, or one below it, was set.
func (d deriver) isSet(path string) bool {
	if _, ok := slices.BinarySearch(d.set, path); ok {
		return true
	}
	i, _ := slices.BinarySearch(d.set, path+".")
	return i < len(d.set) && strings.HasPrefix(d.set[i], path+".")
}

// derive sets a key that was not set to a value that was derived from another key.
func derive[T any](d deriver, path string, to *T, from string, value T) {
	if !d.isSet(path) {
		*to = value
		d.c.positions.from[path] = from
	}
}

// deriveSet is derive if the other key was set.
func deriveSet[T any](d deriver, path string, to *T, from string, value T) {
	if d.isSet(from) {
		derive(d, path, to, from, value)
	}
}

// directories sets the directories below path_prefix. If the prefix is set, their names are Loki's, so that a store that
// replaces Loki finds the index tables that were not uploaded.
func (d deriver) directories() {
	c := d.c
	in := func(name string) string { return filepath.Join(c.Common.PathPrefix, name) }
	const prefix = "common.path_prefix"
	active, cache, rules := "index", "index-cache", "rules"
	if d.isSet(prefix) || c.choseImagePrefix {
		active, cache = "boltdb-shipper-active", "boltdb-shipper-cache"
	}
	derive(d, "ingester.wal.dir", &c.Ingester.WAL.Dir, prefix, in(memberdir.DefaultWAL))
	c.useWALVolume()
	c.Ingester.AutoforgetGiven = d.isSet("ingester.autoforget_unhealthy")
	c.PatternIngester.EnabledGiven = d.isSet("pattern_ingester.enabled")
	c.Ingester.WAL.DiskFullGiven = d.isSet("ingester.wal.disk_full_threshold")
	derive(d, "ingester.shutdown_marker_path", &c.Ingester.ShutdownMarkerPath, prefix, c.Common.PathPrefix)
	derive(d, "storage_config.boltdb_shipper.active_index_directory", &c.Storage.BoltDBShipper.ActiveIndexDirectory, prefix, in(active))
	derive(d, "storage_config.boltdb_shipper.cache_location", &c.Storage.BoltDBShipper.CacheLocation, prefix, in(cache))
	derive(d, "storage_config.tsdb_shipper.active_index_directory", &c.Storage.TSDBShipper.ActiveIndexDirectory, prefix, in("tsdb-shipper-active"))
	derive(d, "storage_config.tsdb_shipper.cache_location", &c.Storage.TSDBShipper.CacheLocation, prefix, in("tsdb-shipper-cache"))
	derive(d, "compactor.working_directory", &c.Compactor.WorkingDirectory, prefix, in("compactor"))
	derive(d, "ruler.rule_path", &c.Ruler.RulePath, prefix, in("rules-temp"))
	derive(d, "ruler.wal.dir", &c.Ruler.WAL.Dir, prefix, in("ruler-wal"))
	derive(d, "common.storage.filesystem.chunks_directory", &c.Common.Storage.Filesystem.ChunksDirectory, prefix, in(memberdir.DefaultChunks))
	derive(d, "common.storage.filesystem.rules_directory", &c.Common.Storage.Filesystem.RulesDirectory, prefix, in(rules))
	if c.Common.PersistTokens {
		derive(d, "ingester.lifecycler.tokens_file_path", &c.Ingester.Lifecycler.TokensFilePath, prefix, in("ingester.tokens"))
	}
}

func (d deriver) commonStorage() {
	c, common := d.c, &d.c.Common.Storage
	fs := common.Filesystem
	derive(d, "storage_config.filesystem.directory", &c.Storage.Filesystem.Directory, "common.storage.filesystem.chunks_directory", fs.ChunksDirectory)
	derive(d, "ruler.storage.local.directory", &c.Ruler.Storage.Local.Directory, "common.storage.filesystem.rules_directory", fs.RulesDirectory)
	for kind, given := range map[string]bool{KindS3: common.S3 != blocks.Defaults[S3](), KindGCS: common.GCS != blocks.Defaults[GCS](), KindAzure: common.Azure != blocks.Defaults[Azure]()} {
		own := func(block string) bool { return d.isSet("ruler.storage." + block) }
		if given && !own(KindS3) && !own(KindGCS) && !own(KindAzure) && !own("local") {
			derive(d, "ruler.storage.type", &c.Ruler.Storage.Type, "common.storage."+kind, kind)
		}
	}
	// Loki's Helm chart names only the bucket of the rules if it runs MinIO itself.
	if own := &c.Ruler.Storage.S3; common.S3.Endpoint != "" && own.namesOnlyBucket() {
		names := own.BucketNames
		*own = common.S3
		own.BucketNames = names
	}
	replace(d, "storage_config.aws", &c.Storage.AWS, "common.storage.s3", common.S3)
	replace(d, "ruler.storage.s3", &c.Ruler.Storage.S3, "common.storage.s3", common.S3)
	replace(d, "storage_config.gcs", &c.Storage.GCS, "common.storage.gcs", common.GCS)
	replace(d, "ruler.storage.gcs", &c.Ruler.Storage.GCS, "common.storage.gcs", common.GCS)
	replace(d, "storage_config.azure", &c.Storage.Azure, "common.storage.azure", common.Azure)
	replace(d, "ruler.storage.azure", &c.Ruler.Storage.Azure, "common.storage.azure", common.Azure)
	deriveSet(d, "storage_config.hedging", &c.Storage.Hedging, "common.storage.hedging", common.Hedging)
	d.thanosStorage()
}

// replace sets a block to value if all its keys have their defaults.
func replace[T comparable](d deriver, path string, to *T, from string, value T) {
	if defaults := blocks.Defaults[T](); *to == defaults && value != defaults {
		*to = value
		d.c.positions.from[path] = from
	}
}

func (d deriver) thanosStorage() {
	c, common := d.c, &d.c.Common.Storage.ObjectStore
	rules := &c.RulerStorage
	if *rules == blocks.Defaults[RulerBucket]() {
		switch {
		case common.S3 != blocks.Defaults[ThanosS3]():
			rules.Backend = KindS3
		case common.GCS != blocks.Defaults[ThanosGCS]():
			rules.Backend = KindGCS
		case common.Azure != blocks.Defaults[ThanosAzure]():
			rules.Backend = KindAzure
		}
	}
	logs := &c.Storage.ObjectStore.ThanosStore
	replace(d, "storage_config.object_store", logs, "common.storage.object_store", *common)
	// The block may have only a prefix of its own.
	replace(d, "storage_config.object_store.s3", &logs.S3, "common.storage.object_store.s3", common.S3)
	replace(d, "storage_config.object_store.gcs", &logs.GCS, "common.storage.object_store.gcs", common.GCS)
	replace(d, "storage_config.object_store.azure", &logs.Azure, "common.storage.object_store.azure", common.Azure)
	replace(d, "ruler_storage.s3", &rules.S3, "common.storage.object_store.s3", common.S3)
	replace(d, "ruler_storage.gcs", &rules.GCS, "common.storage.object_store.gcs", common.GCS)
	replace(d, "ruler_storage.azure", &rules.Azure, "common.storage.object_store.azure", common.Azure)
	if common.Filesystem.Dir != "" && rules.Filesystem.Dir == "" {
		rules.Filesystem = common.Filesystem
	}
	if logs.Filesystem.Dir == "" {
		logs.Filesystem.Dir = c.Storage.Filesystem.Directory
		// Earlier releases wrote to that directory in spite of the common one.
		if common.Filesystem.Dir != "" && !hasFiles(logs.Filesystem.Dir, common.Filesystem.Dir) {
			logs.Filesystem = common.Filesystem
		}
	}
	for _, dir := range []*string{&rules.Filesystem.Dir, &rules.Local.Directory} {
		if *dir == "" {
			*dir = c.Common.Storage.Filesystem.RulesDirectory
		}
	}
}

// rings makes all rings use gossip if the common ring does, or if there are members to join. It copies the settings of
// common.ring to the lifecycler.
func (d deriver) rings() {
	c, ring, life := d.c, &d.c.Common.Ring, &d.c.Ingester.Lifecycler
	block := "memberlist"
	for _, r := range []struct {
		path string
		at   *KVStore
	}{
		{"ingester.lifecycler.ring", &life.Ring.KVStore}, {"common.ring", &ring.KVStore}, {"distributor.ring", &c.Distributor.Ring.KVStore},
		{"ruler.ring", &c.Ruler.Ring.KVStore}, {"compactor.compactor_ring", &c.Compactor.CompactorRing.KVStore},
	} {
		if r.at.Memberlist != nil && !d.isSet("memberlist") {
			c.Memberlist, block = *r.at.Memberlist, r.path+".kvstore.memberlist" // all components share one ring and its gossip
			c.positions.from["memberlist"] = block
			break
		}
	}
	if len(c.Memberlist.Join) > 0 {
		derive(d, "common.ring.kvstore.store", &ring.KVStore.Store, "memberlist.join_members", RingMemberlist)
	}
	derive(d, "ingester.lifecycler.ring.kvstore.store", &life.Ring.KVStore.Store, "common.ring.kvstore.store", ring.KVStore.Store)
	derive(d, "distributor.ring.kvstore.store", &c.Distributor.Ring.KVStore.Store, "common.ring.kvstore.store", ring.KVStore.Store)
	derive(d, "ruler.ring.kvstore.store", &c.Ruler.Ring.KVStore.Store, "common.ring.kvstore.store", ring.KVStore.Store)
	derive(d, "compactor.compactor_ring.kvstore.store", &c.Compactor.CompactorRing.KVStore.Store, "common.ring.kvstore.store", ring.KVStore.Store)

	if d.isSet("common.instance_addr") {
		derive(d, "common.ring.instance_addr", &ring.InstanceAddr, "common.instance_addr", c.Common.InstanceAddr)
		derive(d, block+".advertise_addr", &c.Memberlist.AdvertiseAddr, "common.instance_addr", c.Common.InstanceAddr)
	}
	derive(d, block+".advertise_port", &c.Memberlist.AdvertisePort, block+".bind_port", c.Memberlist.BindPort)
	deriveSet(d, "common.ring.instance_interface_names", &ring.InstanceInterfaceNames, "common.instance_interface_names", c.Common.InstanceInterfaceNames)
	const in, common = "ingester.lifecycler.", "common.ring."
	derive(d, in+"id", &life.ID, common+"instance_id", ring.InstanceID)
	derive(d, in+"address", &life.Address, common+"instance_addr", ring.InstanceAddr)
	derive(d, in+"port", &life.Port, common+"instance_port", ring.InstancePort)
	derive(d, in+"interface_names", &life.InterfaceNames, common+"instance_interface_names", ring.InstanceInterfaceNames)
	derive(d, in+"availability_zone", &life.AvailabilityZone, common+"instance_availability_zone", ring.InstanceAvailabilityZone)
	derive(d, in+"enable_inet6", &life.EnableInet6, common+"instance_enable_ipv6", ring.InstanceEnableIPv6)
	derive(d, in+"num_tokens", &life.NumTokens, common+"num_tokens", ring.NumTokens)
	derive(d, in+"heartbeat_period", &life.HeartbeatPeriod, common+"heartbeat_period", ring.HeartbeatPeriod)
	derive(d, in+"ring.heartbeat_timeout", &life.Ring.HeartbeatTimeout, common+"heartbeat_timeout", ring.HeartbeatTimeout)
	derive(d, in+"ring.zone_awareness_enabled", &life.Ring.ZoneAwarenessEnabled, common+"zone_awareness_enabled", ring.ZoneAwarenessEnabled)
	if ring.TokensFilePath != "" {
		derive(d, in+"tokens_file_path", &life.TokensFilePath, common+"tokens_file_path", ring.TokensFilePath)
	}
}

// replicationFactor uses the first of the three keys that is set. The default is 3 with gossip, as in Loki, since operators
// rely on it, and 1 for a single member.
func (d deriver) replicationFactor() {
	c := d.c
	from, factor := "common.replication_factor", defaultReplicationFactor
	if c.Ingester.Lifecycler.Ring.KVStore.Store == RingMemberlist {
		factor = gossipReplicationFactor
	}
	switch {
	case d.isSet(from):
		factor = c.Common.ReplicationFactor
	case d.isSet("common.ring.replication_factor"):
		from, factor = "common.ring.replication_factor", c.Common.Ring.ReplicationFactor
	}
	derive(d, "ingester.lifecycler.ring.replication_factor", &c.Ingester.Lifecycler.Ring.ReplicationFactor, from, factor)
	c.Common.ReplicationFactor = c.Ingester.Lifecycler.Ring.ReplicationFactor
	c.Common.Ring.ReplicationFactor = c.Ingester.Lifecycler.Ring.ReplicationFactor
}

// oldKeys copies the values of old keys to the new ones.
func (d deriver) oldKeys() {
	c := d.c
	deriveSet(d, "limits_config.query_timeout", &c.Limits.QueryTimeout, "querier.engine.timeout", c.Querier.Engine.Timeout)
	deriveSet(d, "limits_config.query_timeout", &c.Limits.QueryTimeout, "querier.query_timeout", c.Querier.QueryTimeout)
	deriveSet(d, "limits_config.split_queries_by_interval", &c.Limits.SplitQueriesByInterval, "query_range.split_queries_by_interval", c.QueryRange.SplitQueriesByInterval)
	mode := c.Compactor.DeletionMode
	if mode == "" || mode == "whole-stream-deletion" {
		mode = limits.DeletionFilterAndDelete
	}
	deriveSet(d, "limits_config.deletion_mode", &c.Limits.DeletionMode, "compactor.deletion_mode", mode)
	deriveSet(d, "runtime_config.file", &c.RuntimeConfig.File, "limits_config.per_tenant_override_config", c.Limits.PerTenantOverrideConfig)
	deriveSet(d, "runtime_config.period", &c.RuntimeConfig.Period, "limits_config.per_tenant_override_period", c.Limits.PerTenantOverridePeriod)
	deriveSet(d, "server.http_path_prefix", &c.Server.HTTPPathPrefix, "http_prefix", c.HTTPPrefix)
	c.Limits.OTLPConfig.DefaultIndexLabels = c.Distributor.OTLPConfig.DefaultResourceAttributes
	for _, s3 := range []*S3{&c.Common.Storage.S3, &c.Storage.AWS, &c.Ruler.Storage.S3} {
		s3.encrypt()
	}
	for name, s3 := range c.Storage.NamedStores.AWS {
		s3.encrypt()
		c.Storage.NamedStores.AWS[name] = s3
	}
}

// encrypt copies the old key for server-side encryption to the new one.
func (s *S3) encrypt() {
	if s.SSEEncryption && s.SSE.Type == "" {
		s.SSE.Type = "SSE-S3"
	}
}

// caches copies old keys to new ones, and disables an embedded cache if Redis or memcached is configured.
func (d deriver) caches() {
	for path, cache := range d.c.allCaches() {
		d.fifoCache(path, cache)
		if cache.Redis.EnableTLS {
			derive(d, path+".redis.tls_enabled", &cache.Redis.TLS, path+".redis.enable_tls", true)
		}
		if cache.Redis.Endpoint != "" || cache.MemcachedClient.Enabled() {
			derive(d, path+".embedded_cache.enabled", &cache.EmbeddedCache.Enabled, path, false)
		}
	}
}

// fifoCache copies the old keys of the embedded cache that were set to the new ones. The others keep today's defaults.
func (d deriver) fifoCache(path string, cache *Cache) {
	fifo, embedded := cache.FIFOCache, &cache.EmbeddedCache
	deriveSet(d, path+".embedded_cache.enabled", &embedded.Enabled, path+".enable_fifocache", cache.EnableFIFOCache)
	switch {
	case fifo.Validity > 0:
		derive(d, path+".embedded_cache.ttl", &embedded.TTL, path+".fifocache.validity", fifo.Validity)
	case d.isSet(path + ".fifocache.ttl"):
		derive(d, path+".embedded_cache.ttl", &embedded.TTL, path+".fifocache.ttl", fifo.TTL)
	}
	deriveSet(d, path+".embedded_cache.max_size_items", &embedded.MaxSizeItems, path+".fifocache.max_size_items", fifo.MaxSizeItems)
	deriveSet(d, path+".embedded_cache.max_size_mb", &embedded.MaxSizeMB, path+".fifocache.max_size_bytes", int(megabytes(int64(fifo.MaxSizeBytes))))
}

// megabytes rounds up: a small limit must not become 0, which means no limit.
func megabytes(n int64) int64 { return (n + 1<<20 - 1) >> 20 }

// allCaches returns every cache by the path of its block.
func (c *Config) allCaches() map[string]*Cache {
	q := &c.QueryRange
	return map[string]*Cache{
		"storage_config.index_queries_cache_config":      &c.Storage.IndexQueriesCacheConfig,
		"chunk_store_config.chunk_cache_config":          &c.ChunkStore.ChunkCacheConfig,
		"chunk_store_config.write_dedupe_cache_config":   &c.ChunkStore.WriteDedupeCacheConfig,
		"query_range.results_cache.cache":                &q.ResultsCache.Cache,
		"query_range.index_stats_results_cache.cache":    &q.IndexStatsResultsCache.Cache,
		"query_range.volume_results_cache.cache":         &q.VolumeResultsCache.Cache,
		"query_range.instant_metric_results_cache.cache": &q.InstantMetricResultsCache.Cache,
		"query_range.series_results_cache.cache":         &q.SeriesResultsCache.Cache,
		"query_range.label_results_cache.cache":          &q.LabelResultsCache.Cache,
	}
}

// indexPaths copies Loki 2's key prefixes to the periods, where Loki 3 has them, and sets the default store of delete
// requests.
func (d deriver) indexPaths() {
	c := d.c
	for i := range c.Schema.Configs {
		p := &c.Schema.Configs[i]
		path := "schema_config.configs[" + itoa(i) + "].index.path_prefix"
		prefix, from := "", ""
		switch {
		case p.Store == StoreTSDB && d.isSet("storage_config.tsdb_shipper.shared_store_key_prefix"):
			prefix, from = c.Storage.TSDBShipper.SharedStoreKeyPrefix, "storage_config.tsdb_shipper.shared_store_key_prefix"
		case p.Store == StoreBoltDBShipper && d.isSet("storage_config.boltdb_shipper.shared_store_key_prefix"):
			prefix, from = c.Storage.BoltDBShipper.SharedStoreKeyPrefix, "storage_config.boltdb_shipper.shared_store_key_prefix"
		}
		if prefix != "" {
			derive(d, path, &p.Index.PathPrefix, from, prefix)
		}
	}
	if n := len(c.Schema.Configs); n > 0 && c.Compactor.DeleteRequestStore == "" {
		c.Compactor.DeleteRequestStore = c.Schema.Configs[n-1].ObjectStore
		if c.Compactor.SharedStore != "" {
			c.Compactor.DeleteRequestStore = c.Compactor.SharedStore
		}
	}
}
