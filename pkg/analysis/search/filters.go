package search

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file translates what stands between the terms of a search and its pipes: stages of LogQL, and where. Each of
// these filters continues the log query of the text before it. The pipes then follow that query as they follow any
// log query.

// terms returns the nodes of a part and those of each where before its pipes.
func (p *part) terms() []*searchexpr.Node {
	nodes := slices.Clone(p.nodes)
	for _, f := range p.filters {
		nodes = append(nodes, f.Where...)
	}
	return nodes
}

// stagesOf parses a filter. A where has no stages.
func (q *Query) stagesOf(f searchexpr.Filter) ([]syntax.Stage, error) {
	if f.Where != nil {
		return nil, nil
	}
	stages, err := syntax.ParseStages(q.text(f.Span))
	if problem, ok := errors.AsType[*syntax.ParseError](err); ok {
		problem.Hint = cmp.Or(problem.Hint, "a stage is written in LogQL: for the terms of a search, write | where")
		return nil, problem.Within(q.search.Text, f.From)
	}
	return stages, err
}

func (q *Query) checkStages(filters []searchexpr.Filter) error {
	for _, f := range filters {
		if _, err := q.stagesOf(f); err != nil {
			return err
		}
	}
	return nil
}

// linesOfPart returns the query for those lines of a part that match a condition and more terms.
func (q *Query) linesOfPart(p *part, condition []*searchexpr.Node, more ...string) (*syntax.LogQuery, error) {
	lines, err := q.linesAsWritten(p, condition, more)
	if err != nil || !p.hasPipes() {
		return lines, err
	}
	return guardComparisons(lines), nil
}

// hasPipes is true for each subsearch, which ends with the pipe fields.
func (p *part) hasPipes() bool { return p.pipes.Written != nil || p.from > 0 }

func (q *Query) linesAsWritten(p *part, condition []*searchexpr.Node, more []string) (*syntax.LogQuery, error) {
	source, nodes := p.selector, p.nodes
	if p.filters == nil {
		return q.linesOf(source, slices.Concat(nodes, condition), more...)
	}
	// The empty filter closes the last where, so that the condition becomes a stage of its own.
	for _, f := range append(slices.Clip(p.filters), searchexpr.Filter{}) {
		lines, err := q.linesOf(source, nodes)
		if err != nil {
			return nil, err
		}
		stages, err := q.stagesOf(f)
		if err != nil {
			return nil, err
		}
		source = continued(lines, stages)
		nodes = f.Where
	}
	return q.linesOf(source, condition, more...)
}

// continued returns the text of a query with more stages.
func continued(lines *syntax.LogQuery, stages []syntax.Stage) string {
	if last := len(lines.Stages) - 1; last >= 0 && stages != nil {
		switch lines.Stages[last].(type) {
		case *syntax.Drop, *syntax.Keep: // They would take a line filter with != for a matcher of their last label.
			anyLine := &syntax.LineFilter{Op: syntax.LineContains, Alternatives: []syntax.LineMatch{{}}}
			lines = syntax.WithStages(lines, anyLine)
		}
	}
	return syntax.WithStages(lines, stages...).String()
}

// withStage returns the text of the query with one more stage, such as "| json", in a part. The stage follows the
// part's terms and stages, and precedes its first where or pipe. The result is "" if it would be invalid.
func (q *Query) withStage(p *part, stage string) string {
	at := p.from + len(p.selector)
	switch {
	case len(p.filters) > 0 && p.filters[0].Where == nil:
		at = p.filters[0].To
	case p.nodes != nil:
		at = p.nodes[len(p.nodes)-1].To
	case p.selector == "":
		stage = "* " + stage
	}
	if searchexpr.BeginsWithTerm(q.search.Text[at:]) { // The stage would take the term for its argument.
		stage += " | where"
	}
	text := q.search.Text[:at] + " " + stage + " " + strings.TrimLeft(q.search.Text[at:], " ")
	if _, err := Parse(text); err != nil {
		return ""
	}
	return strings.TrimSpace(text)
}

// withTerms writes a log query with stages as a search: its first search stage as terms, and the others as where. It
// returns "" for any other text, and if the query has nothing that a search would write differently.
func withTerms(logQL string) string {
	query, err := syntax.ParseLog(logQL)
	if err != nil || syntax.SearchAddition(query) == "" {
		return ""
	}
	var parts []string
	if matchers := slices.DeleteFunc(query.Matchers, syntax.IsAllStreams); len(matchers) > 0 {
		parts = append(parts, (&syntax.LogQuery{Matchers: matchers}).String())
	}
	for i, stage := range query.Stages {
		switch s := syntax.SearchIn(stage); {
		case s == nil:
			parts = append(parts, logQLString.ReplaceAllStringFunc(stage.String(), withoutEscapes))
		case i == 0 && len(query.Stages) > 1: // Terms alone would share their stage with the conditions of columns.
			parts = append(parts, s.Text)
		default:
			parts = append(parts, "| where "+s.Text)
		}
	}
	text := strings.Join(parts, " ")
	if text == "" || searchexpr.BeginsWithStage(text) {
		return strings.TrimSpace("* " + text)
	}
	return text
}

var logQLString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`")

// withoutEscapes puts a string of LogQL in backquotes if that spares escapes, as people write regular expressions.
func withoutEscapes(quoted string) string {
	text, err := strconv.Unquote(quoted)
	if err != nil || !strings.Contains(quoted, `\`) || !strconv.CanBackquote(text) {
		return quoted
	}
	return "`" + text + "`"
}
