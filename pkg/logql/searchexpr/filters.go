package searchexpr

import (
	"fmt"
	"regexp"
	"strings"
)

// MaxFilters bounds the Filters of one search.
const MaxFilters = 16

// Filter stands between the terms of a search and its pipes. It is a run of LogQL stages, which package syntax parses,
// or a where that filters lines.
type Filter struct {
	// Span includes the first bar. Terms that directly follow a filter of LogQL have none.
	Span
	// Where must all match. It is nil for stages.
	Where []*Node
}

var (
	stageNames = strings.Fields("json logfmt regexp pattern unpack line_format label_format decolorize drop keep")
	// lineFilter matches the line filters that can end some terms. The operator !> is a word there, and so is any
	// operator that touches a backquote.
	lineFilter = regexp.MustCompile(`^(?:\|[=~>]|![=~])(?:[\s"]|$)`)
	// pipedStage matches the beginning of any other stage: its keyword, or a label with a comparison.
	pipedStage = regexp.MustCompile(`^\|\s*(?:(?i:` + strings.Join(stageNames, "|") + `)\b|` +
		`[(\s]*[\pL_][\pL\w]*\s*(?:[=<>]|![=~]))`)
	wherePipe = regexp.MustCompile(`^\|\s*(?i:where)\b`)
)

func beginsStage(text string) bool {
	return lineFilter.MatchString(text) || pipedStage.MatchString(text)
}

// selection reads what follows the LogQL of a search, if it has any. There a pipe needs no space after its bar.
func (p *parser) selection(logQL string, inner bool) (nodes []*Node, filters []Filter, _ Pipes) {
	hasStages := strings.TrimSpace(logQL[len(LeadingSelector.FindString(logQL)):]) != ""
	if logQL == "" || !hasStages && !BeginsWithPipe(p.rest()) {
		nodes = p.sequence(true)
	}
	for {
		rest := p.rest()
		from := p.pos
		var filter Filter
		switch {
		case beginsStage(rest) && !BeginsWithPipe(rest):
			stages, after := cutStages(rest)
			filter.Span = Span{from, from + len(stages)}
			p.pos = len(p.Text) - len(after)
		case wherePipe.MatchString(rest), BeginsWithTerm(rest):
			p.pos += len(wherePipe.FindString(rest))
			p.pos += len(leadingAnd.FindString(p.rest()))
			filter.Where = p.where()
			filter.Span = p.since(from)
		default:
			return nodes, filters, p.pipes(inner)
		}
		if filters = append(filters, filter); len(filters) > MaxFilters {
			p.fail(from, fmt.Sprintf(`a search can alternate between stages and "where" at most %d times`, MaxFilters),
				`put several terms into one "where"`)
		}
	}
}

// where reads the terms of a where that filters lines.
func (p *parser) where() []*Node {
	if strings.HasPrefix(p.rest(), "{") || p.ended() {
		p.fail(p.pos, "expected a term", "write something like | where status>=500 user!=root")
	}
	p.prose = false
	nodes := p.sequence(true)
	for n := range Leaves(nodes...) {
		// After a table, a comma separates comparisons. Here it would silently become a part of the value.
		if text := p.Text[n.From:n.To]; n.Term != nil && strings.HasSuffix(text, ",") {
			p.fail(n.To-1, "unexpected comma",
				"separate terms with spaces; to match a value that ends in a comma, put it in double quotes")
		}
	}
	return nodes
}
