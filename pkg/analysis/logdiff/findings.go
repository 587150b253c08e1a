package logdiff

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"logstore/pkg/format/logline/meaning"
)

// nearlyAll is the share from which a statement holds for a set of lines.
const nearlyAll = 0.9

// rows returns the differences. Those of the service with the highest score come first.
func (t *table) rows() (out []*Row) {
	if end := t.endOfData(); end != nil {
		if out = append(out, end); t.all.now == 0 {
			return out
		}
	}
	writers := t.writers()
	var suspects []*suspect
	alike := false
	for _, s := range t.order {
		one, withOthers := t.examine(s, writers)
		suspects, alike = append(suspects, one), alike || withOthers
	}
	for _, r := range t.stepRows() {
		s := suspects[slices.Index(t.order, t.services[r.Service])]
		s.rows = append(s.rows, r)
	}
	if total := t.totalRow(); alike && total != nil {
		suspects = append(suspects, &suspect{service: &service{total: t.all}, rows: []*Row{total}})
	}
	t.rank(suspects)
	// Weak evidence about a whole service gives a row only if something is wrong, or if the service may well be down.
	if !slices.ContainsFunc(suspects, (*suspect).hasTrouble) {
		for _, s := range suspects {
			s.rows = slices.DeleteFunc(s.rows, func(r *Row) bool {
				mayBeDown := r.Lines == 0 && (s.outage.isLikely() || s.outage.sudden)
				return r.Whole && r.score < standardErrors && !mayBeDown
			})
		}
	}
	t.listEvents(suspects)
	foldRare(suspects)
	out = append(out, inTurns(suspects)...)
	for _, s := range suspects {
		for _, r := range t.retryRows(s.service) {
			r.turn = math.MaxInt16
			out = append(out, r)
		}
	}
	return out
}

// examine returns a service with its rows. withOthers is set if its volume moved with that of the other services.
func (t *table) examine(s *service, writers map[string]int) (_ *suspect, withOthers bool) {
	out := &suspect{service: s, outage: t.outageOf(s)}
	s.alarms, s.retriedValues = nil, nil
	if s.total.now > 0 {
		out.rows = slices.Concat(t.patternRows(s, writers), t.valueRows(s), t.numberRows(s))
	}
	for _, r := range out.rows {
		r.With = t.common(s, r)
	}
	for _, r := range slices.Concat(out.rows, s.alarms) {
		hasOthers := slices.ContainsFunc(r.found, func(i int32) bool { return !t.lines[i].request })
		r.requests = len(r.found) > 0 && !hasOthers
	}
	var whole *Row
	if out.outage.surprise > 0 {
		whole = t.outageRow(s, out.outage)
	}
	if whole == nil || whole.Lines > 0 && whole.score < standardErrors {
		var volume *Row
		volume, withOthers = t.volumeRow(s)
		whole = cmp.Or(volume, whole)
	}
	if whole != nil {
		out.rows = append(out.rows, whole)
	}
	return out, withOthers
}

// row returns a row with the counts of some lines of a service.
func (t *table) row(s *service, lines []int32, c *tally) *Row {
	now, other := t.lengths()
	r := &Row{
		Service:    s.name,
		Lines:      c.now,
		OtherLines: c.other,
		Now:        float64(c.now) / float64(max(1, s.total.now)),
		Other:      float64(c.other) / float64(max(1, s.total.other)),
		Rate:       float64(c.now) / now,
		OtherRate:  float64(c.other) / other,
		Expected:   math.Round(t.expected(c)*10) / 10,
		Course:     slices.Clone(c.parts[:]),
		found:      lines,
		surprise:   t.surprise(c),
		ownShare:   1,
	}
	r.begin(c.first)
	return r
}

// begin sets the time at which the change began.
func (r *Row) begin(at int64) { r.since, r.Since = at, strconv.FormatInt(at, 10) }

