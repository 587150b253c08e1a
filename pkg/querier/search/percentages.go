package search

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/logql/searchexpr"
)

// percentName matches the names of fields that count from 0 to 100.
var percentName = regexp.MustCompile(`(?i:percent)|(?i:(^|[^a-z])pct)|Pct`)

// notePercentage warns of a comparison such as cpu>90% whose column holds no fractions, since 90% always means 0.9.
func (r *run) notePercentage(c *searchexpr.Comparison, table *Result) {
	number, isPercentage := strings.CutSuffix(c.Text, "%")
	if !isPercentage || c.Bound == nil || c.Bound.Value == 0 || table.Columns[c.Column].Unit == UnitRatio {
		return
	}
	field, i := table.Columns[c.Column].Name, c.Column-len(r.pipes.By)
	if i >= 0 && i < len(r.pipes.Columns) {
		field = r.pipes.Columns[i].Field
	}
	isAboveOne := func(row Row) bool {
		if i >= 0 {
			return math.Abs(row.Figures[i]) > 1
		}
		value, _ := searchexpr.ParseQuantity(row.Group[c.Column])
		return math.Abs(value.Value) > 1
	}
	if percentName.MatchString(field) || slices.ContainsFunc(table.Rows, isAboveOne) {
		r.advice.note(fmt.Sprintf("In %s, %s means %s. If the column runs from 0 to 100, write %s without %%.",
			r.parsed.text(c.Span), c.Text, decimal(c.Bound.Value), number))
	}
}
