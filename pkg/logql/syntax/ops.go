package syntax

// The names of the vector aggregations.
const (
	OpSum        = "sum"
	OpAvg        = "avg"
	OpMin        = "min"
	OpMax        = "max"
	OpCount      = "count"
	OpStddev     = "stddev"
	OpStdvar     = "stdvar"
	OpTopK       = "topk"
	OpBottomK    = "bottomk"
	OpSort       = "sort"
	OpSortDesc   = "sort_desc"
	OpApproxTopK = "approx_topk"
)

// need is whether a part of an expression is required, optional or forbidden.
type need uint8

const (
	forbidden need = iota
	optional
	required
)

// vectorOp describes a vector aggregation.
type vectorOp struct {
	grouping need
	param    bool
}

// vectorOps are the vector aggregations by name.
var vectorOps = map[string]vectorOp{
	OpSum:        {grouping: optional},
	OpAvg:        {grouping: optional},
	OpMin:        {grouping: optional},
	OpMax:        {grouping: optional},
	OpCount:      {grouping: optional},
	OpStddev:     {grouping: optional},
	OpStdvar:     {grouping: optional},
	OpTopK:       {grouping: optional, param: true},
	OpBottomK:    {grouping: optional, param: true},
	OpSort:       {},
	OpSortDesc:   {},
	OpApproxTopK: {param: true},
}

const fnLabelReplace = "label_replace"

// binaryPrecedence is the precedence of each binary operator; only ^ is right-associative.
var binaryPrecedence = map[string]int{
	"or":  1,
	"and": 2, "unless": 2,
	"==": 3, "!=": 3, ">": 3, ">=": 3, "<": 3, "<=": 3,
	"+": 4, "-": 4,
	"*": 5, "/": 5, "%": 5,
	"^": 6,
}

// IsAggregation reports whether a name is that of a range aggregation or a vector aggregation.
func IsAggregation(name string) bool {
	_, isRange := rangeOps[name]
	_, isVector := vectorOps[name]
	return isRange || isVector
}

// IsComparison reports whether op is == != > >= < or <=.
func IsComparison(op string) bool { return binaryPrecedence[op] == 3 }

// IsSetOperator reports whether op is and, or or unless.
func IsSetOperator(op string) bool { p := binaryPrecedence[op]; return p == 1 || p == 2 }

// String returns the operator as it is written.
func (op LineFilterOp) String() string {
	return [...]string{"|=", "!=", "|~", "!~", "|>", "!>"}[op]
}

// Negated reports whether the operator keeps the lines that do not match.
func (op LineFilterOp) Negated() bool {
	return op == LineNotContains || op == LineNotMatches || op == LineNotPattern
}

// String returns the operator as it is written.
func (op CompareOp) String() string {
	return [...]string{"==", "!=", ">", ">=", "<", "<="}[op]
}
