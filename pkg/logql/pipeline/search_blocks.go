package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// BlockFilter rules out the streams and blocks that cannot match the searches of a query, without reading a line. It is
// immutable and safe for concurrent use.
type BlockFilter struct{ columns *Columnar }

// NewBlockFilter returns nil if none of the stages is a search over the stored line.
func NewBlockFilter(stages []syntax.Stage) (*BlockFilter, error) {
	query := &syntax.LogQuery{}
	for _, st := range stages {
		if syntax.WritesLine(st) {
			break
		}
		if _, ok := st.(*syntax.Search); ok {
			query.Stages = append(query.Stages, st)
		}
	}

	p, err := BuildSample(&syntax.RangeAggregation{Op: syntax.OpCountOverTime, Query: query}, &syntax.Grouping{})
	if err != nil {
		return nil, err
	}
	if columns := p.Columnar(); columns != nil {
		return &BlockFilter{columns}, nil
	}
	return nil, nil
}

// Parts returns the parts of a skip index that MayMatch uses.
func (f *BlockFilter) Parts() skipindex.Parts {
	parts := f.columns.from.Filters() | skipindex.Columns
	for i := range f.columns.Columns {
		parts |= f.columns.Columns[i].Parts()
	}
	return parts
}

// Labels returns whether the labels of a stream decide the searches alone, and if so, whether its entries match.
func (f *BlockFilter) Labels(stream labels.Labels) (matches, decided bool) {
	verdict := f.columns.from.narrow(stream).verdict
	return verdict == yes, verdict != maybe
}

// MayMatch reports whether some entry of a block may match. The result is wrong once the slot's query has ended.
func (f *BlockFilter) MayMatch(cpu *cpupool.Slot, stream labels.Labels, b *skipindex.Block) bool {
	c := f.columns
	return b.MayContain(c.from.Predicates(stream)) && !c.RulesOut(stream, b) && !c.Refutes(cpu, stream, b)
}

// maxAsked bounds the questions that Refutes asks of the entries of a block, since it may run without a slot.
const maxAsked = 1 << 17

// Refutes reports whether the columns in the skip index of a block show that no entry matches the searches. It is for
// blocks that lack some of the columns: a question without a column stays open, and the other terms may still decide.
// In `service:web timeout` the column of the field rules out the other services, although the word has no column.
//
// The result is wrong once the slot's query has ended.
func (c *Columnar) Refutes(cpu *cpupool.Slot, stream labels.Labels, b *skipindex.Block) bool {
	if c.from.searches == nil || c.from.levelsFromLines {
		return false
	}
	n := c.from.narrow(stream)
	if !slices.ContainsFunc(n.questions, func(q question) bool { return q.kind != hasWords }) {
		return n.verdict == no // Bloom filters have said all that is known about words.
	}

	metadata, complete := b.Columns(nil, func(name string) bool { return c.from.searchReadsMetadata(b, name) })
	if !complete && b.MetaBytes > 0 && n.rest.mayReadMetadata(b) {
		return false
	}

	s := &Stream{stream: stream}
	s.cpu = cpu
	s.columns = make([]ColumnValue, len(c.Columns))
	answers := make([]column.Column, len(c.Columns))
	for i := range c.Columns {
		a := c.Columns[i].answer
		if a == nil || !slices.Contains(n.questions, a.question) {
			continue
		}
		data, ok := c.Stored(i, b)
		switch {
		case data != nil && !answers[i].Decode(data, b.Entries):
			return false
		case !ok && a.kind != outlineOfLine: // An empty outline is open by itself.
			s.columns[i] = ColumnValue{Text: unread, Present: true}
		}
	}

	e := &entryReader{s: s, columns: c}
	asked := 0
	for entry := range distinctEntries(slices.Concat(answers, metadata), b.Entries) {
		if asked += len(n.questions); asked > maxAsked {
			return false
		}
		for i := range answers {
			if answers[i].Index != nil {
				s.columns[i] = valueAt(&answers[i], entry)
			}
		}
		s.meta = s.meta[:0]
		for i := range metadata {
			if v := valueAt(&metadata[i], entry); v.Present {
				s.meta = append(s.meta, model.Pair{Name: metadata[i].Name, Value: v.Text})
			}
		}
		if e.holds(n.rest) != no {
			return false
		}
	}
	return true
}

// mayReadMetadata reports whether the Bloom filter of a block may have metadata that a term looks up. Small blocks have
// no room for the names of their metadata, so only the filter can tell.
func (c *clause) mayReadMetadata(b *skipindex.Block) bool {
	return slices.ContainsFunc(c.leaves(nil), func(leaf *clause) bool {
		return leaf.term != nil && b.MayContain([]skipindex.Predicate{leaf.term.inMetadata()})
	})
}

// inMetadata returns the predicate for the metadata that the term looks up. Levels and requests have many names.
func (t *term) inMetadata() skipindex.Predicate {
	if t.aboutLevel() || t.part != logline.NoPart {
		return skipindex.Predicate{{}}
	}
	var probes skipindex.Predicate
	for _, name := range t.metadataNames() {
		probes = append(probes, skipindex.MetadataName(name))
	}
	return probes
}

func valueAt(c *column.Column, entry int) ColumnValue {
	if number := c.Index[entry]; number > 0 {
		return ColumnValue{Text: c.Values[number-1], Present: true}
	}
	return ColumnValue{}
}

// distinctEntries yields at least one entry for each combination of values that some columns have.
func distinctEntries(columns []column.Column, entries int) func(yield func(int) bool) {
	const remembered = 1 << 12
	columns = slices.DeleteFunc(columns, func(c column.Column) bool { return c.Index == nil })
	combinations := 1
	for i := range columns {
		combinations = min(combinations*(len(columns[i].Values)+1), remembered+1)
	}

	return func(yield func(int) bool) {
		var seen [remembered]bool
		for entry := range entries {
			if combinations <= remembered {
				key := 0
				for i := range columns {
					key = key*(len(columns[i].Values)+1) + int(columns[i].Index[entry])
				}
				if seen[key] {
					continue
				}
				seen[key] = true
			}
			if !yield(entry) {
				return
			}
		}
	}
}
