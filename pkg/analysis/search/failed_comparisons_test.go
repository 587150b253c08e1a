package search

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
)

// unreadableValues has services with 300 requests each. Their first two requests are slow and large, and the third has
// no status.
func unreadableValues(t *testing.T, opts enginetest.Options) *store {
	s := newStore(t, opts)
	s.add(serviceStream("json"), "starting")
	for i := range 300 {
		took, size, status := choose(i < 2, "900", "12"), choose(i < 2, "9MB", "1KB"), choose(i == 2, "-", "200")
		s.add(serviceStream("json"), fmt.Sprintf(`{"n":%d,"took":%s,"size":%q,"status":%q,"addr":"unknown"}`,
			i, took, size, status))
		s.add(serviceStream("logfmt"), fmt.Sprintf("n=%d took=%s wait=%[2]sms status=%s", i, took, status))
	}
	return s
}

var notedComparison = regexp.MustCompile(`^The comparison (\S+) cannot read values such as (".*?"), `)

// failuresIn returns the comparison and the value that each note on a failed comparison names.
func failuresIn(notes []string) string {
	var named []string
	for _, note := range notes {
		if m := notedComparison.FindStringSubmatch(note); m != nil {
			named = append(named, m[1]+" "+m[2])
		}
	}
	return strings.Join(named, ", ")
}

var comparisonCases = map[string]string{
	`json | json | took>100ms`:                                 `took>100ms "12"`,
	`json | json | size>5`:                                     `size>5 "1KB"`,
	`json | json | addr>5KB`:                                   `addr>5.0kB "unknown"`,
	`json | json | status>=500`:                                `status>=500 "-"`,
	`json | json t="took" | t==1s`:                             `t=1s "12"`,
	`logfmt | logfmt | wait>100`:                               `wait>100 "12ms"`,
	`logfmt | json | logfmt | took>100ms`:                      `took>100ms "12"`,
	`logfmt | pattern "<_> took=<t> <_>" | t>100ms`:            `t>100ms "12"`,
	"logfmt | regexp `took=(?P<t>\\d+)` | t>100ms | keep n":    `t>100ms "12"`,
	`json | json | n>=0 and took>100ms`:                        `took>100ms "12"`,
	`json | json | n<0 or (n<5 and status>=500)`:               `status>=500 "-"`,
	`json | json | took>100ms | size>5`:                        `took>100ms "12", size>5 "1KB"`,
	`json | json | __error__="" | took>100ms`:                  `took>100ms "12"`,
	`json | json | took>100ms | drop __error__ | __error__=""`: `took>100ms "12"`,
	`json | json | where n<9 | status>=500 | line_format "x"`:  `status>=500 "-"`,
	`json | json | took>100ms | __error__!="JSONParserErr"`:    `took>100ms "12"`,
	`json | json`:                                             "",
	`json | json | took>100`:                                  "",
	`json | json | size>5KB`:                                  "",
	`json | json | missing>5s or n>5`:                         "",
	`json | json | addr!=ip("10.0.0.0/8")`:                    "",
	`json | json | n>=0 or took>100ms`:                        "",
	`json | json | status>=200 and n>5`:                       "",
	`json | json | status>=200 | where n>5`:                   "",
	`json | json | status>=200 | __error__=""`:                "",
	`json | json | status>=200 | __error__!="LabelFilterErr"`: "",
	`logfmt | json | logfmt | wait>100ms`:                     "",
	`json | json | where took>100ms`:                          "",
}

func TestFailedComparisonGetsANote(t *testing.T) {
	for name, opts := range map[string]enginetest.Options{"memory": inMemory, "columns": inBucket} {
		s := unreadableValues(t, opts)
		for text, want := range comparisonCases {
			service, stages, _ := strings.Cut(text, " ")
			for _, form := range []string{
				`service:%s %s | stats count()`, `{service_name=%q} %s | top n`, `service:%s %s | limit 1`,
				`n:in(service:%s %s | fields n) | stats count()`,
			} {
				text := fmt.Sprintf(form, service, stages)
				assert.Equal(t, want, failuresIn(s.notes(text)), "%s: %s", name, text)
			}
		}
	}
}

