package logdiff

import (
	"context"
	"strconv"
	"time"

	"logstore/pkg/logql/engine"
	sampler "logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	// maxLines limits the lines that are read of both times together.
	maxLines = sampler.MaxLines
	// parts is the number of equal parts of both times together: the points of Row.Course.
	parts = 60
)

// TimeRange is a time range from Start to End, in nanoseconds since 1970.
type TimeRange struct{ Start, End int64 }

func (s TimeRange) length() int64 { return s.End - s.Start }

// texts returns the bounds as the API writes them.
func (s TimeRange) texts() (start, end string) {
	return strconv.FormatInt(s.Start, 10), strconv.FormatInt(s.End, 10)
}

// Request selects what is compared.
type Request struct {
	// Query is a log query, and Expr the parsed query.
	Query string
	Expr  *syntax.LogQuery
	// Now is the time to explain, Other the one that it is compared with.
	Now, Other TimeRange
	// Limit is the maximum number of rows.
	Limit int
	// Patterns requests all patterns of the lines, those with the most lines first, instead of what differs.
	Patterns bool
	// Quick allows a smaller sample of very many lines.
	Quick bool
	// LookEarlier allows an earlier range in place of Other, which must end where Now begins.
	LookEarlier bool
}

// Querier runs queries. The caller of Compare marks its context with querier.WithInternalQueries.
type Querier = sampler.Querier

// Progress is the number of lines read, of the total.
type Progress struct {
	Read int64 `json:"read"`
	Of   int64 `json:"of"`
	// Lines is the number of lines of the time to explain, in the last message.
	Lines *int64 `json:"lines,omitempty"`
	// OtherStart and OtherEnd are set in the last message if an earlier range took the place of the other time range.
	OtherStart string `json:"other_start,omitempty"`
	OtherEnd   string `json:"other_end,omitempty"`
	// LeftOut are fields that have too many values to compare.
	LeftOut []string `json:"left_out,omitempty"`
	// Warnings are those of the queries, in the last message.
	Warnings []string `json:"warnings,omitempty"`
}

// comparison is the result of comparing two time ranges.
type comparison struct {
	req      Request
	table    *table
	rows     []*Row
	progress Progress
}

// Compare reads the lines of both times and calls emit for the progress, and at the end for each row.
func Compare(ctx context.Context, q Querier, req Request, emit func(any) error) error {
	if err := req.checkOverlap(time.Now()); err != nil {
		return err
	}
	warned := &sampler.Source{Querier: q}
	report := func(p Progress) error { return emit(p) }
	c, err := compare(ctx, warned, req, report)
	if err != nil {
		return err
	}
	if req.LookEarlier && !req.Patterns {
		if c, err = c.lookEarlier(ctx, warned, report); err != nil {
			return err
		}
	}
	for _, r := range limitRows(c.rows, req.Limit) {
		if err := emit(r); err != nil {
			return err
		}
	}
	c.progress.Warnings = append(warned.Warnings(), c.progress.Warnings...)
	return emit(c.progress)
}

// otherParts returns how many of the parts belong to the other time range.
func otherParts(req Request) int {
	return max(12, min(parts-12, int(int64(parts)*req.Other.length()/(req.Other.length()+req.Now.length()))))
}

func compare(ctx context.Context, q *sampler.Source, req Request, report func(Progress) error) (*comparison, error) {
	ranges := []model.Interval{model.Interval(req.Other), model.Interval(req.Now)}
	plan, err := q.Plan(ctx, sampler.Request{
		Query:  req.Expr,
		Ranges: ranges,
		Size:   maxLines,
		Quick:  req.Quick,
		// A gap would pass for an outage. In a quick list, which is searched for new patterns, it would make them up.
		NoGaps: !req.Patterns || req.Quick,
	})
	if err != nil {
		return nil, err
	}
	t := newTable(req, otherParts(req))
	progress := Progress{Of: plan.Lines}
	for i, now := range []bool{false, true} {
		if err := plan.Read(ctx, i, func(batch []sampler.Line) error {
			for _, l := range batch {
				if err := ctx.Err(); err != nil {
					return err
				}
				t.add(l.Stream, l.LogEntry, now, l.Weight)
			}
			progress.Read += int64(len(batch))
			progress.Of = max(plan.Lines, progress.Read)
			return report(progress)
		}); err != nil {
			return nil, err
		}
	}
	if !plan.Sampled {
		progress.Of = progress.Read
	}
	t.finish(time.Now())
	progress.Lines, progress.LeftOut = new(t.all.now), t.leftOut()
	c := &comparison{req: req, table: t, progress: progress}
	if req.Patterns {
		c.rows = t.allPatterns()
		return c, nil
	}
	t.search = func(query string, span TimeRange) engine.Streams { return searchLines(ctx, q, query, span) }
	t.findRecurring(plan.Sampled)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c.rows = t.rows()
	return c, nil
}
