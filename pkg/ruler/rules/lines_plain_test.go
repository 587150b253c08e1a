package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

// TestLinesAgainstPlain compares the lines of alerts with the entries that the reference evaluator has counted.
func TestLinesAgainstPlain(t *testing.T) {
	const limit = 4
	annotation := fmt.Sprintf(`{{ range lines %d }}{{ .Time.UnixNano }} {{ end }}`, limit)
	compared, usual := 0, withinSamples
	t.Cleanup(func() { withinSamples = usual })
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 60) {
		r := refeval.NewRandom(seed).WithSearches()
		entries := r.Entries(40, epoch.Add(-4*time.Minute).UnixNano(), 4*time.Minute)
		source := enginetest.New(enginetest.Options{})
		for i := range entries {
			entries[i].Timestamp += int64(i) // The timestamp identifies an entry.
			source.Add(entries[i].Stream, entries[i].Entry)
		}
		for i := range 20 {
			text := r.MetricQuery(i % 4)
			for strings.Contains(text, ":[found") { // A rule refuses the list of a subsearch.
				text = r.MetricQuery(i % 4)
			}
			expr, err := syntax.Parse(text)
			require.NoError(t, err, text)
			samples, _, err := (&refeval.Metric{Entries: entries}).At(expr.(syntax.SampleExpr), epoch.UnixNano())
			if err != nil {
				continue
			}
			res, log := evalOver(t, source, text, annotation)
			if res.Failed > 0 || strings.Contains(log, errLookups.Error()) {
				continue
			}
			quoted := annotationsByLabels(res)
			// Without thresholds, an alert has exactly the counted lines. With them it has some of these, and
			// TestLinesBeyondTheThreshold checks which.
			withinSamples = nil
			res, log = evalOver(t, source, text, annotation)
			withinSamples = usual
			want := texts{}
			for _, s := range samples {
				var times []int64
				for _, e := range s.Counted {
					times = append(times, e.Timestamp)
				}
				slices.Sort(times)
				slices.Reverse(times)
				times = slices.Compact(times)
				own := strings.Fields(quoted[s.Labels.String()])
				require.Equal(t, len(times) == 0, len(own) == 0, text)
				for _, ts := range own {
					require.Contains(t, fmt.Sprint(times), ts, text)
				}
				want[s.Labels.String()] = ""
				for _, ts := range times[:min(limit, len(times))] {
					want[s.Labels.String()] += fmt.Sprint(ts, " ")
					compared++
				}
			}
			require.Equal(t, want, annotationsByLabels(res), "PLAIN_SEED=%d %s\n%s", seed, text, log)
			if !comparesValuesOfLines(expr) {
				require.Equal(t, want, quoted, text)
			}
		}
	}
	t.Log(compared, "lines compared")
	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	require.Positive(t, compared)
}

// comparesValuesOfLines reports whether a threshold applies to an average, a quantile or an extreme.
func comparesValuesOfLines(expr syntax.Expr) (found bool) {
	syntax.Walk(expr, func(e syntax.Expr) {
		if (bound{}).below(e).op == "" {
			return
		}
		syntax.Walk(e, func(e syntax.Expr) {
			r, ok := e.(*syntax.RangeAggregation)
			found = found || (ok && slices.Contains(withinSamples, r.Op))
		})
	})
	return found
}
