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

// isPercentage reports whether a comparison has a bound such as 90%, which always means 0.9.
func isPercentage(c *searchexpr.Comparison) bool {
	return strings.HasSuffix(c.Text, "%") && c.Bound != nil && c.Bound.Value != 0
}

// percentageNote is the note on a comparison such as cpu>90% whose column holds no fractions.
func (q *Query) percentageNote(c *searchexpr.Comparison) string {
	return fmt.Sprintf("In %s, %s means %s. If the column runs from 0 to 100, write %s without %%.",
		q.text(c.Span), c.Text, decimal(c.Bound.Value), strings.TrimSuffix(c.Text, "%"))
}

func isAboveOne(text string) bool {
	value, _ := searchexpr.ParseQuantity(text)
	return math.Abs(value.Value) > 1
}

// notePercentage judges a comparison by the rows of a table.
func (r *run) notePercentage(c *searchexpr.Comparison, table *selection) {
	if !isPercentage(c) || table.columns[c.Column].Unit == UnitRatio {
		return
	}
	field, i := table.columns[c.Column].Name, c.Column-len(r.pipes.By)
	if i >= 0 && i < len(r.pipes.Columns) {
		field = r.pipes.Columns[i].Field
	}
	isNoFraction := func(n int) bool {
		if i >= 0 {
			return math.Abs(table.figure(n, i)) > 1
		}
		return isAboveOne(table.value(n, c.Column))
	}
	if percentName.MatchString(field) || slices.ContainsFunc(table.rows, isNoFraction) {
		r.advice.note(r.parsed.percentageNote(c))
	}
}

// checkPercentages judges the comparisons of a part without its table, which a rule does not have.
func (a *adviser) checkPercentages(p *part) {
	for _, step := range p.pipes.Steps {
		for k := range step.Where {
			if c := &step.Where[k]; isPercentage(c) && a.exceedsFractions(&p.pipes, c.Column) {
				a.note("%s", a.parsed.percentageNote(c))
			}
		}
	}
}

// exceedsFractions reports whether a column holds no fractions, by the name of its field or its newest values.
func (a *adviser) exceedsFractions(pipes *searchexpr.Pipes, column int) bool {
	field, nodes := "", a.search.Nodes
	switch i := column - len(pipes.By); {
	case i < 0:
		field = pipes.By[column]
	case i >= len(pipes.Columns):
		return false // No rule has a histogram.
	case !pipes.Columns[i].ReadsNumbers():
		return pipes.Columns[i].Func != searchexpr.Share
	default:
		field, nodes = pipes.Columns[i].Field, slices.Concat(nodes, pipes.Columns[i].If)
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), hasSubsearch)
	terms := append(a.search.Texts(nodes), searchexpr.Phrase(field)+":*")
	return percentName.MatchString(field) || slices.ContainsFunc(a.sample(field, sampleLines, terms...), isAboveOne)
}
