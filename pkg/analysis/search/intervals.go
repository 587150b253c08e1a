package search

import (
	"fmt"
	"math"
	"strconv"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/english"
	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// A table with a time column has the queries of any other table, but runs them as charts do. One range query serves all
// neighbouring intervals of one length. Only the ends of the time range and the days on which the clocks change have
// other lengths, so each line is read once, by one of a few queries.

// timeLabel has the index of an interval. So has the time column until nameIntervals, which makes it sort by time.
const timeLabel = "__interval__"

// interval is the part of the time range that some rows cover. nominal is its start if the range did not cut it.
type interval struct {
	model.Interval
	nominal int64
}

func (i interval) length() int64 { return i.End - i.Start }

// intervalsOf divides a time range.
func intervalsOf(span model.Interval, length time.Duration, zone Zone) (out []interval, _ error) {
	step := int64(length)
	if n := (span.End - span.Start) / step; n > querier.MaxPoints {
		return nil, querier.LimitError("an interval of %s divides this time range into %s, but the maximum is %s: "+
			"use _time:%s or longer, or shorten the time range", prommodel.Duration(length),
			english.Plural(int(n), "interval"), english.Grouped(querier.MaxPoints), fittingInterval(span))
	}
	if margin := 4 * (step + int64(oneWeek)); span.Start < math.MinInt64+margin || span.End > math.MaxInt64-margin {
		return nil, querier.LimitError("this time range is too far in the past or future to be divided into intervals")
	}

	// Intervals of up to an hour all have one length, so an hour that the clocks repeat gets two rows.
	offset := zone.offsetAt(span.Start)
	startOf := func(wall int64) int64 { return wall - offset }
	if fitsDays := length%oneDay == 0 || oneDay%length == 0; !fitsDays {
		offset = 0
	} else if length > time.Hour {
		startOf = zone.instantOf
	}
	var origin int64
	if length%oneWeek == 0 {
		origin = int64(4 * oneDay) // The first Monday of 1970.
	}

	wall := origin + (model.FloorDiv(span.Start+offset-origin, step)-1)*step
	for from := span.Start; from < span.End; wall += step {
		if to := min(startOf(wall+step), span.End); to > from {
			out = append(out, interval{model.Interval{Start: from, End: to}, startOf(wall)})
			from = to
		}
	}
	return out, nil
}

// fittingInterval returns a usual interval that divides a time range into few enough parts.
func fittingInterval(span model.Interval) prommodel.Duration {
	usual := []time.Duration{time.Second, 10 * time.Second, time.Minute, 5 * time.Minute, time.Hour, oneDay}
	for _, length := range usual {
		if (span.End-span.Start)/int64(length) <= querier.MaxPoints {
			return prommodel.Duration(length)
		}
	}
	return prommodel.Duration(2 * oneWeek)
}

// evaluateByTime is evaluate for a table with a time column.
func (r *run) evaluateByTime(expr syntax.SampleExpr) (out engine.Vector, estimated bool, _ error) {
	held, release := membudget.Scope(r.ctx) // The caller counts the rows that it makes of the series.
	defer release()
	isWhole := func(i int) bool { return i < len(r.intervals) && r.intervals[i].length() == int64(r.pipes.Interval) }
	for first, end := 0, 0; first < len(r.intervals); first = end {
		for end = first + 1; isWhole(first) && isWhole(end); {
			end++
		}
		req, err := requestOver(expr, r.intervals[first:end])
		if err != nil {
			return nil, false, err
		}
		series, isEstimate, err := r.series(req)
		if err != nil {
			return nil, false, err
		}
		estimated = estimated || isEstimate

		for _, s := range series {
			size := int64(len(s.Points)) * (rowBytes + int64(s.Labels.ByteSize()))
			if err := membudget.TakeInTurn(held, size); err != nil {
				return nil, false, fmt.Errorf("the table has too many rows; use a longer interval: %w", err)
			}
			builder := labels.NewBuilder(s.Labels)
			for i, point := range s.Points {
				index := first
				if !req.Instant {
					index += int(time.UnixMilli(point.T).Sub(time.Unix(0, req.Start)) / req.Step)
				}
				timed := builder.Set(timeLabel, strconv.Itoa(index)).Labels()
				out = append(out, engine.Series{Labels: timed, Points: s.Points[i : i+1]})
			}
		}
	}
	return out, estimated, nil
}

// requestOver returns the request that has a point for each of some neighbouring intervals of one length.
func requestOver(expr syntax.SampleExpr, intervals []interval) (engine.MetricRequest, error) {
	own, err := syntax.Parse(expr.String()) // The caller's tree stays as it is.
	if err != nil {
		return engine.MetricRequest{}, err
	}
	first, step := intervals[0], intervals[0].length()
	req := engine.InstantOver(expr, first.Interval)
	lastInstant := req.Start
	if len(intervals) > 1 {
		// The points of a range query lie on multiples of its step. An offset moves their windows into place.
		req.Instant, req.Step = false, time.Duration(step)
		req.Start = (model.FloorDiv(lastInstant, step) + 1) * step
		req.End = req.Start + int64(len(intervals)-1)*step
	}
	syntax.Walk(own, func(e syntax.Expr) {
		if agg, ok := e.(*syntax.RangeAggregation); ok {
			agg.Range, agg.Offset = time.Duration(step), time.Duration(req.Start-lastInstant)
		}
	})
	req.Text, req.Expr = own.String(), own
	return req, nil
}

func (r *run) intervalOf(row Row) interval {
	index, _ := strconv.Atoi(row.Group[r.pipes.TimeColumn]) // evaluateByTime has written it.
	return r.intervals[index]
}

// timeTest is testOf for the time column.
func (r *run) timeTest(c *searchexpr.Comparison) (func(Row) bool, error) {
	at, ok := r.parsed.zone.parse(c.Text)
	if !ok {
		return nil, syntax.NewError(r.parsed.search.Text, c.From, "invalid time "+searchexpr.Phrase(c.Text),
			"use a time such as 2026-01-31, 2026-01-31T08:00 or 2026-01-31T08:00:00Z")
	}
	return func(row Row) bool {
		order := time.Unix(0, r.intervalOf(row).nominal).Compare(at)
		return c.Bound.Holds(searchexpr.Quantity{Value: float64(order)}, searchexpr.Scale{}) != c.Not
	}, nil
}

// nameIntervals puts the start of each interval into the time column, if there is one.
func (r *run) nameIntervals(table *Result) {
	if r.pipes.Interval == 0 {
		return
	}
	table.Intervals = map[string][2]string{}
	for _, row := range table.Rows {
		covered := r.intervalOf(row)
		name := r.parsed.zone.format(covered.nominal)
		row.Group[r.pipes.TimeColumn] = name
		table.Intervals[name] = [2]string{strconv.FormatInt(covered.Start, 10), strconv.FormatInt(covered.End, 10)}
	}
}
