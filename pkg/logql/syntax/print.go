package syntax

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/bytesize"
)

// This file prints expressions on one line, in Loki's spelling. What it prints parses back to an equal expression.

// printer prints on one line, and gives up when that is longer than width: what Format tries for each level of a deep
// expression costs no more than a line.
type printer struct {
	strings.Builder
	width int
}

// printWithin prints an expression, if it has at most width characters.
func printWithin(expr Expr, width int) (text string, ok bool) {
	s := printer{width: width}
	s.expr(expr)
	return s.String(), !s.full()
}

func printExpr(expr Expr) string {
	text, _ := printWithin(expr, math.MaxInt)
	return text
}

func (q *LogQuery) String() string          { return printExpr(q) }
func (a *RangeAggregation) String() string  { return printExpr(a) }
func (a *VectorAggregation) String() string { return printExpr(a) }
func (e *BinaryExpr) String() string        { return printExpr(e) }
func (l *Literal) String() string           { return printExpr(l) }
func (c *Call) String() string              { return printExpr(c) }
func (r *LabelReplace) String() string      { return printExpr(r) }

func (s *printer) full() bool { return s.Len() > s.width }

func (s *printer) expr(expr Expr) {
	if s.full() {
		return
	}
	switch e := expr.(type) {
	case *LogQuery:
		writeSelector(&s.Builder, e.Matchers)
		for i := 0; i < len(e.Stages) && !s.full(); i++ {
			s.WriteString(" " + e.Stages[i].String())
		}
	case *RangeAggregation:
		s.WriteString(e.Op + "(")
		s.param(e.Param)
		if e.Properties().Field {
			s.WriteString(e.Unwrap.Label + ",")
		}
		s.expr(e.Query)
		for _, text := range e.Unwrap.texts() {
			s.WriteString(" " + text)
		}
		s.WriteString(e.rangeString() + ")" + groupingText(e.Grouping, ","))
	case *VectorAggregation:
		s.WriteString(e.Op + groupingText(e.Grouping, ",") + "(")
		s.param(e.Param)
		s.expr(e.Expr)
		s.WriteString(")")
	case *BinaryExpr:
		s.WriteString("(")
		s.expr(e.Left)
		if s.full() {
			return
		}
		s.WriteString(" " + strings.ReplaceAll(e.operator(), ", ", ",") + " ")
		s.expr(e.Right)
		s.WriteString(")")
	case *LabelReplace:
		s.WriteString(fnLabelReplace + "(")
		s.expr(e.Expr)
		for _, text := range e.arguments() {
			s.WriteString("," + text)
		}
		s.WriteString(")")
	case *Call:
		s.call(e)
	case *Literal:
		if math.IsNaN(e.Value) {
			s.WriteString("(0 / 0)") // NaN, which folding can yield, as a calculation that yields it
			return
		}
		s.WriteString(formatNumber(e.Value))
	}
}

func (s *printer) call(c *Call) {
	if v, ok := c.Constant(); ok { // Loki prints six decimals.
		text := strconv.FormatFloat(v, 'f', 6, 64)
		if again, err := strconv.ParseFloat(text, 64); err != nil || again != v || math.IsInf(again, 0) {
			text = formatNumber(v)
		}
		s.WriteString("vector(" + text + ")")
		return
	}
	s.WriteString(c.Func + "(")
	for i, arg := range c.Args {
		if i > 0 {
			s.WriteString(",")
		}
		s.expr(arg)
	}
	for _, text := range c.Strings {
		s.WriteString("," + strconv.Quote(text))
	}
	s.WriteString(")")
}

func (s *printer) param(v *float64) {
	if v != nil {
		s.WriteString(formatNumber(*v) + ",")
	}
}

func writeSelector(b *strings.Builder, matchers []*labels.Matcher) {
	b.WriteByte('{')
	for i, m := range matchers {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(matcherString(m))
	}
	b.WriteByte('}')
}

func matcherString(m *labels.Matcher) string {
	return m.Name + m.Type.String() + strconv.Quote(m.Value)
}

// rangeString prints [5m] offset 1m.
func (a *RangeAggregation) rangeString() string {
	text := "[" + formatDuration(a.Range) + "]"
	if a.Offset != 0 {
		text += " offset " + durationText(a.Offset)
	}
	return text
}

// arguments returns the strings after the operand, quoted.
func (r *LabelReplace) arguments() []string {
	return []string{strconv.Quote(r.Dst), strconv.Quote(r.Replacement), strconv.Quote(r.Src), strconv.Quote(r.Regex)}
}

// String prints by (...) or without (...).
func (g *Grouping) String() string {
	word := "by"
	if g.Without {
		word = "without"
	}
	return word + " (" + strings.Join(g.Labels, ", ") + ")"
}

func groupingText(g *Grouping, comma string) string {
	if g == nil {
		return ""
	}
	return " " + strings.ReplaceAll(g.String(), ", ", comma)
}

// operator prints the operator and its modifiers. group_left without labels has no parentheses, unless those of what
// follows would be taken for its own.
func (e *BinaryExpr) operator() string {
	text := e.Op
	if e.ReturnBool {
		text += " bool"
	}
	m := e.Matching
	if m == nil {
		return text
	}
	word := " ignoring ("
	if m.On {
		word = " on ("
	}
	text += word + strings.Join(m.Labels, ", ") + ")"
	if m.Card == OneToOne {
		return text
	}
	if text += " group_left"; m.Card == OneToMany {
		text = strings.TrimSuffix(text, "left") + "right"
	}
	if len(m.Include) == 0 && !opensWithParenthesis(e.Right) {
		return text
	}
	return text + " (" + strings.Join(m.Include, ", ") + ")"
}

