package logdiff

import (
	"math"
	"slices"
	"strconv"
)

// nearlyAll is the share from which a statement holds for a set of lines.
const nearlyAll = 0.9

// rows returns the differences, the most telling first.
func (t *table) rows() []*Row {
	var all tally
	for _, s := range t.order {
		all.include(&s.total)
	}
	var out []*Row
	var alike []*service
	for _, s := range t.order {
		silent := t.silentRow(s, &all)
		if silent != nil {
			out = append(out, silent)
		}
		if s.total.now == 0 {
			continue
		}
		list := slices.Concat(t.patternRows(s), t.valueRows(s), t.numberRows(s))
		for _, r := range list {
			r.With = t.common(s, r)
		}
		out = append(out, list...)
		if silent != nil {
			continue
		}
		switch r, withOthers := t.volumeRow(s, &all); {
		case withOthers:
			alike = append(alike, s)
		case r != nil:
			out = append(out, r)
		}
	}
	return inOrder(foldRare(slices.Concat(out, t.stepRows(), t.totalRows(alike, &all))))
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
}

func (v verdict) applyTo(r *Row) *Row {
	r.Change, r.score = v.change, v.score
	r.begin(v.since)
	return r
}

// judge tests whether some lines have stopped, or have become more or less frequent, while all lines went on.
func (t *table) judge(c, all *tally, lenient bool) (v verdict, changed bool) {
	z := t.shift(c, all, lenient)
	evidence, from := t.silence(c, lenient)
	if evidence > 0 && sum(all.parts[from:])*float64(c.other)/float64(all.other) >= minLines-1 {
		return verdict{changeGone, max(evidence, -z), max(c.last, t.req.Now.Start)}, true
	}
	switch {
	case z > 0:
		return verdict{changeMore, z, t.onset(c)}, true
	case z < 0 && c.now == 0:
		return verdict{changeGone, -z, t.req.Now.Start}, true
	case z < 0:
		return verdict{changeLess, -z, t.onset(c)}, true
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

// common returns the fields that nearly all lines of a row have, and less than half of the others.
func (t *table) common(s *service, r *Row) []string {
	const most = 3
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
	var out []string
	for v, n := range counts {
		name := v.field.name
		if name == r.Name || all < minLines || float64(n) < nearlyAll*float64(all) || isLevel(name) ||
			len(r.With) > 0 && slices.Contains(causeKeys, name) {
			continue
		}
		if now := t.tally(v.lines).now; 2*(now-n) < s.total.now-all && 2*now < s.total.now+all {
			out = append(out, name+"="+v.value)
		}
	}
	slices.Sort(out)
	return append(r.With, out[:min(most, len(out))]...)
}

func isLevel(name string) bool {
	return name == levelLabel || name == "level" || name == "severity" || name == "lvl" || name == "severity_text" ||
		name == "severity_number"
}
