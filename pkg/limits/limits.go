package limits

import "time"

// Limits are all limits of one tenant. The tag names the key of Loki's limits_config; the option `bytes` marks an
// integer that is written as a size (4MB), `list` a list that is also accepted as one comma-separated string, `secret`
// a value and `url` an address that is never shown as it is; the tag `allow` lists the values that a string may have, and
// `default` is that of Loki 3.7. The lists of labels and fields are tried in their order. Every field needs the tag
// `tenants`, which says what applies to a query of several tenants (combine.go).
type Limits struct {
	// Push: how much.
	IngestionRateStrategy   string  `loki:"ingestion_rate_strategy" allow:"global|local" default:"global" tenants:"each"` // global: shared by the members; local: each member
	IngestionRateMB         float64 `loki:"ingestion_rate_mb" default:"4" tenants:"each"`
	IngestionBurstSizeMB    float64 `loki:"ingestion_burst_size_mb" default:"6" tenants:"each"`
	PerStreamRateLimit      int     `loki:"per_stream_rate_limit,bytes" default:"3MB" tenants:"each"`
	PerStreamRateLimitBurst int     `loki:"per_stream_rate_limit_burst,bytes" default:"15MB" tenants:"each"`
	MaxLocalStreamsPerUser  int     `loki:"max_streams_per_user" tenants:"each"`
	MaxGlobalStreamsPerUser int     `loki:"max_global_streams_per_user" default:"5000" tenants:"each"`

	// Push: what an entry and its stream may look like.
	MaxLabelNameLength            int           `loki:"max_label_name_length" default:"1024" tenants:"each"`
	MaxLabelValueLength           int           `loki:"max_label_value_length" default:"2048" tenants:"each"`
	MaxLabelNamesPerSeries        int           `loki:"max_label_names_per_series" default:"15" tenants:"each"`
	EnforcedLabels                []string      `loki:"enforced_labels,list" tenants:"each"`
	RejectOldSamples              bool          `loki:"reject_old_samples" default:"true" tenants:"each"`
	RejectOldSamplesMaxAge        time.Duration `loki:"reject_old_samples_max_age" default:"7d" tenants:"each"`
	CreationGracePeriod           time.Duration `loki:"creation_grace_period" default:"10m" tenants:"each"`
	MaxLineSize                   int           `loki:"max_line_size,bytes" default:"256KB" tenants:"each"`
	MaxLineSizeTruncate           bool          `loki:"max_line_size_truncate" tenants:"each"`
	MaxLineSizeTruncateIdentifier string        `loki:"max_line_size_truncate_identifier" tenants:"each"`
	IncrementDuplicateTimestamp   bool          `loki:"increment_duplicate_timestamp" tenants:"each"`
	UnorderedWrites               bool          `loki:"unordered_writes" default:"true" tenants:"each"`
	SimulatedPushLatency          time.Duration `loki:"simulated_push_latency" tenants:"each"`

	// Push: structured metadata and what the store finds out by itself.
	AllowStructuredMetadata           bool                `loki:"allow_structured_metadata" default:"true" tenants:"each"`
	MaxStructuredMetadataSize         int                 `loki:"max_structured_metadata_size,bytes" default:"64KB" tenants:"each"`
	MaxStructuredMetadataEntriesCount int                 `loki:"max_structured_metadata_entries_count" default:"128" tenants:"each"`
	DiscoverServiceName               []string            `loki:"discover_service_name,list" default:"service,app,application,app_name,name,app_kubernetes_io_name,container,container_name,k8s_container_name,component,workload,job,k8s_job_name" tenants:"each"`
	DiscoverLogLevels                 bool                `loki:"discover_log_levels" default:"true" tenants:"each"`
	DiscoverGenericFields             map[string][]string `loki:"discover_generic_fields" below:"fields" tenants:"each"`
	LogLevelFields                    []string            `loki:"log_level_fields,list" default:"level,LEVEL,Level,log.level,severity,SEVERITY,Severity,SeverityText,lvl,LVL,Lvl,severity_text,Severity_Text,SEVERITY_TEXT" tenants:"each"`
	LogLevelFromJSONMaxDepth          int                 `loki:"log_level_from_json_max_depth" default:"2" tenants:"each"`
	OTLPConfig                        OTLPConfig          `loki:"otlp_config" tenants:"each"`
	ShardStreams                      ShardStreams        `loki:"shard_streams" tenants:"each"`

	// Push: blocked altogether, and policies (named groups of streams).
	BlockIngestionUntil       time.Time                 `loki:"block_ingestion_until" tenants:"each"`
	BlockIngestionStatusCode  int                       `loki:"block_ingestion_status_code" default:"260" tenants:"each"`
	BlockIngestionPolicyUntil map[string]time.Time      `loki:"block_ingestion_policy_until" tenants:"each"`
	PolicyEnforcedLabels      map[string][]string       `loki:"policy_enforced_labels" tenants:"each"`
	PolicyStreamMapping       map[string][]PolicyStream `loki:"policy_stream_mapping" tenants:"each"`

	// Query.
	MaxQueryLength             time.Duration  `loki:"max_query_length" default:"721h" tenants:"min"`
	MaxQueryRange              time.Duration  `loki:"max_query_range" tenants:"min"`
	MaxQueryLookback           time.Duration  `loki:"max_query_lookback" tenants:"min"`
	MaxQuerySeries             int            `loki:"max_query_series" default:"500" tenants:"min"`
	MaxQueryParallelism        int            `loki:"max_query_parallelism" default:"32" tenants:"min"`
	TSDBMaxQueryParallelism    int            `loki:"tsdb_max_query_parallelism" default:"128" tenants:"min"`
	TSDBMaxBytesPerShard       int            `loki:"tsdb_max_bytes_per_shard,bytes" default:"600MB" tenants:"first"`
	MaxChunksPerQuery          int            `loki:"max_chunks_per_query" default:"2000000" tenants:"each"`
	CardinalityLimit           int            `loki:"cardinality_limit" default:"100000" tenants:"each"`
	MaxStreamsMatchersPerQuery int            `loki:"max_streams_matchers_per_query" default:"1000" tenants:"each"`
	MaxEntriesLimitPerQuery    int            `loki:"max_entries_limit_per_query" default:"5000" tenants:"min"`
	MaxConcurrentTailRequests  int            `loki:"max_concurrent_tail_requests" default:"10" tenants:"each"`
	MaxQueryBytesRead          int            `loki:"max_query_bytes_read,bytes" tenants:"min"`
	MaxQuerierBytesRead        int            `loki:"max_querier_bytes_read,bytes" default:"150GB" tenants:"min"`
	QueryTimeout               time.Duration  `loki:"query_timeout" default:"1m" tenants:"min"`
	MinShardingLookback        time.Duration  `loki:"min_sharding_lookback" tenants:"first"`
	MaxQueriersPerTenant       int            `loki:"max_queriers_per_tenant" tenants:"min"`
	MaxQueryCapacity           float64        `loki:"max_query_capacity" max:"1" tenants:"min"`
	BlockedQueries             []BlockedQuery `loki:"blocked_queries" tenants:"each"`
	RequiredLabels             []string       `loki:"required_labels,list" tenants:"each"`
	MinimumLabelsNumber        int            `loki:"minimum_labels_number" tenants:"each"`
	IgnoreEmptyRegexpFilters   bool           `loki:"ignore_empty_regexp_filters" tenants:"all"`

	// Query: splitting and the results caches.
	SplitQueriesByInterval               time.Duration `loki:"split_queries_by_interval" default:"1h" tenants:"first"`
	SplitMetadataQueriesByInterval       time.Duration `loki:"split_metadata_queries_by_interval" default:"1d" tenants:"first"`
	SplitRecentMetadataQueriesByInterval time.Duration `loki:"split_recent_metadata_queries_by_interval" default:"1h" tenants:"first"`
	RecentMetadataQueryWindow            time.Duration `loki:"recent_metadata_query_window" tenants:"first"`
	SplitInstantMetricQueriesByInterval  time.Duration `loki:"split_instant_metric_queries_by_interval" default:"1h" tenants:"first"`
	SplitIngesterQueriesByInterval       time.Duration `loki:"split_ingester_queries_by_interval" tenants:"first"`
	MaxCacheFreshnessPerQuery            time.Duration `loki:"max_cache_freshness_per_query" default:"10m" tenants:"max"`
	MaxStatsCacheFreshness               time.Duration `loki:"max_stats_cache_freshness" default:"10m" tenants:"max"`
	MaxMetadataCacheFreshness            time.Duration `loki:"max_metadata_cache_freshness" default:"1d" tenants:"max"`

	// Volume and patterns.
	VolumeEnabled                          bool          `loki:"volume_enabled" default:"true" tenants:"all"`
	VolumeMaxSeries                        int           `loki:"volume_max_series" default:"1000" tenants:"min"`
	MetricAggregationEnabled               bool          `loki:"metric_aggregation_enabled" tenants:"each"`
	PatternPersistenceEnabled              bool          `loki:"pattern_persistence_enabled" tenants:"each"`
	PatternPersistenceGranularity          time.Duration `loki:"pattern_persistence_granularity" tenants:"each"`
	PatternRateThreshold                   float64       `loki:"pattern_rate_threshold" default:"1" tenants:"each"`
	PatternIngesterTokenizableJSONDefault  []string      `loki:"pattern_ingester_tokenizable_json_fields_default,list" default:"log,message,msg,msg_,_msg,content" tenants:"each"`
	PatternIngesterTokenizableJSONAppend   []string      `loki:"pattern_ingester_tokenizable_json_fields_append,list" tenants:"each"`
	PatternIngesterTokenizableJSONSubtract []string      `loki:"pattern_ingester_tokenizable_json_fields_delete,list" tenants:"each"`

	// Retention and deletes.
	RetentionPeriod time.Duration     `loki:"retention_period" tenants:"min"`
	RetentionStream []StreamRetention `loki:"retention_stream" tenants:"concat"`
	DeletionMode    string            `loki:"deletion_mode" allow:"disabled|filter-only|filter-and-delete" default:"filter-and-delete" tenants:"each"`

	// Ruler.
	RulerMaxRulesPerRuleGroup       int                          `loki:"ruler_max_rules_per_rule_group" tenants:"each"`
	RulerMaxRuleGroupsPerTenant     int                          `loki:"ruler_max_rule_groups_per_tenant" tenants:"each"`
	RulerTenantShardSize            int                          `loki:"ruler_tenant_shard_size" tenants:"each"`
	RulerEvaluationDelay            time.Duration                `loki:"ruler_evaluation_delay_duration" tenants:"each"`
	RulerAlertManagerConfig         *AlertManagerConfig          `loki:"ruler_alertmanager_config" tenants:"each"`
	RulerEnableWALReplay            bool                         `loki:"ruler_enable_wal_replay" default:"true" tenants:"each"`
	RulerRemoteWriteDisabled        bool                         `loki:"ruler_remote_write_disabled" tenants:"each"`
	RulerRemoteWriteConfig          map[string]RemoteWriteConfig `loki:"ruler_remote_write_config" tenants:"each"`
	RulerRemoteWriteURL             string                       `loki:"ruler_remote_write_url,url" tenants:"each"`
	RulerRemoteWriteSigV4           *SigV4                       `loki:"ruler_remote_write_sigv4_config" tenants:"each"`
	RulerRemoteWriteTimeout         time.Duration                `loki:"ruler_remote_write_timeout" tenants:"each"`
	RulerRemoteWriteHeaders         map[string]string            `loki:"ruler_remote_write_headers,secret" tenants:"each"`
	RulerRemoteWriteRelabelConfigs  []RelabelConfig              `loki:"ruler_remote_write_relabel_configs" tenants:"each"`
	RulerRemoteWriteQueueCapacity   int                          `loki:"ruler_remote_write_queue_capacity" tenants:"each"`
	RulerRemoteWriteQueueMinShards  int                          `loki:"ruler_remote_write_queue_min_shards" tenants:"each"`
	RulerRemoteWriteQueueMaxShards  int                          `loki:"ruler_remote_write_queue_max_shards" tenants:"each"`
	RulerRemoteWriteQueueMaxSamples int                          `loki:"ruler_remote_write_queue_max_samples_per_send" tenants:"each"`
	RulerRemoteWriteQueueDeadline   time.Duration                `loki:"ruler_remote_write_queue_batch_send_deadline" tenants:"each"`
	RulerRemoteWriteQueueMinBackoff time.Duration                `loki:"ruler_remote_write_queue_min_backoff" tenants:"each"`
	RulerRemoteWriteQueueMaxBackoff time.Duration                `loki:"ruler_remote_write_queue_max_backoff" tenants:"each"`
	RulerRemoteWriteQueueRetry429   bool                         `loki:"ruler_remote_write_queue_retry_on_ratelimit" tenants:"each"`

	// Encryption of the tenant's objects in S3; empty: as the bucket's configuration says.
	S3SSEType                 string `loki:"s3_sse_type" allow:"|SSE-KMS|SSE-S3" tenants:"each"`
	S3SSEKMSKeyID             string `loki:"s3_sse_kms_key_id" tenants:"each"`
	S3SSEKMSEncryptionContext string `loki:"s3_sse_kms_encryption_context" tenants:"each"`

	// MetadataSizeGiven and MetadataCountGiven say which limits of structured metadata the operator has set. Only these
	// refuse an OTLP record: above a default, the record is shortened.
	MetadataSizeGiven  bool `tenants:"each"`
	MetadataCountGiven bool `tenants:"each"`

	// otlp is OTLPConfig compiled; Overrides sets it.
	otlp *OTLPRules
}

