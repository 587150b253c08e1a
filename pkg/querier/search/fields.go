package search

import (
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/format/skipindex"
)

// interpret returns the node that a term stands for. A term with an unknown name is text if that text occurs, since
// colons and equals signs also stand in messages.
func (t *translator) interpret(n *node) *node {
	f := n.field
	if f == nil || f.text == "" || levelOf(f) != nil {
		return n
	}
	if p := t.placesOf(f); p.found() {
		return n
	}
	words := []string{regexp.QuoteMeta(f.text)}
	if !f.literal {
		words[0] = wordPattern(f.text)
	}
	if f.problem == nil && (f.negated || !t.occurs(words)) {
		return n
	}
	if f.problem != nil || !t.catalogue(t.selector()).Partial {
		t.noteUnknownName(f, "so "+typeable(f.text)+" is searched for as text")
		return &node{not: n.not != f.negated, words: words}
	}
	asField := *f
	asField.text = ""
	return &node{not: n.not, op: or, children: []*node{{field: &asField}, {words: words}}}
}

func (t *translator) noteUnknownName(f *field, consequence string) {
	t.note("No line of this time range has a field %s, %s.", typeable(f.name), consequence)
	names := slices.Concat([]string{service, "level"}, t.labels)
	for _, c := range t.catalogue(t.selector()).Fields {
		if c.Path != nil {
			c.Name = strings.Join(c.Path, ".")
		}
		names = append(names, c.Name)
	}
	if near := nearest(keyOf(f.name), names); near != "" && near != f.name {
		t.suggest(f.nameFrom, f.nameTo, typeable(near))
	}
}

// fieldFilter returns the filter for the entries that have a matching value in one of the places of a name.
func (t *translator) fieldFilter(f *field, not, alone bool) filter {
	if f.problem != nil {
		t.fail(f.problem)
		return filter{}
	}
	if level := levelOf(f); level != nil {
		return t.levelFilter(f, level, not)
	}
	p := t.placesOf(f)
	if partial := t.catalogue(t.selector()).Partial; partial {
		p.widen(keyOf(f.name), true)
	} else if !p.found() {
		t.noteUnknownName(f, "so none of them has this value")
		p.widen(keyOf(f.name), false)
	}
	t.stages.parse(&p)
	if f.bounds != nil {
		return t.numberFilter(f, f.bounds, &p, not, alone)
	}
	if q, isNumber := parseQuantity(f.value); f.pattern == "" && !f.literal && p.list == "" {
		switch {
		case isNumber && (p.kind == skipindex.Duration || p.kind == skipindex.ByteSize):
			return t.numberFilter(f, []bound{{op: "==", quantity: q}}, &p, not, alone) // 500ms equals 0.5s
		case (!isNumber || q.unit != plain) && (p.kind == skipindex.Int || p.kind == skipindex.Float):
			t.note("The values of %s are numbers, so none of them equals %s.", typeable(f.name), typeable(f.value))
		}
	}
	t.stages.extract(&p)
	var parts []filter
	for _, label := range append([]string{p.label}, p.others...) {
		parts = append(parts, textFilter(label, f, not))
	}
	return join(or, not, parts...)
}

func textFilter(label string, f *field, not bool) filter {
	if f.pattern != "" {
		return matches(label, f.pattern, not)
	}
	return equals(label, f.value, not)
}
