package syntax

import (
	"strconv"
	"strings"
)

// maxFormatWidth is the most characters that Format keeps on one line.
const maxFormatWidth = 100

// Format prints an expression as format_query answers it, in Loki's spelling: on one line if that is short, else with
// the stages of pipelines and the operands of functions and operators on lines of their own. What it prints parses back
// to an equal expression.
func Format(expr Expr) string {
	var b strings.Builder
	formatExpr(&b, expr, "")
	return b.String()
}

const formatIndent = "  "

// maxFormatIndent is where indentation ends, so that a long chain of operands, each of which is nested in the next,
// does not print as the square of its length.
const maxFormatIndent = 60

// deepen returns the indentation of the next level.
func deepen(indent string) string {
	if len(indent) >= maxFormatIndent {
		return indent
	}
	return indent + formatIndent
}

func formatExpr(b *strings.Builder, expr Expr, indent string) {
	if text, ok := printWithin(expr, maxFormatWidth-len(indent)); ok {
		b.WriteString(indent)
		b.WriteString(text)
		return
	}
	deeper := deepen(indent)
	switch e := expr.(type) {
	case *LogQuery:
		formatLog(b, e, indent)
	case *RangeAggregation:
		formatRangeAggregation(b, e, indent)
	case *VectorAggregation:
		b.WriteString(indent + e.Op + groupingText(e.Grouping, ", ") + "(\n")
		if e.Param != nil {
			b.WriteString(deeper + formatNumber(*e.Param) + ",\n")
		}
		formatExpr(b, e.Expr, deeper)
		b.WriteString("\n" + indent + ")")
	case *BinaryExpr:
		formatOperand(b, e.Left, deeper)
		b.WriteString("\n" + indent + e.operator() + "\n")
		formatOperand(b, e.Right, deeper)
	case *LabelReplace:
		b.WriteString(indent + fnLabelReplace + "(\n")
		formatExpr(b, e.Expr, deeper)
		for _, s := range e.arguments() {
			b.WriteString(",\n" + deeper + s)
		}
		b.WriteString("\n" + indent + ")")
	case *Call:
		formatCall(b, e, indent)
	default:
		b.WriteString(indent + expr.String())
	}
}

func formatCall(b *strings.Builder, c *Call, indent string) {
	if _, constant := c.Constant(); constant || len(c.Args) == 0 {
		b.WriteString(indent + c.String())
		return
	}
	deeper, before := deepen(indent), indent+c.Func+"(\n"
	for _, arg := range c.Args {
		b.WriteString(before)
		formatExpr(b, arg, deeper)
		before = ",\n"
	}
	for _, text := range c.Strings {
		b.WriteString(before + deeper + strconv.Quote(text))
	}
	b.WriteString("\n" + indent + ")")
}

func formatRangeAggregation(b *strings.Builder, e *RangeAggregation, indent string) {
	deeper := deepen(indent)
	b.WriteString(indent + e.Op + "(\n")
	if e.Param != nil {
		b.WriteString(deeper + formatNumber(*e.Param) + ",\n")
	}
	if e.Properties().Field {
		b.WriteString(deeper + e.Unwrap.Label + ",\n")
	}
	formatLog(b, e.Query, deeper)
	for _, text := range e.Unwrap.texts() {
		b.WriteString("\n" + deeper + formatIndent + text)
	}
	b.WriteString(" " + e.rangeString() + "\n" + indent + ")" + groupingText(e.Grouping, ", "))
}

// formatOperand prints one side of a binary expression; another binary expression of several lines needs parentheses.
func formatOperand(b *strings.Builder, expr Expr, indent string) {
	if _, ok := expr.(*BinaryExpr); ok {
		if _, short := printWithin(expr, maxFormatWidth-len(indent)); !short {
			b.WriteString(indent + "(\n")
			formatExpr(b, expr, deepen(indent))
			b.WriteString("\n" + indent + ")")
			return
		}
	}
	formatExpr(b, expr, indent)
}

// formatLog prints each stage on a line of its own, but line filters that follow each other on one.
func formatLog(b *strings.Builder, q *LogQuery, indent string) {
	b.WriteString(indent)
	writeSelector(b, q.Matchers)
	filters := false
	for _, s := range q.Stages {
		_, filter := s.(*LineFilter)
		if filter && filters {
			b.WriteByte(' ')
		} else {
			b.WriteString("\n" + indent + formatIndent)
		}
		b.WriteString(s.String())
		filters = filter
	}
}
