package logdiff

import (
	"context"
	"slices"
	"time"

	sampler "logstore/pkg/logql/sample"
	"logstore/pkg/model"
)

// lookEarlier is for a comparison that found no trouble. The other time range may hold the same trouble, so it tries
// earlier ranges. It returns the first comparison that finds trouble at the beginning of the time to explain, or nil.
//
// The lines that were read show whether trouble began within the other range. Ranges before that one have to be read,
// which is done only if the lines are few.
func (c *comparison) lookEarlier(
	ctx context.Context, q *sampler.Source, report func(Progress) error,
) (*comparison, error) {
	req := c.req
	var ranges []TimeRange
	begun := c.table.troubleSince(req.Other.Start + req.Other.length()/4)
	if len(begun) > 0 {
		// The beginning is known to within a part.
		ranges = append(ranges, TimeRange{req.Other.Start, begun[0].since - c.table.partLength()})
	}
	if c.progress.Of <= maxLines/2 {
		length, yesterday := req.Other.length(), int64(24*time.Hour)-req.Now.length()
		for _, back := range []int64{length, 3 * length, 7 * length, yesterday} {
			if back >= length {
				ranges = append(ranges, TimeRange{req.Other.Start - back, req.Other.End - back})
			}
		}
	}
	for _, req.Other = range ranges {
		// An earlier range may be beyond the tenant's limits, or older than its lines. Its rates are the usual ones
		// only if its beginning has lines.
		beginning := model.Interval{Start: req.Other.Start, End: req.Other.Start + req.Other.length()/3}
		if counts, err := q.Count(ctx, req.Expr, beginning); err != nil || len(counts) == 0 {
			continue
		}
		earlier, err := compare(ctx, q, req, report)
		if err == nil && slices.ContainsFunc(earlier.rows, earlier.table.isOngoing) {
			earlier.backdate(begun)
			return earlier, nil
		}
	}
	return nil, ctx.Err()
}

// isOngoing reports whether a row is clear trouble that was under way when the time to explain began.
func (t *table) isOngoing(r *Row) bool {
	return r.isClearTrouble() && r.since < t.req.Now.Start+t.req.Now.length()/5
}

// troubleSince moves the border between the two time ranges back to a time, and returns the troubles that began between
// the new border and the old one, the strongest first. The table is no longer that of the request.
func (t *table) troubleSince(border int64) []*Row {
	start := t.req.Now.Start
	t.req.Other.End, t.req.Now.Start = border, border
	t.other = otherParts(t.req)
	for i := range t.lines {
		l := &t.lines[i]
		l.now, l.explained = l.at >= border, false
		l.part = t.partOf(l.at, l.now)
	}
	t.measure()
	return slices.DeleteFunc(t.rows(), func(r *Row) bool { return !r.isClearTrouble() || r.since >= start })
}

// backdate gives the rows the beginnings and the events of the same rows of a comparison that saw them begin.
func (c *comparison) backdate(begun []*Row) {
	for _, r := range c.rows {
		for _, b := range begun {
			same := b.Service == r.Service && b.Name == r.Name && b.Value == r.Value && b.Level == r.Level
			if same {
				r.begin(b.since)
				r.Events = b.Events
			}
			if same && b.Title == r.Title {
				break // Further rows have other errors behind the same message.
			}
		}
	}
}