// opensWithParenthesis reports whether an operand is printed with one in front: a calculation, and NaN, which is
// printed as one.
func opensWithParenthesis(expr Expr) bool {
	switch e := expr.(type) {
	case *BinaryExpr:
		return true
	case *Literal:
		return math.IsNaN(e.Value)
	}
	return false
}

// texts returns unwrap and the filters after it.
func (u *Unwrap) texts() []string {
	if u == nil || u.Conversion == ConversionHash {
		return nil
	}
	texts := []string{"| unwrap " + u.Label}
	if u.Conversion != "" {
		texts[0] = "| unwrap " + u.Conversion + "(" + u.Label + ")"
	}
	for _, f := range u.Filters {
		texts = append(texts, "| "+f.String())
	}
	return texts
}

func (f *LineFilter) String() string {
	var b strings.Builder
	b.WriteString(f.Op.String())
	for i, m := range f.Alternatives {
		if i > 0 {
			b.WriteString(" or")
		}
		b.WriteByte(' ')
		if m.IP {
			b.WriteString("ip(" + strconv.Quote(m.Text) + ")")
		} else {
			b.WriteString(strconv.Quote(m.Text))
		}
	}
	return b.String()
}

func (s *LabelFilterStage) String() string { return "| " + s.Filter.String() }
func (s *RegexpParser) String() string     { return "| regexp " + strconv.Quote(s.Pattern) }
func (s *PatternParser) String() string    { return "| pattern " + strconv.Quote(s.Pattern) }
func (s *UnpackParser) String() string     { return "| unpack" }
func (s *LineFormat) String() string       { return "| line_format " + strconv.Quote(s.Template) }
func (s *Decolorize) String() string       { return "| decolorize" }
func (s *JSONParser) String() string       { return "| json" + joined(s.Extractions) }
func (s *LabelFormat) String() string      { return "| label_format" + joined(s.Ops) }
func (s *Drop) String() string             { return "| drop" + joined(s.Items) }
func (s *Keep) String() string             { return "| keep" + joined(s.Items) }

func (s *LogfmtParser) String() string {
	text := "| logfmt"
	if s.Strict {
		text += " --strict"
	}
	if s.KeepEmpty {
		text += " --keep-empty"
	}
	return text + joined(s.Extractions)
}

// joined prints a blank and a list, if there is one.
func joined[T interface{ String() string }](list []T) string {
	if len(list) == 0 {
		return ""
	}
	texts := make([]string, len(list))
	for i, item := range list {
		texts[i] = item.String()
	}
	return " " + strings.Join(texts, ",")
}

func (e Extraction) String() string { return e.Name + "=" + strconv.Quote(e.Expression) }

func (op LabelFormatOp) String() string {
	if op.Rename {
		return op.Name + "=" + op.Value
	}
	return op.Name + "=" + strconv.Quote(op.Value)
}

func (item LabelItem) String() string {
	if item.Matcher != nil {
		return matcherString(item.Matcher)
	}
	return item.Name
}

func (f *StringFilter) String() string { return matcherString(f.Matcher) }
func (f *NumberFilter) String() string { return f.Name + f.Op.String() + f.Text }
func (f *IPFilter) String() string {
	op := "="
	if f.Op == CompareNotEqual {
		op = "!="
	}
	return f.Name + op + "ip(" + strconv.Quote(f.Pattern) + ")"
}

func (f *AndFilter) String() string { return printFilter(f) }
func (f *OrFilter) String() string  { return printFilter(f) }

func printFilter(f LabelFilter) string {
	var b strings.Builder
	writeFilter(&b, f)
	return b.String()
}

// writeFilter writes a filter into one text: a chain of thousands would copy its beginning as many times.
func writeFilter(b *strings.Builder, f LabelFilter) {
	pair := func(left LabelFilter, word string, right LabelFilter) {
		b.WriteString("( ")
		writeFilter(b, left)
		b.WriteString(word)
		writeFilter(b, right)
		b.WriteString(" )")
	}
	switch f := f.(type) {
	case *AndFilter:
		pair(f.Left, " , ", f.Right)
	case *OrFilter:
		pair(f.Left, " or ", f.Right)
	default:
		b.WriteString(f.String())
	}
}

// floatText prints a number without an exponent, unless it is an infinity.
func floatText(v float64) string {
	if math.IsInf(v, 0) {
		return formatNumber(v)
	}
	return strconv.FormatFloat(v, 'f', -1, 64)
}

// durationText prints a duration as Go does, unless that takes more than ASCII.
func durationText(d time.Duration) string {
	if text := d.String(); !strings.Contains(text, "µ") {
		return text
	}
	return formatDuration(d)
}

// bytesText prints a size with two digits at least, 1.5kB or 20MB, if that is all of it.
func bytesText(n uint64) string {
	text := bytesize.Short(float64(n))
	if again, err := bytesize.Parse(text); err != nil || again != n {
		return bytesize.Format(n)
	}
	return text
}
