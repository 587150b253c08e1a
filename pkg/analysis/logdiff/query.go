package logdiff

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
)

// regexpStage returns the stage that extracts the named groups of a regular expression.
func regexpStage(expr string) string {
	if strconv.CanBackquote(expr) {
		return "regexp `" + expr + "`"
	}
	return "regexp " + strconv.Quote(expr)
}

// selected returns the query of the request for one service alone.
func (t *table) selected(s *service) string {
	if len(t.order) == 1 || s.name == "" {
		return t.req.Query
	}
	return t.req.Expr.WithLabel(s.label, s.name).String()
}

// withStage appends the stage that extracts a field to a query, unless the query ends with that stage.
func withStage(query, stage string) string {
	if stage == "" || strings.HasSuffix(strings.TrimSpace(query), "| "+stage) {
		return query
	}
	return query + " | " + stage
}

// patternQuery returns the query that finds the lines of a pattern. It ends with the line filter.
func (t *table) patternQuery(s *service, p *pattern) string {
	query := t.selected(s)
	switch {
	case !s.hasOtherLevel(p):
	case s.hidesErrors && p.level == logline.Error.String():
		query += ` | __search__=~"? level:error"`
	case s.hidesErrors && !isWrong(p.level):
		query += ` | __search__=~"? -level>=error"`
		fallthrough
	default:
		query += fmt.Sprintf(" | %s=%q", levelLabel, p.level)
	}
	if p.hasFailure() && (p.event != nil || s.hasOtherCause(p)) {
		query = p.withFailure(query)
	}
	if p.event != nil {
		return query + p.event.stages()
	}
	return query + " |> " + strconv.Quote(p.message.String())
}

// valueQuery returns the query that finds the lines with a value.
func (t *table) valueQuery(s *service, v *feature) string {
	if v.field.stage == headerStage {
		return t.selected(s) + " |~ " + strconv.Quote(`(?:^|\W|\dm)`+regexp.QuoteMeta(v.value)+`(?:\W|$)`)
	}
	query := withStage(t.selected(s), v.field.extraction())
	if v.field.part() == logline.Path && strings.Contains(v.value, miner.Wildcard) {
		return fmt.Sprintf("%s | %s=~%q", query, v.field.name, expressionOf(v.value, "[^/]+"))
	}
	return fmt.Sprintf("%s | %s=%q", query, v.field.name, v.value)
}

// setNumberQueries gives a row the query of the 95th percentile of the label name, which the query extracts, and the
// query of the lines of its tail. A unit is written in the label's values.
func (r *Row) setNumberQueries(s *service, query, name, unit string) {
	if r.Tail != nil {
		bound := strconv.FormatFloat(r.Tail.Above, 'f', -1, 64)
		r.Tail.LogQL = fmt.Sprintf(`%s | %s > %s%s | __error__=""`, query, name, bound, unit)
	}
	switch unit {
	case unitSeconds:
		name = "duration(" + name + ")"
	case unitBytes:
		name = "bytes(" + name + ")"
	}
	const format = `quantile_over_time(0.95, %s | unwrap %s | __error__="" [$__auto]) by (%s)`
	r.LogQL = fmt.Sprintf(format, query, name, s.label)
}

// expressionOf returns a pattern as a regular expression, with an expression for its wildcards.
func expressionOf(pattern, wildcard string) string {
	literals := strings.Split(pattern, miner.Wildcard)
	for i, literal := range literals {
		literals[i] = regexp.QuoteMeta(literal)
	}
	return strings.Join(literals, wildcard)
}
