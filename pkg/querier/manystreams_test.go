package querier_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestManyStreams requests volumes and counts lines of ten times as many streams, half of which are in two sources:
// that takes about ten times the memory.
func TestManyStreams(t *testing.T) {
	testshort.SkipMeasurement(t)
	ctx := tenant.Inject(t.Context(), "acme")
	// f measures the memory of ask, which returns ten for each stream.
	f := func(name string, ask func(q *querier.Querier) int64) {
		t.Helper()
		measure := func(n int) uint64 {
			memory, bucket := enginetest.New(enginetest.Options{}), enginetest.New(enginetest.Options{})
			for i := range n {
				lbls, e := labels.FromStrings("app", "a", "id", fmt.Sprint(i)), model.Entry{Timestamp: second + int64(i), Line: "0123456789"}
				memory.Add(lbls, e)
				if i%2 == 0 {
					bucket.Add(lbls, e)
				}
			}
			q := newQuerier(t, func(l *limits.Limits) { l.VolumeMaxSeries = 10_000 }, memory, bucket)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			sum := ask(q)
			runtime.ReadMemStats(&after)
			require.Equal(t, int64(10*n), sum, name)
			return after.TotalAlloc - before.TotalAlloc
		}
		require.Less(t, measure(8000), 15*measure(800), name)
	}
	volume := func(r querier.VolumeRequest) func(q *querier.Querier) int64 {
		r.Matchers, r.Interval, r.Limit = selector(t, `{app="a"}`), model.Interval{End: 10 * second}, 10_000
		return func(q *querier.Querier) (sum int64) {
			volumes, err := q.Volume(ctx, r)
			require.NoError(t, err)
			for i := range volumes {
				sum += volumes[i].Total()
			}
			return sum
		}
	}
	f("one volume", volume(querier.VolumeRequest{}))
	f("a volume each", volume(querier.VolumeRequest{TargetLabels: []string{"id"}}))
	f("of a label", volume(querier.VolumeRequest{TargetLabels: []string{"id"}, ByLabel: true}))
	f("lines", func(q *querier.Querier) int64 {
		p := params(t, `10 * sum(count_over_time({app="a"}[5s]))`, 5*second, 5*second)
		p.Instant = true
		res, err := q.Query(ctx, p.Request())
		require.NoError(t, err)
		return int64(res.Value.(engine.Vector)[0].Points[0].V)
	})
}

// TestNeedleInSlowStreams searches ten hours for an absent line. Each chunk spans all of them, and there are so many
// that a run may not meet twice as many. They are not read again for each hour.
func TestNeedleInSlowStreams(t *testing.T) {
	testshort.Skip(t)
	const chunks = 10_500
	src := enginetest.New(enginetest.Options{})
	for i := range chunks {
		lbls := labels.FromStrings("app", "a", "id", fmt.Sprint(i))
		src.Add(lbls, model.Entry{Timestamp: second, Line: "first"})
		src.Add(lbls, model.Entry{Timestamp: 36_000*second - 1, Line: "last"})
	}
	q := newQuerier(t, nil, src)
	for _, d := range []model.Direction{model.Backward, model.Forward} {
		p := params(t, `{app="a"} |= "absent"`, 0, 36_000*second)
		p.Direction, p.Limit = d, 100
		res, err := q.Query(tenant.Inject(t.Context(), "acme"), p.Request())
		require.NoError(t, err)
		require.EqualValues(t, 10, res.Stats.Splits)
		require.LessOrEqual(t, res.Stats.ChunksOpened, int64(2*chunks))
	}
}
