package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

// Meaning says what a metric query or the expression of a rule means, so that no client has to interpret LogQL.
type Meaning struct {
	Expr string `json:"expr"`
	// Measure describes the values of Expr.
	Measure
	// Form is what a user would enter to get Expr as a rule.
	Form RuleForm `json:"form"`
	// Watched has the values to draw. The rule fires where "value Op Limit" holds, and without Op for any value.
	Watched string  `json:"watched"`
	Op      string  `json:"op"`
	Limit   float64 `json:"limit"`
	// ComparesCount is set if the values of Watched add up lines or their bytes.
	ComparesCount bool `json:"compares_count"`
	// Quantity says what the values are, as in "lines in 5m". Condition reads like "above 3 lines in 5m".
	Quantity  string `json:"quantity"`
	Condition string `json:"condition"`
	// Summary is a template for the notification. It follows the name of the rule.
	Summary string `json:"summary"`
}

// MeaningOf explains a metric query. Unless group is empty, it has the labels of one series, as in {route="/pay"}, and
// Watched is limited to that series.
func MeaningOf(text, group string) (*Meaning, error) {
	parsed, err := syntax.Parse(text)
	if err != nil {
		return nil, err
	}
	expr, ok := parsed.(syntax.SampleExpr)
	if !ok {
		return nil, refusal("expected a metric query, but this is a log query")
	}
	m := &Meaning{Expr: text, Measure: MeasureOf(expr), Form: formOf(expr, text)}
	if m.Unit == UnitTimestamp {
		m.Unit = "" // A chart has no axis for dates.
	}
	var watched syntax.SampleExpr
	watched, m.Op, m.Limit = ConditionOf(expr)
	if r, ok := expr.(*syntax.RangeAggregation); ok && m.Form.When == whenNone {
		// The rule's value is 1 where there are no lines, which a chart would show as their number.
		watched, m.Op, m.Limit, group = binary(engine.CountLines(r.Query, r.Range), "or", vectorOf(0)), "<", 1, ""
	}
	m.ComparesCount = MeasureOf(WithoutZeros(chain(watched, "and")[0])).isPlainCount()
	m.putInWords(chain(chain(watched, "and")[0], "or"))

	if group != "" && !syntax.IsScalar(watched) {
		matchers, err := syntax.ParseMatchers(group)
		if err != nil {
			return nil, err
		}
		series := vectorOf(1)
		for _, l := range matchers {
			value := strings.ReplaceAll(l.Value, "$", "$$")
			series = &syntax.LabelReplace{Expr: series, Dst: l.Name, Replacement: value, Src: l.Name}
		}
		watched = binary(watched, "and", series)
	}
	m.Watched = spelled(watched)
	return m, nil
}

// relations has the words for each comparison, and for its opposite.
var relations = map[string][2]string{
	">": {"above", "at most"}, ">=": {"at least", "less than"}, "==": {"exactly", "anything but"},
	"<": {"below", "at least"}, "<=": {"at most", "more than"}, "!=": {"not", "exactly"},
}

// unitTexts has the name of each unit, and the template for an alert's value.
var unitTexts = map[string][2]string{
	UnitSeconds:    {"seconds", "{{ humanizeDuration $value }}"},
	"milliseconds": {"ms", `{{ printf "%.1f" $value }} ms`},
	"microseconds": {"µs", `{{ printf "%.1f" $value }} µs`},
	"nanoseconds":  {"ns", `{{ printf "%.1f" $value }} ns`},
	UnitPercent:    {"%", `{{ printf "%.3g" $value }} %`},
	UnitBytes:      {"bytes", "{{ humanize $value }}B"},
	unitBytesRate:  {"bytes/s", "{{ humanize $value }}B/s"},
	unitRate:       {"per second"},
}

// exponents turn the other units of time into seconds. Templates cannot divide, but humanizeDuration reads a text.
var exponents = map[string]string{"milliseconds": "e-3", "microseconds": "e-6", "nanoseconds": "e-9"}

