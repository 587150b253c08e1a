package syntax

import (
	"strings"
	"time"

	"logstore/pkg/logql/searchexpr"
)

// The precedences of a label filter's operators. A comma or a blank between two filters means and.
const (
	filterOr  = 1
	filterAnd = 2
)

func (p *parser) parseLabelFilterStage() (Stage, error) {
	if t := p.peek(); t.kind == tokIdent && t.text == searchLabel {
		return p.parseSearch()
	}
	filter, err := p.parseLabelFilter(0)
	return &LabelFilterStage{Filter: filter}, err
}

// parseLabelFilter parses filters whose operators have a higher precedence than the given one.
func (p *parser) parseLabelFilter(outerPrecedence int) (LabelFilter, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	left, err := p.parseOneLabelFilter()
	if err != nil {
		return nil, err
	}
	for {
		t, binds := p.peek(), filterAnd
		switch {
		case t.word("or"):
			binds = filterOr
		case t.word("and"), t.is(","), t.is("("), t.kind == tokIdent:
		default:
			return left, nil
		}
		if outerPrecedence >= binds {
			return left, nil
		}
		if t.word("or") || t.word("and") || t.is(",") {
			p.take()
		}
		right, err := p.parseLabelFilter(binds)
		if err != nil {
			return nil, err
		}
		if binds == filterOr {
			left = &OrFilter{Left: left, Right: right}
		} else {
			left = &AndFilter{Left: left, Right: right}
		}
	}
}

// parseOneLabelFilter reads a comparison or a filter in parentheses.
func (p *parser) parseOneLabelFilter() (LabelFilter, error) {
	if p.accept("(") {
		filter, err := p.parseLabelFilter(0)
		if err != nil {
			return nil, err
		}
		return filter, p.expect(")")
	}
	t := p.peek()
	if t.kind != tokIdent {
		return nil, p.unexpectedHint(p.stageHint(t), "a stage", "a label filter")
	}
	if t.text == searchLabel {
		return nil, p.misplacedSearch(t)
	}
	p.take()
	op := p.peek()
	switch {
	case isMatchOp(op) && p.peekAt(1).kind == tokString:
		m, err := p.parseMatcher(t.text)
		return &StringFilter{Matcher: m}, err
	case op.is("=~"), op.is("!~"):
		p.take()
		return nil, p.unexpected("a regular expression as a string")
	}
	return p.parseComparison(t)
}

// stageHint proposes what may have been meant by a token that begins no stage.
func (p *parser) stageHint(t token) string {
	switch {
	case t.kind == tokString:
		return "did you mean |= " + strings.TrimSpace(p.query[t.pos:t.end]) + "?"
	case t.kind == tokOp && t.text[0] == '|':
		return "remove the extra |"
	}
	return ""
}

var compareOps = map[string]CompareOp{
	"=": CompareEqual, "==": CompareEqual, "!=": CompareNotEqual,
	">": CompareGreater, ">=": CompareGreaterOrEqual, "<": CompareLess, "<=": CompareLessOrEqual,
}

// parseComparison reads the operator and the number, duration, size or ip() after a label's name.
func (p *parser) parseComparison(name token) (LabelFilter, error) {
	opToken := p.peek()
	op, ok := compareOps[opToken.text]
	if !ok || opToken.kind != tokOp {
		hint := didYouMean(name.text, stageNames...)
		if searchexpr.IsPipe(name.text) {
			hint = "this pipe is not part of LogQL: run the log query and its pipes as a search, with logstore search, " +
				"the web page or /logstore/api/v1/search/table"
		}
		return nil, p.fail(name, "unknown stage "+clip(name.text)+", or a label filter without a comparison", hint)
	}
	p.take()
	t := p.peek()
	if t.word("ip") && p.peekAt(1).is("(") {
		if opToken.text != "=" && opToken.text != "!=" {
			return nil, p.fail(opToken, "ip() cannot be used with "+opToken.text, "use = or !=")
		}
		text, err := p.parseIP()
		return &IPFilter{Name: name.text, Op: op, Pattern: text}, err
	}
	sign, factor := t, p.acceptSign()
	t = p.peek()
	filter := &NumberFilter{Name: name.text, Op: op}
	switch t.kind {
	case tokNumber:
		filter.Value = factor * t.number
		filter.Text = floatText(filter.Value)
	case tokDuration:
		d := time.Duration(factor) * t.duration
		filter.Conversion, filter.Value, filter.Text = "duration", d.Seconds(), durationText(d)
	case tokBytes:
		if sign.pos != t.pos {
			return nil, p.fail(sign, "a size cannot have a sign", "")
		}
		filter.Conversion, filter.Value, filter.Text = "bytes", float64(t.bytes), bytesText(t.bytes)
	case tokString:
		return nil, p.fail(opToken, StringCompared+opToken.text,
			"use =, !=, =~ or !~, or remove the quotes")
	default:
		return nil, p.unexpected("a string in double quotes, a number, a duration, a size", "ip()")
	}
	p.take()
	return filter, nil
}
