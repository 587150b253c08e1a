package syntax

import (
	"maps"
	"math"
	"slices"
	"time"
)

// The names of the functions that have no Function.Value. The engine knows each of them by its name.
const (
	FnAbsent    = "absent"
	FnLabelJoin = "label_join"
	FnScalar    = "scalar"
	FnTime      = "time"
	FnVector    = "vector"
)

// Call is a function of PromQL on vectors and scalars.
type Call struct {
	// Func is one of the names in functions.
	Func string
	// Args are the vectors and scalars that were written, and Strings the strings behind them.
	Args    []SampleExpr
	Strings []string
}

// Function describes a function. The parser, the printer, the web page and the manual follow from it.
type Function struct {
	// params are the vectors and scalars. Those with a default come last.
	params []param
	// joins is set if a label's name, a separator and the names of any number of labels follow.
	joins bool
	// summary is for the manual and the web page.
	summary string

	// Scalar is set if the result is a scalar.
	Scalar bool
	// Absence is set if the result has a value where its operand has none.
	Absence bool
	// Value, if it is set, makes each value of the result from one value of the first operand, whose labels stay. a and
	// b are the scalars behind that operand, at the same step.
	Value func(v, a, b float64) float64
	// Drops, if it is set, reports whether the result is empty at a step with these scalars.
	Drops func(a, b float64) bool
}

// param is a parameter of a function.
type param struct {
	name   string
	scalar bool
	// preset makes the default. It is nil if the argument is required.
	preset func() SampleExpr
}

var (
	vectorParam = param{name: "v"}
	minParam    = param{name: "min", scalar: true}
	maxParam    = param{name: "max", scalar: true}
)

// functions are the functions by name.
var functions = map[string]Function{
	"abs":   ofValue(math.Abs, "the absolute value"),
	"ceil":  ofValue(math.Ceil, "rounded up"),
	"floor": ofValue(math.Floor, "rounded down"),
	"sgn":   ofValue(sign, "the sign: -1, 0 or 1"),
	"sqrt":  ofValue(math.Sqrt, "the square root"),
	"exp":   ofValue(math.Exp, "e to the power of the value"),
	"ln":    ofValue(math.Log, "the natural logarithm"),
	"log2":  ofValue(math.Log2, "the logarithm to base 2"),
	"log10": ofValue(math.Log10, "the logarithm to base 10"),
	"round": {
		params:  []param{vectorParam, {name: "to", scalar: true, preset: func() SampleExpr { return &Literal{1} }}},
		summary: "the nearest multiple of to, or of 1; a half goes up",
		Value:   round,
	},
	"clamp": {
		params:  []param{vectorParam, minParam, maxParam},
		summary: "at least min and at most max; nothing if min is above max",
		Value:   func(v, low, high float64) float64 { return math.Max(low, math.Min(v, high)) },
		Drops:   func(low, high float64) bool { return low > high },
	},
	"clamp_min": {
		params:  []param{vectorParam, minParam},
		summary: "at least min",
		Value:   func(v, low, _ float64) float64 { return math.Max(v, low) },
	},
	"clamp_max": {
		params:  []param{vectorParam, maxParam},
		summary: "at most max",
		Value:   func(v, high, _ float64) float64 { return math.Min(v, high) },
	},
	"minute":       ofDate(time.Time.Minute, "the minute in UTC, 0 to 59"),
	"hour":         ofDate(time.Time.Hour, "the hour in UTC, 0 to 23"),
	"day_of_week":  ofDate(time.Time.Weekday, "the weekday in UTC, 0 for Sunday to 6"),
	"day_of_month": ofDate(time.Time.Day, "the day in UTC, 1 to 31"),
	"month":        ofDate(time.Time.Month, "the month in UTC, 1 to 12"),
	"year":         ofDate(time.Time.Year, "the year in UTC"),
	FnAbsent:       {params: []param{vectorParam}, Absence: true, summary: "1, without labels, where v has no series"},
	FnLabelJoin:    {params: []param{vectorParam}, joins: true, summary: "sets a label to the values of other labels"},
	FnScalar:       {params: []param{vectorParam}, Scalar: true, summary: "the value of v's only series, or else NaN"},
	FnTime:         {Scalar: true, summary: "the time of the step, in seconds since 1970"},
	FnVector:       {params: []param{{name: "s", scalar: true}}, summary: "a scalar as a series without labels"},
}

func ofValue(value func(float64) float64, summary string) Function {
	return Function{
		params:  []param{vectorParam},
		summary: summary,
		Value:   func(v, _, _ float64) float64 { return value(v) },
	}
}

// ofDate returns a function of seconds since 1970, which takes the time of the step by default.
func ofDate[T ~int](part func(time.Time) T, summary string) Function {
	f := ofValue(func(v float64) float64 { return float64(part(time.Unix(int64(math.Floor(v)), 0).UTC())) }, summary)
	f.params[0].preset = func() SampleExpr { return &Call{Func: FnVector, Args: []SampleExpr{&Call{Func: FnTime}}} }
	return f
}

func sign(v float64) float64 {
	if v == 0 || math.IsNaN(v) {
		return v
	}
	return math.Copysign(1, v)
}

// round works with the inverse of the unit, which is exact for 0.1 and 0.01: 3 / 10 is 0.3, but 3 * 0.1 is not.
func round(v, unit, _ float64) float64 {
	perOne := 1 / unit
	return math.Floor(v*perOne+0.5) / perOne
}

// FunctionNames returns the sorted names of all functions that a Call may have.
func FunctionNames() []string { return slices.Sorted(maps.Keys(functions)) }

// Properties returns the description of the call's function.
func (c *Call) Properties() Function { return functions[c.Func] }

// Operands returns the arguments, and behind them new nodes for the defaults of those that were left out.
func (c *Call) Operands() []SampleExpr {
	operands := slices.Clone(c.Args)
	for _, p := range c.Properties().params[len(operands):] {
		operands = append(operands, p.preset())
	}
	return operands
}

// Constant returns the number of a call such as vector(1), which is the only call that Loki has.
func (c *Call) Constant() (v float64, ok bool) {
	if c.Func != FnVector {
		return 0, false
	}
	number, ok := c.Args[0].(*Literal)
	if !ok || math.Signbit(number.Value) || math.IsNaN(number.Value) {
		return 0, false
	}
	return number.Value, true
}

// IsScalar reports whether the value of an expression is one number at each step, and not a vector.
func IsScalar(expr SampleExpr) bool {
	switch e := expr.(type) {
	case *Literal:
		return true
	case *Call:
		return e.Properties().Scalar
	}
	binary, ok := expr.(*BinaryExpr)
	return ok && binary.Scalar
}
