package syntax

import (
	"maps"
	"slices"
)

// The names of the range aggregations.
const (
	OpCountOverTime    = "count_over_time"
	OpRate             = "rate"
	OpRateCounter      = "rate_counter"
	OpBytesOverTime    = "bytes_over_time"
	OpBytesRate        = "bytes_rate"
	OpAbsentOverTime   = "absent_over_time"
	OpSumOverTime      = "sum_over_time"
	OpAvgOverTime      = "avg_over_time"
	OpMinOverTime      = "min_over_time"
	OpMaxOverTime      = "max_over_time"
	OpStddevOverTime   = "stddev_over_time"
	OpStdvarOverTime   = "stdvar_over_time"
	OpQuantileOverTime = "quantile_over_time"
	OpFirstOverTime    = "first_over_time"
	OpLastOverTime     = "last_over_time"

	OpApproxCountDistinct = "approx_count_distinct"
)

// RangeOp describes a range aggregation. Other packages decide by these properties, never by the name. Only the
// arithmetic is elsewhere: in the engine's rangeAccumulators and, independently, in the reference evaluator.
type RangeOp struct {
	// How the function is written.

	unwrap need
	// Grouping is set if by or without may follow the call.
	Grouping bool
	// Param is set if the first argument is a number.
	Param bool
	// Field is set if the first argument names a label. The samples are the hashes of that label's values.
	Field bool

	// What the function means.

	// LineLength is set if the sample of an entry is the length of its line, instead of 1 or an unwrapped label.
	LineLength bool
	// PerSecond is set if the accumulated value is divided by the seconds of the range.
	PerSecond bool
	// Absence is set if the result is one series, which has a value where no series has a sample.
	Absence bool

	// Which shortcuts keep the result. A zero value allows none, so an omission here only costs time.

	OneSample OneSample
	// IgnoresTimes is set if neither the timestamps nor the order of a window's samples matter.
	IgnoresTimes bool
	Parts        Parts
	// Pushdown is set if a vector aggregation around the function may be computed in the scan, or for each shard. Each
	// series must then follow from its own samples alone, and its accumulator must share no state with others.
	Pushdown bool
}

// OneSample says what a series yields for a window in which it has a single sample.
type OneSample uint8

const (
	// MayYieldNothing promises nothing: the function may need several samples, or certain ones.
	MayYieldNothing OneSample = iota
	// YieldsValue promises a value for each window with at least one sample.
	YieldsValue
	// YieldsSample also promises that a single sample is that value, before the division of PerSecond.
	YieldsSample
)

// Parts says how the value of a series follows from parts of its samples, such as shards or slices of the window.
type Parts uint8

const (
	// PartsNone means that the samples must be aggregated in one place.
	PartsNone Parts = iota
	// PartsSum adds up the samples of all parts.
	PartsSum
	// PartsMin takes the least of the parts' minima.
	PartsMin
	// PartsMax takes the greatest of the parts' maxima.
	PartsMax
	// PartsAverage divides the sums of the parts by their counts.
	PartsAverage
	// PartsQuantile collects the samples of the parts, and takes their quantile.
	PartsQuantile
)

// rangeOps are the range aggregations by name.
var rangeOps = map[string]RangeOp{
	OpCountOverTime: {
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsSum,
		Pushdown:     true,
	},
	OpRate: {
		unwrap:       optional,
		PerSecond:    true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsSum,
		Pushdown:     true,
	},
	OpRateCounter: {
		unwrap:   required,
		Pushdown: true,
	},
	OpBytesOverTime: {
		LineLength:   true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsSum,
		Pushdown:     true,
	},
	OpBytesRate: {
		LineLength:   true,
		PerSecond:    true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsSum,
		Pushdown:     true,
	},
	OpAbsentOverTime: {
		unwrap:       optional,
		Absence:      true,
		IgnoresTimes: true,
	},
	OpSumOverTime: {
		unwrap:       required,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsSum,
		Pushdown:     true,
	},
	OpAvgOverTime: {
		unwrap:       required,
		Grouping:     true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsAverage,
		Pushdown:     true,
	},
	OpMinOverTime: {
		unwrap:       required,
		Grouping:     true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsMin,
		Pushdown:     true,
	},
	OpMaxOverTime: {
		unwrap:       required,
		Grouping:     true,
		OneSample:    YieldsSample,
		IgnoresTimes: true,
		Parts:        PartsMax,
		Pushdown:     true,
	},
	OpStddevOverTime: {
		unwrap:       required,
		Grouping:     true,
		OneSample:    YieldsValue,
		IgnoresTimes: true,
		Pushdown:     true,
	},
	OpStdvarOverTime: {
		unwrap:       required,
		Grouping:     true,
		OneSample:    YieldsValue,
		IgnoresTimes: true,
		Pushdown:     true,
	},
	OpQuantileOverTime: {
		unwrap:       required,
		Grouping:     true,
		Param:        true,
		OneSample:    YieldsValue, // A quantile outside [0, 1] is infinite.
		IgnoresTimes: true,
		Parts:        PartsQuantile,
		Pushdown:     true,
	},
	OpFirstOverTime: {
		unwrap:    required,
		Grouping:  true,
		OneSample: YieldsSample,
		Pushdown:  true,
	},
	OpLastOverTime: {
		unwrap:    required,
		Grouping:  true,
		OneSample: YieldsSample,
		Pushdown:  true,
	},
	OpApproxCountDistinct: {
		Grouping:     true,
		Field:        true,
		OneSample:    YieldsValue,
		IgnoresTimes: true,
	},
}

// RangeOpNames returns the sorted names of all range aggregations.
func RangeOpNames() []string { return slices.Sorted(maps.Keys(rangeOps)) }

// RangeOpOf returns the properties of a range aggregation, or the zero value for another name.
func RangeOpOf(name string) RangeOp { return rangeOps[name] }

// Properties returns the properties of the aggregation's function.
func (a *RangeAggregation) Properties() RangeOp { return rangeOps[a.Op] }

// AllowsUnwrap reports whether the function may be written with unwrap.
func (op RangeOp) AllowsUnwrap() bool { return op.unwrap != forbidden }

// NeedsUnwrap reports whether the function must be written with unwrap.
func (op RangeOp) NeedsUnwrap() bool { return op.unwrap == required }

// SumsLines reports whether the function, written without unwrap, adds up lines or their bytes.
func (op RangeOp) SumsLines() bool { return op.Parts == PartsSum && !op.NeedsUnwrap() }

// KeepsSeries reports whether each series with a sample in a window has a value for that window.
func (op RangeOp) KeepsSeries() bool { return op.OneSample != MayYieldNothing }

// MergedBy returns the vector aggregation whose result over the function does not depend on how the samples of a group
// are spread over series, as with a maximum of maxima. It returns "" if there is none.
func (op RangeOp) MergedBy() string {
	switch op.Parts {
	case PartsSum:
		return OpSum
	case PartsMin:
		return OpMin
	case PartsMax:
		return OpMax
	}
	return ""
}
