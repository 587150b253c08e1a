package search

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

func (s *store) rule(f RuleForm, stored string) *Meaning {
	s.t.Helper()
	m, err := DraftRule(s.ctx, s.querier, s.interval, f, stored)
	require.NoError(s.t, err, f.Query)
	return m
}

// alerts returns the groups for which a rule fires at the end of the store's interval.
func (s *store) alerts(m *Meaning) (groups []string) {
	last := s.interval.End - 1
	res := s.run(difftest.Params{Text: m.Expr, Start: last, End: last, Instant: true})
	for _, series := range res.Value.(engine.Vector) {
		var values []string
		for _, label := range m.Groups {
			values = append(values, series.Labels.Get(label))
		}
		groups = append(groups, strings.Join(values, "|"))
	}
	return groups
}

func meaningOf(t testing.TB, text string) *Meaning {
	t.Helper()
	m, err := MeaningOf(text, "")
	require.NoError(t, err, text)
	return m
}

// comparison draws a condition on a column. Its bound is mostly a cell, since equality is the hard case.
func (a *analyst) comparison(table *Result, groups int) string {
	i := a.IntN(len(table.Columns) - groups)
	column, v := table.Columns[groups+i], float64(a.IntN(3))
	if len(table.Rows) > 0 && a.IntN(4) > 0 {
		if cell := table.Rows[a.IntN(len(table.Rows))].Figures[i]; !math.IsNaN(cell) {
			v = math.Round(cell*1e3) / 1e3
		}
	}
	bound := quantityText(v, column.Unit)
	if column.Unit == UnitRatio && (a.IntN(2) == 0 || v >= 1) {
		bound = decimal(shifted(v, 2)) + "%"
	}
	return column.Name + a.pick(">", ">", ">=", "<", "<=", "=", "!=") + bound
}

// aggregateOfArray matches the columns that a table refuses.
var aggregateOfArray = regexp.MustCompile(`^(sum|avg|min|max|median|p95)\(items\.`)

func (a *analyst) searchWithWhere() string {
	fields := []string{"user", "env", "service", "level", "route", "http.status", "items[*].sku", "@status"}
	a.Shuffle(len(fields), func(i, k int) { fields[i], fields[k] = fields[k], fields[i] })
	by := fields[:a.IntN(3)]
	var columns []string
	for i := range 1 + a.IntN(3) {
		text, _ := a.column()
		text = aggregateOfArray.ReplaceAllString(text, "count_uniq(items.")
		text = a.pick(text, text, text, text, text, "count()", "count(user)", "avg(@duration)")
		columns = append(columns, fmt.Sprint(text, " as c", i))
	}
	head := a.terms()
	switch a.IntN(6) {
	case 0:
		head = a.translate(head).LogQL + a.pick(" | json", ` != "7"`, ` | logfmt | status>=300 | line_format "x"`)
	case 1, 2:
		head += a.pick("", " | json", ` |> "<_>" != "7"`, " | regexp `trace_id=(?P<user>\\w+)`",
			` | label_format duration_unit="ns"`)
		head += a.pick("", " | where "+a.terms(), " | where "+a.terms()+` | logfmt | line_format "x"`)
	}
	text := head + " | stats " + strings.Join(columns, ", ") + choose(len(by) > 0, " by "+strings.Join(by, ","), "")
	table := a.table(text)
	for range 1 + a.IntN(2) {
		text += a.pick("", "", " | sort c0") + " | where " + a.comparison(&table, len(by))
		if a.IntN(2) == 0 {
			text += a.pick(" ", " OR ") + a.comparison(&table, len(by))
		}
	}
	return text
}

