package querier_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// lastHour returns a range query over the hour before the world's time.
func (w *world) lastHour(t *testing.T, text string, step time.Duration) difftest.Params {
	t.Helper()
	expr, err := syntax.Parse(text)
	require.NoError(t, err, text)
	end := w.now.Truncate(step).UnixNano()
	return difftest.Params{Text: text, Expr: expr, Start: end - int64(time.Hour), End: end, Step: step}
}

// TestSeriesOfSeveralStreamsAgainstPlain divides streams that share series into shards and shares.
func TestSeriesOfSeveralStreamsAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 12) {
		r := refeval.NewRandom(seed)
		w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			inTopology(d, seed)
			l.TSDBMaxBytesPerShard = 1 << (18 + r.IntN(10))
		})
		entries := r.MoveLabels(r.Entries(200, w.now.Add(-time.Hour).UnixNano(), time.Hour))
		for _, e := range entries {
			w.logs["t"].Add(e.Stream, e.Entry)
		}
		for range 10 {
			p := w.lastHour(t, r.OverSeries(), 5*time.Minute)
			if r.IntN(3) == 0 {
				p.Instant, p.Start = true, p.End
			}
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				res, err := w.q.Query(tenant.Inject(t.Context(), "t"), p.Request())
				return res.Value, err
			})
			require.Empty(t, diff, "PLAIN_SEED=%d: %s", seed, p.Text)
		}
	}
}

// worldOfManySeries returns a world with more series than its querier can join, and than a query may return. Half of
// the entries have a label as metadata.
func worldOfManySeries(t *testing.T, moved string) *world {
	t.Helper()
	w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.MaxQuerySeries = 5
		d.Memory, d.Caches = membudget.New(1<<30, 512<<10), querier.Caches{}
		d.Peers.Excused, d.Peers.Shares = func() bool { return true }, nil
		giveOwnMemory(&d.Peers)
	})
	for i := range 400 {
		var e refeval.Entry
		e.Stream = labels.FromStrings("app", "a", "node", fmt.Sprint(i/4), "pod", fmt.Sprint(i/2))
		e.Timestamp = w.now.Add(-time.Hour).UnixNano() + int64(i)
		if i%2 == 0 {
			e.MoveLabel(moved)
		}
		w.logs["t"].Add(e.Stream, e.Entry)
		w.logs["u"].Add(e.Stream, e.Entry)
	}
	return w
}

func TestSeriesExceedTheMemoryOfOneMember(t *testing.T) {
	for _, c := range testshort.Cases([]struct {
		moved   string
		outer   string
		tenants string
	}{
		{"pod", "count(%s)", "t"},
		{"pod", "min(%s)", "t|u"},
		{"pod", "sum(bottomk(2, %s))", "t"},
		{"nothing", "count(%s > 1)", "t"},
	}) {
		w := worldOfManySeries(t, c.moved)
		over := func(outer string) difftest.Params {
			return w.lastHour(t, fmt.Sprintf(outer, `count_over_time({app="a"} [2h])`), 15*time.Second)
		}
		_, err := w.q.Query(tenant.Inject(t.Context(), c.tenants), over("avg(%s)").Request())
		require.ErrorIs(t, err, engine.ErrMaxMemory, "the series fit")
		w.compare(t, c.tenants, over(c.outer))
	}
}

// TestPartsAggregateTheirSeries has streams with different label names, and metadata that joins none of them.
func TestPartsAggregateTheirSeries(t *testing.T) {
	var calls, received atomic.Int64
	w := newWorld(t, 2, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		alwaysInShares(d)
		call := d.Peers.Call
		d.Peers.Call = func(ctx context.Context, member string, req []byte) ([]byte, error) {
			answer, err := call(ctx, member, req)
			calls.Add(1)
			received.Add(int64(len(answer)))
			return answer, err
		}
	})
	e := model.Entry{Timestamp: w.now.Add(-time.Hour).UnixNano(), Metadata: []model.Pair{{Name: "id", Value: "1"}}}
	for i := range 200 {
		w.src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i)), e)
		w.src.Add(labels.FromStrings("app", "b", "unit", fmt.Sprint(i)), e)
	}
	p := w.lastHour(t, `count(count_over_time({app=~"a|b"} [2h]))`, time.Minute)
	p.Instant, p.Start = true, p.End
	w.compare(t, "t", p)
	require.EqualValues(t, 2, calls.Swap(0), "one part for each peer")
	require.Less(t, received.Swap(0), int64(1000))

	w.src.Add(labels.FromStrings("app", "a"), e)
	w.compare(t, "t", p)
	require.EqualValues(t, 2, calls.Load(), "and no search for pod in the metadata")
	require.Less(t, received.Load(), int64(1000))
}