// The alert form shows the audit of each rule, whereas only a search has notes.
func TestFailedComparisonOfAnAlertGetsAWarning(t *testing.T) {
	s := unreadableValues(t, inBucket)
	audited := func(expr string) string {
		parsed, err := syntax.Parse(expr)
		require.NoError(t, err, expr)
		var warnings []string
		for _, r := range syntax.RangesIn(parsed) {
			found, err := CheckComparisons(s.ctx, s.querier, s.interval, r.Query)
			require.NoError(t, err, expr)
			for _, warning := range found.Warnings {
				if !slices.Contains(warnings, warning) {
					warnings = append(warnings, warning)
				}
			}
		}
		return failuresIn(warnings)
	}
	for text, want := range comparisonCases {
		service, stages, _ := strings.Cut(text, " ")
		form := RuleForm{Query: fmt.Sprintf(`{service_name=%q} %s`, service, stages)}
		assert.Equal(t, want, audited(s.rule(form, "").Expr), text)
	}
	const lines = `{service_name="json"} | json | status>=500`
	for _, form := range []RuleForm{
		{Query: lines, When: whenNone}, {Query: lines, When: whenSilent}, {Query: lines, When: whenBelow},
	} {
		assert.Equal(t, `status>=500 "-"`, audited(s.rule(form, "").Expr), form)
	}
	// The rule of a table counts no such line.
	table := RuleForm{Query: lines + " | stats share(took>5) as s, max(took) as m by addr | where s>5% m>1"}
	assert.Empty(t, audited(s.rule(table, "").Expr))
	assert.Empty(t, audited(`sum(sum_over_time(`+lines+` | unwrap took | __error__="" [5m])) > 1`))
}

func TestCuresOfAFailedComparison(t *testing.T) {
	s := unreadableValues(t, inBucket)
	cures := regexp.MustCompile(`replace the filter with (.*)\. In LogQL, .* add (.*) after the filter`)
	// Each filter has the number of lines that it keeps, that match it, and that match it without an error.
	for filter, want := range map[string][3]int{
		"took>100ms": {300, 2, 0}, "took == 0.9s": {300, 2, 0}, "took<1m30s": {300, 300, 0}, "wait>100": {300, 2, 0},
		"status>=200": {300, 299, 299}, "status<1KiB": {300, 299, 299},
	} {
		const head = "service:logfmt | logfmt "
		notes := s.notes(head + "| " + filter + " | where n<9")
		m := cures.FindStringSubmatch(strings.Join(notes, "\n"))
		require.NotNil(t, m, "%s: %s", filter, notes)
		for i, stages := range []string{"| " + filter, m[1], "| " + filter + " " + m[2]} {
			lines := s.translate(head + stages + " | drop __error__, __error_details__").LogQL
			assert.Equal(t, want[i], s.count(lines), stages)
			assert.Equal(t, i == 0, failuresIn(s.notes(head+stages+" | where n<9")) != "", stages)
		}
	}
}

