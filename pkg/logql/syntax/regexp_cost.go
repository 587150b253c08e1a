package syntax

import (
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/regexpcost"
)

// HintLargeRegexps explains the error of a query whose regular expressions can never get their memory.
const HintLargeRegexps = "the query's regular expressions are too large for this member; use fewer groups, or + " +
	"and * in place of a large repeat count such as {999}"

// RegexpCost returns the memory that the regular expressions of a query take when it runs. Those of templates are
// known only then, and are left out.
func RegexpCost(expr Expr) regexpcost.Cost {
	b := &Budget{unlimited: true}
	Walk(expr, func(e Expr) {
		switch e := e.(type) {
		case *LogQuery:
			b.countMatchers(e.Matchers...)
			for _, stage := range e.Stages {
				b.countStage(stage)
			}
		case *RangeAggregation:
			if e.Unwrap != nil {
				b.countFilters(e.Unwrap.Filters...)
			}
		case *LabelReplace:
			b.count(e.Regex)
		}
	})
	return b.cost
}

// bytesPerQueryByte is for the syntax tree and the stages of a query.
const bytesPerQueryByte = 32

// ParsedBytes estimates the memory of a query's syntax tree, in which only the label matchers are compiled.
func ParsedBytes(query string) int64 {
	return int64(len(query))*bytesPerQueryByte + matcherCost(query).Compiled
}

// QueryBytes estimates the memory of a query whose pipeline is kept while it does not run. regexps is the cost of its
// regular expressions, from RegexpCost or from the Budget that has parsed it.
func QueryBytes(query string, regexps regexpcost.Cost) int64 {
	return int64(len(query))*bytesPerQueryByte + regexps.Program
}

// MatcherBytes returns the memory of the label matchers in a request's texts, which the parser compiles. It compiles
// nothing, so that the request can take this memory first. The texts may be invalid.
func MatcherBytes(texts ...string) int64 { return matcherCost(texts...).Bytes(1) }

func matcherCost(texts ...string) regexpcost.Cost {
	var b Budget
	for _, text := range texts {
		if len(text) > MaxQueryLength || !strings.Contains(text, "~") {
			continue
		}
		l := lexer{query: text}
		var name, op token
		// The parser ends where the budget is exceeded, too.
		for t := l.next(); t.kind != tokEnd && t.kind != tokBad && !b.Exceeded(); name, op, t = op, t, l.next() {
			isMatcher := op.is("=~") || (op.is("!~") && name.kind == tokIdent) // Without a name, !~ filters lines.
			if isMatcher && t.kind == tokString {
				b.count(t.text)
			}
		}
	}
	return b.cost
}

// count counts an expression, and ignores its error.
func (b *Budget) count(text string) {
	if text != "" {
		_ = b.TakeRegexp(text) // An invalid expression takes no memory.
	}
}

func (b *Budget) countMatchers(matchers ...*labels.Matcher) {
	for _, m := range matchers {
		if m != nil && (m.Type == labels.MatchRegexp || m.Type == labels.MatchNotRegexp) {
			b.count(m.Value)
		}
	}
}

func (b *Budget) countFilters(filters ...LabelFilter) {
	for _, filter := range filters {
		switch f := filter.(type) {
		case *StringFilter:
			b.countMatchers(f.Matcher)
		case *AndFilter:
			b.countFilters(f.Left, f.Right)
		case *OrFilter:
			b.countFilters(f.Left, f.Right)
		}
	}
}

func (b *Budget) countItems(items []LabelItem) {
	for _, item := range items {
		b.countMatchers(item.Matcher)
	}
}

func (b *Budget) countStage(stage Stage) {
	switch s := stage.(type) {
	case *LineFilter:
		if s.Op == LineMatches || s.Op == LineNotMatches {
			for _, alternative := range s.Alternatives {
				b.count(alternative.Text)
			}
		}
	case *LabelFilterStage:
		b.countFilters(s.Filter)
	case *RegexpParser:
		b.count(s.Pattern)
	case *Drop:
		b.countItems(s.Items)
	case *Keep:
		b.countItems(s.Items)
	case *Search, *LabelSearch:
		for _, text := range regexpsOf(SearchIn(s)) {
			b.count(text)
		}
	}
}
