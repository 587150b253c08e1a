package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file has the notes on the names that stand outside of ordinary terms: in pipes, and around a subsearch.

// use is what a search does with a field. Each use gets the notes of those before it, too.
type use int

const (
	// usedAsTerm tests the field as a term does.
	usedAsTerm use = iota
	usesAllValues
	usesFirstValue
	usesNumber
)

// usesOf returns the fields of a part. taken are those whose values a subsearch takes.
func usesOf(p *part, taken []string) map[string]use {
	uses := map[string]use{}
	add := func(u use, fields ...string) {
		for _, field := range fields {
			uses[field] = max(uses[field], u)
		}
	}
	add(usesAllValues, taken...)
	add(usesFirstValue, p.pipes.GroupFields()...)
	add(usesNumber, p.pipes.Histogram)
	if !p.pipes.SortsByTime {
		add(usesNumber, p.pipes.SortBy)
	}
	for _, chosen := range p.pipes.Fields {
		if !chosen.Builtin && !p.pipes.IsTable() {
			add(usesAllValues, chosen.Name)
		}
	}
	nodes := p.terms()
	for i := range p.pipes.Columns {
		c := &p.pipes.Columns[i]
		nodes = append(nodes, c.If...)
		switch {
		case c.Func == searchexpr.Count:
			add(usedAsTerm, c.Field)
		case c.ReadsNumbers():
			add(usesNumber, c.Field)
		default:
			add(usesFirstValue, c.Field)
		}
	}
	for _, n := range nodes {
		for _, sub := range searchexpr.SubsearchesIn(n) {
			add(usedAsTerm, sub.Name.Typed)
		}
	}
	delete(uses, "")
	return uses
}

// checkFields looks at the newest lines that have each field of a part.
func (a *adviser) checkFields(p *part, taken []string) {
	terms := slices.Clip(a.search.Texts(a.search.Nodes))
	uses := usesOf(p, taken)
	for _, field := range slices.Sorted(maps.Keys(uses)) {
		name := searchexpr.NameOf(strings.TrimPrefix(field, "@"))
		lines := a.query(append(terms, searchexpr.Phrase(field)+":*")...)
		sample := a.newest(withField(lines, valueLabel, field, syntax.ToValues), sampleLines)
		if len(sample) == 0 && name.Kind == searchexpr.Field {
			a.noteMissing(field)
		}
		if uses[field] >= usesFirstValue && slices.ContainsFunc(sample, hasSeveralValues) {
			a.note("Some lines have several values for %q. Only the first value is used.", field)
		}

		if uses[field] > usedAsTerm && (name.Kind == searchexpr.Field || name.Kind == searchexpr.Severity) {
			a.checkOwnValues(terms, &name)
			a.checkWrappedValues(&name, sample)
		}

		switch {
		case name.Kind == searchexpr.Service && uses[field] > usedAsTerm && !changesEntries(lines):
			a.checkOwnServices(terms, field)
		case uses[field] == usesNumber:
			a.checkSpacedUnits(&name, sample)
			if name.IsDuration() {
				a.checkDurations(a.lookups, terms, true)
			}
		}
	}
}

// checkBareNames notes the name of a column that may be a grouping field without its by. The name of a field that the
// aggregate uses is no such sign, as in max(took) took.
func (a *adviser) checkBareNames(p *part) {
	terms := slices.Clip(a.search.Texts(a.search.Nodes))
	for i := range p.pipes.Columns {
		c := &p.pipes.Columns[i]
		if c.BareName == (searchexpr.Span{}) || aggregateUses(c, c.Name) {
			continue
		}
		look := a.lookups // The table is right without this note.
		if !look.finds(append(terms, searchexpr.Phrase(c.Name)+":*")...) {
			continue
		}
		name := a.text(c.BareName)
		a.note(`%s is read as the name of the column %s, but it is also a field. To group by it, write "by %[1]s".`,
			name, c.Text)
		if p.pipes.By == nil && i == len(p.pipes.Columns)-1 {
			a.suggest(c.BareName, "by "+name)
		}
	}
}

func aggregateUses(c *searchexpr.Column, field string) bool {
	for n := range searchexpr.Leaves(c.If...) {
		if n.Term != nil && labelOf(n.Term.Typed) == labelOf(field) {
			return true
		}
	}
	return c.Field != "" && labelOf(c.Field) == labelOf(field)
}

