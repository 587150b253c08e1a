package logdiff

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	sampler "logstore/pkg/logql/sample"
	"logstore/pkg/model"
)

// lookEarlier is for the services in which a comparison found no trouble. The other time range may hold the same
// trouble, so it tries earlier ranges. Each service takes the first one that shows trouble at the beginning of the time
// to explain. If no service had trouble so far, that comparison replaces c. Otherwise it only adds its trouble.
func (c *comparison) lookEarlier(
	ctx context.Context, q *sampler.Source, report func(Progress) error,
) (*comparison, error) {
	req, troubled := c.req, c.troubledServices()
	present, services := c.table.order, c.table.services
	// Beside current trouble, a job that ended before both ranges is not news.
	isKnown := func(r *Row) bool { return troubled[r.Service] || (len(troubled) > 0 && services[r.Service] == nil) }
	isCalm := func(s *service) bool { return !troubled[s.name] }
	isSuspect := func(s *service) bool { return isCalm(s) && c.table.failsNow(s) }
	isExplained := slices.ContainsFunc(c.rows, (*Row).isIncident) && !slices.ContainsFunc(present, isSuspect)

	var begun []*Row
	if slices.ContainsFunc(present, isCalm) {
		begun = slices.DeleteFunc(c.table.troubleSince(req.Other.Start+req.Other.length()/4), isKnown)
	}
	if isExplained && len(begun) == 0 {
		return c, nil // Each further comparison would cost as much as the first.
	}
	for _, req.Other = range c.earlierRanges(begun) {
		if len(troubled) > 0 && !slices.ContainsFunc(present, isCalm) {
			break
		}
		// An earlier range may be beyond the tenant's limits, or older than its lines. Its rates are the usual ones
		// only if its beginning has lines.
		beginning := model.Interval{Start: req.Other.Start, End: req.Other.Start + req.Other.length()/3}
		counts, err := q.Count(ctx, req.Expr, beginning)
		if err != nil || len(counts) == 0 {
			continue
		}
		earlier, err := compare(ctx, q, req, report)
		if err != nil {
			continue
		}
		found := slices.DeleteFunc(slices.Clone(earlier.rows), func(r *Row) bool {
			return isKnown(r) || !earlier.table.isOngoing(r)
		})
		if len(found) == 0 {
			continue
		}

		earlier.backdate(begun)
		if len(troubled) == 0 {
			c = earlier
			c.progress.OtherStart, c.progress.OtherEnd = req.Other.texts()
		} else {
			c.addRows(found, req.Other)
		}
		troubled = c.troubledServices()
	}
	if len(troubled) > 0 && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		c.progress.Warnings = []string{"the comparison with earlier ranges timed out, so older problems may be missing"}
		return c, nil
	}
	return c, ctx.Err()
}

// isIncident reports whether a row clearly shows errors or higher numbers. A silence may just be the end of a job.
func (r *Row) isIncident() bool {
	return r.isClearTrouble() && (r.isErrorAlarm() || r.Change == changeHigher)
}

// failsNow reports whether a service has warnings, errors or a status of 5xx in the time to explain.
func (t *table) failsNow(s *service) bool {
	is5xx := func(v *feature) bool { return len(v.value) == 3 && v.value[0] == '5' && isCode(v.field.name) }
	return slices.ContainsFunc(s.lines, func(i int32) bool {
		l := &t.lines[i]
		return l.now && (isWrong(l.level) || slices.ContainsFunc(t.values[l.from:l.to], is5xx))
	})
}

func (c *comparison) troubledServices() map[string]bool {
	troubled := map[string]bool{}
	for _, r := range c.rows {
		if r.isClearTrouble() {
			troubled[r.Service] = true
		}
	}
	return troubled
}

// earlierRanges returns the ranges to try, given the troubles that began within the other range: the time before the
// strongest of them, and before the oldest. Ranges before the other one are tried only if the lines are few.
func (c *comparison) earlierRanges(begun []*Row) (ranges []TimeRange) {
	other := c.req.Other
	if len(begun) > 0 {
		part := c.table.partLength() // A beginning is known to within a part.
		ranges = append(ranges, TimeRange{other.Start, begun[0].since - part})
		oldest := slices.MinFunc(begun, func(a, b *Row) int { return cmp.Compare(a.since, b.since) })
		if oldest.Service != begun[0].Service && oldest.since < ranges[0].End {
			ranges = append(ranges, TimeRange{other.Start, oldest.since - part})
		}
	}
	if c.progress.Of <= maxLines/2 {
		length, yesterday := other.length(), int64(24*time.Hour)-c.req.Now.length()
		for _, back := range []int64{length, 3 * length, 7 * length, yesterday} {
			if back >= length {
				ranges = append(ranges, TimeRange{other.Start - back, other.End - back})
			}
		}
	}
	return ranges
}

// addRows adds rows that were compared with an earlier range. They lead their services, and replace the weaker rows
// about the same lines. They follow the known trouble, unless they are incidents and that is not.
func (c *comparison) addRows(found []*Row, other TimeRange) {
	added := map[string]int{}
	for _, r := range found {
		for _, known := range c.rows {
			if known.OtherStart == "" && known.isClearTrouble() && (known.isIncident() || !r.isIncident()) {
				r.serviceScore = min(r.serviceScore, known.serviceScore)
			}
		}
		added[r.Service]++
		r.turn = added[r.Service]
		r.OtherStart, r.OtherEnd = other.texts()
		c.rows = slices.DeleteFunc(c.rows, func(old *Row) bool { return old.LogQL == r.LogQL })
	}
	for _, r := range c.rows {
		r.turn += added[r.Service]
	}
	c.rows = append(c.rows, found...)
	slices.SortStableFunc(c.rows, func(a, b *Row) int {
		return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(b.serviceScore, a.serviceScore))
	})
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
