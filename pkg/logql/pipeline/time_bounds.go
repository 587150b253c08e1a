package pipeline

import (
	"slices"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/syntax"
)

// Seconds returns a timestamp as the value of unwrap __timestamp__. A later timestamp never has a smaller value.
func Seconds(ts int64) float64 { return float64(ts/1e9) + float64(ts%1e9)/1e9 }

// SamplesTimes reports whether the pipeline unwraps timestamps and reads nothing of a line. Entries of one stream with
// equal metadata then have the same result, but for the sample.
func (p *Pipeline) SamplesTimes() bool {
	return p.unwrap != nil && p.unwrap.timestamp && !p.detects && len(skipStages(p.written, syntax.SelectsLabels)) == 0
}

// UniformMetadata is MetadataColumns for a block whose entries all have the same metadata, as far as it matters to the
// pipeline. ok is false for other blocks.
func (p *Pipeline) UniformMetadata(columns []column.Column, b *skipindex.Block) (_ []column.Column, ok bool) {
	columns, ok = p.MetadataColumns(columns, b)
	varies := func(c column.Column) bool { return slices.Min(c.Index) != slices.Max(c.Index) }
	return columns, ok && b.Entries > 0 && !slices.ContainsFunc(columns, varies)
}
