package querier_test

import (
	"fmt"
	"math/big"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// TestSumsAreExactInParts checks that a sum of decimals is the same to the last digit for any number of members, shards
// and slices of the window, and from the cache.
func TestSumsAreExactInParts(t *testing.T) {
	// Without slices, the members send flat groups.
	for _, c := range []struct {
		members int
		slice   time.Duration
	}{{0, 10 * time.Minute}, {2, 10 * time.Minute}, {2, 0}} {
		members := c.members
		w := newWorld(t, members, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
			l.TSDBMaxBytesPerShard, l.SplitInstantMetricQueriesByInterval = 1, c.slice
		})
		sum := new(big.Rat)
		end := w.now.Add(-time.Hour).Truncate(time.Hour)
		for i := range 500 {
			v := float64(i*i%97)/10 + 1e9 - float64(i%23%2)*2e9 // parts are much larger than the whole
			sum.Add(sum, new(big.Rat).SetFloat64(v))
			w.add(fmt.Sprint("app", i%23), end.UnixNano()-int64(i)*int64(7*time.Second), fmt.Sprintf("n=%v m=1", v))
		}
		want, _ := sum.Float64()
		average, _ := sum.Quo(sum, big.NewRat(500, 1)).Float64()
		for text, want := range map[string]float64{
			`sum(sum_over_time({app=~".+"} | logfmt | unwrap n [1h]))`:              want,
			`sum by (m) (rate({app=~".+"} | logfmt | unwrap n [1h]))`:               want / 3600,
			`sum_over_time({app=~".+"} | logfmt | drop app | unwrap n [1h])`:        want,
			`avg_over_time({app=~".+"} | logfmt | unwrap n [1h]) by (m)`:            average,
			`avg(sum by (m) (sum_over_time({app=~".+"} | logfmt | unwrap n [1h])))`: want,
		} {
			expr, err := syntax.Parse(text)
			require.NoError(t, err)
			for _, instant := range []bool{true, false} {
				p := difftest.Params{Text: text, Expr: expr, Instant: instant, Start: end.UnixNano(), End: end.UnixNano(), Step: time.Minute}
				if !instant {
					p.End += int64(time.Minute) / 2
				}
				for range 2 {
					res, err := w.q.Query(ofTenant(t), p.Request())
					require.NoError(t, err)
					var series []engine.Series
					switch v := res.Value.(type) {
					case engine.Vector:
						series = v
					case engine.Matrix:
						series = v
					}
					require.Len(t, series, 1, text)
					require.Equal(t, want, series[0].Points[0].V, "%s, %d members, instant %v", text, members, instant)
				}
			}
		}
	}
}
