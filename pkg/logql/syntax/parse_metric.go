package syntax

import (
	"maps"
	"math"
	"slices"
	"strings"

	"logstore/internal/didyoumean"
)

// parseExpr parses an expression whose binary operators have a higher precedence than the given one.
func (p *parser) parseExpr(outerPrecedence int) (SampleExpr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	left, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	for {
		t := p.peek()
		op := strings.ToLower(t.text)
		precedence := binaryPrecedence[op]
		if t.kind != tokOp && t.kind != tokIdent || precedence <= outerPrecedence {
			return left, nil
		}
		p.take()
		expr := &BinaryExpr{Op: op, Left: left}
		if err := p.parseBinaryModifier(expr); err != nil {
			return nil, err
		}
		if op == "^" {
			precedence-- // right-associative
		}
		if expr.Right, err = p.parseExpr(precedence); err != nil {
			return nil, err
		}
		if left, err = p.finishBinary(t, expr); err != nil {
			return nil, err
		}
	}
}

// finishBinary checks a binary expression and folds it if both sides are numbers.
func (p *parser) finishBinary(t token, expr *BinaryExpr) (SampleExpr, error) {
	if IsSetOperator(expr.Op) && (IsScalar(expr.Left) || IsScalar(expr.Right)) {
		return nil, p.fail(t, "a number cannot be an operand of "+expr.Op, "did you mean vector(number)?")
	}
	left, leftNumber := expr.Left.(*Literal)
	right, rightNumber := expr.Right.(*Literal)
	if leftNumber && rightNumber {
		return &Literal{Value: CalculateScalars(expr.Op, left.Value, right.Value)}, nil
	}
	expr.Scalar = IsScalar(expr.Left) && IsScalar(expr.Right)
	return expr, nil
}

// parseBinaryModifier reads bool, on (...), ignoring (...), group_left (...) and group_right (...).
func (p *parser) parseBinaryModifier(expr *BinaryExpr) error {
	expr.ReturnBool = p.acceptWord("bool")
	t := p.peek()
	if !t.word("on") && !t.word("ignoring") {
		if t.word("group_left") || t.word("group_right") {
			return p.fail(t, "on (...) or ignoring (...) must come before "+strings.ToLower(t.text), "")
		}
		return nil
	}
	p.take()
	names, err := p.parseNames()
	if err != nil {
		return err
	}
	expr.Matching = &VectorMatching{On: t.word("on"), Labels: names}
	switch {
	case p.acceptWord("group_left"):
		expr.Matching.Card = ManyToOne
	case p.acceptWord("group_right"):
		expr.Matching.Card = OneToMany
	default:
		return nil
	}
	if p.beginsNames() {
		expr.Matching.Include, err = p.parseNames()
	}
	return err
}

// beginsNames reports whether a list of names in parentheses is next, and not an expression.
func (p *parser) beginsNames() bool {
	return p.peek().is("(") && (p.peekAt(1).is(")") ||
		p.peekAt(1).kind == tokIdent && (p.peekAt(2).is(",") || p.peekAt(2).is(")")))
}

// parseNames reads (a, b, ...), which may be empty.
func (p *parser) parseNames() ([]string, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	if p.accept(")") {
		return nil, nil
	}
	var names []string
	for {
		name, err := p.parseName("a label name")
		if err != nil {
			return nil, err
		}
		names = append(names, name)
		if p.accept(")") {
			return names, nil
		}
		if !p.accept(",") {
			return nil, p.unexpected(")", ",")
		}
	}
}

// parseOperand reads a number, a function or an expression in parentheses.
func (p *parser) parseOperand() (SampleExpr, error) {
	t := p.peek()
	switch {
	case t.kind == tokNumber:
		p.take()
		return &Literal{Value: t.number}, nil
	case t.is("-"), t.is("+"):
		return p.parseSigned()
	case t.is("{"):
		return nil, p.fail(t, "expected a metric query, found a log query", "did you mean count_over_time({...} [5m])?")
	case t.is("("):
		if p.startsLog() {
			return nil, p.fail(t, "expected a metric query, found a log query",
				"did you mean count_over_time({...} [5m])?")
		}
		p.take()
		expr, err := p.parseExpr(0)
		if err != nil {
			return nil, err
		}
		return expr, p.expect(")")
	case t.kind == tokIdent:
		return p.parseFunction()
	case t.kind == tokDuration, t.kind == tokBytes:
		return nil, p.unexpectedHint("units are allowed in label filters only", "a number")
	}
	return nil, p.unexpected("a selector", "a function", "a number")
}

