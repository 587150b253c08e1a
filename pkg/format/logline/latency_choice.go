package logline

import (
	"bytes"
	"cmp"
	"math"
	"time"
)

// candidate is a field that may have the duration of its entry.
type candidate struct {
	Latency
	name LatencyName
	// aside is as in Field.
	aside bool
	// nextWord is the unit that follows a bare number after a space, or 0.
	nextWord time.Duration
}

// read sets the candidate to a field, and reports whether that field is one.
func (c *candidate) read(name, value []byte) bool {
	if !isDigit(at(bytes.TrimSpace(value), 0)) || !IsLatencyName(name) || NamesStatement(string(name)) {
		return false
	}
	*c = candidate{Latency: parseLatency(value), name: ReadLatencyName(name)}
	c.Field, c.IsStep = name, c.name.Qualifiers > 0
	c.takeUnitOfName()
	if c.Source == Written {
		c.Form = InSeconds
	}
	return c.Source != NoUnit
}

func (l *Latency) takeUnitOfName() {
	if !l.Bare {
		return
	}
	if unit := UnitOf(l.Field, l.Number); unit != 0 && !l.isTimestamp(unit) {
		l.Unit, l.Source, l.Form = unit, Written, InSeconds
	}
}

// outranks reports whether a field is more likely to have the duration of the entry than an earlier one.
func (c *candidate) outranks(earlier *candidate) bool {
	order := cmp.Or(
		trueFirst(!c.aside, !earlier.aside),
		c.name.compareMeaning(earlier.name),
		trueFirst(c.HasUnit(), earlier.HasUnit()),
	)
	if order == 0 && !c.HasUnit() {
		order = c.name.Compare(earlier.name)
	}
	return order < 0
}

// isStepBeside reports whether another field of a request shows that the candidate is only one of its steps. No step
// is longer than the whole, but the other field may measure something else. So the name must suggest a step, too.
func (c *candidate) isStepBeside(other *candidate) bool {
	if c.HasUnit() != other.HasUnit() || (!other.HasUnit() && other.Number >= ManyMilliseconds) {
		return false
	}
	// Load balancers name their steps alike, as in request_duration and response_duration.
	isSibling := c.name.ofRequest && bytes.Equal(afterFirstWord(c.Field), afterFirstWord(other.Field))
	mayBeStep := c.IsStep || (isSibling && (c.name.ofProcessing || !other.IsStep))
	return mayBeStep && other.In(time.Nanosecond) > c.In(time.Nanosecond)
}

func afterFirstWord(name []byte) []byte {
	for word := range NameWords(name) {
		return name[len(word):]
	}
	return nil
}

// candidates are the fields of one line, or the metadata of one entry, that are named like a duration.
type candidates struct {
	all []candidate
	// texts holds the names and values.
	texts []byte
}

// maxCandidates bounds the memory for a line with very many fields.
const maxCandidates = 256

func (cs *candidates) reset() { cs.all, cs.texts = cs.all[:0], cs.texts[:0] }

// keep returns a copy that is valid until reset.
func (cs *candidates) keep(text []byte) []byte {
	cs.texts = append(cs.texts, text...)
	return cs.texts[len(cs.texts)-len(text):]
}

// add returns the candidate that a field is, or nil.
func (cs *candidates) add(name, value []byte) *candidate {
	var c candidate
	if len(cs.all) == maxCandidates || !c.read(name, value) {
		return nil
	}
	c.Field, c.Value = cs.keep(name), cs.keep(value)
	cs.all = append(cs.all, c)
	return &cs.all[len(cs.all)-1]
}

// best returns the best candidate whose unit is at least as certain as a source, or nil. In a request that logs only
// its steps, the longest step comes nearest to the whole.
func (cs *candidates) best(least UnitSource, inRequest bool) (best *candidate) {
	for i := range cs.all {
		if c := &cs.all[i]; c.Source >= least && (best == nil || c.outranks(best)) {
			best = c
		}
	}
	for i := 0; inRequest && best != nil && i < len(cs.all); i++ {
		if c := &cs.all[i]; best.isStepBeside(c) {
			best = c
		}
	}
	return best
}

