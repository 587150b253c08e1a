package engine_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// TestEveryRangeOpAgainstPlain puts each function into each kind of aggregation that the scan can take over. Random
// queries reach a given pair only by chance, and seldom in a short run.
func TestEveryRangeOpAgainstPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	src := enginetest.New(enginetest.Options{BlockEntries: 4, ChunkEntries: 8, Described: sharply})
	var entries []refeval.Entry
	for i := range 24 {
		// The series of app a have several samples. Those of app b have one each, although their group has several.
		stream := labels.FromStrings("app", "a", "pod", fmt.Sprint(i%2))
		if i%4 == 0 {
			stream = labels.FromStrings("app", "b", "pod", fmt.Sprint(i))
		}
		entry := model.Entry{Timestamp: sceneBegin + int64(i)*5e9, Line: fmt.Sprint("n=", r.IntN(200)-50)}
		entries = append(entries, refeval.Entry{Stream: stream, Entry: entry})
		src.Add(stream, entry)
	}
	answer := func(p difftest.Params) (engine.Value, error) {
		res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
		return res.Value, err
	}

	for _, name := range syntax.RangeOpNames() {
		for _, call := range callsOf(r, name) {
			for _, around := range []string{
				"%s", "sum by (app) (%s)", "min by (app) (%s)", "max without (pod) (%s)", "avg by (app) (%s)",
				"count(sum by (app) (%s))", "count(count by (app) (%s))",
			} {
				p := rangeParams(t, fmt.Sprintf(around, call), sceneBegin, 4*time.Minute)
				require.Empty(t, difftest.Diff(entries, p, answer), p.Text)
			}
		}
	}
}

// callsOf returns a call of a function in each form that the function allows.
func callsOf(r *rand.Rand, name string) (calls []string) {
	op := syntax.RangeOpOf(name)
	add := func(stages string) {
		call := rangegen.Open(r, name) + "{app=~`.+`}" + stages + " [90s])"
		calls = append(calls, call)
		if op.Grouping {
			calls = append(calls, call+" by (app)")
		}
	}
	if op.AllowsUnwrap() {
		add(" | logfmt | unwrap n")
	}
	if !op.NeedsUnwrap() {
		add("")
		add(" | logfmt")
	}
	return calls
}
