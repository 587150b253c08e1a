package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/fieldgen"
)

// TestPlainSpellingsAgainstPlain is TestColumnsAgainstPlain for filters behind line_format, and for metrics without a
// grouping.
func TestPlainSpellingsAgainstPlain(t *testing.T) {
	const entries = 48
	queries, byColumns, byFilters := 0, 0, 0
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 100) {
		s, asker := fieldgen.NewPanelScene(seed), newColumnAsker()
		s.Searches, s.Truncates = seed%8 == 0, seed%3 == 0
		views := sceneViews(s, entries)[:2] // Both tenants together have ties, on which first_over_time depends.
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
}
