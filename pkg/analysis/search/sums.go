package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// LogQL takes one number from a line, and stored rules rely on its being the first. A sum that leaves out the other
// elements of an array would look right and be too small, so it fails.

// checkSums returns an error if some figure sums a field that has several values in an array.
func (r *run) checkSums(figures []figure) error {
	for _, f := range figures {
		if f.Func != searchexpr.Sum {
			continue
		}
		// Only a count can use columns, so no line is read unless there are several values.
		lines := withField(f.lines, valueLabel, f.Field, syntax.ToValues)
		lines = syntax.WithStages(lines, syntax.LabelIs(labels.MatchRegexp, valueLabel, `.*" ".*`))
		counts, err := r.count(lines)
		var res engine.Result
		if len(counts) > 0 {
			req := engine.LogRequest{Direction: model.Backward, Limit: min(sampleLines, r.maxLines)}
			res, err = r.runner.Query(r.ctx, req.With(r.over(lines)))
		}
		if err != nil {
			return err
		}
		streams, _ := res.Value.(engine.Streams)
		if slices.ContainsFunc(streams, func(s engine.LogStream) bool { return hasArray(s, f.Field) }) {
			text := r.parsed.search.Text
			return syntax.NewError(text, max(0, strings.Index(text, f.Text)),
				fmt.Sprintf("cannot sum %q, because some lines have several values for it in an array", f.Field),
				"sum a field with one number in each line, or list all values with | fields "+searchexpr.Quote(f.Field))
		}
	}
	return nil
}

// hasArray reports whether some lines have their several values from an array, and not from a key that they repeat.
func hasArray(s engine.LogStream, field string) bool {
	key := searchexpr.NameOf(strings.TrimPrefix(field, "@")).Key
	return hasSeveralValues(s) && slices.ContainsFunc(s.Entries, func(e engine.LogEntry) bool {
		plain := 0
		new(logline.Reader).Values([]byte(e.Line), key, func(f *logline.Field) bool {
			if !f.InArray {
				plain++
			}
			return true
		})
		return plain < 2
	})
}

// checkSumsOfRule is checkSums for a new rule. Other errors are left to its preview, which reads the same lines.
func (q *Query) checkSumsOfRule(ctx context.Context, s Runner, interval model.Interval) error {
	if !slices.ContainsFunc(q.Pipes().Columns, func(c searchexpr.Column) bool { return c.Func == searchexpr.Sum }) {
		return nil
	}
	r, err := q.begin(ctx, s, Request{Interval: interval}, q.outer(), &Advice{})
	if err == nil {
		_, figures, _ := q.figuresOf(&r.part, r.window()) // The rule was made of them.
		err = r.checkSums(figures)
	}
	if problem, ok := errors.AsType[*syntax.ParseError](err); ok {
		return problem
	}
	return nil
}