func TestAlertsAreTheRowsOfTheTable(t *testing.T) {
	s, results := newCachingStore(t, inBucket, limits.DefaultLimits())
	a := &analyst{shop: &shop{Rand: rand.New(rand.NewPCG(seed(), 134))}, store: s}
	a.first = a.interval.Start + int64(time.Second)
	for range 300 {
		a.write(a.store)
	}
	firing := 0
	rounds := testshort.Rounds(300)
	for range rounds {
		window := time.Duration(1+a.IntN(200)) * time.Second
		endAt := func(second int64) {
			end := a.first + second*1e9 + a.Int64N(2)
			a.interval = model.Interval{Start: end - int64(window), End: end}
		}
		endAt(a.Int64N(300))
		text := a.searchWithWhere()
		m := a.rule(RuleForm{Query: text, Window: window.String()}, "")

		back := meaningOf(t, m.Expr).Form
		q, err := Parse(back.Query)
		require.NoError(t, err)
		require.Nil(t, q.metric(), "the rule of %s is not read back as a search", text)
		if !strings.Contains(text, "__search__") {
			require.NotContains(t, back.Query, "__search__", text)
		}
		require.Equal(t, m.Expr, a.rule(back, "").Expr, "%s is read back as %v", text, back)

		// The rule also holds at other times than the one at which it was made. The last has no lines.
		for _, next := range []int64{a.Int64N(400), 1000, 0} {
			var rows []string
			for _, row := range a.table(text).Rows {
				rows = append(rows, strings.Join(row.Group, "|"))
			}
			require.ElementsMatch(t, rows, a.alerts(m), "%s\n%s", text, m.Expr)
			firing += min(1, len(rows))
			endAt(next)
		}
	}
	if !testing.Short() {
		require.Greater(t, firing, rounds/3)
		require.Positive(t, results.hits.Load())
	}
}

func TestValueAtTheThresholdIsNotAboveIt(t *testing.T) {
	s := newStore(t, inMemory)
	for i := range 100 {
		s.add(serviceStream("a"), choose(i < 7, "bad", "good")+choose(i < 3, " duration=100ms size=1kB", ""))
	}
	for column, bound := range map[string]string{"share(bad)": "7%", "sum(duration)": "300ms", "max(size)": "1kB"} {
		for op, want := range map[string]int{">": 0, "=": 1, "<": 0} {
			text := "* | stats " + column + " as x | where x" + op + bound
			assert.Len(t, s.alerts(s.rule(RuleForm{Query: text, Window: "1h"}, "")), want, text)
		}
	}
}

func TestGroupWithExactlyTheMinimumOfLinesFires(t *testing.T) {
	s := newStore(t, inMemory)
	for service, lines := range map[string]int{"below": 4, "at": 5, "above": 6} {
		for range lines {
			s.add(serviceStream(service), "bad")
		}
	}
	form := RuleForm{Query: "* | stats share(bad) by service", Threshold: "50%", Window: "1h", MinLines: 5}
	assert.ElementsMatch(t, []string{"at", "above"}, s.alerts(s.rule(form, "")), "the minimum of lines is inclusive")
}

func TestRuleIsRefusedWithTheReason(t *testing.T) {
	s := newStore(t, inMemory)
	for reason, f := range map[string]RuleForm{
		"group by time":     {Query: "* | stats count() by (_time:1h) | where count>1"},
		"histogram":         {Query: "* | histogram duration"},
		"one time range":    {Query: "id:in(a | fields id)"},
		`"top" or "limit"`:  {Query: "* | top 3 user"},
		"list lines":        {Query: "* | sort duration"},
		"2 aggregates":      {Query: "* | stats count(), max(a)"},
		"500ms or 500s":     {Query: "* | stats max(duration) as x | where x>500"},
		`with "1s"`:         {Query: "* | stats max(took) as x | where x>1s"},
		`condition on "a"`:  {Query: "* | stats count() by a | where a=b"},
		"name of its rule":  {Query: "* | stats count() by alertname"},
		"write 5%":          {Query: "* | stats share(a) as f | where f>5"},
		"two conditions":    {Query: "* | stats count() | where count>1", Threshold: "2"},
		"has no condition":  {Query: "a", When: WhenWhere},
		`with "5%"`:         {Query: "a", Threshold: "5%"},
		"invalid threshold": {Query: "a", Threshold: "many"},
		"invalid window":    {Query: "a", Window: "-1h"},
		"valid label":       {Query: "a", By: []string{"a) or (b"}},
		"unknown condition": {Query: "a", When: "often"},
		"never fire":        {Query: "a", When: whenSilent, Window: "1d"},
		"groups apart":      {Query: "* | stats count() by a", When: whenNone},
		"stream selector":   {Query: "vector(1)", When: whenNone},
	} {
		_, err := DraftRule(s.ctx, s.querier, s.interval, f, "")
		assert.ErrorContains(t, err, reason)
	}
}

