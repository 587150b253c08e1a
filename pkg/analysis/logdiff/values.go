package logdiff

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// fewValues is the number of values up to which a field is an enumeration, in which any new value is remarkable.
	fewValues = 10
	// categories is the number of values up to which numbers are also compared as names.
	categories = 40
)

// valueRows returns a row for each field of a service whose values changed, unless other rows explain the change.
func (t *table) valueRows(s *service) []*Row {
	if s.total.other == 0 {
		return nil
	}
	var fields [][]*Row
	for _, f := range s.order {
		measured := f.isNumeric() && !isCode(f.name) && (len(f.values) > categories || t.fieldRow(s, f) != nil)
		if f.many || measured || f.isProcessID() {
			continue
		}
		if list := t.changedValues(s, f); len(list) > 0 {
			t.explainRetries(s, f)
			fields = append(fields, list)
		}
	}
	// Of fields that say the same, the one with the strongest evidence gets the row. A level says least.
	slices.SortStableFunc(fields, func(a, b []*Row) int {
		return cmp.Or(cmp.Compare(rank(isLevel(a[0].Name)), rank(isLevel(b[0].Name))), compareValues(a[0], b[0]))
	})
	var out []*Row
	for _, list := range fields {
		list = slices.DeleteFunc(list, func(r *Row) bool { return !r.notice && t.isExplained(r) })
		for i, r := range list {
			if t.explain(r); i > 0 {
				list[0].fold(r)
			}
			if r.isAlarm() {
				s.alarms = append(s.alarms, r)
			}
		}
		out = append(out, list[:min(1, len(list))]...)
	}
	return out
}

func (f *field) isProcessID() bool { return f.isNumeric() && f.unit == "" && namesProcess(f.name) }

// compareValues orders the rows of values: errors, new values, rises, and then by evidence.
func compareValues(a, b *Row) int {
	priority := func(r *Row) int { return 4*rank(r.wrong && !r.hasFallen()) + 2*rank(r.isNew()) + rank(!r.hasFallen()) }
	return cmp.Or(cmp.Compare(priority(b), priority(a)), cmp.Compare(b.score, a.score))
}

// changedValues returns a row for each value of a field that changed, the most telling first.
func (t *table) changedValues(s *service, f *field) []*Row {
	counts := make([]tally, len(f.values))
	var all tally
	var known novelty
	for i, v := range f.values {
		counts[i] = t.tally(v.lines)
		all.include(&counts[i])
		known.add(t, &counts[i])
	}
	if len(f.values) == 1 || all.other == 0 || all.now == 0 {
		all = s.total // The question is how many lines have the field.
	}
	usual := known.usual(t)
	enumeration := known.settled() && known.kinds <= fewValues && known.singles == 0 && usual == 0 &&
		(!f.isNumeric() || isCode(f.name) || known.kinds == 1) &&
		(2*all.other > s.total.other || known.lines >= 100*float64(known.kinds))
	var list []*Row
	for i, v := range f.values {
		c := &counts[i]
		if c.other > 0 && isLevel(f.name) && !isWrong(t.levelOf(v.lines)) {
			continue // The share of an ordinary level follows from the patterns.
		}
		if (c.now == 0 || c.other == 0) && f.isReplaced(v, counts, c.now == 0) {
			continue
		}
		if c.other > 0 {
			// Where values come and go, as the names of short-lived pods do, the end of one is no news.
			verdict, changed := t.judge(c, &all, known.lenient() && !s.repertoire.hasTail())
			if changed && (usual == 0 || c.other > usual || c.now > c.other) {
				list = append(list, verdict.applyTo(t.valueRow(s, v, c)))
			}
			continue
		}
		version := isVersion(f.name) && known.kinds > 0 && usual == 0 &&
			(known.kinds == 1 || known.singles == 0 && known.kinds <= fewValues)
		frequent := t.shift(c, &all, false) > 0 && c.now > usual
		if version || frequent || enumeration && (c.weight() == 1 || c.read >= minLines) {
			r := t.valueRow(s, v, c)
			r.Change, r.score, r.notice = changeNew, t.shareEvidence(c, &all, false), version
			list = append(list, r)
		}
	}
	slices.SortStableFunc(list, compareValues)
	return list
}

// isReplaced reports whether a value that is new, or gone, merely took turns with another one. That holds for each new
// identifier, for an identifier that is gone while a new one came, and for an amount that is nearly as before.
func (f *field) isReplaced(v *feature, counts []tally, gone bool) bool {
	if isCode(f.name) {
		return false
	}
	if isIdentifier(f.name) || looksGenerated(v.value) && f.unit == "" {
		return !gone || slices.ContainsFunc(counts, func(c tally) bool { return c.other == 0 })
	}
	amount, _, ok := parseNumber(v.value)
	for i := 0; ok && i < len(counts); i++ {
		near, _, isNumber := parseNumber(f.values[i].value)
		opposite := gone && counts[i].now > 0 || !gone && counts[i].other > 0
		if isNumber && opposite && !differBy(amount, near, fieldFactor) {
			return true
		}
	}
	return false
}

// looksGenerated reports whether a value has a word with four digits, or a word in which letters and digits
// alternate, as UUIDs, hashes and serial numbers have.
func looksGenerated(value string) bool {
	digits, turns := 0, 0
	for i := range len(value) {
		switch c := value[i]; {
		case !isDigit(c) && !isLetter(c):
			digits, turns = 0, 0
			continue
		case i > 0 && (isDigit(c) && isLetter(value[i-1]) || isLetter(c) && isDigit(value[i-1])):
			turns++
		}
		if digits += rank(isDigit(value[i])); digits == 4 || turns == 3 {
			return true
		}
	}
	return false
}

// valueRow returns the row of a value whose lines c counts.
func (t *table) valueRow(s *service, v *feature, c *tally) *Row {
	r := t.row(s, v.lines, c)
	r.Kind, r.Name, r.Value, r.LogQL = kindValue, v.field.name, v.value, t.valueQuery(s, v)
	r.Level = t.levelOf(v.lines)
	serverError := strings.Contains(r.Name, "status") && len(v.value) == 3 && v.value[0] == '5'
	r.wrong = serverError || isWrong(r.Level)
	return r
}

// levelOf returns the level that most of some lines have, or "".
func (t *table) levelOf(lines []int32) string {
	counts := map[string]int64{}
	var all int64
	for _, i := range lines {
		counts[t.lines[i].level] += t.lines[i].weight
		all += t.lines[i].weight
	}
	for level, n := range counts {
		if 2*n > all {
			return level
		}
	}
	return ""
}
