package audit

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
	"logstore/pkg/querier/fanout"
)

const serviceName = "service_name"

// inBucket stores entries as chunks with columns of fields.
var inBucket = enginetest.Options{
	BlockEntries: 40,
	ChunkEntries: 120,
	Described:    &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 1 << 20},
}

// store has one entry for each second from the beginning of its interval.
type store struct {
	t        testing.TB
	ctx      context.Context
	source   *enginetest.Queryable
	querier  *querier.Querier
	interval model.Interval
	entries  int64
	// maxSeries is max_query_series.
	maxSeries int
}

func newStore(t testing.TB, opts enginetest.Options) *store {
	return newLimitedStore(t, opts, limits.DefaultLimits())
}

func newLimitedStore(t testing.TB, opts enginetest.Options, lim limits.Limits) *store {
	start := time.Date(2026, 3, 14, 8, 0, 0, 0, time.UTC)
	s := &store{t: t, ctx: tenant.Inject(context.Background(), "x"), source: enginetest.New(opts)}
	s.maxSeries = lim.MaxQuerySeries
	s.interval = model.Interval{Start: start.UnixNano(), End: start.Add(time.Hour).UnixNano()}
	overrides, err := limits.New(lim)
	require.NoError(t, err)
	cfg := querier.DefaultConfig
	cfg.Columns = columns.Config{MemoryBytes: 4 << 20, QueueBytes: 4 << 20}
	deps := querier.Deps{
		Sources:    []logql.Queryable{fanout.Limited(s.source, overrides)},
		Limits:     overrides,
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: prometheus.NewRegistry(),
	}
	s.querier, err = querier.New(cfg, deps)
	require.NoError(t, err)
	return s
}

// add stores a line. metadata has names and values.
func (s *store) add(stream labels.Labels, line string, metadata ...string) {
	s.entries++
	e := model.Entry{Timestamp: s.interval.Start + s.entries*int64(time.Second), Line: line}
	labels.FromStrings(metadata...).Range(func(l labels.Label) {
		e.Metadata = append(e.Metadata, model.Pair{Name: l.Name, Value: l.Value})
	})
	s.source.Add(stream, e)
}

func (s *store) addAt(at int64, service, line string) {
	s.source.Add(serviceStream(service), model.Entry{Timestamp: at, Line: line})
}

func choose(first bool, a, b string) string {
	if first {
		return a
	}
	return b
}

func serviceStream(name string, more ...string) labels.Labels {
	return labels.FromStrings(append(more, serviceName, name)...)
}