var foreignNames = map[string]string{"@timestamp": searchexpr.TimeName, "@message": searchexpr.MessageName}

func (a *adviser) noteMissing(field string) {
	a.note("None of these lines has the field %q.", field)
	if ours := foreignNames[field]; ours != "" {
		a.note("Did you mean %s?", ours)
	} else if near := Closest(field, a.names()); near != "" && near != field {
		a.note("Did you mean %q?", near)
	}
}

func hasSeveralValues(s engine.LogStream) bool {
	values, _ := searchexpr.CutQuoted(s.Labels.Get(valueLabel))
	return len(values) > 1
}

// checkSpacedUnits notes a unit that is not a part of its value, as in size=2 MB. To make it one would change the
// numbers of stored rules.
func (a *adviser) checkSpacedUnits(name *searchexpr.Name, sample engine.Streams) {
	var reader logline.Reader
	for _, entry := range (&serviceSample{streams: sample}).entries {
		line, number, unit := []byte(entry.Line), "", ""
		if name.IsDuration() && logline.FormatOf(line) == logline.Text {
			continue // There the unit is read.
		}
		reader.Values(line, name.Key, func(f *logline.Field) bool {
			number, unit = string(f.Value), string(logline.NextWord(line[f.To:]))
			return false
		})
		if q, ok := searchexpr.ParseQuantity(number); ok && q.Unit == searchexpr.Plain && logline.IsUnit(unit) {
			a.note("Some values of %s have a unit after a space, as in %q. Only the number is read, so values "+
				"with different units are not comparable.", searchexpr.Quote(name.Typed), number+" "+unit)
			return
		}
	}
}

// checkOwnServices notes the lines that name another service than their stream does. A term finds both, but a pipe
// takes the stream's.
func (a *adviser) checkOwnServices(terms []string, field string) {
	samples, _ := a.sampleServices(a.lookups, terms) // The table is right without this note.
	for _, spelled := range []string{"service", "service.name"} {
		if own := otherValue(samples, searchexpr.NameOf(spelled).Key, searchexpr.ServiceOf); own != "" {
			a.note("In a pipe, %s is the service of the stream. Some lines have their own %s, such as %q. "+
				"Write %[2]s_extracted to use that field.", field, spelled, truncate.Prefix(own, 40))
		}
	}
}

// checkOwnValues notes the lines whose field differs from the stream label of its name, which a pipe takes.
func (a *adviser) checkOwnValues(terms []string, name *searchexpr.Name) {
	look := a.lookups // The table is right without this note.
	if len(look.labelValues(name.Label)) == 0 {
		return
	}
	samples, _ := a.sampleServices(look, terms)
	if own := otherValue(samples, name.Key, func(s labels.Labels) string { return s.Get(name.Label) }); own != "" {
		a.note("In a pipe, %s is the label of the stream. Some lines have their own %[1]s, such as %q. "+
			"Write %[1]s_extracted to use that field.", name.Label, truncate.Prefix(own, 40))
	}
}

// checkWrappedValues notes the wrapped lines whose field differs from the wrapper's, which a pipe takes.
func (a *adviser) checkWrappedValues(name *searchexpr.Name, sample engine.Streams) {
	for stream, entry := range (&serviceSample{streams: sample}).entries {
		taken, _ := searchexpr.CutQuoted(stream.Get(valueLabel))
		if own := wrappedValue(storedLine(entry), name.Key); own != "" && !slices.Contains(taken, own) {
			a.note("In a pipe, %s is the field of the wrapper. Some lines have their own %[1]s, such as %q. "+
				"Write %[1]s_extracted to use that field.", name.Label, truncate.Prefix(own, 40))
			return
		}
	}
}

// otherValue returns a value of a key that differs from the value which its stream has, or "".
func otherValue(samples []serviceSample, key string, ofStream func(labels.Labels) string) string {
	var reader logline.Reader
	for i := range samples {
		for stream, entry := range samples[i].entries {
			own := entry.Metadata.Get(pipeline.LabelOf(stream, key))
			reader.Values([]byte(storedLine(entry)), key, func(f *logline.Field) bool {
				if own == "" && !f.Object && !f.Aside {
					own = string(f.Value)
				}
				return false
			})
			if label := ofStream(stream); own != "" && label != "" && own != label {
				return own
			}
		}
	}
	return ""
}
