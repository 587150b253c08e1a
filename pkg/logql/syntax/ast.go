package syntax

import (
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// Expr is a parsed query. String prints it on one line; it parses back to an equal expression.
type Expr interface {
	String() string
	expr()
}

// SampleExpr is an expression whose value is a vector or a scalar.
type SampleExpr interface {
	Expr
	sampleExpr()
}

// LogQuery is a stream selector and a pipeline: an expression whose value is log entries.
type LogQuery struct {
	// Matchers are in the order written; at least one of them does not accept the empty string.
	Matchers []*labels.Matcher
	// Stages are in the order written; several line filters in a row are several stages.
	Stages []Stage
}

// WithLabel returns the query for those of its streams in which a label has a value. The query must select some of them.
func (q *LogQuery) WithLabel(name, value string) *LogQuery {
	matchers := slices.Clone(q.Matchers)
	if value != "" { // The other matchers of the label accept the value.
		matchers = slices.DeleteFunc(matchers, func(m *labels.Matcher) bool { return m.Name == name })
	}
	return &LogQuery{Matchers: append(matchers, labels.MustNewMatcher(labels.MatchEqual, name, value)), Stages: q.Stages}
}

// Stage is one step of a pipeline. stages.go says what each kind may do.
type Stage interface {
	String() string
	promises() promises
}

// LineFilterOp is the operator of a line filter.
type LineFilterOp uint8

// The line filter operators.
const (
	LineContains    LineFilterOp = iota // |=
	LineNotContains                     // !=
	LineMatches                         // |~
	LineNotMatches                      // !~
	LinePattern                         // |>
	LineNotPattern                      // !>
)

// LineFilter keeps lines that match one of the alternatives, or with a negated operator none of them.
type LineFilter struct {
	Op           LineFilterOp
	Alternatives []LineMatch
}

// LineMatch is one alternative of a line filter.
type LineMatch struct {
	Text string
	// IP is set if Text was written ip("...") and holds an address, a range or a CIDR. It is set only with LineContains
	// and LineNotContains.
	IP bool
}

// LabelFilterStage keeps entries whose labels satisfy the filter.
type LabelFilterStage struct {
	Filter LabelFilter
}

// LabelFilter is a tree of conditions over labels.
type LabelFilter interface {
	String() string
	labelFilter()
}

// CompareOp compares in numeric label filters.
type CompareOp uint8

// The comparison operators.
const (
	CompareEqual CompareOp = iota
	CompareNotEqual
	CompareGreater
	CompareGreaterOrEqual
	CompareLess
	CompareLessOrEqual
)

type (
	// StringFilter compares a label's text with =, !=, =~ or !~.
	StringFilter struct{ Matcher *labels.Matcher }
	// NumberFilter compares a label read as a number.
	NumberFilter struct {
		Name string
		Op   CompareOp
		// Conversion is "" for a float, "duration" for one such as 1m30s, in seconds, and "bytes" for a size such as 5KB.
		Conversion string
		Value      float64
		// Text is the value as it is printed.
		Text string
	}
	// IPFilter keeps labels that are (Op CompareEqual) or are not (CompareNotEqual) within Pattern.
	IPFilter struct {
		Name    string
		Op      CompareOp
		Pattern string
	}
	// AndFilter holds if both sides hold.
	AndFilter struct{ Left, Right LabelFilter }
	// OrFilter holds if one side holds.
	OrFilter struct{ Left, Right LabelFilter }
)

// Alternatives returns the operands of a chain such as a or b or c, in the order in which they are tried. Code that
// looks at a whole side at each or would cost the square of their number.
func (f *OrFilter) Alternatives() []LabelFilter {
	if left, ok := f.Left.(*OrFilter); ok {
		return append(left.Alternatives(), f.Right)
	}
	return []LabelFilter{f.Left, f.Right}
}

// Extraction names a label and the expression that fills it, as in json a="b.c".
type Extraction struct {
	Name, Expression string
}

type (
	// JSONParser extracts all fields, or those named.
	JSONParser struct{ Extractions []Extraction }
	// LogfmtParser extracts all fields, or those named.
	LogfmtParser struct {
		Strict, KeepEmpty bool
		Extractions       []Extraction
	}
	// RegexpParser extracts the named groups.
	RegexpParser struct{ Pattern string }
	// PatternParser extracts the named captures.
	PatternParser struct{ Pattern string }
	// UnpackParser undoes promtail's pack stage.
	UnpackParser struct{}
	// LineFormat rewrites the line by a template.
	LineFormat struct{ Template string }
	// LabelFormat renames or rewrites labels.
	LabelFormat struct{ Ops []LabelFormatOp }
	// Decolorize removes ANSI colour sequences.
	Decolorize struct{}
	// Drop removes labels.
	Drop struct{ Items []LabelItem }
	// Keep removes all labels but these.
	Keep struct{ Items []LabelItem }
)

// LabelFormatOp is Name=Value, where Value is a label's name (Rename) or a template.
type LabelFormatOp struct {
	Name, Value string
	Rename      bool
}

// LabelItem names a label of drop and keep, if Matcher is set only while it accepts the value.
type LabelItem struct {
	Name    string
	Matcher *labels.Matcher
}

// Unwrap turns a label into the sample's value.
type Unwrap struct {
	Label string
	// Conversion is "", "bytes", "duration", "duration_seconds" or ConversionHash.
	Conversion string
	// Filters are the label filters after it, each a stage of its own.
	Filters []LabelFilter
}

// Grouping is by (...) or without (...).
type Grouping struct {
	Without bool
	Labels  []string
}

// RangeAggregation is op([param,] query | unwrap x [range] offset o) by (...).
type RangeAggregation struct {
	Op       string // count_over_time, rate, ...: one of the names in rangeOps
	Query    *LogQuery
	Unwrap   *Unwrap
	Range    time.Duration
	Offset   time.Duration
	Param    *float64 // quantile_over_time
	Grouping *Grouping
}

// VectorAggregation is op by (...) ([param,] expr).
type VectorAggregation struct {
	Op       string // sum, avg, ...: one of the names in vectorOps
	Expr     SampleExpr
	Param    *float64 // topk, bottomk, approx_topk
	Grouping *Grouping
}

// Cardinality of a vector match.
type Cardinality uint8

// The cardinalities.
const (
	OneToOne Cardinality = iota
	ManyToOne
	OneToMany
)

// VectorMatching is on (...) or ignoring (...), with group_left or group_right.
type VectorMatching struct {
	Card    Cardinality
	On      bool
	Labels  []string
	Include []string
}

// BinaryExpr is two expressions and an operator: + - * / % ^ == != > >= < <= and or unless.
type BinaryExpr struct {
	Op         string
	Left       SampleExpr
	Right      SampleExpr
	ReturnBool bool
	// Matching is nil when none was written.
	Matching *VectorMatching
	// Scalar is set if both sides are scalars. It spares IsScalar a walk down each long chain of operators.
	Scalar bool
}

type (
	// Literal is a number.
	Literal struct{ Value float64 }
	// LabelReplace is label_replace(expr, dst, replacement, src, regex).
	LabelReplace struct {
		Expr                         SampleExpr
		Dst, Replacement, Src, Regex string
	}
)

func (*LogQuery) expr()          {}
func (*RangeAggregation) expr()  {}
func (*VectorAggregation) expr() {}
func (*BinaryExpr) expr()        {}
func (*Literal) expr()           {}
func (*Call) expr()              {}
func (*LabelReplace) expr()      {}

func (*RangeAggregation) sampleExpr()  {}
func (*VectorAggregation) sampleExpr() {}
func (*BinaryExpr) sampleExpr()        {}
func (*Literal) sampleExpr()           {}
func (*Call) sampleExpr()              {}
func (*LabelReplace) sampleExpr()      {}

func (*StringFilter) labelFilter() {}
func (*NumberFilter) labelFilter() {}
func (*IPFilter) labelFilter()     {}
func (*AndFilter) labelFilter()    {}
func (*OrFilter) labelFilter()     {}
