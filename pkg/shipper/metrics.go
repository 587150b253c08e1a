package shipper

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/pkg/format/schema"
)

const (
	statusSuccess = "success"
	statusFailure = "failure"
)

type metrics struct {
	// uploads are by index store.
	uploads        map[string]*prometheus.CounterVec
	uploadedBytes  prometheus.Counter
	corruptFiles   prometheus.Counter
	handedOver     prometheus.Counter
	writtenRows    prometheus.Counter
	rowsOfChunks   prometheus.Summary
	commits        *prometheus.CounterVec
	commitDuration prometheus.Histogram
	seriesBytes    prometheus.Gauge
	decodes        prometheus.Counter
	rowBytes       prometheus.Gauge
	rowStreams     *prometheus.CounterVec
	openFiles      prometheus.Gauge
	openTSDB       prometheus.Gauge
	requests       *prometheus.HistogramVec
	lookups        prometheus.Observer
}

// Operations of requests to the index.
const (
	opChunks = "chunk_refs"
	opSeries = "series"      // or their label names or values
	opWrite  = "index_chunk" // the operation of writes in Loki's dashboards
)

// observe records the duration and the status of a request.
func (m *metrics) observe(operation string, begin time.Time, err error) {
	status := "200"
	if err != nil {
		status = "500"
	}
	took := time.Since(begin).Seconds()
	m.requests.WithLabelValues(operation, status).Observe(took)
	if operation != opWrite && err == nil {
		m.lookups.Observe(took)
	}
}

// newWaitingFiles registers the gauge of the files that are not uploaded, which counts them at each scrape.
func newWaitingFiles(r prometheus.Registerer, files *localFiles) prometheus.GaugeFunc {
	return promauto.With(r).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "logstore_index_files_not_uploaded",
		Help: "Current number of local index files that are not uploaded yet.",
	}, func() float64 { return float64(files.waiting()) })
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	vec := func(name, help string) *prometheus.CounterVec {
		return f.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"status"})
	}
	requestBuckets := []float64{.005, .05, 1}
	return &metrics{
		requests: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_index_request_duration_seconds", Help: "Duration of requests to the index in seconds.", Buckets: requestBuckets,
		}, []string{"operation", "status_code"}),
		lookups: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_boltdb_shipper_request_duration_seconds", Help: "Duration of index lookups in seconds, of both stores.", Buckets: requestBuckets,
		}, []string{"operation", "status_code"}).WithLabelValues("Shipper.Query", "200"),
		uploads: map[string]*prometheus.CounterVec{
			schema.StoreBoltDB: vec("loki_boltdb_shipper_tables_upload_operation_total", "Total number of uploads of index files, by status."),
			schema.StoreTSDB:   vec("loki_tsdb_shipper_tables_upload_operation_total", "Total number of uploads of index files of store tsdb, by status."),
		},
		uploadedBytes: f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_uploaded_bytes_total", Help: "Total number of compressed bytes of uploaded index files."}),
		handedOver:    f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_transferred_files_total", Help: "Total number of index files that could not be uploaded before shutdown and were transferred to other members."}),
		corruptFiles:  f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_corrupt_files_total", Help: "Total number of index files that were corrupt and quarantined."}),
		writtenRows:   f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_written_rows_total", Help: "Total number of rows written to head tables."}),
		rowsOfChunks:  f.NewSummary(prometheus.SummaryOpts{Name: "loki_chunk_store_index_entries_per_chunk", Help: "Number of index rows per chunk in head tables, on average of those written together."}),
		commits:       vec("logstore_index_commits_total", "Total number of commits to head tables, by status."),
		commitDuration: f.NewHistogram(prometheus.HistogramOpts{
			Name: "logstore_index_commit_duration_seconds", Help: "Duration of commits to head tables in seconds.",
			Buckets: prometheus.ExponentialBuckets(0.001, 8, 5),
		}),
		seriesBytes: f.NewGauge(prometheus.GaugeOpts{Name: "logstore_index_series_cache_bytes", Help: "Current memory usage of decoded series of downloaded index files in bytes."}),
		decodes:     f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_series_decoded_total", Help: "Total number of times that the series of a tenant in an index file were decoded."}),
		rowBytes:    f.NewGauge(prometheus.GaugeOpts{Name: "logstore_index_row_cache_bytes", Help: "Current memory usage of cached chunk rows of index files in bytes."}),
		rowStreams: f.NewCounterVec(prometheus.CounterOpts{
			Name: "logstore_index_row_cache_streams_total",
			Help: "Total number of streams looked up in index files, by source of their rows: cached, or read from the file.",
		}, []string{"from"}),
		openFiles: f.NewGauge(prometheus.GaugeOpts{Name: "logstore_index_open_files", Help: "Current number of open index files."}),
		openTSDB:  f.NewGauge(prometheus.GaugeOpts{Name: "logstore_index_open_tsdb_files", Help: "Current number of open TSDB index files."}),
	}
}

// downloadMetrics are the metrics of the downloads of one index store.
type downloadMetrics struct {
	syncs        *prometheus.CounterVec
	downloads    *prometheus.CounterVec
	corruptFiles prometheus.Counter
	tables       prometheus.Gauge
	bytes        prometheus.Gauge
	evictions    prometheus.Counter
	incomplete   prometheus.Counter
}

// newDownloadMetrics returns the metrics of an index store: boltdb or tsdb.
func newDownloadMetrics(r prometheus.Registerer, kind string) *downloadMetrics {
	f := promauto.With(r)
	vec := func(name, help string) *prometheus.CounterVec {
		return f.NewCounterVec(prometheus.CounterOpts{Name: "loki_" + kind + "_shipper_" + name, Help: help}, []string{"status"})
	}
	label := prometheus.Labels{"store": kind}
	gauge := func(name, help string) prometheus.Gauge {
		return f.NewGauge(prometheus.GaugeOpts{Name: "logstore_index_" + name, Help: help, ConstLabels: label})
	}
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: "logstore_index_" + name, Help: help, ConstLabels: label})
	}
	return &downloadMetrics{
		syncs:        vec("tables_sync_operation_total", "Total number of listings of tables in the bucket, by status."),
		downloads:    vec("tables_download_operation_total", "Total number of downloads of index files, by status."),
		corruptFiles: counter("corrupt_copies_total", "Total number of cached index files that were corrupt and downloaded again."),
		tables:       gauge("cached_tables", "Current number of cached index tables."),
		bytes:        gauge("cache_bytes", "Current size of the cache of index files on disk in bytes."),
		evictions:    counter("cache_evictions_total", "Total number of index files evicted from the cache."),
		incomplete:   counter("incomplete_lookups_total", "Total number of queries that continued with an incomplete index table because the object store was unavailable."),
	}
}

func status(err error) string {
	if err != nil {
		return statusFailure
	}
	return statusSuccess
}
