package engine_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
)

// TestManyGroupsAgainstPlain compares queries of up to thousands of groups with the reference evaluator: from lines,
// from columns, as flat groups, and cut by the limit of series. GROUP_SEED repeats a round.
func TestManyGroupsAgainstPlain(t *testing.T) {
	queries, compared, flat, most := 0, 0, 0, 0
	for seed := range difftest.Seeds(t, "GROUP_SEED", 16) {
		s, asker := difftest.NewGroupScene(seed), newColumnAsker()
		s.Odd = seed%4 == 2
		described := *sharply
		described.FieldBytes = []int{0, 1 << 20, 1 << 20}[s.IntN(3)]
		entries, rounds := 320, 8
		if seed%16 == 7 && !testing.Short() {
			entries, rounds = 3500, 4
		}
		src := enginetest.New(enginetest.Options{BlockEntries: 50 + s.IntN(entries/8), Described: &described})
		all := s.Entries(entries, sceneBegin)
		for _, e := range all {
			src.Add(e.Stream, e.Entry)
		}

		for round := range rounds {
			draw := s.Params
			if round == 0 {
				draw = s.AllUsers
			}
			p, err := draw(sceneBegin)
			require.NoError(t, err, p.Text)
			where := fmt.Sprintf("the groups differ: GROUP_SEED=%d: %s, instant %v", seed, p.Text, p.Instant)
			queries++
			lines, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
			require.NoError(t, err, where)
			if !s.Odd {
				require.Empty(t, difftest.Diff(all, p, func(difftest.Params) (engine.Value, error) {
					compared++
					return lines.Value, nil
				}), where)
			}

			// The first runs build the columns that are not stored.
			want, _ := lines.Value.(engine.Vector)
			for run := range 3 {
				req, lim := p.Metric(), engine.Limits{}
				req.Groups = run > 0
				if run == 1 && len(want) > 1 {
					lim = engine.Limits{MaxSeries: 1 + s.IntN(len(want)-1), PartialSeries: true}
				}
				res, err := asker.engine.Run(t.Context(), src, req, lim)
				asker.engine.Columns.Wait()
				require.NoError(t, err, where)
				if g, ok := res.Value.(*engine.Groups); ok {
					require.True(t, req.Groups && req.Instant, where)
					res.Value = g.Vector(nil, p.End)
					flat++
					most = max(most, len(g.Values))
				}
				expected := lines.Value
				if lim.PartialSeries {
					expected = want[:lim.MaxSeries]
					require.Equal(t, []string{engine.SeriesWarning(lim.MaxSeries)}, res.Warnings, where)
					byLabels := func(a, b engine.Series) int { return labels.Compare(a.Labels, b.Labels) }
					require.True(t, slices.IsSortedFunc(res.Value.(engine.Vector), byLabels), where)
				}
				require.Empty(t, diffValues(expected, res.Value, nil, nil), where)
			}
		}
	}
	t.Logf("%d queries, %d judged by the reference, %d flat, at most %d groups", queries, compared, flat, most)
	if queries >= 100 {
		require.Greater(t, compared, queries/2)
		require.Greater(t, flat, queries/3)
		require.Greater(t, most, 2000)
	}
}
