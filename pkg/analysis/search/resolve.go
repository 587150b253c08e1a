package search

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"logstore/internal/bytesize"
	"logstore/internal/english"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Resolve runs the subsearches in a time range, and returns the search with their values. It fails unless it has all
// values: with a part of them, a negated term would even find too many lines.
func (q *Query) Resolve(ctx context.Context, runner Runner, interval model.Interval, advice *Advice) (*Query, error) {
	if !q.HasSubsearch() {
		return q, nil
	}
	out := *q
	out.lists = map[*searchexpr.Subsearch]string{}
	count, size := 0, 0
	for _, sub := range slices.Backward(q.search.Subsearches) {
		ctx, warnings := querier.WithWarnings(ctx)
		r, err := out.begin(ctx, runner, Request{Interval: interval, Direction: model.Backward}, q.inner(sub), advice)
		if err != nil {
			return nil, err
		}
		values, err := r.listOf(sub)
		if err != nil {
			return nil, err
		}

		found := english.Plural(len(values), "value") + ` for "` + strings.Join(sub.Fields, `", "`) + `"`
		if list := warnings.List(); len(list) > 0 {
			return nil, fmt.Errorf("%w: the subsearch found %s, but some may be missing; try again later, or "+
				"narrow it: %s", completeness.ErrIncomplete, found, strings.Join(list, "; "))
		}
		out.lists[sub] = sub.List(values)
		count, size = count+len(values), size+len(out.lists[sub])
		if count > searchexpr.MaxFoundValues || size > searchexpr.MaxFoundBytes {
			return nil, tooManyValues(found + " (" + bytesize.Short(float64(len(out.lists[sub]))) + ")")
		}
		advice.note("The subsearch found " + found + ".")
	}
	return &out, out.setLogQL()
}

func tooManyValues(found string) error {
	return querier.LimitError("the subsearch found %s, but all subsearches together may return at most %s "+
		"values and %s: shorten the time range, or add terms to the subsearch",
		found, english.Grouped(searchexpr.MaxFoundValues), bytesize.Short(searchexpr.MaxFoundBytes))
}

// listOf returns the distinct values of a subsearch in ascending order.
func (r *run) listOf(sub *searchexpr.Subsearch) ([]string, error) {
	distinct := map[string]bool{}
	noIDs := map[string]bool{}
	for _, field := range sub.Fields {
		values, err := r.valuesOf(field)
		if err != nil {
			return nil, err
		}
		for _, value := range values {
			switch {
			case value == "":
			case !sub.Anywhere:
				distinct[value] = true
			case meaning.IDIn(value) != "":
				distinct[meaning.IDIn(value)] = true
			default:
				noIDs[value] = true // A placeholder such as a dash would be found in all sorts of lines.
			}
		}
	}
	if len(noIDs) > 0 {
		r.advice.note(fmt.Sprintf("*:in(…) only looks for IDs, so it skipped %s.%s To match such values, replace * "+
			"with a field name.",
			english.Plural(len(noIDs), "other value"), SomeValues(slices.Sorted(maps.Keys(noIDs)))))
	}
	return slices.Sorted(maps.Keys(distinct)), nil
}

// valuesOf returns the values that a field has in the result, in any order and perhaps repeatedly.
func (r *run) valuesOf(field string) (values []string, _ error) {
	if r.pipes.IsTable() {
		table, err := r.table(field)
		for _, row := range table.Rows {
			values = append(values, row.Group[slices.Index(r.pipes.By, field)])
		}
		return values, err
	}

	const label = "__values__"
	add := func(quoted string) {
		ofLine, _ := searchexpr.CutQuoted(quoted)
		values = append(values, ofLine...)
	}
	lines := withField(r.lines, label, field, syntax.ToValues)
	if r.pipes.Limit > 0 {
		listed, err := r.listLines(lines)
		if listed.Cut {
			return nil, querier.LimitError("a subsearch with | limit can read at most %s (limit "+
				"max_entries_limit_per_query): lower or remove its | limit", english.Plural(r.maxLines, "line"))
		}
		for _, line := range listed.Lines {
			add(labelIn(line, label))
		}
		return values, err
	}

	counts, err := r.count(lines, label)
	if errors.Is(err, engine.ErrMaxMemory) {
		distinct := &searchexpr.Column{Func: searchexpr.CountUniq, Field: field}
		// If this fails, too, the first error says why.
		n, _, _ := r.evaluate(aggregating(distinct, engine.DropErrors(r.lines), valueLabel, 0, r.window()))
		if len(n) > 0 && n[0].Points[0].V > searchexpr.MaxFoundValues {
			return nil, tooManyValues("about " + english.Plural(int(n[0].Points[0].V), "value"))
		}
	}
	for i := range counts {
		if add(counts[i].Labels.Get(label)); counts[i].Labels.IsEmpty() && len(counts) > 1 {
			r.advice.note(fmt.Sprintf("The field %q is missing in %s of the subsearch.",
				field, english.Plural(int(counts[i].Points[0].V), "line")))
		}
	}
	return values, err
}

// resolved returns the text of a node, with lists in place of its subsearches.
func (q *Query) resolved(n *searchexpr.Node) string {
	var text strings.Builder
	from := n.From
	for _, sub := range searchexpr.SubsearchesIn(n) {
		text.WriteString(q.search.Text[from:sub.From] + q.lists[sub])
		from = sub.To
	}
	return text.String() + q.search.Text[from:n.To]
}
