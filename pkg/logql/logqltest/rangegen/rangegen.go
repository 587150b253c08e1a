package rangegen

import (
	"math/rand/v2"
	"slices"

	"logstore/pkg/logql/syntax"
)

// The names of the functions, by the way in which they can be called.
var (
	// Unwrapped functions accept unwrap.
	Unwrapped = names(syntax.RangeOp.AllowsUnwrap)
	// OfLines functions need no unwrap.
	OfLines = names(func(op syntax.RangeOp) bool { return !op.NeedsUnwrap() })
	// Sums add up lines or bytes, which the statistics of blocks can answer.
	Sums = names(syntax.RangeOp.SumsLines)
	// Grouped functions accept unwrap and a grouping.
	Grouped = names(func(op syntax.RangeOp) bool { return op.AllowsUnwrap() && op.Grouping })
)

func names(keep func(syntax.RangeOp) bool) []string {
	return slices.DeleteFunc(syntax.RangeOpNames(), func(name string) bool { return !keep(syntax.RangeOpOf(name)) })
}

// Open draws one of the functions, and returns its call up to the selector, such as "quantile_over_time(0.9, ". A
// function that takes a field gets n.
func Open(r *rand.Rand, functions ...string) string {
	name := functions[r.IntN(len(functions))]
	switch op := syntax.RangeOpOf(name); {
	case op.Param:
		return name + "(" + []string{"0.5", "0.9", "0", "1"}[r.IntN(4)] + ", "
	case op.Field:
		return name + "(n, "
	}
	return name + "("
}
