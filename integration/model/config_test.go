//go:build linux

package model

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// Config is the cluster that a history runs on.
type Config struct {
	// Members take pushes. Backends and Readers are further members with these targets.
	Members  int
	Backends int
	Readers  int
	Settings
	// Alone is a push that the first member takes as a single store, before the cluster starts.
	Alone *Batch `json:",omitempty"`
	// Procs is GOMAXPROCS, by which the engine sizes its pools.
	Procs int
	// Start is the virtual time at which the history begins.
	Start time.Time
	// Latency is the time that data take from one member to another. It is no fault.
	Latency time.Duration

	Index string
	// Schema is the schema of the first period. Without one it is v13.
	Schema string `json:",omitempty"`
	// Levels is limits_config.discover_log_levels.
	Levels bool `json:",omitempty"`
	// Labelling turns on the ingest rules that give lines a retention (erasure_test.go).
	Labelling bool `json:",omitempty"`
	// Bucket is "s3", "shared" for a directory that all members mount, or "local" for a directory on the disk of
	// the only member.
	Bucket        string
	BucketLatency time.Duration
	DiskMB        int64
	BlockSize     int
	ChunkSize     int
	IdlePeriod    time.Duration
	ChunkRetain   time.Duration
	// ListsByDirectory makes the bucket list "a/1" before "a-b/1", as SeaweedFS does. Amazon S3 sorts whole keys.
	ListsByDirectory bool `json:",omitempty"`
	// ShortForms gives every bbolt index file a short form. Otherwise the files of a history are too small for one.
	ShortForms bool `json:",omitempty"`
	// MemoryLimit is logstore.memory_limit. A small one makes members spill their slow streams.
	MemoryLimit string `json:",omitempty"`

	// Caches has "local" or "redis" for each cache that is on.
	Caches map[string]string
	// ColumnsDisk is logstore.columns.disk_size, or empty if columns are off.
	ColumnsDisk string
	SkipIndexes bool
	Split       time.Duration
	ShardBytes  string

	Expiry
	// ShortenAfter is logstore.shorten_retention_after, and DeleteDelay is compactor.retention_delete_delay.
	ShortenAfter time.Duration `json:",omitempty"`
	DeleteDelay  time.Duration `json:",omitempty"`
	// CancelPeriod is compactor.delete_request_cancel_period.
	CancelPeriod time.Duration `json:",omitempty"`
	// LaterPeriods follow the period that Index and Bucket describe. A directory is local only if Bucket says so.
	LaterPeriods []Period `json:",omitempty"`

	// droppedPeriods were taken back. Their stores stay defined, as the manual says.
	droppedPeriods []Period
	// keptFrom is set when an operator removes the logs of the old store. Earlier days are given up.
	keptFrom time.Time
	// wasCluster is set when a single store takes the place of a cluster. It keeps the label of that cluster.
	wasCluster bool
	// labelRulesPath is the file with the rules of Labelling.
	labelRulesPath string
}

func (c *Config) cancelPeriod() time.Duration { return cmp.Or(c.CancelPeriod, 10*time.Second) }

func (c *Config) deleteDelay() time.Duration { return cmp.Or(c.DeleteDelay, 30*time.Second) }

// The periods that the members are configured with. They are short, so that a history sees many cycles.
const (
	resyncInterval     = 15 * time.Second
	compactionInterval = 40 * time.Second
	day                = 24 * time.Hour
)

