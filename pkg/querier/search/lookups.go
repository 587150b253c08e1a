package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Querier answers the lookups for notes. *querier.Querier implements it.
type Querier interface {
	Query(ctx context.Context, p engine.Params) (engine.Result, error)
	LabelNames(ctx context.Context, r querier.LabelRequest) ([]string, error)
	LabelValues(ctx context.Context, name string, r querier.LabelRequest) ([]string, error)
	Volume(ctx context.Context, r querier.VolumeRequest) ([]querier.Volume, error)
	OldestVisible(ctx context.Context) (int64, error)
}

// lookups asks what the streams of a selector have in a time range. After the first error, all lookups are empty.
type lookups struct {
	ctx      context.Context
	querier  Querier
	interval model.Interval
	// selector is the one that the user has typed, if any.
	selector string
	err      error
}

// query returns the query for some terms of a search.
func (l *lookups) query(terms ...string) *syntax.LogQuery {
	t, err := Translate(cmp.Or(l.selector, "{}") + " " + conjunction(terms))
	query, _ := syntax.ParseLog(t.LogQL)
	if query == nil || err != nil {
		l.err = cmp.Or(l.err, err)
		return &syntax.LogQuery{Matchers: []*labels.Matcher{syntax.AllStreams()}}
	}
	return query
}

func (l *lookups) run(query *syntax.LogQuery, p engine.Params) engine.Value {
	if l.err != nil {
		return nil
	}
	p.Text = query.String()
	p.Expr = query
	p.Start = l.interval.Start
	p.End = l.interval.End
	p.Direction = model.Backward

	res, err := l.querier.Query(l.ctx, p)
	l.err = err
	querier.Warn(l.ctx, res.Warnings...)
	return res.Value
}

// finds reports whether some line matches all terms. It ends at the first such line.
func (l *lookups) finds(terms ...string) bool {
	streams, _ := l.run(l.query(terms...), engine.Params{Limit: 1}).(engine.Streams)
	return len(streams) > 0
}

// firstValues reports whether a search finds lines, and returns the values of its names in the first of them.
func (l *lookups) firstValues(search *searchexpr.Search) (values map[string][]string, found bool) {
	const lines = 20
	query := l.query(typed(search, search.Nodes)...)
	labelOf := map[string]string{}
	for n := range searchexpr.Leaves(search.Nodes...) {
		if t := n.Term; t != nil && t.Kind == searchexpr.Field && t.Typed != "" && labelOf[t.Typed] == "" {
			labelOf[t.Typed] = "__value_" + strconv.Itoa(len(labelOf))
			query = withStages(query, &syntax.Extract{Label: labelOf[t.Typed], Name: t.Typed})
		}
	}

	limit := 1
	if len(labelOf) > 0 {
		limit = lines
	}
	streams, _ := l.run(query, engine.Params{Limit: limit}).(engine.Streams)
	values = map[string][]string{}
	for _, stream := range streams {
		for name, label := range labelOf {
			if value := stream.Labels.Get(label); value != "" {
				values[name] = append(values[name], value)
			}
		}
	}
	return values, len(streams) > 0
}

// sample returns the values of a name in the newest lines that match some terms.
func (l *lookups) sample(name string, lines int, terms ...string) (values []string) {
	query, label := Field(l.query(terms...), name)
	streams, _ := l.run(query, engine.Params{Limit: lines}).(engine.Streams)
	for _, stream := range streams {
		if value := stream.Labels.Get(label); value != "" {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

func (l *lookups) labelValues(name string) (values []string) {
	request := querier.LabelRequest{Matchers: l.query().Matchers, Interval: l.interval}
	if l.err == nil {
		values, l.err = l.querier.LabelValues(l.ctx, name, request)
	}
	return values
}

// names returns the names of labels and fields, as users write them.
func (l *lookups) names() (names []string) {
	all := l.query()
	if l.err == nil {
		names, l.err = l.querier.LabelNames(l.ctx, querier.LabelRequest{Matchers: all.Matchers, Interval: l.interval})
	}
	names = slices.Concat([]string{"service", "level"}, names)

	catalogue, _ := l.run(all, engine.Params{Limit: 1, Catalogue: true}).(engine.Catalogue)
	for _, field := range catalogue.Fields {
		names = append(names, cmp.Or(strings.Join(field.Path, "."), field.Name))
	}
	return names
}

// ServiceLabel returns the label by which summaries list the services of a time range: the one that the most bytes
// have. It is empty if there are no streams.
func ServiceLabel(ctx context.Context, q Querier, interval model.Interval) (string, error) {
	const limit = 1000
	names, err := q.LabelNames(ctx, querier.LabelRequest{Interval: interval})
	if err != nil || len(names) == 0 {
		return "", err
	}
	volumes, err := q.Volume(ctx, querier.VolumeRequest{Interval: interval, Limit: limit, ByLabel: true})
	if err != nil && !errors.Is(err, querier.ErrVolumeDisabled) {
		return "", err
	}

	bytes := map[string]float64{}
	for _, v := range volumes {
		v.Labels.Range(func(l labels.Label) { bytes[l.Name] += float64(v.Total()) })
	}
	return searchexpr.CommonLabel(names, bytes), nil
}