// verdict is the result of a test of lines that the other time range has, too.
type verdict struct {
	change string
	score  float64
	since  int64
	// missing is set for lines that stopped within the time to explain.
	missing float64
}

func (v verdict) applyTo(r *Row) *Row {
	r.Change, r.score, r.surprise = v.change, v.score, max(r.surprise, surprise(0, v.missing))
	r.begin(v.since)
	return r
}

// judge tests whether some lines have stopped, or have become more or less frequent, while all lines went on.
func (t *table) judge(c, all *tally, lenient bool) (v verdict, changed bool) {
	z := t.shift(c, all, lenient)
	g := t.silence(c, lenient, false)
	if g.evidence > 0 && sum(all.parts[g.from:])*float64(c.other)/float64(all.other) >= minLines-1 {
		return verdict{changeGone, max(g.evidence, -z), t.startOf(g, c), g.missing}, true
	}
	switch {
	case z > 0:
		return verdict{changeMore, z, t.onset(c), 0}, true
	case z < 0 && c.now == 0:
		return verdict{changeGone, -z, t.req.Now.Start, 0}, true
	case z < 0:
		return verdict{changeLess, -z, t.onset(c), 0}, true
	}
	return verdict{}, false
}

// explain marks the lines of a row as reported.
func (t *table) explain(r *Row) {
	for _, i := range r.found {
		t.lines[i].explained = true
	}
}

// isExplained reports whether the lines that other rows report account for most of the change of a row.
func (t *table) isExplained(r *Row) bool {
	var rest tally
	for _, i := range r.found {
		if l := &t.lines[i]; !l.explained {
			rest.add(l)
		}
	}
	if rest.read == len(r.found) || rest.read == 0 {
		return rest.read == 0
	}
	remaining, whole := float64(rest.now)-t.expected(&rest), float64(r.Lines)-r.Expected
	return remaining*whole <= 0 || math.Abs(remaining) < math.Abs(whole)/3 || !t.movedBy(&rest, minFactor)
}

// common returns the fields that nearly all lines of a row have, and less than half of the others. Fields of up to
// two thirds of the others follow, if chance does not explain the difference.
func (t *table) common(s *service, r *Row) []string {
	if r.tail != nil {
		return t.sharedBy(r)
	}
	counts := map[*feature]int64{}
	var all int64
	for _, i := range r.found {
		if l := &t.lines[i]; l.now {
			all += l.weight
			for _, v := range t.values[l.from:l.to] {
				counts[v] += l.weight
			}
		}
	}
	var out, frequent []string
	for v, n := range counts {
		name := v.field.name
		repeatsRow := name == r.Name || len(r.With) > 0 && meaning.NamesError(name) ||
			r.pattern != nil && (meaning.NamesCallSite(name) || name == meaning.EventName && v.value == r.Value)
		if repeatsRow || all < minLines || float64(n) < nearlyAll*float64(all) || isLevel(name) {
			continue
		}
		c, rest := t.tally(v.lines), s.total.now-all
		if 2*(c.now-n) < rest && 2*c.now < s.total.now+all {
			out = append(out, name+"="+v.value)
		} else if isApart(float64(n), float64(all), float64(c.now-n), float64(rest), c.weight()) {
			frequent = append(frequent, name+"="+v.value)
		}
	}
	slices.Sort(out)
	slices.Sort(frequent)
	out = append(out, frequent...)
	return append(r.With, out[:min(maxWith, len(out))]...)
}

// isApart reports whether a value is in n of some lines, but in less than two thirds of the rest, and not by chance.
// Each line that was read counts as weight lines.
func isApart(n, all, inRest, rest, weight float64) bool {
	g := deviance(n, inRest, all, rest) + deviance(all-n, rest-inRest, all, rest)
	return 3*inRest < 2*rest && math.Sqrt(g/weight) >= standardErrors
}

func isLevel(name string) bool {
	return name == levelLabel || name == "level" || name == "severity" || name == "lvl" || name == "severity_text" ||
		name == "severity_number"
}
