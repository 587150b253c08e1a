package search

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// A label filter keeps a line whose value it cannot read as a number, and gives it an error. Before pipes, guards make
// such a comparison false. A rule of a log query drops the error. In both cases only a note reveals these lines.

// guardComparisons returns a query in which a comparison is false for a value that it cannot read. The guards are plain
// LogQL, so a rule keeps its meaning in every release.
func guardComparisons(query *syntax.LogQuery) *syntax.LogQuery {
	readsErrors := func(stage syntax.Stage) bool { return strings.Contains(stage.String(), "__error") }
	out := &syntax.LogQuery{Matchers: query.Matchers}
	for i, stage := range query.Stages {
		switch f, _ := stage.(*syntax.LabelFilterStage); {
		case !compares(stage) || filtersErrors(query.Stages[i:]):
			out.Stages = append(out.Stages, stage)
		case syntax.FiltersIn[*syntax.OrFilter](f.Filter) == nil && !slices.ContainsFunc(query.Stages[i:], readsErrors):
			out = syntax.WithStages(engine.DropErrors(out), stage, syntax.LabelIs(labels.MatchEqual, errorLabel, ""))
		default: // A line with an error may still be wanted, so this slower guard lets no error arise.
			out.Stages = append(out.Stages, &syntax.LabelFilterStage{Filter: onlyReadable(f.Filter)})
		}
	}
	return out
}

const errorLabel = "__error__"

const digits = `([0-9]+[.]?[0-9]*|[.][0-9]+)`

// readable has the values that each conversion of a comparison can read.
var readable = map[string]string{
	"":         `(?i)[-+]?(` + digits + `(e[-+]?[0-9]+)?|inf)`,
	"duration": `[-+]?(0|(` + digits + `([nuµμm]?s|m|h))+)`,
	"bytes":    `(?i)([0-9]+,)*` + digits + ` *([kmgtpe]i?)?b? *`,
}

// onlyReadable puts a test of the value's form before each comparison of a filter.
func onlyReadable(filter syntax.LabelFilter) syntax.LabelFilter {
	switch f := filter.(type) {
	case *syntax.AndFilter:
		return &syntax.AndFilter{Left: onlyReadable(f.Left), Right: onlyReadable(f.Right)}
	case *syntax.OrFilter:
		return &syntax.OrFilter{Left: onlyReadable(f.Left), Right: onlyReadable(f.Right)}
	case *syntax.NumberFilter:
		form := labels.MustNewMatcher(labels.MatchRegexp, f.Name, readable[f.Conversion])
		return &syntax.AndFilter{Left: &syntax.StringFilter{Matcher: form}, Right: f}
	}
	return filter
}

// guards matches both guards in a printed query. Its groups have the filters as they were written.
var guards = regexp.MustCompile(`(?:\| drop __error__, ?__error_details__ )?(\| [^|]*[<=>]-?\d[^|]*) \| __error__=""` +
	`|\( \w+=~"[^"]*\[0-9\][^"]*" , (\S+) \)`)

// failedComparisons returns a note for each comparison that has failed on a line which a query selects. guarded says
// that the user's results are those of guardComparisons.
func (l *lookups) failedComparisons(query *syntax.LogQuery, guarded bool) (notes []string) {
	for i, stage := range query.Stages {
		filter, ok := stage.(*syntax.LabelFilterStage)
		if !ok || filtersErrors(query.Stages[i:]) {
			continue
		}
		before := queryOf(query.Matchers, nil, query.Stages[:i]...)
		comparisons := syntax.FiltersIn[*syntax.NumberFilter](filter.Filter)
		if len(comparisons) > 1 && len(l.newest(failingAt(before, filter), 1)) == 0 { // One scan clears them all.
			continue
		}
		for _, c := range comparisons {
			unreadable := failingAt(before, &syntax.LabelFilterStage{Filter: c})
			sample := l.newest(unreadable, 1)
			// The rest of the filter may decide without the comparison, and later stages may remove the lines.
			selected := syntax.WithStages(failingAt(unreadable, filter), query.Stages[i+1:]...)
			if len(sample) > 0 && len(l.newest(selected, 1)) > 0 {
				notes = append(notes, comparisonNote(c, filter, sample[0].Labels.Get(c.Name), guarded))
			}
		}
	}
	return notes
}

// checkedPage is the number of lines of a list that are checked for failed comparisons.
const checkedPage = 100

// listsNewestLines reports whether some pipes can end before they have read all lines.
func listsNewestLines(p *searchexpr.Pipes) bool {
	isNewestFirst := p.SortBy == "" || p.SortsByTime && p.Descending
	return len(p.Columns) == 0 && p.By == nil && p.Histogram == "" && isNewestFirst
}

// startOfPage returns the time from which a query with a comparison has its first page of lines, or the end of the time
// range if that page shows that no comparison has failed.
func (l *lookups) startOfPage(query *syntax.LogQuery) int64 {
	if !slices.ContainsFunc(query.Stages, compares) {
		return l.interval.Start
	}
	start, mayHaveFailed := l.interval.End, slices.ContainsFunc(query.Stages, syntax.RemovesLabels)
	for _, stream := range l.newest(query, checkedPage) {
		mayHaveFailed = mayHaveFailed || stream.Labels.Has(errorLabel)
		for i := range stream.Entries {
			start = min(start, stream.Entries[i].Timestamp)
		}
	}
	if !mayHaveFailed {
		return l.interval.End
	}
	return start
}

func compares(stage syntax.Stage) bool { return syntax.IsLabelFilter(stage) && syntax.CanFail(stage) }

// failingAt returns the query for those of some lines that a filter keeps with an error. A line has only its first
// error, so the error of a parser would hide that of the filter.
func failingAt(lines *syntax.LogQuery, filter syntax.Stage) *syntax.LogQuery {
	return syntax.WithStages(engine.DropErrors(lines), filter, syntax.LabelIs(labels.MatchNotEqual, errorLabel, ""))
}

// filtersErrors reports whether no line on which the first of some stages fails can pass the others.
func filtersErrors(stages []syntax.Stage) bool {
	for i, stage := range stages {
		if !pipeline.MayLeaveErrors(stages[:i+1]) {
			return syntax.IsFilter(stage) // Otherwise the stage drops the error, and keeps the line.
		}
	}
	return false
}

func comparisonNote(c *syntax.NumberFilter, stage *syntax.LabelFilterStage, value string, guarded bool) string {
	term := strings.NewReplacer(" ", "", "==", "=").Replace(c.String())
	effect, lead := "keeps their lines as if they matched", "Write"
	skip := `, or add | __error__="" after the filter to skip those lines`
	if guarded {
		effect, skip = "is false for their lines", ""
	}
	if stage.Filter == syntax.LabelFilter(c) {
		lead = "In a search, replace the filter with | where " + term + ". In LogQL, write"
	}
	return fmt.Sprintf("The comparison %s cannot read values such as %q, so it %s. %s the number like the values, "+
		"with or without a unit%s.", term, truncate.Prefix(value, 40), effect, lead, skip)
}

// CheckComparisons warns of the failed comparisons of a query that drops their errors. The rule of any other query
// reports them itself.
func CheckComparisons(
	ctx context.Context, store Querier, interval model.Interval, query *syntax.LogQuery,
) (Findings, error) {
	a := newRuleCheck(ctx, store, interval)
	if !pipeline.MayLeaveErrors(query.Stages) {
		for _, note := range a.failedComparisons(query, false) {
			a.warn("%s", note)
		}
	}
	return a.found, a.err
}
