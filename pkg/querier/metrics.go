package querier

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/internal/tenantmetric"
	"logstore/internal/trace"
	"logstore/pkg/auth"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

type metrics struct {
	seconds *prometheus.HistogramVec
	bytes   prometheus.Counter
	lines   prometheus.Counter
	chunks  prometheus.Counter
	blocks  prometheus.Counter
	blocked *tenantmetric.Counter

	retries      prometheus.Counter
	memoryWaits  prometheus.Counter
	queueSeconds prometheus.Histogram
	subqueries   *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	return &metrics{
		seconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_logql_querystats_latency_seconds", Help: "Duration of queries in seconds.",
			Buckets: []float64{.01, .05, .25, 1, 5, 25, 100},
		}, []string{"type", "status"}),
		bytes: f.NewCounter(prometheus.CounterOpts{
			Name: "loki_logql_querystats_bytes_processed_total", Help: "Total number of uncompressed bytes processed by queries."}),
		lines: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_query_lines_processed_total", Help: "Total number of lines processed by queries."}),
		chunks: f.NewCounter(prometheus.CounterOpts{
			Name: "loki_logql_querystats_chunk_opened_total", Help: "Total number of chunks opened by queries."}),
		blocks: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_query_blocks_decompressed_total", Help: "Total number of blocks decompressed by queries."}),
		blocked: tenantmetric.Bound(f.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_blocked_queries", Help: "Total number of queries rejected by the limit blocked_queries."}, []string{"user"})),
		retries: f.NewCounter(prometheus.CounterOpts{
			Name: "loki_query_frontend_retries_total", Help: "Total number of retries of subqueries."}),
		memoryWaits: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_query_memory_waits_total",
			Help: "Total number of times that a query waited for memory which other requests held.",
		}),
		subqueries: f.NewCounterVec(prometheus.CounterOpts{
			Name: "logstore_query_parts_total",
			Help: "Total number of subqueries by outcome: executed by other members (remote), failed there (failed), rejected by them (refused), or executed for them (served)."}, []string{"outcome"}),
		queueSeconds: f.NewHistogram(prometheus.HistogramOpts{
			Name: "loki_query_scheduler_queue_duration_seconds", Help: "Duration of subqueries in the queue in seconds.",
			Buckets: prometheus.ExponentialBuckets(0.001, 8, 6),
		}),
	}
}

// observe counts a finished query and writes it to the query log if it took long.
func (q *Querier) observe(ctx context.Context, req engine.Request, res engine.Result, err error, took time.Duration) {
	status := "ok"
	if err != nil {
		status = "error"
	}
	if kind := kindOf(req); kind != kindExport { // An export lasts as long as its client takes to read it.
		q.metrics.seconds.WithLabelValues(kind, status).Observe(took.Seconds())
	}
	q.metrics.bytes.Add(float64(res.Stats.BytesProcessed))
	q.metrics.lines.Add(float64(res.Stats.LinesProcessed))
	q.metrics.chunks.Add(float64(res.Stats.ChunksOpened))
	q.metrics.blocks.Add(float64(res.Stats.BlocksDecompressed))
	rule := q.cfg.LogRules && SourceOf(ctx) == RuleSource
	if !rule && (q.cfg.LogLongerThan == 0 || q.cfg.LogLongerThan > 0 && took < q.cfg.LogLongerThan) {
		return
	}
	id, _ := tenant.Raw(ctx) // a query without tenant was refused before
	p := req.Common()
	attrs := []slog.Attr{
		auth.LogAttr(ctx), slog.String("tenant", id), slog.String("query", p.Text), slog.String("type", kindOf(req)),
		slog.Duration("duration", took), slog.Duration("length", time.Duration(p.End-p.Start)),
		slog.Int64("bytes", res.Stats.BytesProcessed), slog.Int64("lines", res.Stats.LinesProcessed),
		slog.Int64("chunks", res.Stats.ChunksOpened), slog.String("status", status),
		slog.Int64("splits", res.Stats.Splits), slog.Int64("subqueries", res.Stats.Subqueries),
		slog.Duration("queue_time", res.Stats.QueueTime), slog.Int64("results_cached", res.Stats.Results.Found),
		slog.Int64("chunks_cached", res.Stats.Chunks.FromCache),
	}
	if id := trace.ID(ctx); id != "" {
		attrs = append(attrs, slog.String("trace_id", id))
	}
	if source := SourceOf(ctx); source != "" {
		attrs = append(attrs, slog.String("source", source))
	}
	if err != nil {
		attrs = append(attrs, slog.String("err", err.Error()))
	}
	q.deps.Logger.LogAttrs(ctx, slog.LevelInfo, "query", attrs...)
}

func kindOf(req engine.Request) string {
	_, metric := req.Common().Expr.(syntax.SampleExpr)
	_, instant := timingOf(req)
	lines, _ := req.(engine.LogRequest)
	switch {
	case lines.ExportID != 0:
		return kindExport
	case !metric:
		return "limited"
	case instant:
		return "instant"
	}
	return "range"
}

// traceQuery ends the span of a query, or of a part of one, with what it took.
func traceQuery(span *trace.Span, req engine.Request, res *engine.Result, err error) {
	if span == nil {
		return
	}
	p := req.Common()
	span.Text("logstore.query", p.Text)
	span.Text("logstore.query.type", kindOf(req))
	span.Int("logstore.query.start", p.Start)
	span.Int("logstore.query.end", p.End)
	span.Int("logstore.bytes", res.Stats.BytesProcessed)
	span.Int("logstore.lines", res.Stats.LinesProcessed)
	span.Int("logstore.chunks", res.Stats.ChunksOpened)
	span.End(err)
}
