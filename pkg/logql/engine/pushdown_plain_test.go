package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

func rangeParams(t *testing.T, text string, begin int64, span time.Duration) difftest.Params {
	t.Helper()
	expr, err := syntax.Parse(text)
	require.NoError(t, err, text)
	return difftest.Params{Text: text, Expr: expr, Start: begin, End: begin + int64(span), Step: time.Minute}
}

// TestPanelsAgainstPlain compares aggregations that the scan takes over with the reference evaluator. That comparison
// lets errors go unnoticed. So a query must also fail exactly if it fails with a product between the two aggregations,
// which keeps them apart.
func TestPanelsAgainstPlain(t *testing.T) {
	begin, span := int64(1_700_000_000e9), 10*time.Minute
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 40) {
		r := refeval.NewRandom(seed)
		entries := r.MoveLabels(r.Entries(20+r.IntN(60), begin, span))
		src := enginetest.New(plainLayouts[r.IntN(len(plainLayouts))])
		for _, e := range entries {
			src.Add(e.Stream, e.Entry)
		}
		answer := func(p difftest.Params) (engine.Value, error) {
			res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
			return res.Value, err
		}

		for range 20 {
			text, inner := r.Panel()
			p := rangeParams(t, text, begin, span)
			require.Empty(t, difftest.Diff(entries, p, answer), "PLAIN_SEED=%d: %s", seed, text)
			if strings.Contains(text, "sum") {
				continue // As in Loki, the parsers inside a sum stop early.
			}
			_, err := answer(p)
			_, apart := answer(rangeParams(t, strings.Replace(text, inner, inner+" * 1", 1), begin, span))
			require.Equal(t, apart != nil, err != nil, "PLAIN_SEED=%d: %s: %v, %v", seed, text, apart, err)
		}
	}
}

// TestMergedGroupsKeepErrors has a line that is malformed behind all labels that the queries need.
func TestMergedGroupsKeepErrors(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: begin, Line: `{"host":"h","n":7,"cut":`})
	for _, text := range []string{
		"max by (host) (max_over_time({app=`a`} | json | unwrap n [1m]))",
		"max by (__error__) (max_over_time({app=`a`} | json | unwrap n [1m]))",
		"count(count(count_over_time({app=`a`} | json [1m])))",
	} {
		req := rangeParams(t, text, begin, time.Minute).Request()
		_, err := new(engine.Engine).Run(t.Context(), src, req, engine.Limits{})
		require.ErrorContains(t, err, "JSONParserErr", text)
	}
}

// TestNestedSeriesAgainstPlain has inner series with one sample, with a few and with many, in several streams and in
// several spellings.
func TestNestedSeriesAgainstPlain(t *testing.T) {
	testshort.Skip(t)
	const begin = int64(1_700_000_000e9)
	a, b := labels.FromStrings("app", "a"), labels.FromStrings("app", "a", "x", "1")
	var entries []refeval.Entry
	src := enginetest.New(enginetest.Options{BlockEntries: 50, ChunkEntries: 100})
	for i := range 9000 {
		e := refeval.Entry{Stream: a, Entry: model.Entry{Timestamp: begin + int64(i)*20e6}}
		fields := []string{"x=1 y=2", "y=2 x=1", "x=2 y=1", "x=1 y=2 z=", "y=2", fmt.Sprint("x=1 id=", i%500)}
		if e.Line = fmt.Sprint(fields[i%6], " n=", i*i%101); i%12 == 4 {
			e.Stream = b
		} else if i%1000 == 0 {
			e.Line += fmt.Sprint(" once=", i)
		}
		entries = append(entries, e)
		src.Add(e.Stream, e.Entry)
	}
	for _, text := range []string{
		"avg by (x) (avg_over_time({app=`a`} | logfmt | unwrap n [2m]))",
		"count(last_over_time({app=`a`} | logfmt | unwrap n [1m]))",
		"max by (n) (rate({app=`a`} | logfmt [1m]))",
	} {
		p := rangeParams(t, text, begin, 3*time.Minute)
		diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
			res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
			return res.Value, err
		})
		require.Empty(t, diff, text)
	}
}

// TestNoSeriesOfEachLine gives queries too little memory for a series of each line.
func TestNoSeriesOfEachLine(t *testing.T) {
	const begin, count = int64(1_700_000_000e9), 3000
	src := enginetest.New(enginetest.Options{})
	for _, e := range lines(count, begin, time.Second, "host=h n=7", labels.FromStrings("app", "a")) {
		src.Add(e.Stream, e.Entry)
	}
	const unwrapped = "_over_time({app=`a`} | logfmt | unwrap n [1m])"
	for text, fits := range map[string]bool{
		"max by (host) (max" + unwrapped + " * 1)": false,

		"max by (host) (max" + unwrapped + ")":                              true,
		"min without (i) (min" + unwrapped + ")":                            true,
		"avg by (host) (avg" + unwrapped + ")":                              true,
		"count(count by (host) (count_over_time({app=`a`} | logfmt [1m])))": true,
	} {
		lim := engine.Limits{Memory: holding(1 << 20)}
		_, err := new(engine.Engine).Run(t.Context(), src, rangeParams(t, text, begin, time.Hour).Request(), lim)
		if fits {
			require.NoError(t, err, text)
		} else {
			require.ErrorIs(t, err, engine.ErrMaxMemory, text)
		}
	}
}
