package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	// maxLines is the most lines that a template gets from one call.
	maxLines = 50
	// maxLookups and maxLookupTime bound the lookups of lines in one evaluation of a group. They also end after half of
	// the group's interval. After that, a rule gets only the lines of its share: see grantShare.
	maxLookups    = 200
	maxLookupTime = 5 * time.Second
)

var errLookups = errors.New("templates have used up the time or queries allowed for one evaluation of the rule group")

// LogsFunc runs a log query. Its result is valid if the error is nil.
type LogsFunc func(ctx context.Context, p engine.LogRequest) (engine.Result, error)

// Line is a log line in a template.
type Line struct {
	Line string
	Time time.Time
	// Labels are those of the stream, the structured metadata, and those that the query has parsed.
	Labels map[string]string

	quote string
}

// String returns what a template prints for a Line: its text, with the exception and the request of its metadata.
func (l Line) String() string { return l.quote }

// lineFinder looks up lines for the templates of one evaluation of a group.
type lineFinder struct {
	logs    LogsFunc
	query   QueryFunc
	lookups int
	left    time.Duration
	// evaluated has the results of subexpressions by their text. All alerts of a rule need the same ones.
	evaluated map[string]evaluated
}

// evaluated is the result of a subexpression.
type evaluated struct {
	series []labels.Labels
	err    error
}

func newLineFinder(logs LogsFunc, query QueryFunc, interval time.Duration) *lineFinder {
	return &lineFinder{
		logs:      logs,
		query:     query,
		left:      min(maxLookupTime, interval/2),
		evaluated: map[string]evaluated{},
	}
}

// grantShare makes sure that the next rule has its share of the lookups and of the time, even if earlier rules have
// used them up. Nothing is held back from those, because most rules have no alerts and need no share. All shares
// together take at most a quarter of the interval, so that the evaluation still ends before the next one.
func (f *lineFinder) grantShare(interval time.Duration, rules int) {
	f.lookups = min(f.lookups, maxLookups-max(1, maxLookups/rules))
	f.left = max(f.left, min(maxLookupTime, interval/4)/time.Duration(rules))
	maps.DeleteFunc(f.evaluated, func(_ string, e evaluated) bool { return errors.Is(e.err, errLookups) })
}

// lookup runs a query, if the evaluation has lookups and time left.
func (f *lineFinder) lookup(ctx context.Context, text string, run func(context.Context) error) error {
	if f.lookups++; f.lookups > maxLookups || f.left <= 0 {
		return errLookups
	}
	ctx, cancel := context.WithTimeout(ctx, f.left)
	defer cancel()
	begin := time.Now()
	err := run(ctx)
	f.left -= time.Since(begin)
	if err != nil {
		return fmt.Errorf("%s: %w", truncate.Short(text), err)
	}
	return nil
}

// series returns the series of a subexpression. The time is the same for all calls.
func (f *lineFinder) series(ctx context.Context, expr syntax.SampleExpr, at time.Time) ([]labels.Labels, error) {
	text := expr.String()
	result, ok := f.evaluated[text]
	if !ok {
		result.err = f.lookup(ctx, text, func(ctx context.Context) error {
			samples, err := f.query(withAllSeries(ctx), text, at)
			if !hasSamples(err) {
				return err
			}
			for _, s := range samples {
				result.series = append(result.series, s.Labels)
			}
			return nil
		})
		f.evaluated[text] = result
	}
	return result.series, result.err
}

// newest returns the newest lines of some sources, the newest first.
func (f *lineFinder) newest(ctx context.Context, sources []lineSource, at time.Time, limit int) ([]Line, error) {
	limit = min(limit, maxLines)
	if limit <= 0 || f.logs == nil {
		return nil, nil
	}
	var lines []Line
	for i := range sources {
		found, err := f.read(ctx, &sources[i], at, limit)
		if err == nil && len(found) == 0 && sources[i].crossed != nil { // Rounding alone has crossed the threshold.
			sources[i].crossed = nil
			found, err = f.read(ctx, &sources[i], at, limit)
		}
		if err != nil {
			return nil, err
		}
		lines = append(lines, slices.DeleteFunc(found, func(l Line) bool { // sources may have lines in common
			return slices.ContainsFunc(lines, func(o Line) bool { return l.Time.Equal(o.Time) && l.Line == o.Line })
		})...)
	}
	slices.SortStableFunc(lines, func(a, b Line) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Line, b.Line))
	})
	return lines[:min(limit, len(lines))], nil
}

// read returns the newest lines of a source.
//
// LogQL has no filter for lines that have no other labels than some given ones. So each line that a query returns is
// checked. If one has a label that no key has, the query is repeated with a filter for the absence of that label.
func (f *lineFinder) read(ctx context.Context, s *lineSource, at time.Time, limit int) ([]Line, error) {
	end := at.Add(-s.offset).UnixNano() + 1 // a window includes its end and not its start
	p := engine.LogRequest{
		Query:     engine.Query{Start: end - int64(s.window), End: end},
		Direction: model.Backward,
		Limit:     limit,
		// A quote adds only metadata. Parsed labels would bring back what line_format has removed.
		Categorize: true,
	}
	for names := s.labelNames(); ; {
		p.Expr = s.filtered(names)
		p.Text = p.Expr.String()
		var streams engine.Streams
		err := f.lookup(ctx, p.Text, func(ctx context.Context) error {
			res, err := f.logs(ctx, p)
			streams, _ = res.Value.(engine.Streams)
			return err
		})
		if err != nil {
			return nil, err
		}
		streams = withAllLabels(streams)
		known := len(names)
		for _, stream := range streams {
			s.seriesLabels(stream.Labels).Range(func(l labels.Label) {
				if !slices.Contains(names, l.Name) {
					names = append(names, l.Name)
				}
			})
		}
		if len(names) == known {
			return linesOf(streams), nil
		}
	}
}

// withAllLabels returns a stream for each entry, whose labels include the entry's metadata and parsed labels.
func withAllLabels(streams engine.Streams) (out engine.Streams) {
	for _, stream := range streams {
		for i := range stream.Entries {
			all := stream.Labels.Map()
			maps.Copy(all, stream.Entries[i].Metadata.Map())
			maps.Copy(all, stream.Entries[i].Parsed.Map())
			out = append(out, engine.LogStream{Labels: labels.FromMap(all), Entries: stream.Entries[i : i+1]})
		}
	}
	return out
}

func linesOf(streams engine.Streams) []Line {
	var lines []Line
	for _, stream := range streams {
		set := stream.Labels.Map()
		for name, value := range set {
			set[name] = plainText(value)
		}
		for i := range stream.Entries {
			e := &stream.Entries[i]
			lines = append(lines, Line{
				Line:   plainText(e.Line),
				Time:   time.Unix(0, e.Timestamp).UTC(),
				Labels: set,
				quote:  plainText(meaning.Read(e.Line, e.Metadata).Quote(maxLineBytes)),
			})
		}
	}
	return lines
}