// choose returns the duration among the candidates. line is nil for metadata, and stated is 0 or the stated unit.
func (cs *candidates) choose(line []byte, inRequest bool, stated time.Duration) Latency {
	best, withUnit := cs.best(Assumed, inRequest), cs.best(Written, inRequest)
	if best == nil {
		return Latency{}
	}
	l := best.Latency
	l.Origin = OtherField
	if inRequest {
		l.Origin = RequestField
	}
	if !l.HasUnit() && best.mayBeMilliseconds(line, inRequest, withUnit) {
		l.Form = AsWritten
	} else if l.lacksFraction() && !inRequest {
		l.Form = Absent
	}

	knowsUnit := cs.findUnit(&l, line, best.nextWord)
	l.Skipped = (l.Form == Absent && !knowsUnit) || (l.IsStep && !inRequest)
	l.Restate(stated)

	if l.Skipped && inRequest && withUnit != nil {
		l = withUnit.Latency
		l.Origin, l.IsStep = RequestField, true
	}
	if l.Form == Absent && inRequest {
		l.Substitute = cs.substitute(line)
	}
	return l
}

// substitute returns the value of a request that goes by names alone: its milliseconds, or else the seconds of a field
// with a unit. Stored rules compare this value with their thresholds, so a better choice must not leave them without.
func (cs *candidates) substitute(line []byte) []byte {
	named, withUnit := cs.best(Assumed, false), cs.best(Written, false)
	switch {
	case !named.HasUnit() && named.mayBeMilliseconds(line, true, withUnit):
		return named.Value
	case withUnit == nil:
		return nil
	}
	l, from := withUnit.Latency, len(cs.texts)
	l.Origin = RequestField
	cs.texts = l.AppendText(cs.texts)
	return cs.texts[from:]
}

// farAbove returns a candidate that is many times as long as a duration, and so casts doubt on its choice, or nil.
func (cs *candidates) farAbove(l *Latency) *candidate {
	const factor = 10
	for i := range cs.all {
		c := &cs.all[i]
		isRival := !c.IsStep || (l.HasGuessedUnit() && l.Origin == RequestField)
		sharesUnit := l.Number == 0 || (l.Bare && l.Source != Written)
		switch {
		case !isRival || c.aside || bytes.Equal(c.Field, l.Field):
		case c.HasUnit() && c.In(time.Nanosecond) > factor*l.In(time.Nanosecond):
			return c
		case !c.HasUnit() && sharesUnit && c.Number > factor*l.Number && c.Number < ManyMilliseconds:
			return c
		}
	}
	return nil
}

// mayBeMilliseconds reports whether a search takes a bare number for the milliseconds of a request. Beside a step that
// has a unit, the number needs the name of a request, and must not be less than that step.
func (c *candidate) mayBeMilliseconds(line []byte, inRequest bool, step *candidate) bool {
	suggestsOtherUnit := c.lacksFraction() || nanosecondsMark(c.Field) != "" || isOfSlog(line)
	switch {
	case c.IsStep || suggestsOtherUnit || c.Number >= ManyMilliseconds:
		return false
	case step != nil:
		return c.name.ofRequest && c.Number >= step.In(time.Millisecond)
	}
	return inRequest || c.name.ofRequest
}

// findUnit looks for the unit of a bare number in its surroundings, and reports whether it has found one.
func (cs *candidates) findUnit(l *Latency, line []byte, nextWord time.Duration) bool {
	if l.Source != Assumed && !l.lacksFraction() {
		return false
	}
	if nextWord != 0 {
		l.Unit, l.Source, l.Bare, l.Spaced = nextWord, Written, false, true
		return true
	}

	unit, form := cmp.Or(cs.unitOfEqual(l), unitOfLogger(line, l.Number)), l.Form
	if mark := nanosecondsMark(l.Field); mark != "" && bytes.Contains(line, []byte(mark)) {
		unit, form = time.Nanosecond, InSeconds
	}
	if unit == 0 || l.isTimestamp(unit) {
		return false
	}
	l.Unit, l.Source, l.Form = unit, Known, form
	return true
}

// unitOfEqual returns the unit in which a bare number equals a field whose unit is written, or 0. A field for the whole
// work may have been rounded to milliseconds.
func (cs *candidates) unitOfEqual(l *Latency) time.Duration {
	for i := 0; l.Source == Assumed && l.Number > 0 && i < len(cs.all); i++ {
		c := &cs.all[i]
		if !c.HasUnit() {
			continue
		}
		if c.Bare && c.Number == l.Number {
			return c.Unit
		}
		length := c.In(time.Nanosecond)
		for unit := time.Nanosecond; unit <= time.Second && !c.IsStep; unit *= 1000 {
			if EqualsIn(l.Number, unit, length) {
				return unit
			}
		}
	}
	return 0
}

// EqualsIn reports whether a bare number, in some unit, is about the nanoseconds of another field.
func EqualsIn(number float64, unit time.Duration, nanos float64) bool {
	return math.Abs(number*float64(unit)-nanos) < min(float64(time.Millisecond), nanos/2)
}
