package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
)

// Summary stands for all entries of a block, if these differ only in a folded column whose filters accept each value.
// The pipeline then gives one result for all entries with a value, but for the sample, and drops the other entries. So
// their number, and the least and the greatest sample, follow from the bounds of the field.
type Summary struct {
	// Column is the folded column. All other columns have no value.
	Column int
	// Value is one of its values. It is valid as long as the block is referenced.
	Value string
	// Entries is the number of entries with a value.
	Entries int
	// Least and Greatest are set if the column is unwrapped.
	Least    float64
	Greatest float64
}

// MaySummarize reports whether Summarize may succeed for some block of a stream.
func (c *Columnar) MaySummarize(stream labels.Labels) bool {
	k, ok := c.summarized(stream)
	return ok && (c.from.unwrap == nil || k == c.Unwrapped)
}

// summarized returns the only column that a stream needs, apart from the problems of its parser.
func (c *Columnar) summarized(stream labels.Labels) (column int, ok bool) {
	if len(c.sources) != 1 || c.from.levels != nil || c.from.searches != nil {
		return 0, false
	}
	needed := 0
	for i := range c.Columns {
		if c.Columns[i].kind != problemColumn && c.Needs(i, stream) {
			column = i
			needed++
		}
	}
	spec := &c.Columns[column]
	dropsMissing := len(spec.tests) > 0 || column == c.Unwrapped
	byBounds := !slices.ContainsFunc(spec.tests, func(t trial) bool { return t.number == nil && !t.anyValue })
	return column, needed == 1 && spec.folded && spec.stored != nil && dropsMissing && byBounds
}

// Summarize returns the summary of a block of a stream for which MaySummarize holds. It reads BoundsParts.
func (c *Columnar) Summarize(stream labels.Labels, b *skipindex.Block) (s Summary, ok bool) {
	k, _ := c.summarized(stream)
	spec := &c.Columns[k]
	bounds, _ := spec.stored.bounds(b)
	if bounds.Readings == 0 || b.MayHaveMetadata(c.from.WantsMetadata, nil) || !c.Covers(stream, b) {
		return s, false
	}
	for _, t := range spec.tests {
		if t.anyValue {
			continue
		}
		r, ok := rangeOf(&bounds, t.number.Conversion)
		if all, _ := r.judge(t.number); !ok || !all {
			return s, false
		}
	}

	s = Summary{Column: k, Value: bounds.Least, Entries: b.Entries - bounds.Missing}
	if k != c.Unwrapped {
		return s, true
	}
	r, ok := rangeOf(&bounds, c.from.unwrap.conversion)
	s.Least, s.Greatest = r.least, r.greatest
	return s, ok
}
