package logdiff

import (
	"math"
	"slices"
	"strconv"
	"time"
)

const (
	// certain is the certainty from which an outage is no routine change.
	certain = 0.98
	// downFactor is the factor by which the lines of a service that is down have fallen at least.
	downFactor = 10
	// moments is the number of intervals of the other time range in which lines count as one event.
	moments = 200
)

// outage says how likely a service is down. The zero value is a service that lives.
type outage struct {
	// certainty is between 0 and 1.
	certainty float64
	// surprise is the logarithm of the factor by which the outage is longer than the longest pause of the service.
	surprise float64
	since    int64
	// sudden is set if the service had many lines, and was still writing in the second half of the other time range.
	sudden bool
	// silence is set if the lines came regularly.
	silence gap
}

func (o *outage) isLikely() bool { return o.certainty >= 0.5 }

// isPlain reports whether the service has been down for much longer than it ever paused.
func (o *outage) isPlain() bool { return o.isLikely() && o.surprise >= surprise(0, longSilence) }

// outageOf tests whether a service is down: silent, or left with a small part of its lines. Ordinary lines of new kinds
// are no sign of life, because a service that fails to start writes them.
func (t *table) outageOf(s *service) outage {
	c, expected := &s.total, t.expected(&s.total)
	if c.other == 0 {
		return outage{}
	}
	a := t.activityOf(s)
	if g := t.silence(c, true, true); g.evidence > 0 {
		silent := sum(t.seconds[g.from:g.to])
		return outage{certainty: 1, surprise: surprise(0, silent/a.longestPause), since: t.startOf(g, c), silence: g}
	}
	alive := c.now
	for _, p := range s.patterns {
		if own := t.tally(p.lines); own.other == 0 && !isWrong(p.level) {
			alive -= own.now
		}
	}
	if downFactor*float64(alive) > expected {
		return outage{}
	}
	now, other := t.lengths()
	o := outage{certainty: 1, since: t.req.Now.Start, sudden: c.other >= 2*minLines && a.last >= moments/2}
	o.surprise = min(surprise(0, now/a.longestPause), surprise(float64(alive), expected))
	if c.now > 0 || -t.rateEvidence(c, true) < standardErrors {
		// Chance alone may have put all its active moments into the other time range.
		o.certainty = a.steadiness * (1 - math.Pow(other/(now+other), a.moments))
	}
	return o
}

// activity says when a service wrote in the other time range.
type activity struct {
	// moments is the number of the moments that have lines, and longestPause the longest time between two of them, or
	// before the first one, in seconds.
	moments      float64
	longestPause float64
	// steadiness is 1 if the service wrote for longer than it has been quiet since, and near 0 for a job that ran once.
	steadiness float64
	// last is the last moment that has lines.
	last int
}

func (t *table) activityOf(s *service) (a activity) {
	var active [moments]bool
	span := t.req.Other
	for _, i := range s.lines {
		if l := &t.lines[i]; !l.now {
			active[max(0, min(moments-1, int(float64(l.at-span.Start)/float64(span.length())*moments)))] = true
		}
	}
	first, last, longest := slices.Index(active[:], true), -1, 0
	for m, has := range active {
		if has {
			a.moments, last, longest = a.moments+1, m, max(longest, m-last)
		}
	}
	a.longestPause = time.Duration(span.length()).Seconds() * float64(longest) / moments
	a.steadiness, a.last = min(1, float64(last-first)/float64(moments-last)), last
	return a
}

// startOf returns the time at which a silence of the lines that c counts began.
func (t *table) startOf(g gap, c *tally) int64 {
	if g.to < parts {
		return t.rangeOf(g.from).Start
	}
	return max(c.last, t.req.Now.Start)
}

// outageRow returns the row of a service that is down, or nil if it writes as many lines as before.
func (t *table) outageRow(s *service, o outage) *Row {
	r := t.wholeRow(s)
	r.Change, r.surprise, r.routine = changeSilent, o.surprise, o.certainty < certain
	r.score = standardErrors * o.certainty / certain
	switch {
	case o.silence.evidence > 0 && o.silence.to < parts:
		r.Until = strconv.FormatInt(t.rangeOf(o.silence.to).Start, 10)
	case o.silence.evidence > 0 || r.Lines == 0:
	case t.movedBy(&s.total, minVolumeFactor) && float64(r.Lines) < r.Expected:
		r.Change = changeLess
	default:
		return nil
	}
	r.begin(o.since)
	return r
}

// endOfData returns one row if several services stopped and none went on, or else nil. No service is at fault then, so
// the time without lines is taken out of the comparison.
func (t *table) endOfData() *Row {
	all := &t.all
	g := t.silence(all, true, true)
	if all.now == 0 {
		g = gap{evidence: standardErrors, from: t.other, to: parts}
	}
	if g.evidence == 0 {
		return nil
	}
	stopped := 0
	for _, s := range t.order {
		stopped += rank(t.outageOf(s).certainty >= certain)
	}
	if stopped < 2 {
		return nil
	}
	r := t.outageRow(&service{total: *all}, outage{certainty: 1, since: t.startOf(g, all), silence: g})
	if g.to == parts && g.from > t.other {
		t.seconds[g.from-1] = time.Duration(all.last + 1 - t.rangeOf(g.from-1).Start).Seconds()
	}
	clear(t.seconds[g.from:g.to])
	return r
}
