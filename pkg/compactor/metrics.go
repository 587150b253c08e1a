package compactor

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	running       []prometheus.Gauge
	runs          *prometheus.CounterVec
	duration      prometheus.Gauge
	lastSuccess   prometheus.Gauge
	retentionRuns *prometheus.CounterVec
	retentionLast prometheus.Gauge
	// The two that follow are what Loki's dashboards show.
	retentionEnded, retentionTook prometheus.Gauge
	tables                        *prometheus.CounterVec
	bytesFetched                  prometheus.Counter
	bytesUploaded                 prometheus.Counter
	bytesWritten                  prometheus.Counter
	chunksWritten                 prometheus.Counter
	chunksMerged                  prometheus.Counter
	delegated                     prometheus.Counter
	chunksMarked                  *prometheus.CounterVec
	chunksDeleted                 prometheus.Counter
	badChunks                     prometheus.Counter
	linesDeleted                  *prometheus.CounterVec
	filesRemoved                  prometheus.Counter
	expired, freed                *prometheus.GaugeVec
	storeBytes                    prometheus.Gauge
	damaged                       prometheus.Gauge
	clockOff                      prometheus.Gauge

	chunksRestored         prometheus.Counter
	pendingBytes           *prometheus.GaugeVec
	pendingTime, conflicts prometheus.Gauge

	markedTables, markedChunks *prometheus.CounterVec // of the last tables only
	markSeconds, sweepSeconds  *prometheus.HistogramVec
	markFiles, sweepTime       prometheus.Gauge
	marked                     atomic.Int64
}

// holdsLock sets whether this member holds the lock: 1, or 0.
func (m *metrics) holdsLock(value float64) {
	for _, g := range m.running {
		g.Set(value)
	}
}

// showForecast sets the metrics of what is about to expire. f is nil if no change waits.
func (m *metrics) showForecast(f *Forecast) {
	m.pendingBytes.Reset()
	m.pendingTime.Set(0)
	if f == nil {
		return
	}
	m.pendingTime.Set(float64(f.From.Unix()))
	for _, l := range f.Losses {
		m.pendingBytes.WithLabelValues(l.Tenant).Set(float64(l.Bytes))
	}
}

// maxMarked bounds the tables that have series of their own.
const maxMarked = 20