// ShardStreams configures the rate above which a stream is sharded, so that it may exceed the rate limit of a stream.
type ShardStreams struct {
	Enabled                  bool          `loki:"enabled" default:"true"`
	LoggingEnabled           bool          `loki:"logging_enabled"`
	DesiredRate              int           `loki:"desired_rate,bytes" default:"1536KB"` // bytes per second of one shard
	TimeShardingEnabled      bool          `loki:"time_sharding_enabled"`
	TimeShardingIgnoreRecent time.Duration `loki:"time_sharding_ignore_recent" default:"40m"`
}

// Suffice reports whether streams are sharded before a shard exceeds a rate, in bytes per second.
func (s *ShardStreams) Suffice(rate int) bool {
	return s.Enabled && s.DesiredRate > 0 && s.DesiredRate <= rate
}

// StreamRetention is the retention of the streams that a selector matches; the greatest priority wins.
type StreamRetention struct {
	Selector string        `loki:"selector"`
	Priority int           `loki:"priority"`
	Period   time.Duration `loki:"period"`
}

// PolicyStream makes the streams of a selector belong to a policy; the greatest priority wins.
type PolicyStream struct {
	Selector string `loki:"selector"`
	Priority int    `loki:"priority"`
}

// BlockedQuery selects queries that are rejected.
type BlockedQuery struct {
	Pattern string   `loki:"pattern"`
	Regex   bool     `loki:"regex"`
	Types   []string `loki:"types,list"` // metric, filter, limited; empty: all
	Hash    uint32   `loki:"hash"`
	// QueryTags must all be in the header X-Query-Tags of a request.
	QueryTags map[string]string `loki:"query_tags"`
}

