package querier_test

import (
	"math"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/logline"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// useLevels gives a front the settings of a store, and a member with the same settings that runs parts of its queries.
// The results cache stays the same.
func useLevels(t *testing.T, f *front, store refeval.Levels) {
	t.Helper()
	settings := func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		l.AllowStructuredMetadata, l.TSDBMaxBytesPerShard = !store.Disallowed, 1
		l.SplitInstantMetricQueriesByInterval = time.Minute
		if store.V13From > 0 {
			c.BeforeV13 = model.Intervals{{Start: math.MinInt64, End: store.V13From}}
		}
		d.Peers.Asked = func() string { return "" }
	}
	other, results := newFront(t, nil), f.results
	other.use(t, settings, f.src)
	members := &crew{members: map[string]*querier.Querier{"member-0": other.q}, calls: map[string]int{}}
	f.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		d.Peers = members.peers(f.src)
		d.Caches = querier.Caches{Results: results, Instant: results}
		settings(l, c, d)
	}, f.src)
	f.results = results
}

// TestLevelsAgainstPlain asks the same queries under changing settings, with splits, shards and one results cache.
func TestLevelsAgainstPlain(t *testing.T) {
	const span = 3 * time.Hour
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 4) {
		r, f := refeval.NewRandom(seed).AboutLevels().WithSearches(), newFront(t, nil)
		begin := f.now.Add(-span).UnixNano()
		entries := r.Entries(200, begin, span)
		r.StoreLevels(entries)
		for _, e := range entries {
			f.src.Add(e.Stream, e.Entry)
		}
		f.log.RecordWrite("t", begin, begin+int64(span))

		var asked []difftest.Params
		for range testshort.Rounds(15) {
			p, err := difftest.RandomParams(r, begin, span)
			require.NoError(t, err, p.Text)
			asked = append(asked, p)
		}
		// These have the same subexpression, whose text does not show whether its query names the level.
		for _, around := range []string{"max", "max by (detected_level)", "max without (detected_level)"} {
			p := difftest.Params{Text: around + ` (max_over_time({app=~".+"} | unwrap i [2h]))`, Instant: true}
			p.Start, p.End = f.now.UnixNano(), f.now.UnixNano()
			p.Expr, _ = syntax.Parse(p.Text)
			asked = append(asked, p)
		}

		for _, store := range []refeval.Levels{{}, {Disallowed: true}, {V13From: begin + r.Int64N(int64(span))}, {}} {
			store.Detector = logline.DefaultDetector
			useLevels(t, f, store)
			for _, p := range asked {
				if _, metric := p.Expr.(syntax.SampleExpr); metric && !p.Instant {
					p.Step = 10 * time.Minute
					p.Start, p.End = p.Start-p.Start%int64(p.Step), p.End-p.End%int64(p.Step)
				}
				diff := difftest.Diff(store.Seen(entries, p.Expr), p, func(p difftest.Params) (engine.Value, error) {
					res, err := f.q.Query(tenant.Inject(t.Context(), "t"), p.Request())
					return res.Value, err
				})
				require.Empty(t, diff, "PLAIN_SEED=%d: %s in %v", seed, p.Text, store.V13From)
			}
		}
	}
}

// TestCategorizedLinesHaveLevels covers the page and the commands, which do not name the level in a log query.
func TestCategorizedLinesHaveLevels(t *testing.T) {
	f := newFront(t, nil)
	useLevels(t, f, refeval.Levels{V13From: math.MaxInt64})
	f.add("a", f.now.UnixNano()-1, "level=warn msg=slow")
	expr, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)

	for categorize, metadata := range map[bool]string{true: `{detected_level="warn"}`, false: "{}"} {
		p := difftest.Params{Expr: expr, Start: f.now.UnixNano() - 1, End: f.now.UnixNano(), Categorize: categorize}
		res, err := f.q.Query(tenant.Inject(t.Context(), "t"), p.Request())
		require.NoError(t, err)
		stream := res.Value.(engine.Streams)[0]
		require.Equal(t, labels.FromStrings("app", "a"), stream.Labels)
		require.Equal(t, metadata, stream.Entries[0].Metadata.String())
	}
}
