package querier_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func allInShares(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
	src := d.Peers.Stored
	l.VolumeEnabled = true
	d.Peers.Shares = func(ctx context.Context, all []logql.Selection, runners []string, _ bool) sharesByMember {
		return divideByHash(ctx, src, all, runners)
	}
}

// TestVolumesInShares compares the sums of the members' shares with those of one querier, also if the members fail.
func TestVolumesInShares(t *testing.T) {
	w := newWorld(t, 2, allInShares)
	ctx, all := tenant.Inject(t.Context(), "t"), selector(t, `{app=~".+"}`)
	span := model.Interval{Start: w.now.UnixNano() - int64(time.Minute), End: w.now.UnixNano()}
	w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", span.Start, span.End, 2000)

	asks := []func(*querier.Querier) (any, error){
		func(q *querier.Querier) (any, error) { return q.IndexStats(ctx, all, span) },
	}
	for _, v := range []querier.VolumeRequest{
		{},
		{Step: 7 * second},
		{TargetLabels: []string{"pod", "level"}, Limit: 5, Step: 20 * second},
		{ByLabel: true},
	} {
		v.Matchers, v.Interval = all, span
		asks = append(asks, func(q *querier.Querier) (any, error) { return q.Volume(ctx, v) })
	}
	for _, failure := range []error{nil, errors.New("the member has gone")} {
		w.crew.fails = func(string) error { return failure }
		for i, ask := range asks {
			want, err := ask(w.uncached)
			require.NoError(t, err)
			require.NotEmpty(t, want)
			before := w.crew.total()
			got, err := ask(w.q)
			require.NoError(t, err)
			require.Equal(t, want, got, i)
			require.Equal(t, 2, w.crew.total()-before, i)
		}
	}
}

// withoutBucket is a source that cannot reach the bucket.
type withoutBucket struct{ logql.Queryable }

func (s withoutBucket) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	logql.FetchStatsOf(ctx).Unread.Store(true)
	return s.Queryable.Select(ctx, sel)
}

func TestVolumesPassOnTheWarningsOfShares(t *testing.T) {
	w := newWorld(t, 2, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		src := d.Peers.Stored
		d.Peers = newCrewThat(t, 2, withoutBucket{src}, func(theirs *querier.Deps) {
			theirs.Generation = d.Generation
		}).peers(src)
		allInShares(l, c, d)
	})
	span := model.Interval{Start: w.now.UnixNano() - int64(time.Minute), End: w.now.UnixNano()}
	w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", span.Start, span.End, 100)

	ctx, warnings := querier.WithWarnings(tenant.Inject(t.Context(), "t"))
	_, err := w.q.IndexStats(ctx, selector(t, `{app=~".+"}`), span)
	require.NoError(t, err)
	require.Equal(t, []string{completeness.WarnUnread}, warnings.List())
}

// TestWaitingVolumeHoldsNoMemory lets a volume run out of memory halfway. While it waits, the budget counts nothing for
// it, so its sums must be garbage.
func TestWaitingVolumeHoldsNoMemory(t *testing.T) {
	const megabyte, steps = 1 << 20, 10_000
	src, budget := enginetest.New(enginetest.Options{}), membudget.New(64*megabyte, 64*megabyte)
	for i := range 500 {
		src.Add(labels.FromStrings("app", fmt.Sprint(i)), model.Entry{Timestamp: second, Line: "x"})
	}
	f := newFront(t, nil)
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.VolumeEnabled, d.Memory, d.Caches = true, budget, querier.Caches{}
	}, src)
	live := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}

	other := budget.Open()
	require.NoError(t, other.Take(34*megabyte))
	before, done := live(), make(chan error)
	go func() {
		_, err := f.q.Volume(tenant.Inject(t.Context(), "t"), querier.VolumeRequest{
			Matchers: selector(t, `{app=~".+"}`),
			Interval: model.Interval{End: steps * second},
			Step:     second,
		})
		done <- err
	}()
	require.Eventually(t, func() bool { return budget.Waiting() == 1 }, time.Minute, time.Millisecond)
	require.Less(t, live()-before, int64(10*megabyte))
	other.Close()
	require.NoError(t, <-done)
}

// TestVolumeReusesItsSteps checks that many streams with many steps make little garbage. A collector that is short of
// CPU time cannot keep up with a gigabyte a second, and the process then outgrows its memory limit.
func TestVolumeReusesItsSteps(t *testing.T) {
	testshort.SkipMeasurement(t)
	const streams, steps = 2000, 10_000
	src := enginetest.New(enginetest.Options{})
	for i := range streams {
		entry := model.Entry{Timestamp: int64(i) * second, Line: "x", Metadata: []model.Pair{{Name: "a", Value: "b"}}}
		src.Add(labels.FromStrings("app", "a", "id", fmt.Sprint(i)), entry)
	}
	q := newQuerier(t, func(l *limits.Limits) { l.VolumeEnabled = true }, src)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	volumes, err := q.Volume(tenant.Inject(t.Context(), "t"), querier.VolumeRequest{
		Matchers: selector(t, `{app="a"}`),
		Interval: model.Interval{End: steps * second},
		Step:     second,
	})
	runtime.ReadMemStats(&after)
	require.NoError(t, err)
	require.Equal(t, streams*volumes[0].Bytes[0], volumes[0].Total())
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(streams*steps*8), "one array of steps for each stream")
}
