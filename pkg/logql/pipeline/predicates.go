package pipeline

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/syntax"
)

// namedPredicate is a predicate on the metadata of an entry whose stream does not have the label.
type namedPredicate struct {
	name      string
	predicate skipindex.Predicate
}

// textPredicates are the texts that the leading line filters require in the stored line.
func (f *filterSet) textPredicates() []skipindex.Predicate {
	var out []skipindex.Predicate
	for _, m := range f.filters {
		if m.negate {
			continue
		}
		for _, group := range m.groups {
			d := make(skipindex.Predicate, 0, len(group))
			for _, l := range group {
				d = append(d, skipindex.Text(l.text, l.fold))
			}
			if len(d) > 0 && !d.Blind() {
				out = append(out, d)
			}
		}
	}
	return out
}

// pairPredicates are those of the label filters before any stage that could make labels of something else than
// metadata. Stages that only drop labels change nothing: a filter that requires a value finds none then.
func pairPredicates(stages []syntax.Stage) (out []namedPredicate) {
	for _, st := range stages {
		switch st := st.(type) {
		case *syntax.LineFilter, *syntax.Drop, *syntax.Keep:
		case *syntax.LabelFilterStage:
			out = appendPairPredicates(out, st.Filter)
		default:
			return out
		}
	}
	return out
}

func appendPairPredicates(out []namedPredicate, f syntax.LabelFilter) []namedPredicate {
	switch f := f.(type) {
	case *syntax.AndFilter:
		return appendPairPredicates(appendPairPredicates(out, f.Left), f.Right)
	case *syntax.StringFilter:
		m := f.Matcher
		if strings.HasPrefix(m.Name, "__") || strings.HasSuffix(m.Name, extractedSuffix) {
			return out
		}
		values := []string{m.Value}
		switch m.Type {
		case labels.MatchEqual:
		case labels.MatchRegexp:
			values = m.SetMatches()
		default:
			return out
		}
		if len(values) == 0 || slices.Contains(values, "") {
			return out
		}
		d := namedPredicate{name: m.Name}
		for _, v := range values {
			d.predicate = append(d.predicate, skipindex.Pair(m.Name, v))
		}
		return append(out, d)
	}
	return out
}

// Predicates returns what a block of a stream must hold if one of its entries is to pass the pipeline.
func (p *Pipeline) Predicates(stream labels.Labels) []skipindex.Predicate {
	out := p.texts
	for _, d := range p.pairs {
		if !stream.Has(d.name) {
			out = append(out[:len(out):len(out)], d.predicate)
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
	for _, d := range p.pairs {
		parts |= skipindex.Wanted([]skipindex.Predicate{d.predicate})
	}
	return parts
}
