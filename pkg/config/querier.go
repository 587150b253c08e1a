package config

import "time"

// Querier is the block `querier`.
type Querier struct {
	TailMaxDuration           time.Duration `loki:"tail_max_duration" default:"1h"`
	QueryIngestersWithin      time.Duration `loki:"query_ingesters_within" default:"3h"` // 0: always
	Engine                    QuerierEngine `loki:"engine"`
	MaxConcurrent             int           `loki:"max_concurrent,positive" default:"4"`
	QueryStoreOnly            bool          `loki:"query_store_only"`
	QueryIngesterOnly         bool          `loki:"query_ingester_only"`
	MultiTenantQueriesEnabled bool          `loki:"multi_tenant_queries_enabled"`
	PerRequestLimitsEnabled   bool          `loki:"per_request_limits_enabled"`
	// QueryTimeout is the old key of limits_config.query_timeout.
	QueryTimeout time.Duration `loki:"query_timeout"`
}

// QuerierEngine is `querier.engine`.
type QuerierEngine struct {
	MaxLookBackPeriod time.Duration `loki:"max_look_back_period" default:"30s"`
	// Timeout is an old key of limits_config.query_timeout.
	Timeout time.Duration `loki:"timeout"`
}

// QueryRange is the block `query_range`: splitting of queries and the caches of results.
type QueryRange struct {
	AlignQueriesWithStep         bool         `loki:"align_queries_with_step"`
	ResultsCache                 ResultsCache `loki:"results_cache"`
	CacheResults                 bool         `loki:"cache_results" default:"true"` // unlike Loki's, this cache never returns stale results
	MaxRetries                   int          `loki:"max_retries" default:"5"`
	ParalleliseShardableQueries  bool         `loki:"parallelise_shardable_queries" default:"true"`
	CacheIndexStatsResults       bool         `loki:"cache_index_stats_results" default:"true"`
	IndexStatsResultsCache       ResultsCache `loki:"index_stats_results_cache"`
	CacheVolumeResults           bool         `loki:"cache_volume_results" default:"true"`
	VolumeResultsCache           ResultsCache `loki:"volume_results_cache"`
	CacheInstantMetricResults    bool         `loki:"cache_instant_metric_results"`
	InstantMetricResultsCache    ResultsCache `loki:"instant_metric_results_cache"`
	InstantMetricQuerySplitAlign bool         `loki:"instant_metric_query_split_align"`
	CacheSeriesResults           bool         `loki:"cache_series_results" default:"true"`
	SeriesResultsCache           ResultsCache `loki:"series_results_cache"`
	CacheLabelResults            bool         `loki:"cache_label_results" default:"true"`
	LabelResultsCache            ResultsCache `loki:"label_results_cache"`
	// SplitQueriesByInterval is the old key of limits_config.split_queries_by_interval.
	SplitQueriesByInterval time.Duration `loki:"split_queries_by_interval"`
}

// Frontend is the block `frontend`.
type Frontend struct {
	LogQueriesLongerThan    time.Duration `loki:"log_queries_longer_than"`
	MaxBodySize             int           `loki:"max_body_size,bytes" default:"10MB"`
	QueryStatsEnabled       bool          `loki:"query_stats_enabled"`
	MaxOutstandingPerTenant int           `loki:"max_outstanding_per_tenant" default:"2048"`
	CompressResponses       bool          `loki:"compress_responses" default:"true"`
}

// QueryScheduler is the block `query_scheduler`: how many queries may wait.
type QueryScheduler struct {
	MaxOutstandingRequestsPerTenant int `loki:"max_outstanding_requests_per_tenant" default:"32000"`
}

// PatternIngester is the block `pattern_ingester`: the detection of patterns.
type PatternIngester struct {
	Enabled              bool          `loki:"enabled" default:"true"`
	EnabledGiven         bool          // Enabled was set explicitly
	MaxClusters          int           `loki:"max_clusters" default:"300"`
	MaxEvictionRatio     float64       `loki:"max_eviction_ratio" default:"0.25"`
	MaxAllowedLineLength int           `loki:"max_allowed_line_length" default:"3000"`
	RetainFor            time.Duration `loki:"retain_for" default:"3h"`
	SampleInterval       time.Duration `loki:"pattern_sample_interval" default:"10s"`
	MetricAggregation    Aggregation   `loki:"metric_aggregation"`
}

// Aggregation is the block `metric_aggregation`: counts of lines and bytes that are written as streams of their own.
type Aggregation struct {
	SamplePeriod time.Duration `loki:"sample_period" default:"10s"`
	PushPeriod   time.Duration `loki:"push_period" default:"30s"`
	Timeout      time.Duration `loki:"timeout" default:"10s"`
}
