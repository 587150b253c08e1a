package engine_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

func TestOrderOfSortOutlastsOperations(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i, pod := range strings.Split("a b b b c c d", " ") {
		src.Add(labels.FromStrings("app", "a", "pod", pod), model.Entry{Timestamp: int64(i + 1), Line: "x"})
	}
	for query, want := range map[string]string{
		`N / 60`:                     "abcd",
		`sort(N)`:                    "adcb",
		`sort_desc(N)`:               "bcad",
		`sort_desc(N) / 60`:          "bcad",
		`(60 / 2) / sort_desc(N)`:    "bcad",
		`sort_desc(N) * -1`:          "bcad",
		`sort_desc(N) < 3`:           "cad",
		`sort_desc(N) > bool 1`:      "bcad",
		`sort(sort_desc(N) * 0)`:     "abcd",
		`sort_desc(N) / N`:           "bcad",
		`N / sort_desc(N)`:           "abcd",
		`sort_desc(N) and N`:         "bcad",
		`sort_desc(N) unless N == 2`: "bad",
		`sort(N > 1) or N`:           "cbad",
		`N == 1 or sort(N)`:          "adcb",
		`topk(3, sort_desc(N))`:      "bca",
		`sum by (pod) (sort(N))`:     "abcd",

		`sort_desc(N) / on () group_left () sum(N)`:      "bcad",
		`sum(N) / on () group_right () sort_desc(N)`:     "bcad",
		`label_replace(sort_desc(N), "x", "y", "z", "")`: "bcad",
	} {
		expanded := strings.ReplaceAll(query, "N", `sum by (pod) (count_over_time({app="a"}[5m]))`)
		got := ""
		for _, s := range run(t, src, expanded, difftest.Params{End: 100, Instant: true}).Value.(engine.Vector) {
			got += s.Labels.Get("pod")
		}
		require.Equal(t, want, got, query)
	}
}

func TestPartialResultIsTheBeginningOfTheWholeResult(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	src := enginetest.New(enginetest.Options{})
	for i := range 300 {
		line := fmt.Sprint("id=", r.IntN(1000))
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i + 1), Line: line})
	}
	run := func(query string, lim engine.Limits) (engine.Result, error) {
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		p := difftest.Params{Expr: expr, Start: 1e9, End: 1e9, Instant: true}
		return new(engine.Engine).Run(t.Context(), src, p.Request(), lim)
	}
	const byID = `sum by (id) (count_over_time({app="a"} | logfmt [1s]))`
	whole, err := run(byID, engine.Limits{})
	require.NoError(t, err)
	all := whole.Value.(engine.Vector)
	for limit := 1; limit < len(all); limit++ {
		part, err := run(byID, engine.Limits{MaxSeries: limit, PartialSeries: true})
		require.NoError(t, err)
		require.Equal(t, all[:limit], part.Value, "limit %d", limit)
	}
	_, err = run(`label_replace(`+byID+`, "id", "$1", "id", "(.).*")`, engine.Limits{MaxSeries: 1, PartialSeries: true})
	require.ErrorIs(t, err, engine.ErrDuplicateSeries)
}
