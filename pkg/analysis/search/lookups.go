package search

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Querier answers the lookups for notes. *querier.Querier implements it.
type Querier interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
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
	search, problem := searchexpr.Parse(conjunction(terms), 0)
	var query *syntax.LogQuery
	err := asParseError(strings.Join(terms, " "), problem)
	if err == nil {
		query, err = (&Query{search: search}).linesOf(l.selector, search.Nodes)
	}
	if err != nil {
		l.err = cmp.Or(l.err, err)
		return queryOf(nil, nil)
	}
	return query
}

// newest returns the newest lines of a query.
func (l *lookups) newest(query *syntax.LogQuery, limit int) engine.Streams {
	streams, _ := l.run(query, engine.LogRequest{Direction: model.Backward, Limit: limit}).(engine.Streams)
	return streams
}

// run is LookUp over the time range.
func (l *lookups) run(query *syntax.LogQuery, req engine.Request) (value engine.Value) {
	if l.err == nil {
		value, l.err = LookUp(l.ctx, l.querier, l.interval, query, req)
	}
	return value
}

// LookUp completes a request with a query over a time range, and runs it. The warnings go to the context.
func LookUp(
	ctx context.Context, store Querier, interval model.Interval, query *syntax.LogQuery, req engine.Request,
) (engine.Value, error) {
	req = req.With(engine.Query{Text: query.String(), Expr: query, Start: interval.Start, End: interval.End})
	res, err := store.Query(ctx, req)
	querier.PassOn(ctx, res.Warnings)
	return res.Value, err
}

// finds reports whether some line matches all terms. It ends at the first such line.
func (l *lookups) finds(terms ...string) bool {
	streams := l.newest(l.query(terms...), 1)
	return len(streams) > 0
}

// firstLines describes the newest lines of a search, as many as a first page has.
type firstLines struct {
	lines []string
	// values has the values of the names of the search.
	values map[string][]string
	// labels has the names of the search that are labels or metadata of these lines.
	labels map[string]bool
	// searched is the part of the time range that had to be read for them.
	searched model.Interval
}

// firstLines runs a search.
func (l *lookups) firstLines(search *searchexpr.Search) firstLines {
	const page = 100
	limit := 1
	query := l.query(search.Texts(search.Nodes)...)
	labelOf := map[searchexpr.Name]string{}
	for n := range searchexpr.Leaves(search.Nodes...) {
		if n.Term.IsField() || n.Not {
			limit = page
		}
		if t := n.Term; t.IsField() && labelOf[t.Name] == "" {
			labelOf[t.Name] = "__value_" + strconv.Itoa(len(labelOf))
			query = withField(query, labelOf[t.Name], t.Typed, "")
		}
	}

	out := firstLines{values: map[string][]string{}, labels: map[string]bool{}, searched: l.interval}
	oldest := l.interval.End
	streams := l.newest(query, limit)
	for _, stream := range streams {
		for name, label := range labelOf {
			if value := stream.Labels.Get(label); value != "" {
				out.values[name.Typed] = append(out.values[name.Typed], value)
			}
			out.labels[name.Typed] = out.labels[name.Typed] || stream.Labels.Has(name.Label)
		}
		for i := range stream.Entries {
			out.lines = append(out.lines, stream.Entries[i].Line)
			oldest = min(oldest, stream.Entries[i].Timestamp)
		}
	}
	if len(out.lines) == limit {
		out.searched.Start = oldest
	}
	return out
}

// lineWith returns one of the newest lines of some terms that matches a regular expression, or "". As a line filter the
// expression would run before the terms, and so on far more lines.
func (l *lookups) lineWith(expr string, terms ...string) string {
	re, err := regexp.Compile(expr)
	l.err = cmp.Or(l.err, err)
	streams := l.newest(l.query(terms...), sampleLines)
	for _, stream := range streams {
		for i := range stream.Entries {
			if line := stream.Entries[i].Line; re.MatchString(line) {
				return line
			}
		}
	}
	return ""
}

// sample returns the values of a name in the newest lines that match some terms.
func (l *lookups) sample(name string, lines int, terms ...string) []string {
	values, _ := l.sampleWithLines(name, lines, terms...)
	return values
}

func (l *lookups) sampleWithLines(name string, lines int, terms ...string) (values []string, _ engine.Streams) {
	label := labelOf(name)
	streams := l.newest(withField(l.query(terms...), label, name, ""), lines)
	for _, stream := range streams {
		if value := stream.Labels.Get(label); value != "" {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return slices.Compact(values), streams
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

	if changesEntries(all) {
		for _, stream := range l.newest(all, sampleLines) {
			stream.Labels.Range(func(label labels.Label) { names = append(names, label.Name) })
		}
	}
	catalogue, _ := l.run(all, engine.CatalogueRequest{}).(engine.Catalogue)
	mayWrap := false
	for _, field := range catalogue.Fields {
		names = append(names, cmp.Or(strings.Join(field.Path, "."), field.Name))
		mayWrap = mayWrap || logline.WrappingOf([]byte(field.Name)) != logline.NeverWraps
	}
	wrapped := map[string]bool{}
	if mayWrap { // The catalogue lacks the fields of wrapped lines.
		for _, entry := range (&serviceSample{streams: l.newest(all, sampleLines)}).entries {
			for _, line := range logline.WrappedLines(storedLine(entry)) {
				paths := detected.PathsOf(line)
				for _, offer := range new(logline.Reader).Offers([]byte(line), sampleLines) {
					wrapped[cmp.Or(strings.Join(paths[offer.Name], "."), offer.Name)] = true
				}
			}
		}
	}
	return append(names, slices.Sorted(maps.Keys(wrapped))...)
}

// ServiceLabel returns the label by which summaries list the services of a time range: the one that the most bytes
// have. It is empty if there are no streams.
func ServiceLabel(ctx context.Context, q Querier, interval model.Interval, scope ...*labels.Matcher) (string, error) {
	const limit = 1000
	names, err := q.LabelNames(ctx, querier.LabelRequest{Matchers: scope, Interval: interval})
	if err != nil || len(names) == 0 {
		return "", err
	}
	req := querier.VolumeRequest{Matchers: scope, Interval: interval, Limit: limit, ByLabel: true}
	volumes, err := q.Volume(ctx, req)
	if err != nil && !errors.Is(err, querier.ErrVolumeDisabled) {
		return "", err
	}

	bytes := map[string]float64{}
	for _, v := range volumes {
		v.Labels.Range(func(l labels.Label) { bytes[l.Name] += float64(v.Total()) })
	}
	return searchexpr.CommonLabel(names, bytes), nil
}