func TestFailedComparisonIsFalseBeforePipes(t *testing.T) {
	for name, opts := range map[string]enginetest.Options{"memory": inMemory, "columns": inBucket} {
		s := unreadableValues(t, opts)
		for stages, want := range map[string]float64{
			`json | json`:                                                  301,
			`json | json | status>=200`:                                    299,
			`json | json | status!=200`:                                    0,
			`json | json | n<5 and status<500`:                             4,
			`json | json | n<5 | status<500`:                               4,
			`json | json | took>100ms`:                                     0,
			`json | json | status>=500 or took>100`:                        2,
			`json | json | status>=500 or n==2`:                            1,
			`json | json | status>=500 or status="-"`:                      1,
			`json | json | addr>1B or size>5KB or took>1s`:                 2,
			`json | json | status>=200 | __error__!="JSONParserErr"`:       299,
			`logfmt | json | logfmt | status>=200`:                         299,
			`logfmt | json | logfmt | n<0 or wait>100ms`:                   2,
			`logfmt | json | logfmt | n>=0 | __error__!="JSONParserErr"`:   0,
			`logfmt | logfmt | status>=200 | where n<9 | line_format "ab"`: 8,
		} {
			lines := "service:" + stages
			assert.Equal(t, want, s.table(lines + " | stats count()").Rows[0].Figures[0], "%s: %s", name, stages)
			assert.Len(t, s.table(lines+" | limit 500").Lines, int(want), "%s: %s", name, stages)
		}
		inner := "service:json n:in(service:json | json | status>=200 | fields n) | stats count()"
		assert.Equal(t, 299.0, s.table(inner).Rows[0].Figures[0], name)
		notes := s.notes("service:json | json | status>=500 | stats count()")
		assert.Contains(t, strings.Join(notes, "\n"), "so it is false for their lines", name)
	}
}

func TestRuleOfATableGuardsItsComparisons(t *testing.T) {
	s := unreadableValues(t, inBucket)
	for filter, guard := range map[string]string{
		"status>=500":                 `| status>=500 | __error__=""`,
		"( status>=500 or took>100 )": `" , took>100 )`,
	} {
		query := `{service_name="json"} | json | ` + filter + " | stats count() by addr"
		expr := s.rule(RuleForm{Query: query, Threshold: "1"}, "").Expr
		assert.Contains(t, expr, guard)
		meaning, err := MeaningOf(expr, "")
		require.NoError(t, err)
		assert.Equal(t, query, meaning.Form.Query)
	}

	// An earlier release has stored this rule, and saving its form again must not change it.
	const stored = `sum by (addr) (count_over_time({service_name="json"} | json | status>=500 | ` +
		"label_format addr=`{{field \"addr\" .}}` | drop __error__, __error_details__ [5m])) > 1"
	meaning, err := MeaningOf(stored, "")
	require.NoError(t, err)
	assert.Equal(t, stored, s.rule(meaning.Form, stored).Expr)
}

func TestLookupsForFailedComparisons(t *testing.T) {
	s := unreadableValues(t, inBucket)
	for stages, want := range map[string]int{
		`| json`: 0, `| json | addr="a" | where took>1s`: 0, `| json | took>1 | __error__=""`: 0,
		`| json | took>1 and __error__=""`: 0, `| json | took>1`: 1,
	} {
		var asked []string
		record := func(req engine.Request, _ *engine.Result) { asked = append(asked, fmt.Sprint(req)) }
		q := s.parse("service:json " + stages + " | stats count()")
		q.Advise(s.ctx, altered{s.querier, record}, s.interval, q.NewAdvice())
		asked = slices.DeleteFunc(asked, func(text string) bool { return !strings.Contains(text, `__error__!=""`) })
		assert.Len(t, asked, want, stages)
	}
}

func TestListIsCheckedForFailedComparisonsOnlyInItsFirstPage(t *testing.T) {
	s := unreadableValues(t, inBucket)
	const lines = "service:json | json | status>=200"
	assert.Empty(t, failuresIn(s.notes(lines)))
	assert.Empty(t, failuresIn(s.notes(lines+" | sort by _time desc")))
	assert.Empty(t, failuresIn(s.notes(lines+" | limit 10 | fields n")))
	assert.Empty(t, failuresIn(s.notes(lines+" | fields n")))
	assert.NotEmpty(t, failuresIn(s.notes("service:json | json | size>5 | fields n")))
	assert.NotEmpty(t, failuresIn(s.notes("service:json | json | size>5 | drop __error__ | n>=0")))
	assert.NotEmpty(t, failuresIn(s.notes(lines+" | stats count()")))
	assert.NotEmpty(t, failuresIn(s.notes(lines+" | sort n")))
}