// mayFireForNaN reports whether NaN can pass one of some comparisons.
func mayFireForNaN(comparisons []syntax.SampleExpr) bool {
	return slices.ContainsFunc(comparisons, func(comparison syntax.SampleExpr) bool {
		_, op, _ := ConditionOf(comparison)
		return op == "" || op == "!="
	})
}

// words returns the name of the unit, the template for a value, the window and the threshold.
func (m *Meaning) words() (unit, value, window, limit string) {
	unit, value = unitTexts[m.Unit][0], cmp.Or(unitTexts[m.Unit][1], `{{ printf "%.7g" $value }}`)
	window = " over " + m.Form.Window
	switch counts := m.ComparesCount; {
	case counts && m.Unit == "":
		unit, value, window = "lines", "{{ $value }}", " in "+m.Form.Window
	case counts && m.Unit == UnitBytes:
		window = " in " + m.Form.Window
	case counts && m.Unit == unitRate:
		unit = "lines/s"
	}
	if m.Form.Window == "" {
		window = ""
	}
	limit = strings.TrimSpace(decimal(m.Limit) + " " + unit)
	if limit == "1 lines" {
		limit = "1 line"
	} else if timeUnits[m.Unit] != 0 || m.Unit == UnitBytes {
		limit = quantityText(m.Limit, m.Unit)
	}
	return unit, value, window, limit
}

// expectedOf returns the opposite of some comparisons that are joined by or, as in "share at most 5 % and ...".
func expectedOf(comparisons []syntax.SampleExpr) string {
	var texts []string
	for _, comparison := range comparisons {
		value, op, number := ConditionOf(comparison)
		if op == "" {
			return ""
		}
		m := Meaning{Measure: MeasureOf(WithoutZeros(value)), Limit: number}
		m.ComparesCount = m.isPlainCount()
		_, _, _, limit := m.words()
		texts = append(texts, strings.TrimSpace(m.Aggregate+" "+relations[op][1]+" "+limit))
	}
	return strings.Join(texts, " and ")
}

// putInWords sets the texts. alternatives are the operands of the or from which the rule has its value.
func (m *Meaning) putInWords(alternatives []syntax.SampleExpr) {
	unit, value, window, limit := m.words()
	m.Quantity = strings.TrimSpace(unit + window)
	// With an exponent, NaN would make the template fail.
	isNumber := m.Op != "!=" && (m.Op != "" || !mayFireForNaN(alternatives))
	if exponent := exponents[m.Unit]; exponent != "" && isNumber {
		value = `{{ printf "%f` + exponent + `" $value | humanizeDuration }}`
	}
	finding := "the value is " + value
	switch {
	case m.Form.When == whenNone:
		m.Condition = "no lines" + window
		finding = m.Condition
	case m.Form.When == whenSilent:
		m.Condition, finding = "silent for over "+m.Form.Threshold, "last logged "+value+" ago"
	case m.Op != "":
		m.Condition = relations[m.Op][0] + " " + limit + window
		expected := strings.Replace(relations[m.Op][1]+" "+limit, "at most 0 lines", "no lines", 1)
		finding = "expected " + expected + window + ", found " + value
		if isNone := m.Op == "==" && m.Limit == 0; isNone && m.ComparesCount && m.Unit == "" {
			finding = "no lines" + window
		}
	case m.Form.When == WhenWhere:
		m.Condition = "any row" + window
		if expected := expectedOf(alternatives); expected != "" {
			finding = "expected " + expected + window + ", found " + value
		}
	}
	if m.Form.MinLines > 1 {
		m.Condition += fmt.Sprintf(" of %d+ lines", m.Form.MinLines)
	}
	for _, label := range m.Groups {
		m.Summary = cmp.Or(m.Summary, " in") + fmt.Sprintf(` {{ or $labels.%s "(none)" }}`, label)
	}
	m.Summary += ": " + finding
}
