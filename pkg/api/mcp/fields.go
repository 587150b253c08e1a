package mcp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// fieldLines is the number of the newest lines in which fields are looked for, beside the catalogue of the time range.
const fieldLines = 100

// fields lists the labels and fields of a query, or the values of one.
func (c *call) fields(ctx context.Context) error {
	limit := c.args.number("limit", 20, 1, maxCounted)
	query, err := c.logQuery(ctx, c.span)
	if err != nil {
		return err
	}
	if err := c.afford(ctx, query, c.span); err != nil {
		return err
	}
	if name := c.args.text("field"); name != "" {
		return c.fieldValues(ctx, query, name, limit)
	}
	query, err = c.focus(ctx, query)
	if err != nil {
		return err
	}
	request := querier.LabelRequest{Matchers: query.Matchers, Interval: c.span}
	names, err := c.deps.Querier.LabelNames(ctx, request)
	if err != nil {
		return err
	}
	fields, err := c.detectedFields(ctx, query)
	if err != nil {
		return err
	}
	c.out.listFirst(len(names)+len(fields), len(names)+maxCounted, "name", "name a service in query")
	c.out.gapAdvice = "name a label in field"
	if len(fields) == 0 {
		if err := c.explainEmpty(ctx, query); err != nil {
			return err
		}
	}
	for _, name := range names {
		values, err := c.deps.Querier.LabelValues(ctx, name, request)
		if err != nil || !c.out.add(fmt.Sprintf("label %s: %s", word(name), valuesText(values, valueWidth))) {
			return err
		}
	}
	for _, f := range fields[:min(len(fields), maxCounted)] {
		source := cmp.Or(strings.Join(f.Parsers, ", "), "metadata")
		c.out.add(fmt.Sprintf("field %s: %s, %s", word(f.Label), f.Type, source))
	}
	return nil
}

// focus returns a selector in place of a search that names nothing but labels, if some streams have them. Only a
// selector has a catalogue of fields.
func (c *call) focus(ctx context.Context, query *syntax.LogQuery) (*syntax.LogQuery, error) {
	if len(query.Stages) != 1 {
		return query, nil
	}
	terms, ok := query.Stages[0].(*syntax.Search)
	if !ok {
		return query, nil
	}
	names, err := c.deps.Querier.LabelNames(ctx, querier.LabelRequest{Matchers: query.Matchers, Interval: c.span})
	if err != nil {
		return nil, err
	}

	focused := &syntax.LogQuery{Matchers: search.Focus(query, names...)}
	if len(focused.Matchers)-len(query.Matchers) < len(terms.Conjuncts()) {
		focused.Stages = query.Stages
	}
	found, err := c.entries(ctx, focused, c.span, model.Backward, 1)
	if len(found) == 0 {
		return query, err
	}
	return focused, err
}

func (c *call) detectedFields(ctx context.Context, query *syntax.LogQuery) ([]detected.Field, error) {
	return c.deps.Detector.Fields(ctx, engine.LogRequest{
		Query:     engine.Query{Text: query.String(), Expr: query, Start: c.span.Start, End: c.span.End},
		Direction: model.Backward,
		Limit:     fieldLines,
	}, maxCounted+1, detected.Options{Catalogue: true, Arrays: true, AsSearch: true})
}

// fieldValues lists the most frequent values of a label or a field.
func (c *call) fieldValues(ctx context.Context, query *syntax.LogQuery, name string, limit int) error {
	extended, label := search.Field(query, name)
	// One of the values may be the empty one.
	values, err := c.frequent(ctx, extended, label, limit+2)
	if err != nil {
		return err
	}
	hasLines := len(values) > 0
	values = slices.DeleteFunc(values, func(v valueCount) bool { return v.value == "" })
	c.out.listFirst(len(values), limit, "value", "narrow the query")
	switch {
	case !hasLines:
		return c.explainEmpty(ctx, query)
	case len(values) == 0:
		return c.noteNearestNames(ctx, query, name)
	}
	c.out.note("lines by value of %s:", word(label))
	for _, v := range values[:min(len(values), limit)] {
		c.out.add(fmt.Sprint(v.lines, " ", quote(v.value, c.out.width())))
	}
	return nil
}
