package pipeline

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

// TestLongChainOfFilters checks that ten times as many label filters take about ten times the memory to compile.
func TestLongChainOfFilters(t *testing.T) {
	for _, word := range []string{" or ", " and "} {
		for _, form := range []string{`user="u%d"`, `u%d="u"`, `n>%d`, `(a="%d", b="x")`} {
			allocated := func(n int) uint64 {
				filters := make([]string, n)
				for i := range filters {
					filters[i] = fmt.Sprintf(form, i)
				}
				expr, err := syntax.Parse(`{app="a"} | json | ` + strings.Join(filters, word))
				require.NoError(t, err)
				stages := expr.(*syntax.LogQuery).Stages
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				_, err = Build(stages)
				MayLeaveErrors(stages)
				runtime.ReadMemStats(&after)
				require.NoError(t, err)
				return after.TotalAlloc - before.TotalAlloc
			}
			require.Less(t, allocated(2000), 30*allocated(200), form+word)
		}
	}
}
