package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// A line may have dozens of pairs of metadata, of which a query names one or two. This file says which pairs need not
// be read. column_shape.go argues why only the names of WantsMetadata matter.

// MetadataReader returns a reader of the metadata that can matter to the results of the pipeline.
func (p *Pipeline) MetadataReader() chunk.MetadataReader {
	// A level that is not stored may be detected in any pair.
	if !p.knowsItsLabels() || p.detects {
		return chunk.MetadataReader{}
	}
	return chunk.MetadataReader{Want: p.WantsMetadata}
}

// MetadataFilter drops entries of a log query by the label filters that precede all its parsers, and reads only the
// pairs that these filters name. The results of a log query have all pairs, so the pipeline itself would read them all.
// It is not safe for concurrent use.
type MetadataFilter struct {
	// filters is a count over these label filters.
	filters *Pipeline
	reader  chunk.MetadataReader
	streams SharedStreams
	// pairs are those of the last entry, and before those of the entry before it.
	pairs  []model.Pair
	before []model.Pair
}

// NewMetadataFilter returns nil if the pipeline does not begin with label filters, apart from line filters.
func (p *Pipeline) NewMetadataFilter() *MetadataFilter {
	stages := skipStages(p.written, syntax.IsLineFilter)
	stages = stages[:len(stages)-len(skipStages(stages, syntax.IsLabelFilter))]
	if len(stages) == 0 {
		return nil
	}
	count := &syntax.RangeAggregation{Op: syntax.OpCountOverTime, Query: &syntax.LogQuery{Stages: stages}}
	filters, err := BuildSample(count, &syntax.Grouping{})
	if err != nil {
		return nil // The pipeline was compiled of the same stages.
	}
	if p.levels != nil {
		filters = filters.WithLevels(*p.levels)
	}
	return &MetadataFilter{filters: filters, reader: filters.MetadataReader()}
}

// fewPairs is the number of pairs up to which the pipeline itself drops an entry as fast as a MetadataFilter.
const fewPairs = 3

var byMetadataFilter = shortcut.New("block: filtered by some of its metadata")

// ForBatch returns the test whether the pipeline may keep an entry of a decoded batch of a stream. It returns nil if
// the test would save nothing, as far as the first entry shows. f may be nil.
func (f *MetadataFilter) ForBatch(cpu *cpupool.Slot, stream labels.Labels, b *chunk.Batch) func(entry int) bool {
	if f == nil || f.reader.Want == nil || b.PairCount(0) <= fewPairs {
		return nil
	}
	byMetadataFilter.Taken(1)
	s := f.streams.For(f.filters, stream, f.filters.ForStream).WithSlot(cpu)
	// The lines of a request follow each other, and label filters read neither line nor time. The rule for levels does.
	known, kept := false, false
	return func(i int) bool {
		f.pairs, f.before = f.reader.Read(b, i, f.before[:0]), f.pairs
		if !known || !slices.Equal(f.pairs, f.before) {
			known, kept = f.filters.levels == nil, s.Keeps(b.Ts[i], b.Line(i), f.pairs)
		}
		return kept
	}
}
