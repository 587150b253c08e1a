package logdiff

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/bytesize"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
)

// The units of numbers that are written with one.
const (
	unitSeconds = "s"
	unitBytes   = "B"
)

const (
	// minSamples is the least number of numbers in each time range that are compared.
	minSamples = 15
	// fieldFactor is the least factor by which the 95th percentile of a field must change. Less is known about a number
	// in plain text, and least if it has no unit.
	fieldFactor    = 1.2
	quantityFactor = 1.5
	bareFactor     = 2
)

// numbers are the numeric values of a field.
type numbers struct {
	samples []sample
	// unit is set if the values are written with a unit. texts counts the values that are no numbers.
	unit  string
	texts int
	// timeUnit is the unit of bare numbers that are the durations of their entries, and unitSource its source.
	timeUnit   time.Duration
	unitSource logline.UnitSource
}

// sample is a number and the index of its line.
type sample struct {
	value float64
	line  int32
}

// addText adds the value of a field if it is a number.
func (n *numbers) addText(text string, line int32) {
	if n.texts > minSamples+len(n.samples) {
		return
	}
	value, unit, ok := parseNumber(text)
	switch {
	case ok:
		n.samples = append(n.samples, sample{value, line})
		if unit != "" {
			n.unit = unit
		}
	case text != "-" && text != "":
		n.texts++
	}
}

func (n *numbers) isNumeric() bool { return len(n.samples) > 10*n.texts }

// parseNumber reads a number, a duration in seconds, or a size in bytes.
func parseNumber(text string) (value float64, unit string, ok bool) {
	const longest = 24
	text = strings.TrimSpace(text)
	if text == "" || len(text) > longest || !isDigit(text[0]) && text[0] != '-' {
		return 0, "", false
	}
	switch last := text[len(text)-1]; {
	case isDigit(last):
		value, err := strconv.ParseFloat(text, 64)
		return value, "", err == nil && !math.IsInf(value, 0)
	case last == 'B':
		if value, err := bytesize.ParseFloat(text); err == nil {
			return value, unitBytes, true
		}
	default:
		if d, err := time.ParseDuration(text); err == nil {
			return d.Seconds(), unitSeconds, true
		}
	}
	return 0, "", false
}

// numberRows returns the rows of the fields and quantities of a service whose distribution changed.
func (t *table) numberRows(s *service) []*Row {
	var out []*Row
	for _, f := range s.order {
		r := t.fieldRow(s, f)
		if r == nil {
			continue
		}
		// Two fields may have the same measurement. The one with a known unit gets the row.
		if i := slices.IndexFunc(out, r.measuresTheSame); i < 0 {
			out = append(out, r)
		} else if out[i].Unit == "" || f.part() == logline.Duration {
			out[i] = r
		}
	}
	for _, p := range s.patterns {
		for _, q := range p.quantities {
			factor := quantityFactor
			if q.unit == "" {
				factor = bareFactor
			}
			if r := t.compareNumbers(s, q.samples, factor, q.unit == "", q.unit == unitSeconds); r != nil {
				r.Name, r.Value, r.Unit = q.name(), p.message.Message(), q.unit
				r.setNumberQueries(s, withStage(t.patternQuery(s, p), q.stages()), "value", q.unit)
				out = append(out, r)
			}
		}
	}
	return out
}

// measuresTheSame reports whether two rows have the same numbers, in whatever units.
func (r *Row) measuresTheSame(o *Row) bool {
	const rounding = 1.01
	return !differBy(r.Now*o.Other, o.Now*r.Other, rounding) && !differBy(r.Now*o.Median, o.Now*r.Median, rounding)
}

// fieldRow returns a row for a field that measures something and whose distribution changed, or nil.
func (t *table) fieldRow(s *service, f *field) *Row {
	enumeration := f.unit == "" && len(f.values) <= fewValues && f.part() != logline.Duration
	if !f.isNumeric() || isIdentifier(f.name) || f.isProcessID() || f.stage == headerStage || enumeration {
		return nil
	}
	r := t.compareNumbers(s, f.samples, fieldFactor, false, f.isTime())
	if r == nil {
		return nil
	}
	r.Name = f.name
	r.Unit = cmp.Or(f.unit, logline.SymbolOf(f.timeUnit), unitOfName(f.name, r.Now))
	if r.Unit == "" && f.part() == logline.Duration {
		r.Unit = unitSeconds
	}
	r.setNumberQueries(s, withStage(t.selected(s), f.extraction()), f.name, f.unit)
	return r
}

// unitOfName returns the unit that a field's name gives a number, or "".
func unitOfName(name string, number float64) string {
	if name == "bytes" || strings.HasSuffix(name, "_bytes") {
		return unitBytes
	}
	return logline.SymbolOf(logline.UnitOf([]byte(name), number))
}

