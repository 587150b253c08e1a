package fsck

import (
	"math"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// Days bounds the work: numbers of days since 1970, both inclusive.
type Days struct{ From, Through int64 }

var (
	// AllDays has no bounds.
	AllDays = Days{math.MinInt64, math.MaxInt64}
	// NoDays is empty, until With extends it.
	NoDays = Days{math.MaxInt64, math.MinInt64}
)

// Contains reports whether a day is within the bounds.
func (d Days) Contains(day int64) bool { return d.From <= day && day <= d.Through }

// Touch reports whether a chunk is indexed in one of the days.
func (d Days) Touch(c model.ChunkRef) bool {
	return schema.Day(c.From) <= d.Through && schema.Day(c.Through) >= d.From
}

// With returns the bounds, extended by the days of a chunk.
func (d Days) With(c model.ChunkRef) Days {
	return Days{min(d.From, schema.Day(c.From)), max(d.Through, schema.Day(c.Through))}
}

// Date formats the number of a day as a date.
func Date(day int64) string {
	return time.UnixMilli(day * schema.MillisPerDay).UTC().Format(time.DateOnly)
}