func TestRuleOpensAsItWasEntered(t *testing.T) {
	s := newStore(t, inMemory)
	const ratio = "* | stats share(level>=error) by service"
	for condition, f := range map[string]RuleForm{
		"above 1 line in 2h":             {Query: `"a [1m]) }" -b`, When: whenAbove, Threshold: "1", By: []string{"a"}},
		"below 3 lines in 2h":            {Query: `{a="b"} |= "x > 1" | json`, When: whenBelow, Threshold: "3"},
		"no lines in 2h":                 {Query: `{a="b"} c`, When: whenNone},
		"silent for over 90m":            {Query: "done", When: whenSilent, Threshold: "90m", By: []string{"job"}},
		"silent for over 1h":             {Query: "* | stats count() by a.b", When: whenSilent, Threshold: "1h"},
		"above 5 % over 2h of 20+ lines": {Query: ratio, When: whenAbove, Threshold: "5%", MinLines: 20},
		"above 2MB over 2h":              {Query: "* | stats sum(bytes)", When: whenAbove, Threshold: "2MB"},
		"above 2 lines/s over 2h":        {Query: `rate( {a="b"} [2h] )`, When: whenAbove, Threshold: "2"},
		"below 3 bytes/s over 2h":        {Query: `sum(bytes_rate({a="b"}[2h])) < 3`, When: whenAny},
		"":                               {Query: `rate({a="b"}[2h]) or rate({a="c"}[2h]) > 3`, When: whenAny},
		"above 7 lines in 2h": {
			Query: `a |> "<_> b" | where c`, When: whenAbove, Threshold: "7", By: []string{},
		},
		"above 8 lines in 2h": {
			Query: "a:b c | regexp `(?P<u>\\w+)` | where u!=root | stats count() by u",
			When:  whenAbove, Threshold: "8",
		},
		"above 9 % over 2h": {
			Query: `{a="b"} | json | where c | logfmt | stats share(d)`, When: whenAbove, Threshold: "9%",
		},
		"above 500ms over 2h": {
			Query: "* | stats avg(@duration) by items[*].sku", When: whenAbove, Threshold: "500ms",
		},
		"at least 1s over 2h": {
			Query: "a | stats count() as count, p99.9(took_ms) as p99.9 | where count>3 p99.9>=1s", When: WhenWhere,
		},
	} {
		f.Window = "2h"
		m := meaningOf(t, s.rule(f, "").Expr)
		assert.Equal(t, f, m.Form)
		assert.Equal(t, condition, m.Condition)
	}
	assert.Equal(t, ` in {{ or $labels.service_name "(none)" }}: expected no lines in 5m, found {{ $value }}`,
		s.rule(RuleForm{Query: "a"}, "").Summary)
	const compared = `rate({a="b"}[1m]) > 3`
	assert.Equal(t, compared, s.rule(RuleForm{Query: compared}, "").Expr, "no second threshold is added")
}

func TestStoredRuleKeepsBareDurationsOnlyForItsOwnLines(t *testing.T) {
	const stored = `max_over_time({service_name=~".+|"} | __search__=~"? service:api" | label_format ` +
		"__value=`{{number \"duration\"}}` | unwrap __value[1h]) by () > 500"
	s := newStore(t, inMemory)
	f := meaningOf(t, stored).Form
	require.Equal(t, "service:api | stats max(duration)", f.Query)
	require.Equal(t, stored, s.rule(f, stored).Expr)
	f.Threshold = "600"
	require.Equal(t, strings.Replace(stored, "500", "600", 1), s.rule(f, stored).Expr)

	f.Query = "service:proxy | stats max(duration)"
	_, err := DraftRule(s.ctx, s.querier, s.interval, f, stored)
	require.ErrorContains(t, err, "600ms or 600s")
	f.Threshold = "600ms"
	require.Regexp(t, `"duration" "s".* > 0.6$`, s.rule(f, stored).Expr)
}

