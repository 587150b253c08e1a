package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// TestSeriesLimitAgainstPlain requires that a query passes a limit of as many series as its result has, however many
// its subexpressions have, and that it fails a lower limit.
func TestSeriesLimitAgainstPlain(t *testing.T) {
	const entries = 48
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 40) {
		s, asker := fieldgen.NewPanelScene(seed), newColumnAsker()
		source := sceneViews(s, entries)[0].source
		for range 40 {
			p := difftest.Params{Text: s.FewerSeries(), Start: sceneBegin, End: sceneBegin + entries*1e9}
			p.Step, p.Instant = 16*time.Second, s.IntN(3) == 0
			var err error
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err, p.Text)
			diff := difftest.DiffSeriesLimit(func(limit int) (engine.Value, error) {
				res, err := asker.engine.Run(t.Context(), source, p.Request(), engine.Limits{MaxSeries: limit})
				return res.Value, err
			})
			require.Empty(t, diff, "COLUMN_SEED=%d: %s", seed, p.Text)
		}
		asker.engine.Columns.Wait()
	}
}

// TestTooManySeriesEndTheScan shows by a limit of bytes that a query is refused before it has read half of its lines.
func TestTooManySeriesEndTheScan(t *testing.T) {
	const lines = 40000
	src := enginetest.New(enginetest.Options{BlockEntries: 20})
	for i := range lines {
		e := model.Entry{Timestamp: sceneBegin + int64(i)*1e6, Line: fmt.Sprintf("id=%07d", i)}
		src.Add(labels.FromStrings("app", "a"), e)
	}
	const inner = `count_over_time({app="a"} | logfmt [1m])`
	for around, want := range map[string]error{
		"%s":                          engine.ErrMaxSeries,
		"sum by (id) (%s)":            engine.ErrMaxSeries,
		"sort(60 * avg by (id) (%s))": engine.ErrMaxSeries,
		"%s / 60 or vector(0)":        engine.ErrMaxSeries,
		"%s > 1":                      engine.ErrMaxBytesRead,
		"topk(3, sum by (id) (%s))":   engine.ErrMaxBytesRead,
	} {
		p := panelParams(t, fmt.Sprintf(around, inner))
		lim := engine.Limits{MaxSeries: 10, MaxBytesRead: lines * 10 / 2}
		_, err := new(engine.Engine).Run(t.Context(), src, p.Request(), lim)
		require.ErrorIs(t, err, want, p.Text)
	}
}
