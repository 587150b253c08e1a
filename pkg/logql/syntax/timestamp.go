package syntax

// TimestampLabel is the label whose unwrap yields the time of an entry, unless the entry has such a label.
const TimestampLabel = "__timestamp__"

// IsTimestamp reports whether an entry without the label has its time as its sample. u may be nil.
func (u *Unwrap) IsTimestamp() bool {
	return u != nil && u.Label == TimestampLabel && u.Conversion == ""
}

// UnwrapsTimestamp reports whether some range aggregation of an expression unwraps the times of entries.
func UnwrapsTimestamp(expr Expr) (found bool) {
	Walk(expr, func(e Expr) {
		if agg, ok := e.(*RangeAggregation); ok && agg.Unwrap.IsTimestamp() {
			found = true
		}
	})
	return found
}
