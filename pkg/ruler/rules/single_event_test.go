package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMissedEventsByExpression(t *testing.T) {
	expand := strings.NewReplacer("COUNT", `sum(count_over_time({a="b"}[5m]))`, "RATE", `rate({a="b"}[5m])`)
	for expr, warnings := range map[string]int{
		"COUNT > 0":                1,
		"0 < COUNT":                1,
		"COUNT >= 1":               1,
		"(RATE != 0)":              1,
		"RATE / RATE > 0":          1,
		"(COUNT or vector(0)) > 0": 1,
		"COUNT > 0 unless RATE":    1,
		"COUNT > 5":                0,
		"0 > COUNT":                0,
		"RATE >= 1":                0,
		"COUNT > bool 0":           0,
		"COUNT - COUNT > 0":        0,

		`absent_over_time({a="b"}[5m]) > 0`: 0,
	} {
		t.Run(expr, func(t *testing.T) {
			g := Group{Rules: []Rule{{Alert: "A", Expr: expand.Replace(expr), For: Duration(5 * time.Minute)}}}
			require.Len(t, g.MissedEvents(time.Minute), warnings)
		})
	}
}

// TestMissedEventsAgainstEvaluator checks that a rule has the warning exactly if the evaluator can miss a single line.
func TestMissedEventsAgainstEvaluator(t *testing.T) {
	const text = `groups: [{name: g, interval: %ds, rules: [{alert: A, for: %ds, expr: 'rate({a="b"}[10s]) > 0'}]}]`
	for _, interval := range []int{1, 3, 5, 10} {
		for hold := range 12 {
			var missed, warned bool
			for delay := range interval {
				b := newBench(t, fmt.Sprintf(text, interval, hold))
				b.set(web(1))
				for age := delay; age < 10; age += interval {
					b.at(time.Duration(age) * time.Second)
				}
				missed = missed || b.state() != "firing"
				warned = b.e.Status("").Rules[0].Warning != ""
			}
			require.Equal(t, missed, warned, "interval %ds, for %ds", interval, hold)
		}
	}
}
