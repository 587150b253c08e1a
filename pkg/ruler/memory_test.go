package ruler

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/ruler/rules"
)

func TestGroupsOfAllTenantsHaveABound(t *testing.T) {
	c := newTestCluster(t)
	synctest.Test(t, func(t *testing.T) {
		m := c.start(t, "a")
		defer m.stop()
		m.memory.quota = 1 << 20
		expr := `count_over_time({app=~"` + strings.Repeat("[a-z]{999}", 8) + `"}[1m])`
		group := []byte("{name: g, rules: [{alert: A, expr: '" + expr + "'}]}")
		synctest.Wait()
		require.NoError(t, m.SetGroup(t.Context(), "t", "ns", group))
		synctest.Wait()

		err := m.SetGroup(t.Context(), "t", "second", group)
		require.ErrorIs(t, err, ErrInvalid)
		require.ErrorContains(t, err, "of the 1.0 MiB allowed")
		require.Len(t, m.Status("t"), 1)

		require.NoError(t, m.SetGroup(t.Context(), "other", "ns", group))
		synctest.Wait()
		require.ErrorIs(t, m.SetGroup(t.Context(), "third", "ns", group), ErrInvalid)
		require.NoError(t, m.DeleteGroup(t.Context(), "t", "ns", "g"))
		synctest.Wait()
		require.NoError(t, m.SetGroup(t.Context(), "third", "ns", group))

		m.memory.quota = 1
		require.NoError(t, m.SetGroup(t.Context(), "third", "ns", group), "a group that does not grow")
	})
}

func TestEstimateOfOrdinaryRules(t *testing.T) {
	testshort.SkipMeasurement(t)
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // The second one empties the pools.
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	for _, expr := range []string{
		`sum by (pod) (rate({namespace=~"team%d-.*", container!~"proxy.*"} |~ "(?i)error|fatal" !~ "ping" [5m])) > 5`,
		`sum(count_over_time({app="shop%d"} | json | status=~"5.." | path!~"/(health|ready)z?" [5m])) > 0`,
	} {
		before := heap()
		var g rules.Group
		for i := range 2000 {
			g.Rules = append(g.Rules, rules.Rule{Alert: "Errors", Expr: fmt.Sprintf(expr, i)})
		}
		evaluator := rules.NewEvaluator(g, rules.Options{})
		taken := heap() - before
		runtime.KeepAlive(evaluator)
		ratio := float64(groupMemory(&g, syntax.ParsedBytes)) / taken
		t.Logf("%.0f bytes for a rule, estimated at %.1f times as much", taken/2000, ratio)
		require.Greater(t, ratio, 1.0, expr)
		require.Less(t, ratio, 4.0, expr)
	}
}
