package logdiff

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

const (
	// maxLines limits the lines that are read of both times together.
	maxLines = 100_000
	// parts is the number of equal parts of both times together: the points of Row.Course, and of a sample.
	parts = 60
)

// TimeRange is a time range from Start to End, in nanoseconds since 1970.
type TimeRange struct{ Start, End int64 }

func (s TimeRange) length() int64 { return s.End - s.Start }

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
	// LookEarlier allows an earlier range in place of Other, which must end where Now begins.
	LookEarlier bool
}

// Querier runs queries. The caller of Compare marks its context with querier.WithInternalQueries.
type Querier interface {
	Query(ctx context.Context, p engine.Params) (engine.Result, error)
}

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

// timeSlice is a part of one of the time ranges, with the number of its lines.
type timeSlice struct {
	TimeRange
	now   bool
	lines int64
}

// stratum is a set of lines with the same sampling rate: one of weight lines is read.
type stratum struct {
	query  string
	parts  []timeSlice
	weight int64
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
	warned := &warnedQuerier{Querier: q}
	report := func(p Progress) error { return emit(p) }
	c, err := compare(ctx, warned, req, report)
	if err != nil {
		return err
	}
	if req.LookEarlier && !req.Patterns && !slices.ContainsFunc(c.rows, (*Row).isClearTrouble) {
		earlier, err := c.lookEarlier(ctx, warned, report)
		if err != nil {
			return err
		}
		if earlier != nil {
			c = earlier
			c.progress.OtherStart = strconv.FormatInt(c.req.Other.Start, 10)
			c.progress.OtherEnd = strconv.FormatInt(c.req.Other.End, 10)
		}
	}
	for _, r := range c.rows[:min(len(c.rows), req.Limit)] {
		if err := emit(r); err != nil {
			return err
		}
	}
	c.progress.Warnings = warned.warnings()
	return emit(c.progress)
}

// otherParts returns how many of the parts belong to the other time range.
func otherParts(req Request) int {
	return max(12, min(parts-12, int(int64(parts)*req.Other.length()/(req.Other.length()+req.Now.length()))))
}

func compare(ctx context.Context, q Querier, req Request, report func(Progress) error) (*comparison, error) {
	other := otherParts(req)
	strata, all, err := divide(ctx, q, req, other)
	if err != nil {
		return nil, err
	}
	t := newTable(req, other)
	progress := Progress{Of: all}
	for _, s := range strata {
		if err := s.read(ctx, q, func(streams engine.Streams, now bool) error {
			for i := range streams {
				if err := ctx.Err(); err != nil {
					return err
				}
				progress.Read += int64(len(streams[i].Entries))
				t.add(&streams[i], now, s.weight)
			}
			progress.Of = max(progress.Of, progress.Read)
			return report(progress)
		}); err != nil {
			return nil, err
		}
	}
	sampled := slices.ContainsFunc(strata, func(s stratum) bool { return s.weight > 1 })
	if !sampled {
		progress.Of = progress.Read
	}
	t.finish(time.Now())
	progress.Lines, progress.LeftOut = new(t.all.now), t.leftOut()
	c := &comparison{req: req, table: t, progress: progress}
	if req.Patterns {
		c.rows = t.allPatterns()
		return c, nil
	}
	if err := t.findRecurring(ctx, q, sampled); err != nil {
		return nil, err
	}
	c.rows = t.rows()
	return c, nil
}

// read calls add with the lines of each part.
func (s *stratum) read(ctx context.Context, q Querier, add func(lines engine.Streams, now bool) error) error {
	expr, err := syntax.ParseLog(s.query)
	if err != nil {
		return err
	}
	for list := s.parts; len(list) > 0; {
		// Parts without sampling are read together.
		one, n := list[0], 1
		for s.weight == 1 && n < len(list) && list[n].now == one.now && one.lines+list[n].lines < maxLines/8 {
			one.End, one.lines = list[n].End, one.lines+list[n].lines
			n++
		}
		list = list[n:]
		if one.lines == 0 {
			continue
		}
		limit := 2*one.lines + 1000 // more may have arrived since
		if s.weight > 1 {
			limit = weight(one.lines, s.weight)
		}
		res, err := q.Query(ctx, engine.Params{
			Text: s.query, Expr: expr, Start: one.Start, End: one.End, Limit: int(limit), Categorize: true,
		})
		if err != nil {
			return err
		}
		streams, _ := res.Value.(engine.Streams)
		if err := add(streams, one.now); err != nil {
			return err
		}
	}
	return nil
}

// countBoth counts the lines of a query in the parts of both times.
func countBoth(ctx context.Context, q Querier, req Request, query string, other int) ([]timeSlice, int64, error) {
	list, err := count(ctx, q, query, req.Other, other, false)
	if err != nil {
		return nil, 0, err
	}
	now, err := count(ctx, q, query, req.Now, parts-other, true)
	if err != nil {
		return nil, 0, err
	}
	list = append(list, now...)
	var all int64
	for _, p := range list {
		all += p.lines
	}
	return list, all, nil
}

// count splits a time range into parts and counts the lines of each.
func count(ctx context.Context, q Querier, query string, span TimeRange, n int, now bool) ([]timeSlice, error) {
	// Points of a metric query lie on multiples of its step. Its ranges include their end, but not their start: the offset reverses that.
	step := max(int64(time.Millisecond), (span.length()+int64(n)-1)/int64(n))
	step += (int64(time.Millisecond) - step%int64(time.Millisecond)) % int64(time.Millisecond)
	text := fmt.Sprintf("sum(count_over_time(%s [%dms] offset 1ns))", query, step/int64(time.Millisecond))
	expr, err := syntax.Parse(text)
	if err != nil {
		return nil, err
	}
	begin := span.Start - span.Start%step + step
	last := begin + (span.End-begin+step-1)/step*step
	res, err := q.Query(ctx, engine.Params{Text: text, Expr: expr, Start: begin, End: last, Step: time.Duration(step)})
	if err != nil {
		return nil, err
	}
	counts := map[int64]int64{} // by milliseconds
	if m, ok := res.Value.(engine.Matrix); ok {
		for _, s := range m {
			for _, p := range s.Points {
				counts[p.T] += int64(p.V)
			}
		}
	}
	var out []timeSlice
	for at := begin; ; at += step {
		p := timeSlice{TimeRange: TimeRange{max(span.Start, at-step), min(span.End, at)}, now: now, lines: counts[at/int64(time.Millisecond)]}
		if p.Start >= p.End {
			return out, nil
		}
		out = append(out, p)
	}
}
