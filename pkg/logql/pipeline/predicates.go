package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
)

// textPredicates are the texts that the leading line filters require in the stored line.
func (f *filterSet) textPredicates() []skipindex.Predicate {
	var out []skipindex.Predicate
	for _, m := range f.filters {
		first := len(out)
		for _, group := range m.RequiredGroups() {
			d := make(skipindex.Predicate, 0, len(group))
			for _, l := range group {
				d = append(d, skipindex.Text(l.Text, l.Fold))
			}
			if len(d) > 0 && !d.Blind() {
				out = append(out, d)
			}
		}
		if required := m.Required(); len(out) > first && required != nil {
			out[first].SetTextTest(&skipindex.TextTest{Holds: required.In})
		}
	}
	return out
}

// TextTest returns a test that rules out no entry of a stream that passes the pipeline. It is nil if no text is
// required.
func (p *Pipeline) TextTest(stream labels.Labels) *skipindex.TextTest {
	for _, m := range p.leading.filters {
		if required := m.Required(); required != nil {
			return &skipindex.TextTest{Holds: required.In}
		}
	}
	for i := range p.guards {
		if g := &p.guards[i]; g.test != nil && g.appliesTo(stream) {
			return g.test
		}
	}
	return nil
}

// RequiredTexts returns lists of texts. If an entry of a stream passes the pipeline, and its line and the values of its
// metadata are verbatim, then each list has a text that is part of one of them, but for the case of ASCII letters. An
// empty text requires nothing.
func (p *Pipeline) RequiredTexts(stream labels.Labels) (lists [][]string) {
	if p.searches != nil {
		for _, c := range p.narrow(stream).rest.clues() {
			lists = append(lists, c.required)
		}
	}
	for _, m := range p.leading.filters {
		for _, group := range m.RequiredGroups() {
			texts := make([]string, len(group))
			for i, l := range group {
				if !l.Fold {
					texts[i] = l.Text
				}
			}
			lists = append(lists, texts)
		}
	}
	for i := range p.guards {
		if g := &p.guards[i]; g.alternatives != nil && g.levels == nil && g.appliesTo(stream) {
			texts := make([]string, len(g.alternatives))
			for k, a := range g.alternatives {
				if runs := a.runs(false); len(runs) > 0 {
					texts[k] = runs[0].text
				}
			}
			lists = append(lists, texts)
		}
	}
	return lists
}

// Predicates returns what a block of a stream must hold if one of its entries is to pass the pipeline.
func (p *Pipeline) Predicates(stream labels.Labels) []skipindex.Predicate {
	out := p.Within(stream).texts
	for i := range p.guards {
		if g := &p.guards[i]; g.appliesTo(stream) {
			out = append(slices.Clip(out), p.orDetected(g, stream)...)
		}
	}
	return out
}

// Filters returns the zones of the Bloom filters that the predicates need; none if the pipeline has no predicates for
// any stream.
func (p *Pipeline) Filters() skipindex.Parts { return p.filters }

// filterParts returns the zones of the Bloom filters that predicates need.
func (p *Pipeline) filterParts() skipindex.Parts {
	parts := skipindex.Wanted(p.texts)
	for i := range p.guards {
		parts |= skipindex.Wanted(p.guards[i].predicates)
	}
	return parts
}
