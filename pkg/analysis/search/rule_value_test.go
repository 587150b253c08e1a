package search

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
)

func TestAlertHasTheValueThatMadeItFire(t *testing.T) {
	s := newStore(t, inMemory)
	for i := range 200 {
		s.add(serviceStream("a"), choose(i < 14, "bad", "good")+" user=ann duration=2s")
	}
	const table = "* | stats count() as n, share(bad) as failed, max(duration) as slow, max(size) as big"
	for where, want := range map[string][2]string{
		"failed!=0":        {"7", `exactly 0 % over 1h, found {{ printf "%.3g" $value }} %`},
		"slow!=1s n>=20":   {"2", "exactly 1s over 1h, found {{ humanizeDuration $value }}"},
		"big!=5":           {"NaN", "exactly 5 over 1h"},
		"n>900 OR slow!=0": {"2", "at most 900 lines and max duration exactly 0s over 1h"},

		"n>=20 | where failed>5% OR slow>5s": {"7", "share at most 5 % and max duration at most 5s over 1h"},
		"failed>9% OR slow>1s | where n>=20": {"2", "share at most 9 % and max duration at most 1s over 1h"},

		"n>=20 | where n>900 OR failed>5%":        {"7", "at most 900 lines and share at most 5 % over 1h"},
		"slow>1s | where n>10 OR failed>5%":       {"2", "at most 1s over 1h"},
		"failed>5% | where slow>1ms OR n>1000":    {"7", "at most 5 % over 1h"},
		"failed>5% | where slow>1ms OR failed>9%": {"7", "at most 5 % over 1h"},
	} {
		for _, by := range []string{"", " by user"} {
			m := s.rule(RuleForm{Query: table + by + " | where " + where, Window: "1h"}, "")
			last := s.interval.End - 1
			alerts := s.run(difftest.Params{Text: m.Expr, Start: last, End: last, Instant: true}).Value.(engine.Vector)
			require.Len(t, alerts, 1, m.Expr)
			assert.Equal(t, want[0], fmt.Sprint(alerts[0].Points[0].V), m.Expr)
			assert.Contains(t, m.Summary, ": expected "+want[1], m.Expr)
		}
	}
}

func TestSummaryReadsProperly(t *testing.T) {
	f := func(expr string, value float64, want string) {
		t.Helper()
		data := template.AlertTemplateData(nil, nil, "", promql.Sample{F: value})
		text := "{{ $value := .Value }}" + meaningOf(t, expr).Summary
		got, err := template.NewTemplateExpander(t.Context(), text, "", data, 0, nil, nil, nil).Expand()
		require.NoError(t, err)
		assert.Equal(t, ": "+want, got)
	}
	longest := func(field string) string { return `max_over_time({a="b"} | unwrap ` + field + ` [5m]) by ()` }
	f(longest("took_us")+" > 2000000", 2010857.6, "expected at most 2s over 5m, found 2.011s")
	f(longest("took_ms")+" > 200", 250, "expected at most 200ms over 5m, found 250ms")
	f(longest("took_ns")+" > 1000000", 3e10, "expected at most 1ms over 5m, found 30s")
	f(longest("took_ms")+" != 200", math.NaN(), "expected exactly 200ms over 5m, found NaN ms")
	f(`(sum(count_over_time({a="b"}[5m])) or vector(0)) == 0`, 0, "no lines in 5m")
}

func TestStoredRuleKeepsItsValue(t *testing.T) {
	expand := strings.NewReplacer(
		"ALL", `sum(count_over_time({service_name=~".+|"}[1h]))`,
		"MAX", `max_over_time({service_name=~".+|"} | label_format __value=`+"`{{number \"x\"}}`"+
			` | unwrap __value[1h]) by ()`,
	)
	s := newStore(t, inMemory)
	// 0.13.0 wrote these rules. Their forms have LogQL.
	for _, stored := range []string{"(ALL or vector(0)) unless MAX == 5", "(ALL and (MAX > 5 or MAX < 1)) > 20"} {
		stored = expand.Replace(stored)
		f := meaningOf(t, stored).Form
		assert.Equal(t, stored, s.rule(f, stored).Expr)
	}
}

func TestPercentageOfAColumnThatIsNoFraction(t *testing.T) {
	s := newStore(t, inMemory)
	s.add(serviceStream("a"), "node=idle cpu=0.5 part=0.2 disk_pct=0.3")
	s.add(serviceStream("a"), "node=busy cpu=95 part=1 disk_pct=0.5")
	for pipes, hasNote := range map[string]bool{
		"max(cpu) as x by node | where x>90%":                 true,
		"max(cpu) as x by node | where x<1 | where x<90%":     true,
		"max(disk_pct) as x by node | where x>90%":            true,
		"count() by cpu | where cpu>90%":                      true,
		"max(cpu) as x by node | where x>90":                  false,
		"max(cpu) if (idle) as x | where x>90%":               false,
		"count() as x | where x>90%":                          true,
		"max(part) as x by node | where x>90%":                false,
		"share(busy) as x, max(cpu) by node | where x>90%":    false,
		"share(disk_pct>0.4) as percent | where percent>=90%": false,
	} {
		text := "* | stats " + pipes
		var ofRule Advice
		s.parse(text).Advise(s.ctx, s.querier, s.interval, &ofRule)
		for _, notes := range [][]string{s.notes(text), ofRule.Notes} {
			found := strings.Count(fmt.Sprint(notes), "90% means 0.9")
			assert.Equal(t, map[bool]int{true: 1}[hasNote], found, "%s: %s", pipes, notes)
		}
	}
}