// mark counts a table from which chunks were removed.
func (m *metrics) mark(table string, chunks, rows int) {
	if m.marked.Add(1) > maxMarked {
		m.marked.Store(1)
		m.markedTables.Reset()
		m.markedChunks.Reset()
	}
	action := "modified"
	if rows == 0 {
		action = "deleted"
	}
	m.markedTables.WithLabelValues(table, action).Inc()
	m.markedChunks.WithLabelValues(table).Add(float64(chunks))
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	vec := func(name, help, label string) *prometheus.CounterVec {
		return f.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
	}
	gauge := func(name, help string) prometheus.Gauge {
		return f.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	}
	days := func(name, help string) *prometheus.GaugeVec {
		return f.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"day"})
	}
	return &metrics{
		running: []prometheus.Gauge{
			gauge("loki_compactor_running", "Whether this member runs the compactor, that is, holds its lock."),
			gauge("loki_boltdb_shipper_compactor_running", "Same as loki_compactor_running, under the name used by Loki's alerts."),
		},
		markedTables: f.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_boltdb_shipper_retention_marker_table_processed_total", Help: "Total number of tables from which retention or delete requests removed chunks, by action: modified, or deleted if no chunk is left.",
		}, []string{"table", "action"}),
		markedChunks: vec("loki_boltdb_shipper_retention_marker_count_total", "Total number of chunks that retention or delete requests removed from the index of a table.", "table"),
		markSeconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_boltdb_shipper_retention_marker_table_processed_duration_seconds", Help: "Duration of applying retention and delete requests to a table in seconds.", Buckets: []float64{.1, 1, 10, 100},
		}, []string{"status"}),
		sweepSeconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_boltdb_shipper_retention_sweeper_chunk_deleted_duration_seconds", Help: "Duration of deleting a chunk from the bucket in seconds.", Buckets: []float64{.05, .5, 5},
		}, []string{"status"}),
		markFiles:      gauge("loki_boltdb_shipper_retention_sweeper_marker_files_current", "Current number of marker files: lists of chunks to delete from the bucket."),
		sweepTime:      gauge("loki_boltdb_shipper_retention_sweeper_marker_file_processing_current_time", "Unix time at which the marker file that is being processed was created; 0 if there is none."),
		runs:           vec("loki_boltdb_shipper_compact_tables_operation_total", "Total number of compaction runs over all tables, by status.", "status"),
		duration:       gauge("loki_boltdb_shipper_compact_tables_operation_duration_seconds", "Duration of the last compaction run over all tables in seconds."),
		lastSuccess:    gauge("loki_boltdb_shipper_compact_tables_operation_last_successful_run_timestamp_seconds", "Unix time at which the last successful compaction run ended."),
		retentionRuns:  vec("loki_compactor_apply_retention_operation_total", "Total number of retention runs, by status.", "status"),
		retentionEnded: gauge("loki_compactor_apply_retention_last_successful_run_timestamp_seconds", "Same as loki_compactor_apply_retention_operation_last_successful_run_timestamp_seconds."),
		retentionTook:  gauge("loki_compactor_apply_retention_operation_duration_seconds", "Duration of the last retention run in seconds."),
		retentionLast:  gauge("loki_compactor_apply_retention_operation_last_successful_run_timestamp_seconds", "Unix time at which the last successful retention run ended."),
		tables:         vec("logstore_compactor_tables_total", "Total number of tables checked by the compactor, by result.", "result"),
		bytesFetched:   counter("logstore_compactor_index_bytes_fetched_total", "Total number of bytes of index objects downloaded."),
		bytesUploaded:  counter("logstore_compactor_index_bytes_uploaded_total", "Total number of bytes of index objects uploaded."),
		bytesWritten:   counter("logstore_compactor_chunk_bytes_written_total", "Total number of bytes of chunks rewritten or merged."),
		chunksWritten:  counter("logstore_compactor_chunks_written_total", "Total number of chunks written by rewriting or merging others."),
		chunksMerged:   counter("logstore_compactor_chunks_merged_total", "Total number of small chunks merged into others."),
		delegated: counter("logstore_compactor_delegated_chunk_tasks_total",
			"Total number of tasks with chunks to merge that other members ran because the compactor was behind."),
		chunksMarked:  vec("logstore_compactor_chunks_marked_total", "Total number of index rows of chunks removed, by reason.", "reason"),
		chunksDeleted: counter("logstore_compactor_chunks_deleted_total", "Total number of chunk objects deleted."),
		badChunks:     counter("logstore_compactor_bad_chunks_total", "Total number of indexed chunks that were missing or corrupt."),
		linesDeleted:  vec("loki_compactor_deleted_lines", "Total number of lines removed from rewritten chunks by delete requests, by tenant.", "user"),
		filesRemoved:  counter("logstore_compactor_index_files_removed_total", "Total number of index files removed because compacted ones replace them."),
		expired:       days("logstore_compactor_day_chunks_marked", "Number of chunks of a day that this process removed from the index; they are deleted after retention_delete_delay."),
		freed:         days("logstore_compactor_day_chunks_deleted", "Number of chunks of a day that this process deleted from the bucket."),
		chunksRestored: counter("logstore_retention_chunks_restored_total",
			"Total number of expired chunks that were put back into the index because the retention was corrected."),
		pendingBytes: f.NewGaugeVec(prometheus.GaugeOpts{
			Name: "logstore_retention_pending_bytes", Help: "Bytes of stored chunks that will expire when a waiting change of the retention takes effect, by tenant.",
		}, []string{"tenant"}),
		pendingTime: gauge("logstore_retention_pending_timestamp_seconds", "Unix time at which the waiting change of the retention takes effect; 0 if none waits."),
		conflicts:   gauge("logstore_retention_conflicting_clusters", "Number of other clusters that use the bucket with another retention."),
		storeBytes:  gauge("logstore_compactor_store_bytes", "Current size of the chunks in the directory in bytes, if max_bytes or max_disk_percent is set."),
		clockOff:    gauge("logstore_compactor_clock_skew_seconds", "Clock skew in seconds: how far the clock of this machine is ahead of the object store's."),
		damaged:     gauge("logstore_compactor_damaged_objects", "Current number of corrupt objects of the compactor in quarantine."),
	}
}
