package config

import (
	"slices"
	"time"

	"logstore/internal/blocks"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

const (
	defaultReplicationFactor = 1
	gossipReplicationFactor  = 3
)

// Config is the whole configuration, in the structure of Loki's file. Package internal/blocks describes the struct tags. Load
// returns a complete Config: the values of `common` and of old keys are copied to the keys that they replace, and directories
// are set. So each block can be used without the others.
type Config struct {
	Target              string          `loki:"target" default:"all"`
	LegacyReadTarget    bool            `loki:"legacy_read_target"`
	AuthEnabled         bool            `loki:"auth_enabled"`
	ShutdownDelay       time.Duration   `loki:"shutdown_delay"`
	HTTPPrefix          string          `loki:"http_prefix"`
	Server              Server          `loki:"server"`
	Common              Common          `loki:"common"`
	Distributor         Distributor     `loki:"distributor"`
	Ingester            Ingester        `loki:"ingester"`
	IngesterClient      MemberClient    `loki:"ingester_client"`
	PatternIngester     PatternIngester `loki:"pattern_ingester"`
	Querier             Querier         `loki:"querier"`
	QueryRange          QueryRange      `loki:"query_range"`
	Frontend            Frontend        `loki:"frontend"`
	QueryScheduler      QueryScheduler  `loki:"query_scheduler"`
	Ruler               Ruler           `loki:"ruler"`
	RulerStorage        RulerBucket     `loki:"ruler_storage"`
	Compactor           Compactor       `loki:"compactor"`
	Storage             Storage         `loki:"storage_config"`
	ChunkStore          ChunkStore      `loki:"chunk_store_config"`
	Schema              Schema          `loki:"schema_config"`
	Limits              LimitsBlock     `loki:"limits_config"`
	Memberlist          Memberlist      `loki:"memberlist"`
	RuntimeConfig       RuntimeFile     `loki:"runtime_config"`
	TenantLimitsPublish []string        `loki:"tenant_limits_allow_publish,list"`
	Tracing             Tracing         `loki:"tracing"`
	LBAC                LBAC            `loki:"lbac"`
	Logstore            Logstore        `loki:"logstore"`

	positions             positions
	legacy                legacyStores
	tableManagerRetention time.Duration
	choseLoopback         bool
	choseImagePrefix      bool
}

// ChoseLoopback reports whether the store listens on loopback by default, and not because an address was set.
func (c *Config) ChoseLoopback() bool { return c.choseLoopback }

// TableManagerRetention returns the age at which Loki's table manager removes index tables, or 0 if it removes none.
// The store ignores that setting. The commands explain unindexed chunks with it.
func (c *Config) TableManagerRetention() time.Duration { return c.tableManagerRetention }

// LBAC is the block `lbac`: label-based access control.
type LBAC struct {
	Enabled bool `loki:"enabled"`
}

// LimitsBlock is the block `limits_config`: the limits of every tenant that has none of its own.
type LimitsBlock struct {
	limits.Limits
	// PerTenantOverrideConfig and PerTenantOverridePeriod are the old keys of runtime_config.
	PerTenantOverrideConfig string        `loki:"per_tenant_override_config"`
	PerTenantOverridePeriod time.Duration `loki:"per_tenant_override_period" default:"10s"`
}

// Common is the block `common`: defaults for keys of other blocks.
type Common struct {
	PathPrefix             string        `loki:"path_prefix" default:"./data"`
	Storage                CommonStorage `loki:"storage"`
	PersistTokens          bool          `loki:"persist_tokens"`
	ReplicationFactor      int           `loki:"replication_factor" default:"1"`
	Ring                   CommonRing    `loki:"ring"`
	InstanceInterfaceNames []string      `loki:"instance_interface_names,list" default:"eth0,docker0"`
	InstanceAddr           string        `loki:"instance_addr"`
}

// CommonStorage is `common.storage`: at most one store is set.
type CommonStorage struct {
	S3          S3                   `loki:"s3"`
	GCS         GCS                  `loki:"gcs"`
	Azure       Azure                `loki:"azure"`
	Filesystem  CommonFilesystem     `loki:"filesystem"`
	ObjectStore ThanosStore          `loki:"object_store"`
	Hedging     objstore.HedgeConfig `loki:"hedging"`
}

// CommonFilesystem is `common.storage.filesystem`.
type CommonFilesystem struct {
	ChunksDirectory string `loki:"chunks_directory"`
	RulesDirectory  string `loki:"rules_directory"`
}

// RuntimeFile is the block `runtime_config`: a file (or several, separated by commas) with limits of single tenants, which is
// reloaded periodically.
type RuntimeFile struct {
	File   string        `loki:"file"`
	Period time.Duration `loki:"period" default:"10s"`
}

// Default returns the configuration of a store without a file and without flags, before directories are set.
func Default() Config {
	c := blocks.Defaults[Config]()
	c.Limits.Limits = limits.DefaultLimits()
	c.Distributor.OTLPConfig.DefaultResourceAttributes = slices.Clone(limits.DefaultOTLPConfig().DefaultIndexLabels)
	c.TenantLimitsPublish = []string{
		"discover_log_levels", "discover_service_name", "log_level_fields", "max_entries_limit_per_query", "max_line_size_truncate",
		"max_query_bytes_read", "max_query_length", "max_query_lookback", "max_query_range", "max_query_series",
		"metric_aggregation_enabled", "otlp_config", "pattern_persistence_enabled", "query_timeout", "retention_period",
		"volume_enabled", "volume_max_series",
	}
	p := blocks.Defaults[Period]()
	// Times in 1970 stay refused: they are present times in another unit than nanoseconds.
	p.From = time.Date(1971, 1, 1, 0, 0, 0, 0, time.UTC)
	p.Store, p.ObjectStore = StoreBoltDBShipper, KindFilesystem
	p.Schema = "v13" // structured metadata need it
	p.Index.Prefix, p.Index.Period = indexPrefix, day
	c.Schema.Configs = []Period{p}
	return c
}
