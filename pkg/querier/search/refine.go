package search

import (
	"context"
	"slices"
	"strings"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Refine returns the query for those lines of a log query that also match a search, or some further stages of LogQL.
func Refine(
	ctx context.Context, q Querier, query *syntax.LogQuery, text string, interval model.Interval,
) (*syntax.LogQuery, error) {
	selector := &syntax.LogQuery{Matchers: query.Matchers}
	t, err := Translate(ctx, q, selector.String()+" "+text, interval)
	if err != nil {
		return nil, err
	}
	refined, err := syntax.ParseLog(t.LogQL)
	if err != nil {
		return nil, err
	}
	refined.Stages = slices.Concat(query.Stages, refined.Stages)
	return refined, nil
}

// Extraction is a log query in whose lines a label has the values of a field.
type Extraction struct {
	Query *syntax.LogQuery
	Label string
}

// Field adds the parsers to a log query that extract a name of a search. The query keeps the lines that lack the name.
func Field(
	ctx context.Context, q Querier, query *syntax.LogQuery, name string, interval model.Interval,
) (Extraction, error) {
	t := newTranslator(ctx, q, interval, &Translation{})
	t.matchers = query.Matchers
	if strings.EqualFold(labelOf(name), service) {
		return Extraction{Query: query, Label: t.serviceLabel()}, t.err
	}
	if isLevel(labelOf(name)) {
		return Extraction{Query: query, Label: detectedLevel}, t.err
	}
	p := t.placesOf(&field{name: name})
	if t.catalogue(t.selector()).Partial {
		p.widen(keyOf(name), false)
	}
	t.stages.parse(&p)
	t.stages.extract(&p)
	if t.err != nil {
		return Extraction{}, t.err
	}
	extended, err := syntax.ParseLog(strings.Join(append([]string{query.String()}, t.stages.list()...), " "))
	return Extraction{Query: extended, Label: p.label}, err
}