// cacheKeys has the block of each cache, and the key that enables it.
var cacheKeys = []struct{ name, block, enable string }{
	{"results", "query_range.results_cache.cache", "query_range.cache_results"},
	{"instant", "query_range.instant_metric_results_cache.cache", "query_range.cache_instant_metric_results"},
	{"stats", "query_range.index_stats_results_cache.cache", "query_range.cache_index_stats_results"},
	{"volume", "query_range.volume_results_cache.cache", "query_range.cache_volume_results"},
	{"series", "query_range.series_results_cache.cache", "query_range.cache_series_results"},
	{"labels", "query_range.label_results_cache.cache", "query_range.cache_label_results"},
	{"chunks", "chunk_store_config.chunk_cache_config", ""},
	{"written", "chunk_store_config.write_dedupe_cache_config", ""},
	{"index", "storage_config.index_queries_cache_config", ""},
}

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// drawConfig draws a configuration. Every third seed gets that of takeOldShape.
func drawConfig(r *rand.Rand, seed uint64) Config {
	c := Config{
		Members:       oneOf(r, 1, 1, 1, 2, 2, 3, 3, 3, 4, 5),
		Procs:         oneOf(r, 1, 1, 1, 2),
		Start:         time.Date(2030, 3, 10, 0, 0, 0, 0, time.UTC).Add(oneOf(r, 12*time.Hour, day-5*time.Minute)),
		Index:         oneOf(r, "tsdb", "boltdb-shipper"),
		Bucket:        oneOf(r, "s3", "s3", "shared"),
		BucketLatency: oneOf(r, time.Millisecond, 20*time.Millisecond, 100*time.Millisecond),
		DiskMB:        oneOf[int64](r, 16, 32, 256),
		BlockSize:     oneOf(r, 1<<10, 1<<10, 4<<10, 256<<10),
		IdlePeriod:    oneOf(r, 45*time.Second, 30*time.Minute),
		ChunkRetain:   oneOf(r, 0, 0, 0, time.Minute),
		Caches:        map[string]string{},
		SkipIndexes:   r.IntN(5) > 0,
		Split:         oneOf(r, 10*time.Minute, time.Hour, day),
		ShardBytes:    oneOf(r, "600MB", "600MB", "4KB"),
	}
	c.ChunkSize = c.BlockSize * oneOf(r, 2, 6)
	c.Replicas = min(c.Members, oneOf(r, 1, 2, 2, 3, 3, 3))
	c.Zones = c.Members >= 3 && c.Replicas > 1 && r.IntN(2) == 0
	if c.Members == 1 && r.IntN(3) > 0 {
		c.Bucket = "local"
	}
	for _, k := range cacheKeys {
		if kind := oneOf(r, "", "local", "local", "redis"); kind != "" {
			c.Caches[k.name] = kind
		}
	}
	// The last two limits are far larger than the disk, as the default is on a small machine.
	c.ColumnsDisk = oneOf(r, "", "0B", "256KB", "2GB", fmt.Sprint(30*c.DiskMB, "MB"))
	switch r.IntN(6) {
	case 0:
		c.Retention = oneOf(r, 2*day, 4*day)
	case 1:
		c.RetentionOfA = oneOf(r, day, 4*day)
	case 2, 3:
		if c.Bucket != "s3" {
			c.MaxBytes = oneOf(r, "1KB", "12KB", "12KB", "1MB")
		}
	default:
		if c.Bucket == "local" {
			c.MaxDiskPercent = 80
		}
	}
	c.Latency = oneOf(r, 0, 0, time.Millisecond, 10*time.Millisecond)

	shape := rand.New(rand.NewPCG(seed, 7))
	c.Levels = shape.IntN(4) > 0
	if seed%3 == 1 {
		c.takeOldShape(shape)
	}
	c.ListsByDirectory = shape.IntN(2) == 0
	c.ShortForms = seed%4 != 3
	return c
}

// takeOldShape gives a configuration the shape of a cluster that has run Loki since 2021: schema v11 on
// boltdb-shipper and S3, two replicas, and Redis.
func (c *Config) takeOldShape(r *rand.Rand) {
	c.Schema, c.Index, c.Bucket, c.Levels = schemaV11, "boltdb-shipper", "s3", true
	c.Members, c.Settings = oneOf(r, 2, 3), Settings{Replicas: 2}
	c.MaxBytes, c.MaxDiskPercent = "", 0
	for _, name := range []string{"results", "chunks", "written", "index"} {
		c.Caches[name] = "redis"
	}
}

func (s Settings) zone(member int) int {
	if s.Zones && s.Pairs {
		return (member + 1) / 2
	}
	if s.Zones {
		return member % 3
	}
	return member
}

// file returns the configuration file of a member. A member that is alone reads the bucket without gossip.
func (c *Config) file(m *member, bucketDir string, alone bool) ([]byte, error) {
	keys := c.keys(m.disk.dir, bucketDir)
	keys["ingester.lifecycler.id"] = m.String()
	keys["common.instance_addr"] = m.ip.String()
	if !alone || c.wasCluster {
		keys["memberlist.cluster_label"] = "model"
	}
	if !alone {
		keys["target"] = c.target(m.index)
		var join []string
		for i := range c.Members {
			join = append(join, addressOf(i).String()+":7946")
		}
		keys["common.ring.kvstore.store"] = "memberlist"
		keys["common.replication_factor"] = c.Replicas
		keys["memberlist.node_name"] = m.String()
		keys["memberlist.bind_addr"] = []string{m.ip.String()}
		keys["memberlist.join_members"] = join
		if c.Zones {
			keys["common.ring.zone_awareness_enabled"] = true
			keys["common.ring.instance_availability_zone"] = fmt.Sprint("zone", c.zone(m.index))
		}
	}
	return nested(keys)
}

