package engine_test

import (
	"fmt"
	"strings"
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

// TestPlainSpellingsAgainstPlain is TestColumnsAgainstPlain for filters behind line_format, and for metrics without a
// grouping.
func TestPlainSpellingsAgainstPlain(t *testing.T) {
	const entries = 48
	queries, byColumns, byFilters := 0, 0, 0
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 100) {
		s, asker := fieldgen.NewPanelScene(seed), newColumnAsker()
		s.Searches, s.Truncates = seed%8 == 0, seed%3 == 0
		views := sceneViews(s, entries)
		for range 25 {
			p, err := difftest.SceneParams(s, sceneBegin, entries*time.Second)
			require.NoError(t, err, p.Text)
			diff := diffRepeated(t.Context(), asker, views[s.IntN(len(views))], p)
			require.Empty(t, diff, "the panel has another answer, COLUMN_SEED=%d: %s", seed, p.Text)
			queries++
			if asker.last.BlocksColumnar > 0 && !strings.HasPrefix(p.Text, "sum ") {
				byColumns++
			}
			if asker.last.BlocksSkipped > 0 && strings.Contains(p.Text, "line_format") {
				byFilters++
			}
		}
	}
	t.Logf("%d queries, %d answered by columns, %d with blocks that were ruled out", queries, byColumns, byFilters)
	if queries >= 1000 {
		require.Greater(t, byColumns, queries/10)
		require.Greater(t, byFilters, queries/50)
	}
}

// panelParams returns a query of the first five minutes from sceneBegin on.
func panelParams(t *testing.T, text string) difftest.Params {
	t.Helper()
	expr, err := syntax.Parse(text)
	require.NoError(t, err, text)
	return difftest.Params{Text: text, Expr: expr, Start: sceneBegin, End: sceneBegin + 300e9, Step: time.Minute}
}

// TestUnreadTemplateStillFails has a line of which a template makes too much text. Columns must not hide that error.
func TestUnreadTemplateStillFails(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 100, Described: sharply})
	for i := range 200 {
		e := model.Entry{Timestamp: sceneBegin + int64(i+1), Line: `{"level":"info","msg":"a usual remark"}`}
		if i == 0 {
			e.Line = `{"level":"info","msg":"` + strings.Repeat("long", 64<<10) + `"}`
		}
		src.Add(labels.FromStrings("app", "a"), e)
	}
	format := `| line_format "` + strings.Repeat("{{.msg}} ", 17) + `"`
	p := panelParams(t, `sum by (level) (count_over_time({app="a"} | json `+format+` | __error__="" [1m]))`)
	asker := newColumnAsker()
	for range 3 {
		value, err := asker.ask(t.Context(), src, p)
		require.NoError(t, err)
		require.EqualValues(t, 199, value.(engine.Matrix)[0].Points[0].V, "the failed line is counted")
	}
	require.EqualValues(t, 1, asker.last.BlocksColumnar)
}

// TestFormatsReadOnlyStoredColumns counts the lines that a filter behind line_format keeps. Stored columns answer that,
// and no other column is built for it.
func TestFormatsReadOnlyStoredColumns(t *testing.T) {
	for fieldBytes, columnar := range map[int]int{0: 0, 1 << 20: 2} {
		described := *sharply
		described.FieldBytes = fieldBytes
		src := enginetest.New(enginetest.Options{BlockEntries: 100, Described: &described})
		for i := range 200 {
			line := fmt.Sprintf(`{"method":"GET","status":%d,"msg":"a usual remark"}`, 200+100*(i%4))
			src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin + int64(i+1), Line: line})
		}
		const stages = `| json | line_format "{{.method}} {{.status}}" != "GET 2"`
		asker := newColumnAsker()
		for range 3 {
			value, err := asker.ask(t.Context(), src, panelParams(t, `sum(count_over_time({app="a"} `+stages+` [1m]))`))
			require.NoError(t, err)
			require.EqualValues(t, 150, value.(engine.Matrix)[0].Points[0].V)
			require.EqualValues(t, columnar, asker.last.BlocksColumnar)
		}
	}
}