func TestUnitOfAQuery(t *testing.T) {
	expand := strings.NewReplacer(
		"LAST", `max_over_time({a="b"} | unwrap __timestamp__ [7d]) by (job)`,
		"TOOK", `max_over_time({a="b"} | logfmt | unwrap duration(took) [1m])`,
		"SOME", `sum(count_over_time({a="b"} |= "x" [1m]))`,
		"ALL", `sum(count_over_time({a="b"}[1m]))`, "BAD", `sum(count_over_time({a="c"}[1m]))`,
		"BYTES", `sum(bytes_over_time({a="b"}[1m]))`, "RATE", `rate({a="b"}[1m])`,
	).Replace
	for unit, queries := range map[string][]string{
		UnitSeconds: {
			"TOOK", "1 < TOOK", "TOOK or vector(0)", "LAST - LAST", "(time() - LAST > 9) and on () hour() > 8",
			"topk(3, round(clamp_min(time() - LAST, 0), 60))", `avg_over_time({a="b"} | unwrap rt [1m])`,
		},
		"milliseconds": {`quantile_over_time(0.9, {a="b"} | json | unwrap durationMs | __error__="" [1m])`},
		UnitBytes:      {"clamp_max(abs(BYTES), 100)", `avg_over_time({a="b"} | unwrap bytes(size) [1m])`},
		unitRate:       {"sum(RATE)", "RATE + RATE"},
		UnitRatio:      {"(BAD or 0 * ALL) / ALL", "SOME / ALL"},
		UnitPercent:    {"(BAD or 0 * ALL) / ALL * 100", "100 * (BAD or 0 * ALL) / ALL > 5", "100 * SOME / ALL"},
		"": {
			"TOOK * 1000", "60 * RATE", "BYTES / 1024", "RATE / RATE", "LAST", "(time() - LAST) / 3600", "count(TOOK)",
			"TOOK > bool 1", "ln(TOOK)", "TOOK + BYTES", "(BAD or 0 * ALL) / ALL * 1000", "ALL / SOME", "BAD / ALL",
		},
	} {
		for _, query := range queries {
			assert.Equal(t, unit, meaningOf(t, expand(query)).Unit, query)
		}
	}
	for query, counts := range map[string]bool{
		"ALL": true, "RATE": true, "ALL - BAD": true, "ALL * 60": true, "RATE / 2": true, "count(RATE)": true,
		"2 / ALL": false, "ALL > 1": false, "topk(1, ALL)": false, "exp(ALL)": false, "TOOK": false,
	} {
		assert.Equal(t, counts, meaningOf(t, expand(query)).Counts, query)
	}
	assert.Equal(t, "above 5 over 1m", meaningOf(t, expand("ALL + ALL * 60 > 5")).Condition)
	assert.Equal(t, "share or max took", meaningOf(t, expand("SOME / ALL > 0.9 or TOOK > 1")).Aggregate)
}

func TestPanelAndLinkHaveTheirRowsAmongManyGroups(t *testing.T) {
	s := newStore(t, inMemory)
	for i := range 710 {
		s.add(serviceStream("a"), fmt.Sprintf("user=$u%d n=%d", i%700, i))
	}
	for _, text := range []string{
		"* | top 10 user",
		"* | stats count() if (absent) as c, max(n) as m by user | where m>20 | sort m | limit 5 | where m>22",
	} {
		var rows []string
		for _, row := range s.table(text).Rows {
			rows = append(rows, row.Group[0])
		}
		q, err := Parse(text)
		require.NoError(t, err)
		columns, err := q.Panel(s.ctx, s.querier, s.interval)
		require.NoError(t, err)
		require.Len(t, columns, len(q.Pipes().Columns))
		for _, c := range columns {
			require.ElementsMatch(t, rows, s.alerts(meaningOf(t, strings.ReplaceAll(c.LogQL, "[5m]", "[1h]"))))
		}
	}

	rule := s.rule(RuleForm{Query: "* | stats max(n) as m by user | where m>707", Window: "1h"}, "")
	require.ElementsMatch(t, []string{"$u8", "$u9"}, s.alerts(rule))
	m, err := MeaningOf(rule.Expr, `{user="$u1"}`)
	require.NoError(t, err)
	require.Equal(t, []string{"$u1"}, s.alerts(meaningOf(t, m.Watched)))
}