// nested returns a configuration file with some settings, which are given by their paths.
func nested(keys map[string]any) ([]byte, error) {
	root := map[string]any{}
	for key, value := range keys {
		block, path := root, strings.Split(key, ".")
		for _, name := range path[:len(path)-1] {
			if block[name] == nil {
				block[name] = map[string]any{}
			}
			block = block[name].(map[string]any)
		}
		if d, ok := value.(time.Duration); ok {
			value = seconds(d)
		}
		block[path[len(path)-1]] = value
	}
	return json.Marshal(root)
}

func seconds(d time.Duration) string { return fmt.Sprint(int64(d/time.Second), "s") }

// keys returns the settings that all members have.
func (c *Config) keys(dir, bucketDir string) map[string]any {
	keys := map[string]any{
		"auth_enabled":       true,
		"common.path_prefix": dir,
		"storage_config.tsdb_shipper.resync_interval":   resyncInterval,
		"storage_config.boltdb_shipper.resync_interval": resyncInterval,
		"ingester.chunk_block_size":                     c.BlockSize,
		"ingester.chunk_target_size":                    c.ChunkSize,
		"ingester.chunk_idle_period":                    c.IdlePeriod,
		"ingester.chunk_retain_period":                  c.ChunkRetain,
		"ingester.wal.enabled":                          !c.NoWAL,
		"ingester.wal.checkpoint_duration":              time.Minute,
		"ingester.lifecycler.min_ready_duration":        time.Second,
		"compactor.compaction_interval":                 compactionInterval,
		"compactor.retention_enabled":                   true,
		"compactor.retention_delete_delay":              c.deleteDelay(),
		"compactor.delete_request_cancel_period":        c.cancelPeriod(),
		"lbac.enabled":                                  true,
		"logstore.all_tenants_queries":                  true,
		"querier.multi_tenant_queries_enabled":          true,
		"limits_config.discover_service_name":           []string{},
		"limits_config.discover_log_levels":             c.Levels,
		"limits_config.max_query_series":                100000,
		"limits_config.max_entries_limit_per_query":     allLines,
		"limits_config.max_cache_freshness_per_query":   time.Minute,
		"limits_config.split_queries_by_interval":       c.Split,
		"limits_config.tsdb_max_bytes_per_shard":        c.ShardBytes,
		"limits_config.retention_period":                c.Retention,
		"logstore.merge_chunks_after":                   day,
		"logstore.shorten_retention_after":              c.ShortenAfter,
		"logstore.max_disk_percent":                     c.MaxDiskPercent,
		"logstore.skip_index.enabled":                   c.SkipIndexes,
		"logstore.columns.enabled":                      c.ColumnsDisk != "",
	}
	keys["limits_config.otlp_config.resource_attributes.attributes_config"] = resourcesAsLabels
	c.addStoreKeys(keys, bucketDir)
	if c.ColumnsDisk != "" {
		keys["logstore.columns.disk_size"] = c.ColumnsDisk
		// The chunks of a history are small, and need a large share for columns. Without any, all are built on demand.
		keys["logstore.columns.chunk_share"] = map[string]float64{"0B": 1, "256KB": 0.15, "2GB": 0.5}[c.ColumnsDisk]
	}
	if c.MemoryLimit != "" {
		keys["logstore.memory_limit"] = c.MemoryLimit
	}
	if c.MaxBytes != "" {
		keys["logstore.max_bytes"] = c.MaxBytes
	}
	if c.RetentionOfA > 0 {
		rule := map[string]any{"selector": `{app="a"}`, "period": seconds(c.RetentionOfA)}
		keys["limits_config.retention_stream"] = []any{rule}
	}
	if c.Labelling {
		keys["logstore.ingest_rules.file"] = c.labelRulesPath
		keys["limits_config.retention_stream"] = []any{
			map[string]any{"selector": `{retention="long"}`, "period": seconds(labelledPeriods["long"])},
			map[string]any{"selector": `{retention="short"}`, "period": seconds(labelledPeriods["short"])},
		}
	}
	for _, k := range cacheKeys {
		kind := c.Caches[k.name]
		if k.enable != "" {
			keys[k.enable] = kind != ""
		}
		keys[k.block+".embedded_cache.enabled"] = kind == "local"
		if kind == "redis" {
			keys[k.block+".redis.endpoint"] = "127.0.0.1:1"
		}
	}
	return keys
}