// parseSigned reads a number with its sign.
func (p *parser) parseSigned() (SampleExpr, error) {
	sign, t := p.acceptSign(), p.peek()
	if t.kind != tokNumber {
		return nil, p.unexpectedHint("a sign is only allowed before a number", "a number")
	}
	p.take()
	return &Literal{Value: sign * t.number}, nil
}

// aggregations are the names of all functions that are no Call.
var aggregations = slices.Concat(RangeOpNames(), slices.Sorted(maps.Keys(vectorOps)), []string{fnLabelReplace})

// parseFunction reads a range or vector aggregation, label_replace or a Call.
func (p *parser) parseFunction() (SampleExpr, error) {
	t := p.peek()
	name := strings.ToLower(t.text)
	if _, ok := rangeOps[name]; ok {
		return p.parseRangeAggregation(name)
	}
	if _, ok := vectorOps[name]; ok {
		return p.parseVectorAggregation(name)
	}
	if name == fnLabelReplace {
		return p.parseLabelReplace()
	}
	next := p.peekAt(1)
	if _, ok := functions[name]; ok && next.is("(") {
		return p.parseCall(name)
	}
	if hint := hintForCall(name); next.is("(") || hint != "" && (next.word("by") || next.word("without")) {
		return nil, p.fail(t, "unknown function "+clip(t.text), hint)
	}
	if isMatchOp(p.peekAt(1)) && p.peekAt(2).kind == tokString {
		return nil, p.fail(t, "label matchers must be enclosed in braces", "did you mean {"+clip(t.text)+"=...}?")
	}
	if _, ok := functions[name]; ok {
		p.take()
		return nil, p.unexpectedHint("write "+signature(name)+", or "+hintForWord(t.text), "(")
	}
	hint := didYouMean(t.text, append(slices.Clip(aggregations), FnVector)...)
	if hint == "" && len(t.text) <= 20 {
		hint = hintForWord(t.text)
	}
	return nil, p.fail(t, "unknown function "+clip(t.text), hint)
}

func hintForWord(word string) string {
	return `to find lines with this word, write {app="..."} |= "` + word + `"`
}

func (p *parser) parseLabelReplace() (SampleExpr, error) {
	p.take()
	if err := p.expect("("); err != nil {
		return nil, err
	}
	expr, err := p.parseVectorOperand(fnLabelReplace)
	if err != nil {
		return nil, err
	}
	replace := &LabelReplace{Expr: expr}
	var last token
	for _, argument := range []struct {
		text *string
		what string
	}{
		{&replace.Dst, "the destination label as a string"},
		{&replace.Replacement, "the replacement as a string"},
		{&replace.Src, "the source label as a string"},
		{&replace.Regex, "a regular expression as a string"},
	} {
		if err := p.expect(","); err != nil {
			return nil, err
		}
		last = p.peek()
		if *argument.text, err = p.parseString(argument.what); err != nil {
			return nil, err
		}
	}
	if err := p.checkRegexp(last, replace.Regex); err != nil {
		return nil, err
	}
	return replace, p.expect(")")
}

// parseVectorOperand reads the expression that a function takes; it must not be a number.
func (p *parser) parseVectorOperand(function string) (SampleExpr, error) {
	t := p.peek()
	expr, err := p.parseExpr(0)
	if err != nil {
		return nil, err
	}
	if IsScalar(expr) {
		return nil, p.fail(t, function+" takes a vector, not a number", "did you mean vector(number)?")
	}
	return expr, nil
}

// parseGrouping reads by (...) or without (...), if it is next.
func (p *parser) parseGrouping() (*Grouping, error) {
	t := p.peek()
	if !t.word("by") && !t.word("without") {
		return nil, nil
	}
	p.take()
	names, err := p.parseNames()
	return &Grouping{Without: t.word("without"), Labels: names}, err
}