// In each scene, one stream has gone silent and the other still logs. It is either a dead job or a replaced source.
func TestGroupsOfASilentJob(t *testing.T) {
	for dead, scenes := range map[bool][]string{
		true: {
			"service_name=backup|invoices host=web1", "service_name=backup|invoices job=cron",
			"service_name=backup host=web1|web2", "service_name=backup env=prod|staging",
			"service_name=backup namespace=shop|bank pod=a|b", "app=backup|invoices host=web1", "job=backup|invoices",
			"service_name=cron job=cron filename=/log/backup.log|/log/mail.log", "service_name=tasks job=backup|mail",
			"service_name=journal host=web1 unit=backup.service|mail.service",
			"service_name=api host=ip-10-0-1-7|ip-10-0-2-9", "service_name=api instance=10.0.0.1|10.0.0.2",
			"service_name=a env=|staging", "service_name=a pushed_from=db-20250314|web2",
			"service_name=a host=mx-smtp2|vps123456", "service_name=a job=probe-https|probe", "job=a task=b|c",
		},
		false: {
			"service_name=api pod=api-0|api-1", "service_name=api host=api-7d9f8b6c5-x2k4p|api-7d9f8b6c5-m8zq7",
			"service_name=api host=3f4e9a1bc2d7|a81c0de4f9b2", "service_name=api pushed_from=3f4e9a1bc2d7|a81c0de4f9b2",
			"service_name=backup job=backup-29012345|backup-29013785",
			"service_name=db filename=pg-Thu.log|pg-Fri.log", "service_name=a unit=session-41.scope|session-42.scope",
			"service_name=a-run-3f2a9c1b7d4e|a-run-9a8b7c6d5e4f compose_service=a",
			"service_name=api filename=/log/api.log.1|/log/api.log", "service_name=api level=warn|info version=1|2",
			"service_name=api filename=/log/2026-03-13.log|/log/2026-03-14.log",
			"service_name=api filename=/pods/api/0.log|/pods/api/1.log",
		},
	} {
		for _, scene := range scenes {
			s := newStore(t, inMemory)
			for i := range 2 {
				stream := map[string]string{}
				for pair := range strings.FieldsSeq(scene) {
					name, text, _ := strings.Cut(pair, "=")
					values := strings.Split(text, "|")
					stream[name] = values[i%len(values)]
				}
				s.add(labels.FromMap(stream), "finished")
				s.entries += 3000
			}
			m := s.rule(RuleForm{Query: "finished", When: whenSilent, Threshold: "30m"}, "")
			assert.Equal(t, dead, len(s.alerts(m)) == 1, "%s by %v", scene, m.Groups)
		}
	}
}

func TestAnyRuleThatIsSavedUnchangedKeepsItsExpression(t *testing.T) {
	s := newStore(t, inMemory)
	r := refeval.NewRandom(seed()).WithSearches()
	for i := range testshort.Rounds(1000) {
		text := r.MetricQuery(i%3) + []string{"", " > 3", " < 0.5", " >= 1"}[i%4]
		expr, err := syntax.Parse(text)
		if err != nil || syntax.RefuseFound(expr) != nil {
			continue
		}
		m := meaningOf(t, text)
		meaningOf(t, m.Watched)
		require.Equal(t, text, s.rule(m.Form, text).Expr)
	}
}

func TestRuleWatchesWhatWasMeant(t *testing.T) {
	s := newStore(t, inMemory)
	s.add(serviceStream("a"), "ok took=2s")
	assert.Empty(t, s.alerts(s.rule(RuleForm{Query: "* | stats share(bad)", When: whenNone, Window: "1h"}, "")))
	const counts = "* | stats count() as n, count() if (bad) as e | where e>5 n>=20"
	assert.EqualValues(t, 5, s.rule(RuleForm{Query: counts}, "").Limit)

	s.interval.Start = s.interval.End - 1 // Only an older line tells the unit.
	assert.Equal(t, UnitSeconds, s.rule(RuleForm{Query: "* | stats p95(took)", Threshold: "1s"}, "").Unit)
}

// These rules are as 0.12.0 wrote them. They open as LogQL, and saving the form must not change them.
func TestRuleOfAnEarlierReleaseKeepsItsExpression(t *testing.T) {
	s := newStore(t, inMemory)
	for _, stored := range []string{
		`sum by (service_name) (count_over_time({a="b"} | json [5m])) > 1`,
		`approx_count_distinct(__value__,{a="b"} | label_format ` + "__value__=`{{field \"c\"}}`[5m]) by () < 5",
	} {
		f := meaningOf(t, stored).Form
		assert.Equal(t, stored, s.rule(f, stored).Expr)
	}
}
