package blockplan

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/logql/pipeline"
)

// Detail is what a query wants to know of the entries.
type Detail uint8

const (
	// Entries are wanted by a log query. It drops duplicates itself, so its blocks are never merged.
	Entries Detail = iota
	// Samples are wanted by a range aggregation, bucket by bucket.
	Samples
	// Sizes are wanted by a volume: the number and the bytes of the entries in each bucket.
	Sizes
	// Fields are wanted by a catalogue: the names and kinds of fields and metadata.
	Fields
)

// Needs describes a query to a Planner. Its functions are called concurrently.
type Needs struct {
	Detail Detail
	// Pins hold the skip indexes of the plans, which are valid until the pins are released. Without them, the planner
	// gets copies.
	Pins *mapped.Pins
	// First and Last bound the wanted entries, both inclusive.
	First int64
	Last  int64
	// Wants, if it is set, can refuse a block within these bounds. It gets the number of the block in its chunk.
	Wants func(stream labels.Labels, number int, first, last int64) bool
	// Pipeline has the stages of the query. Sizes and Fields have none.
	Pipeline *pipeline.Pipeline
	// Columns finds the columns that replace the lines in the pipeline. It is nil if there can be none.
	Columns *ColumnSource
	// Bucket returns the bucket of a timestamp, for Samples and Sizes. Later timestamps never have a lower one.
	Bucket func(ts int64) int

	// The fields below are for Samples.

	// Bounds are the bounds of the buckets.
	Bounds []int64
	// Additive is set if the samples count entries or their bytes.
	Additive bool
	// Extreme is set if only the least or the greatest sample matters.
	Extreme bool
	// TimeBound is set if, besides, the samples are timestamps and no stage reads a line. It returns the bound that
	// stands for all entries from first to last. ok is false if several buckets may want some of them.
	TimeBound func(first, last int64) (ts int64, ok bool)
	// ExactTimes is set if a sample needs its timestamp, and not just its bucket.
	ExactTimes bool
	// OneSeries reports whether all entries of a stream belong to one series, with or without metadata.
	OneSeries func(stream labels.Labels, metadata bool) bool
}
