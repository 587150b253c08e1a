package logdiff

import "math"

// wholeRow returns a row about all lines of a service.
func (t *table) wholeRow(s *service) *Row {
	r := t.row(s, s.lines, &s.total)
	r.Kind, r.Name, r.Value, r.Whole, r.LogQL = kindValue, s.label, s.name, true, t.selected(s)
	r.Now = float64(r.Lines) / float64(max(1, t.all.now))
	r.Other = float64(r.OtherLines) / float64(max(1, t.all.other))
	return r
}

// volume tests whether the rate of all lines of a service, or of several, has changed.
func (t *table) volume(c *tally) (v verdict, changed bool) {
	z := t.rateEvidence(c, true)
	if c.other == 0 || math.Abs(z) < standardErrors || !t.movedBy(c, minVolumeFactor) {
		return verdict{}, false
	}
	if z > 0 {
		return verdict{changeMore, z, t.onset(c), 0}, true
	}
	return verdict{changeLess, -z, t.onset(c), 0}, true
}

// volumeRow returns a row for a service that writes more or fewer lines, unless its other rows explain that. withOthers
// is set in place of a row if the service merely moved with the other services.
func (t *table) volumeRow(s *service) (r *Row, withOthers bool) {
	v, changed := t.volume(&s.total)
	if !changed {
		return nil, false
	}
	if r = v.applyTo(t.wholeRow(s)); t.isExplained(r) {
		return nil, false
	}
	rest := tally{now: t.all.now - s.total.now, other: t.all.other - s.total.other}
	if rest.now == 0 || rest.other == 0 {
		return r, false
	}
	// The factor by which the service moved against the others, in the direction of its change.
	lead := float64(s.total.now) / float64(s.total.other) / (float64(rest.now) / float64(rest.other))
	if v.change == changeLess {
		lead = 1 / lead
	}
	if lead < minFactor || math.Abs(t.shareEvidence(&s.total, &t.all, false)) < standardErrors {
		return nil, true
	}
	return r, false
}

// totalRow returns a row for all services together, or nil if their volume has not changed.
func (t *table) totalRow() *Row {
	v, changed := t.volume(&t.all)
	if !changed {
		return nil
	}
	return v.applyTo(t.wholeRow(&service{total: t.all}))
}