func (p *parser) parseRangeAggregation(name string) (SampleExpr, error) {
	function := p.take()
	op := rangeOps[name]
	if err := p.expect("("); err != nil {
		return nil, err
	}
	agg := &RangeAggregation{Op: name}
	if err := p.parseQuantile(op, agg); err != nil {
		return nil, err
	}
	counted, err := p.parseCountedField(name)
	if err != nil {
		return nil, err
	}
	if !p.startsLog() {
		if last := p.tokens[len(p.tokens)-1]; last.kind == tokBad && last.text == errSubquery {
			return nil, p.fail(last, "", "")
		}
		return nil, p.unexpected("a selector such as {app=\"web\"}")
	}
	parts, err := p.parseLogParts()
	if err != nil {
		return nil, err
	}
	if !parts.hasRange {
		return nil, p.unexpected("a range such as [5m]")
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	switch {
	case op.NeedsUnwrap() && parts.unwrap == nil:
		return nil, p.fail(function, name+" needs an unwrap",
			"add | unwrap FIELD before the range, to choose the value to aggregate")
	case !op.AllowsUnwrap() && parts.unwrap != nil:
		return nil, p.fail(parts.unwrapToken, name+" cannot be used with unwrap", didyoumean.Hint("sum_over_time"))
	}
	agg.Query, agg.Unwrap, agg.Range, agg.Offset = parts.query, parts.unwrap, parts.interval, parts.offset
	if counted != nil {
		agg.Unwrap = counted
	}
	t := p.peek()
	if agg.Grouping, err = p.parseGrouping(); err != nil {
		return nil, err
	}
	if agg.Grouping != nil && !op.Grouping {
		return nil, p.fail(t, name+" cannot be grouped", "did you mean sum by (...) ("+name+"(...))?")
	}
	return agg, p.checkCountedGrouping(t, agg)
}

// parseQuantile reads the number that quantile_over_time takes first.
func (p *parser) parseQuantile(op RangeOp, agg *RangeAggregation) error {
	t := p.peek()
	if !op.Param {
		if t.kind == tokNumber {
			return p.fail(t, agg.Op+" does not take a numeric parameter", "")
		}
		return nil
	}
	v := p.acceptSign()
	if t = p.peek(); t.kind != tokNumber {
		return p.unexpectedHint("the quantile comes first, as in "+agg.Op+"(0.99, ...)", "a number")
	}
	p.take()
	v *= t.number
	agg.Param = &v
	return p.expect(",")
}

func (p *parser) parseVectorAggregation(name string) (SampleExpr, error) {
	p.take()
	op := vectorOps[name]
	groupAt := p.peek()
	grouping, err := p.parseGrouping()
	if err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	agg := &VectorAggregation{Op: name}
	if err := p.parseK(op, agg); err != nil {
		return nil, err
	}
	if agg.Expr, err = p.parseVectorOperand(name); err != nil {
		return nil, err
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	if grouping == nil {
		groupAt = p.peek()
		if grouping, err = p.parseGrouping(); err != nil {
			return nil, err
		}
	} else if t := p.peek(); t.word("by") || t.word("without") {
		return nil, p.fail(t, name+" is grouped twice", "")
	}
	if grouping != nil && op.grouping == forbidden {
		return nil, p.fail(groupAt, name+" cannot be grouped", "")
	}
	agg.Grouping = grouping
	return agg, nil
}

// parseK reads the number that topk and bottomk take first.
func (p *parser) parseK(op vectorOp, agg *VectorAggregation) error {
	t := p.peek()
	if !op.param {
		if t.kind == tokNumber && p.peekAt(1).is(",") {
			return p.fail(t, agg.Op+" does not take a numeric parameter", "")
		}
		return nil
	}
	if t.kind != tokNumber {
		return p.unexpectedHint("the number of series comes first, as in "+agg.Op+"(10, ...)",
			"a whole number above zero")
	}
	if t.number < 1 || t.number != math.Trunc(t.number) || t.number > math.MaxInt32 {
		return p.fail(t, agg.Op+" takes a whole number above zero, not "+clip(t.text), "")
	}
	p.take()
	k := t.number
	agg.Param = &k
	return p.expect(",")
}