// RelabelConfig is one relabelling rule of Prometheus' configuration.
type RelabelConfig struct {
	SourceLabels []string `loki:"source_labels,list"`
	Separator    string   `loki:"separator"`
	Regex        string   `loki:"regex"`
	Modulus      uint64   `loki:"modulus"`
	TargetLabel  string   `loki:"target_label"`
	Replacement  *string  `loki:"replacement"` // nil: "$1"
	Action       string   `loki:"action"`
}

// RemoteWriteConfig overrides one named remote-write client of the ruler. Zero fields keep the ruler's own.
type RemoteWriteConfig struct {
	Name                string            `loki:"name"`
	URL                 string            `loki:"url,url"`
	RemoteTimeout       time.Duration     `loki:"remote_timeout"`
	Headers             map[string]string `loki:"headers,secret"`
	WriteRelabelConfigs []RelabelConfig   `loki:"write_relabel_configs"`
	Credentials
}

// AlertManagerConfig overrides the Alertmanager that the ruler notifies. Zero fields keep the ruler's own.
type AlertManagerConfig struct {
	AlertmanagerURL           string             `loki:"alertmanager_url,url"`
	EnableV2                  bool               `loki:"enable_alertmanager_v2"`
	Discovery                 bool               `loki:"enable_alertmanager_discovery"`
	RefreshInterval           time.Duration      `loki:"alertmanager_refresh_interval"`
	AlertRelabelConfigs       []RelabelConfig    `loki:"alert_relabel_configs"`
	NotificationQueueCapacity int                `loki:"notification_queue_capacity"`
	NotificationTimeout       time.Duration      `loki:"notification_timeout"`
	Client                    AlertManagerClient `loki:"alertmanager_client"`
}

// AlertManagerClient configures the client of an Alertmanager. Its two blocks have the same settings as the keys above them,
// which have precedence: some releases of Loki document the one form, and some the other.
type AlertManagerClient struct {
	BasicAuthUsername string        `loki:"basic_auth_username"`
	BasicAuthPassword string        `loki:"basic_auth_password,secret"`
	Type              string        `loki:"type"`
	Credentials       string        `loki:"credentials,secret"`
	CredentialsFile   string        `loki:"credentials_file"`
	BasicAuth         BasicAuth     `loki:"basic_auth"`
	Authorization     Authorization `loki:"authorization"`
	TLSPaths
}
