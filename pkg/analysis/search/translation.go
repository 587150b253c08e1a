package search

import (
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/logql/searchexpr"
)

// Advice collects what the user should know about a search, while it is resolved, run and checked.
type Advice struct {
	// Notes say how parts of the search were read, and which of them match nothing.
	Notes []string `json:"notes"`
	// Suggestions are searches that may have been meant.
	Suggestions []string `json:"suggestions"`
}

// NewAdvice returns the advice that follows from the text alone. Its lists are not nil.
func (q *Query) NewAdvice() *Advice {
	advice := &Advice{Notes: []string{}, Suggestions: []string{}}
	if q.search == nil {
		return advice
	}
	for _, remark := range q.search.Remarks {
		advice.note(remark.Note)
		advice.suggest(q.search.Text, remark.Span, remark.Instead)
	}
	return advice
}

func (a *Advice) note(text string) {
	if !slices.Contains(a.Notes, text) {
		a.Notes = append(a.Notes, text)
	}
}

// suggest proposes a search with another text in place of a span, unless that text is empty.
func (a *Advice) suggest(search string, at searchexpr.Span, instead string) {
	text := search[:at.From] + instead + search[at.To:]
	if instead != "" && text != search && !slices.Contains(a.Suggestions, text) {
		a.Suggestions = append(a.Suggestions, text)
	}
}

// Translation is what a client is told about a search.
type Translation struct {
	LogQL string `json:"logql"`
	Advice
	// Terms are the parts of the search that must all match, as they were typed. It is not nil. A run of stages
	// counts as a term, and the terms after it are those of a where.
	Terms []string `json:"terms"`
	// Staged is set if the pipes directly follow a log query with stages. That query is the only term.
	Staged bool `json:"staged,omitempty"`
	// Highlights are regular expressions for the text that the search asks for.
	Highlights []string `json:"highlights,omitempty"`
	// Focus has the matchers that the terms would be if their names were stream labels. See the function Focus.
	Focus []string `json:"focus,omitempty"`
	// Description is the result of Query.Describe, if the client has asked for it.
	Description *Description `json:"pipes,omitempty"`
}

// Translate returns the LogQL of a search without pipes and subsearches. A LogQL query stays as it is.
func Translate(text string) (Translation, error) {
	q, err := ParseLines(text)
	if err != nil {
		return Translation{}, err
	}
	if q.HasSubsearch() {
		return Translation{}, asParseError(q.search.Text, q.search.RefuseSubsearch())
	}
	return q.Translation(q.NewAdvice()), nil
}

// Translation returns the answer for a client.
func (q *Query) Translation(advice *Advice) Translation {
	out := Translation{LogQL: q.logQL, Advice: *advice, Terms: []string{}}
	if q.search == nil {
		return out
	}
	out.Staged = isStaged(q.selector) && q.search.Filters == nil
	if q.selector != "" {
		out.Terms = append(out.Terms, strings.TrimSpace(q.selector))
	}
	out.Terms = append(out.Terms, q.search.Texts(q.search.Nodes)...)
	for _, f := range q.search.Filters {
		if f.Where == nil {
			out.Terms = append(out.Terms, q.text(f.Span))
		}
		out.Terms = append(out.Terms, q.search.Texts(f.Where)...)
	}
	out.Highlights = Highlights(new(q.outer()).terms())
	for _, m := range asMatchers(q.search) {
		out.Focus = append(out.Focus, m.String())
	}
	return out
}

// Highlights returns regular expressions for the text that some nodes ask for.
func Highlights(nodes []*searchexpr.Node) (out []string) {
	for _, n := range nodes {
		if n.Not || n.IDs {
			continue
		}
		out = append(out, Highlights(n.Children)...)
		for _, word := range n.Words {
			out = append(out, "(?i)"+word.Regexp())
		}
		if n.Term == nil || n.Term.Kind != searchexpr.Field || n.Term.Found {
			continue
		}
		for i := range n.Term.Tests {
			if test := &n.Term.Tests[i]; isText(test) {
				out = append(out, `\b`+regexp.QuoteMeta(test.Text)+`\b`)
			}
		}
	}
	return out
}