// TestPartsReportTheirNames has two streams for each pod: one with the label status, and one with metadata.
func TestPartsReportTheirNames(t *testing.T) {
	for name, c := range map[string]struct {
		metadata string
		// silent peers report no names, so each name counts as mixed.
		silent bool
		// once is set if each peer runs one part. listings counts the lists of all streams.
		once     bool
		listings int64
	}{
		"other metadata":                {"trace_id", false, true, 0},
		"the label as metadata":         {"status", false, false, 2},
		"other metadata, silent":        {"trace_id", true, false, 2},
		"the label as metadata, silent": {"status", true, false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			const pods, lineBytes = 20, 1000
			var calls, listings atomic.Int64
			w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
				l.MaxQueryBytesRead = 2 * pods * lineBytes * 5 / 4
				alwaysInShares(d)
				d.Sources[0] = arrivals{d.Sources[0], func() { listings.Add(1) }}
				call := d.Peers.Call
				d.Peers.Call = func(ctx context.Context, member string, req []byte) ([]byte, error) {
					calls.Add(1)
					answer, err := call(ctx, member, req)
					if err == nil && c.silent {
						return querier.WithoutNames(answer)
					}
					return answer, err
				}
			})
			for i := range pods {
				e := model.Entry{Timestamp: w.now.Add(-time.Hour).UnixNano(), Line: strings.Repeat("x y ", lineBytes/4)}
				w.src.Add(labels.FromStrings("pod", fmt.Sprint(i), "status", "200"), e)
				e.Metadata = []model.Pair{{Name: c.metadata, Value: "200"}}
				w.src.Add(labels.FromStrings("pod", fmt.Sprint(i)), e)
			}
			for _, outer := range []string{"count(%s)", "max(%s)", "sum(topk(3, %s))", "sum(sort(bottomk(3, %s)))"} {
				p := w.lastHour(t, fmt.Sprintf(outer, `count_over_time({pod=~".+"} |~ "x.y" [2h])`), time.Minute)
				p.Instant, p.Start = true, p.End
				w.compare(t, "t", p)
				require.Equal(t, c.once, calls.Swap(0) == 2, outer)
				require.Equal(t, c.listings, listings.Swap(0), outer)
			}
		})
	}
}

// arrivals is a source that calls a function after each listing of its streams.
type arrivals struct {
	logql.Queryable
	arrive func()
}

func (a arrivals) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	defer a.arrive()
	return a.Queryable.Series(ctx, sel)
}

// TestStreamsArriveDuringTheQuery adds a further stream to each series whenever the streams have been listed.
func TestStreamsArriveDuringTheQuery(t *testing.T) {
	const pods = 20
	var w *world
	moved := []string{"nothing", "a", "b", "c", "d"}
	arrive := func() {
		for i := range pods {
			var e refeval.Entry
			e.Stream = labels.FromStrings("a", "1", "b", "1", "c", "1", "d", "1", "pod", fmt.Sprint(i))
			e.Timestamp = w.now.Add(-time.Hour).UnixNano()
			e.MoveLabel(moved[0])
			w.src.Add(e.Stream, e.Entry)
		}
		moved = moved[1:]
	}
	w = newWorld(t, 2, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		alwaysInShares(d)
		d.Sources[0] = arrivals{d.Sources[0], arrive}
	})
	arrive()
	p := w.lastHour(t, `count(count_over_time({pod=~".+"} [2h]))`, time.Minute)
	p.Instant, p.Start = true, p.End
	w.compare(t, "t", p)
	require.Len(t, moved, 4, "streams without metadata are not listed")

	arrive()
	w.compare(t, "t", p)
	require.Len(t, moved, 1, "streams have arrived twice")
}

// giveOwnMemory keeps peers in this process from drawing on the account of the query that calls them.
func giveOwnMemory(peers *querier.Peers) {
	call := peers.Call
	peers.Call = func(ctx context.Context, member string, req []byte) ([]byte, error) {
		theirs := membudget.New(1<<30, 1<<30).Open()
		defer theirs.Close()
		return call(membudget.With(ctx, theirs), member, req)
	}
}