// addUnit records the unit that searches give the bare duration of the last line, unless it is only assumed.
func (s *service) addUnit(e *entry) {
	d := meaning.DurationOf(e.labels, e.Metadata, e.Line)
	if !d.HasUnit() || (!d.Bare && !d.Spaced) {
		return
	}
	key := e.key(d.Name, e.parser)
	switch {
	case d.Name == "" && d.Source == logline.Stated:
		key = e.key(logline.Duration.String(), requestStage)
	case e.Metadata.Has(d.Name):
		key = fieldKey{name: d.Name}
	}
	f := s.fields[key]
	if f == nil || len(f.samples) == 0 || d.Source < f.unitSource {
		return
	}
	// A request in the text is sampled in seconds, which its number need not be.
	if isAsWritten := !differBy(f.samples[len(f.samples)-1].value, d.Number, 1.01); isAsWritten && d.Number != 0 {
		f.timeUnit, f.unitSource = d.Unit, d.Source
	}
}

// evenly returns samples that all have the same weight, and that weight. Lines that were read at a higher rate than the
// others are thinned.
func (t *table) evenly(samples []sample) ([]sample, int64) {
	weight := int64(1)
	for _, one := range samples {
		weight = max(weight, t.lines[one.line].weight)
	}
	if weight == 1 {
		return samples, 1
	}
	var out []sample
	var passed int64
	for _, one := range samples {
		if passed += t.lines[one.line].weight; passed >= weight {
			out, passed = append(out, one), passed-weight
		}
	}
	return out, weight
}

// compareNumbers returns a row if the distribution of numbers changed by more than chance explains, by twice as much as
// between the halves of the other time range, and its 95th percentile or its median by a factor. Otherwise it returns
// a row if tails is set and a tail came or went. If varying is set, the numbers of the other time range must
// not be nearly constant, as identifiers are.
func (t *table) compareNumbers(s *service, samples []sample, factor float64, varying, tails bool) *Row {
	if len(samples) < 2*minSamples {
		return nil
	}
	samples, weight := t.evenly(samples)
	var now, first, second []float64
	var course [parts][]float64
	for _, one := range samples {
		l := &t.lines[one.line]
		course[l.part] = append(course[l.part], one.value)
		switch {
		case l.now:
			now = append(now, one.value)
		case int(l.part) < t.other/2:
			first = append(first, one.value)
		default:
			second = append(second, one.value)
		}
	}
	other := slices.Concat(first, second)
	if len(now) < minSamples || len(other) < minSamples {
		return nil
	}
	for _, list := range [][]float64{now, other, first, second} {
		slices.Sort(list)
	}
	distance, at := farthest(now, other)
	chance := 1.9 * math.Sqrt(float64(len(now)+len(other))/float64(len(now))/float64(len(other)))
	usual, _ := farthest(first, second)
	// Where the halves differ by chance alone, a few numbers must not hide a clear change.
	luck := 0.5 * math.Sqrt(float64(len(other))/float64(max(1, len(first)*len(second))))
	constant := varying && len(slices.Compact(slices.Clone(other))) < minLines
	moved := distance >= chance && distance >= 2*(usual-luck)
	var tail *Tail
	if tails {
		tail = t.findTail(samples, weight, now, other)
	}
	if !moved && tail == nil || constant {
		return nil
	}
	r := t.row(s, nil, &tally{now: int64(len(now)) * weight, other: int64(len(other)) * weight})
	r.Now, r.Other = quantile(now, 0.95), quantile(other, 0.95)
	r.Median, r.OtherMedian = quantile(now, 0.5), quantile(other, 0.5)
	r.score, r.distance = standardErrors*distance/chance, distance
	var higher bool
	switch {
	case moved && differBy(r.Now, r.Other, factor):
		if higher = r.Now > r.Other; higher { // The lines of the row are those beyond nearly all earlier ones.
			at = max(at, min(quantile(other, 0.99), (r.Now+r.Other)/2))
		}
	case moved && distance >= 0.5 && differBy(r.Median, r.OtherMedian, max(2, factor)):
		higher = r.Median > r.OtherMedian
	case tail != nil:
		r.Tail, r.score, higher, at = tail, tail.score, tail.now, tail.Above
	default:
		return nil
	}
	// If many other numbers moved, the highest ones are merely those that were high before.
	if r.Tail != nil || tail != nil && tail.now == higher && 2*tail.share > distance {
		r.tail = tail
	}
	r.Kind, r.Change, r.Course = kindNumber, changeLower, heights(course[:])
	if higher {
		r.Change = changeHigher
	}
	r.Spread, r.OtherSpread = histograms(now, other)
	var beyond tally
	for _, one := range samples {
		if l := &t.lines[one.line]; (one.value > at) == (higher || r.Tail != nil) {
			beyond.add(l)
			r.found = append(r.found, one.line)
		}
	}
	r.begin(t.onset(&beyond))
	if r.Tail != nil && beyond.other == 0 { // A few lines may crowd together by chance, long after the first one.
		r.begin(t.rangeOf(slices.IndexFunc(beyond.parts[:], func(lines int64) bool { return lines > 0 })).Start)
	}
	r.surprise = surprise(float64(beyond.now), float64(beyond.other)*float64(len(now))/float64(len(other)))
	return r
}

// differBy reports whether two numbers differ by more than a factor, or in their signs.
func differBy(a, b, factor float64) bool {
	return a*b < 0 || max(math.Abs(a), math.Abs(b)) > factor*min(math.Abs(a), math.Abs(b))
}
