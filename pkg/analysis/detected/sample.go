package detected

import (
	"context"
	"slices"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

const (
	// fieldSample is the size of the sample in which fields and their values are detected.
	fieldSample = 1000
	levelField  = "detected_level"
	// noSample is the warning after an error. The log of queries has the error.
	noSample = "the result covers only the newest lines: the rest of the time range could not be read; select fewer " +
		"streams or a shorter time range"
)

// widening adds to a set what the whole time range has beyond its newest lines.
type widening func(*fieldSet, context.Context, *sample.Source, *syntax.LogQuery, model.Interval) error

// widen applies a widening to an empty set. A failure becomes a warning, because the caller has the newest lines.
func (f Finder) widen(ctx context.Context, p engine.Query, set *fieldSet, add widening) {
	source := &sample.Source{Querier: f.Querier}
	within := model.Interval{Start: p.Start, End: p.End}
	if add(set, querier.WithInternalQueries(ctx, p.Text), source, p.Expr.(*syntax.LogQuery), within) != nil {
		querier.Warn(ctx, warn.Remark, noSample)
	}
	querier.PassOn(ctx, source.Warnings())

	for _, d := range set.fields {
		d.older = true
	}
}

// addSample adds the fields of a sample. Menus ask for fields all the time, so the stages of a query never run on
// very many lines: the sample is then drawn before the stages.
func (f *fieldSet) addSample(ctx context.Context, s *sample.Source, q *syntax.LogQuery, within model.Interval) error {
	ranges, selector := []model.Interval{within}, &syntax.LogQuery{Matchers: q.Matchers}
	plan, err := s.Plan(ctx, sample.Request{Query: selector, Then: q.Stages, Ranges: ranges, Size: fieldSample})
	if err == nil && plan.Sampled && plan.Lines <= sample.MaxLines && !keepsFields(q) {
		plan, err = s.Plan(ctx, sample.Request{Query: q, Ranges: ranges, Size: fieldSample})
	}
	if err != nil {
		return err
	}

	return plan.Read(ctx, 0, func(batch []sample.Line) error {
		for _, l := range batch {
			one := engine.LogStream{Labels: l.Stream, Entries: []engine.LogEntry{*l.LogEntry}}
			if err := f.stream(ctx, &one); err != nil {
				return err
			}
		}
		return nil
	})
}

// addLevels adds the levels of all lines.
func (f *fieldSet) addLevels(ctx context.Context, s *sample.Source, q *syntax.LogQuery, within model.Interval) error {
	if keepsFields(q) { // Skip indexes count the levels of a plain selector.
		q = &syntax.LogQuery{Matchers: q.Matchers}
	}
	counts, err := s.Count(ctx, q, within)
	if err != nil {
		return err
	}

	for _, level := range slices.DeleteFunc(counts.Levels(), func(level string) bool { return level == "" }) {
		if err := f.add(levelField, level, "", nil); err != nil {
			return err
		}
	}
	return nil
}
