package search

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cache"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
	"logstore/pkg/querier/fanout"
)

const (
	detectedLevel = "detected_level"
	serviceName   = "service_name"
)

// The ways in which entries are stored: as head blocks in memory, and as chunks with and without columns of fields.
var (
	inMemory = enginetest.Options{BlockEntries: 500, Live: true}
	inBucket = enginetest.Options{
		BlockEntries: 40,
		ChunkEntries: 120,
		Described:    &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 1 << 20},
	}
	storages = map[string]enginetest.Options{
		"memory":  inMemory,
		"chunks":  {BlockEntries: 40, Described: &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20}},
		"columns": inBucket,
		// Attributes have no room for columns here, and often not for their names. So the filters have their values.
		"cramped": {BlockEntries: 40, Described: &skipindex.Options{
			BitsPerKey:     8,
			MaxBytes:       1 << 20,
			ColumnBytes:    42,
			FieldBytes:     1 << 20,
			AttributeShare: 1,
		}},
	}
)

// store has one entry for each second from the beginning of its interval.
type store struct {
	t        testing.TB
	ctx      context.Context
	source   *enginetest.Queryable
	querier  *querier.Querier
	interval model.Interval
	entries  int64
	zone     Zone
	// maxSeries is max_query_series.
	maxSeries int
}

func newStore(t testing.TB, opts enginetest.Options) *store {
	return newLimitedStore(t, opts, limits.DefaultLimits())
}

func newLimitedStore(t testing.TB, opts enginetest.Options, lim limits.Limits, changes ...func(*querier.Deps)) *store {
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
	for _, change := range changes {
		change(&deps)
	}
	s.querier, err = querier.New(cfg, deps)
	require.NoError(t, err)
	return s
}

// countingCache counts the values that it has found.
type countingCache struct {
	cache.Cache
	hits atomic.Int64
}

func (c *countingCache) Get(ctx context.Context, keys ...string) [][]byte {
	values := c.Cache.Get(ctx, keys...)
	for _, value := range values {
		if value != nil {
			c.hits.Add(1)
		}
	}
	return values
}

// newCachingStore returns a store that caches the results of each minute. It must get all lines before any query.
func newCachingStore(t testing.TB, opts enginetest.Options, lim limits.Limits) (*store, *countingCache) {
	local := cache.NewLocal("results", cache.LocalConfig{MaxBytes: 64 << 20}, cache.Deps{})
	results := &countingCache{Cache: local}
	written := dataversion.NewWriteCounters()
	lim.SplitQueriesByInterval = time.Minute
	lim.SplitInstantMetricQueriesByInterval = time.Minute
	return newLimitedStore(t, opts, lim, func(d *querier.Deps) {
		d.Caches = querier.Caches{Results: results, Instant: results}
		d.Changes = func(_ context.Context, id string, span model.Interval) ([]dataversion.State, error) {
			return []dataversion.State{written.State(id, span)}, nil
		}
	}), results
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

func (s *store) translate(text string) Translation {
	s.t.Helper()
	out, err := Translate(text)
	require.NoError(s.t, err, text)
	return out
}

func (s *store) advise(text string) Translation {
	s.t.Helper()
	out := s.translate(text)
	s.parse(text).Advise(s.ctx, s.querier, s.interval, &out.Advice)
	return out
}

func (s *store) parse(text string) *Query {
	s.t.Helper()
	q, err := Parse(text)
	require.NoError(s.t, err, text)
	return q
}

func (s *store) run(p difftest.Params) engine.Result {
	s.t.Helper()
	var err error
	p.Expr, err = syntax.Parse(p.Text)
	require.NoError(s.t, err, p.Text)
	res, err := s.querier.Query(s.ctx, p.Request())
	require.NoError(s.t, err, p.Text)
	return res
}

func (s *store) instant(query string) engine.Result {
	end := s.interval.Start + int64(time.Hour)
	return s.run(difftest.Params{Text: query, Start: end, End: end, Instant: true})
}

// find returns the numbers of the entries of a log query, and requires that a metric query counts as many.
func (s *store) find(query string) (numbers []int) {
	s.t.Helper()
	start := s.interval.Start
	res := s.run(difftest.Params{Text: query, Start: start, End: start + int64(time.Hour), Limit: 5000})
	for _, stream := range res.Value.(engine.Streams) {
		for _, e := range stream.Entries {
			numbers = append(numbers, int((e.Timestamp-start)/int64(time.Second))-1)
		}
	}
	slices.Sort(numbers)

	counted := 0.0
	for _, sample := range s.instant(fmt.Sprintf("sum(count_over_time(%s [1h]))", query)).Value.(engine.Vector) {
		counted += sample.Points[0].V
	}
	require.EqualValues(s.t, len(numbers), counted, query)
	return numbers
}

func (s *store) count(query string) int { return len(s.find(query)) }

// groups returns the counts of all lines by the values of a name, as a text.
func (s *store) groups(name string) string {
	query, label := Field(&syntax.LogQuery{Matchers: []*labels.Matcher{syntax.AllStreams()}}, name)
	var rows []string
	res := s.instant(fmt.Sprintf("sum by (%s) (count_over_time(%s [1h]))", label, query))
	for _, sample := range res.Value.(engine.Vector) {
		rows = append(rows, fmt.Sprint(sample.Labels.Get(label), "=", sample.Points[0].V))
	}
	slices.Sort(rows)
	return strings.Join(rows, " ")
}

func choose(first bool, a, b string) string {
	if first {
		return a
	}
	return b
}

func seed() uint64 {
	seed, _ := strconv.ParseUint(os.Getenv("LOGSTORE_SEED"), 10, 64)
	return seed
}

func serviceStream(name string, more ...string) labels.Labels {
	return labels.FromStrings(append(more, serviceName, name)...)
}
