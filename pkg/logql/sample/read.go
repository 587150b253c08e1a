package sample

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
)

const (
	// partLines and partBytes are the intended size of the sample of one part. A part with twice as much is split.
	partLines = MaxLines / 8
	partBytes = maxBytes / 16
	// maxDepth bounds how often a part is split again, since all its lines may have one timestamp.
	maxDepth = 8
)

// Line is a line of a sample. Its labels are categorized.
type Line struct {
	*engine.LogEntry
	Group
	Stream labels.Labels
	// Weight is the number of lines that the line represents.
	Weight int64
	// IsHiddenError is set if Level is error although the stored level is not.
	IsHiddenError bool
}

// Read calls add with batches of the sample of Request.Ranges[i]. The batches are in the order of time.
func (p *Plan) Read(ctx context.Context, i int, add func([]Line) error) error {
	rest, restCounts, err := p.req.Ranges[i], maps.Clone(p.counts[i]), p.refusals[i]
	if err == nil {
		err = p.read(ctx, rest, p.counts[i], 0, func(end int64, batch []Line) error {
			rest.Start = end
			for j := range batch {
				restCounts[batch[j].Group] -= batch[j].Weight
			}
			return add(batch)
		})
	}
	if !p.fallsBack(err) {
		return err
	}

	batch, err := p.drawLimited(ctx, rest, restCounts, err)
	if err != nil {
		return err
	}
	return add(batch)
}

// read calls add with the end and the sample of each piece of a part.
func (p *Plan) read(
	ctx context.Context, part model.Interval, counts Counts, depth int, add func(end int64, batch []Line) error,
) error {
	if len(counts) == 0 {
		return nil
	}

	lines, bytes := p.expected(counts)
	pieces := max(lines/partLines, bytes/partBytes)
	if pieces < 2 || depth == maxDepth {
		// More lines may have arrived since they were counted, and replicas may differ in the blocks that are drawn.
		batch, err := p.draw(ctx, part, counts, 4*lines+2*p.req.Size)
		if err != nil {
			return err
		}
		return add(part.End, batch)
	}

	step := divideUp(part.End-part.Start, pieces)
	for start := part.Start; start < part.End; {
		piece := model.Interval{Start: start, End: start + min(step, part.End-start)}
		counts, err := p.source.countGroups(ctx, p.req.Query, piece)
		if err != nil {
			return err
		}
		if err := p.read(ctx, piece, counts, depth+1, add); err != nil {
			return err
		}
		start = piece.End
	}
	return nil
}

// draw returns the sample of a part.
func (p *Plan) draw(ctx context.Context, part model.Interval, counts Counts, limit int64) ([]Line, error) {
	queries := []engine.LogRequest{p.params(part, limit)}
	// Without stages, the count of the lines bounds the work, and each split would wait for the bucket again.
	queries[0].Unsplit = len(p.req.Query.Stages) == 0
	thins := p.overall > 1
	if thins {
		queries = p.thinned(queries[0], counts)
	}

	batch, full, err := p.source.lines(ctx, queries...)
	if err == nil && thins && p.source.hasHiddenErrors && p.oneIn != nil {
		batch, err = p.redrawHidden(ctx, p.params(part, limit), counts, batch)
	}
	if full {
		p.source.warn(warn.Remark, "many lines arrived during the request, and some are not counted")
	}
	if thins {
		weigh(batch, counts)
	}
	return batch, err
}

// redrawHidden replaces the hidden errors of a batch by a sample at the rate of errors. The engine draws a line by its
// stored level, so the batch has them at the rate of info.
func (p *Plan) redrawHidden(
	ctx context.Context, params engine.LogRequest, counts Counts, batch []Line,
) ([]Line, error) {
	t := p.thinningOf(counts)
	t.level, t.isOneLevel = logline.Error.String(), true
	params.Thinning = t
	params.Text = syntax.WithStages(HiddenErrors(p.req.Query), p.req.Then...).String()
	hidden, _, err := p.source.lines(ctx, params)
	for i := range hidden {
		hidden[i].Level, hidden[i].IsHiddenError = t.level, true
	}
	return append(slices.DeleteFunc(batch, func(l Line) bool { return l.IsHiddenError }), hidden...), err
}

// params returns the query for all lines of a part.
func (p *Plan) params(part model.Interval, limit int64) engine.LogRequest {
	return engine.LogRequest{
		Query:      engine.Query{Text: p.text(), Start: part.Start, End: part.End},
		Direction:  p.req.Direction,
		Limit:      int(limit),
		Categorize: true,
	}
}

// thinned returns the queries that draw the sample of a query's lines.
func (p *Plan) thinned(params engine.LogRequest, counts Counts) []engine.LogRequest {
	t := p.thinningOf(counts)
	params.Thinning = t
	queries := []engine.LogRequest{params}
	if len(t.blocks) > 0 { // The blocks that a frequent level leaves out may have the lines of a rare level.
		queries = nil
		for _, t.level = range counts.Levels() {
			params.Text = p.text(levelFilter(t.level))
			params.Thinning = t
			queries = append(queries, params)
		}
	}
	return queries
}

func levelFilter(level string) syntax.Stage {
	matcher := labels.MustNewMatcher(labels.MatchEqual, levelLabel, level)
	return &syntax.LabelFilterStage{Filter: &syntax.StringFilter{Matcher: matcher}}
}

// text returns the log query that reads the lines, with further filters.
func (p *Plan) text(filters ...syntax.Stage) string {
	stages := slices.Concat(p.req.Query.Stages, filters, p.req.Then)
	return (&syntax.LogQuery{Matchers: p.req.Query.Matchers, Stages: stages}).String()
}

// lines returns the lines of log queries, each with the weight 1. full is set if a query has reached its Limit.
func (s *Source) lines(ctx context.Context, queries ...engine.LogRequest) (batch []Line, full bool, _ error) {
	for i := range queries {
		res, err := s.Query(ctx, queries[i])
		if err != nil {
			return nil, false, err
		}

		before := len(batch)
		streams, _ := res.Value.(engine.Streams)
		for _, stream := range streams {
			for j := range stream.Entries {
				l := Line{LogEntry: &stream.Entries[j], Stream: stream.Labels, Weight: 1}
				stored := l.label(levelLabel)
				l.Group = Group{l.label(serviceLabel), logline.LevelOfEntry(l.Stream, stored, l.Line)}
				l.IsHiddenError = l.Level != stored
				batch = append(batch, l)
			}
		}
		full = full || len(batch)-before == queries[i].Limit
	}
	return batch, full, nil
}

func (l *Line) label(name string) string {
	return cmp.Or(l.Parsed.Get(name), l.Stream.Get(name), l.Metadata.Get(name))
}

// weigh spreads the count of each group evenly over its lines.
func weigh(batch []Line, counts Counts) {
	drawn, rest := Counts{}, Counts{}
	for i := range batch {
		drawn[batch[i].Group]++
	}

	for i := range batch {
		l := &batch[i]
		owed, n := rest[l.Group]+counts[l.Group], drawn[l.Group]
		l.Weight = max(1, owed/n)
		rest[l.Group] = owed % n
	}
}
