package search

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Left describes the lines that a deletion leaves although they have a term's value under a longer name, as
// mdc.user_id is for user_id:42.
type Left struct {
	Lines  int64    `json:"lines"`
	Fields []string `json:"fields"`
	// Search finds these lines and those of the deletion.
	Search string `json:"search"`
	// Note says all this, or why the lines could not be counted.
	Note string `json:"note"`
}

// leftTimeout bounds all lookups together. Each term takes a few, and a map with changing keys has a name for each.
const leftTimeout = time.Minute

// leftFinder widens the search of a deletion.
type leftFinder struct {
	lookups
	parsed *Query
	// fixed are the terms that no longer name can widen.
	fixed []string
	left  Left
}

// Left returns what a result of ParseForDeletion leaves in a time range, or nil if it leaves nothing.
func (q *Query) Left(ctx context.Context, store Querier, interval model.Interval) *Left {
	ctx, cancel := context.WithTimeout(ctx, leftTimeout)
	defer cancel()
	f := &leftFinder{parsed: q, left: Left{Search: q.search.Text}}
	f.lookups = lookups{ctx: ctx, querier: store, interval: interval, selector: q.selector}
	f.fixed = q.search.Texts(slices.DeleteFunc(slices.Clone(q.search.Nodes), func(n *searchexpr.Node) bool {
		return slices.ContainsFunc(distinctLeaves(n), func(leaf *searchexpr.Node) bool { return leaf.Term.IsField() })
	}))
	f.widen(q.search.Nodes, false)

	var wider *Query
	if f.err == nil && f.left.Fields != nil {
		wider, f.err = Parse(f.left.Search)
	}
	if wider != nil {
		taken := conjunction(q.search.Texts(q.search.Nodes))
		lines := f.query(append(wider.search.Texts(wider.search.Nodes), "NOT ("+taken+")")...)
		res, err := store.Query(ctx, engine.CountRequest(lines, interval))
		if count, _ := res.Value.(engine.Vector); len(count) > 0 {
			f.left.Lines = int64(count[0].Points[0].V)
		}
		f.err = cmp.Or(f.err, err)
	}
	switch {
	case f.err != nil:
		return &Left{Note: fmt.Sprintf("Lines with a value under a longer name may be left, and could not be counted: "+
			"%v. Try a dry run with a selector or a shorter time range.", f.err)}
	case f.left.Lines == 0:
		return nil
	}
	f.left.Fields = slices.Compact(slices.Sorted(slices.Values(f.left.Fields)))
	f.left.Note = fmt.Sprintf("Lines that have the value under a longer name (%s) are left: %d. If they are meant, "+
		"too, this search takes them: %s", strings.Join(f.left.Fields, ", "), f.left.Lines, f.left.Search)
	return &f.left
}

// widen adds the longer names to each term that is not negated. It goes backwards, so that the spans stay valid.
func (f *leftFinder) widen(nodes []*searchexpr.Node, negated bool) {
	for _, n := range slices.Backward(nodes) {
		leaves := distinctLeaves(n)
		if len(leaves) != 1 {
			f.widen(n.Children, negated != n.Not)
		} else if t := leaves[0].Term; t.IsField() && !negated && !n.Not && !leaves[0].Not {
			if more := f.longerTerms(t); more != nil {
				text := f.left.Search
				f.left.Search = text[:n.From] + "(" + text[n.From:n.To] + " OR " + strings.Join(more, " OR ") + ")" +
					text[n.To:]
			}
		}
	}
}

// unescapedStart matches the beginning of a value that each encoder writes as it is.
var unescapedStart = regexp.MustCompile(`^[\w.@: -]*`)

// beforeValue is what may stand between a key and its value: signs, quotes, colours, and other elements of an array.
const beforeValue = `(?:\W|u00\w\w|\[[\d;]*m)*(?:\[[^\]]*)?`

// longerTerms returns the terms that find the values of a term under longer names, in lines that the term misses.
func (f *leftFinder) longerTerms(t *searchexpr.Term) (terms []string) {
	var values, starts []string
	for i := range t.Tests {
		if test := &t.Tests[i]; test.Op == ":" && (isText(test) || test.Number != nil) {
			values = append(values, f.parsed.text(test.Span))
			starts = append(starts, regexp.QuoteMeta(unescapedStart.FindString(test.Text)))
		}
	}
	if values == nil {
		return nil
	}
	equals := ":" + values[0]
	if len(values) > 1 {
		equals = ":(" + strings.Join(values, " OR ") + ")"
	}
	missed := slices.Concat(f.fixed, []string{"NOT " + searchexpr.Phrase(t.Typed) + equals})
	tried := map[string]bool{}
	try := func(name string) {
		key, term := searchexpr.NameOf(name).Key, searchexpr.Quote(name)+equals
		if strings.HasSuffix(key, "_"+t.Key) && !tried[key] {
			if tried[key] = true; f.finds(append(missed, term)...) {
				terms, f.left.Fields = append(terms, term), append(f.left.Fields, name)
			}
		}
	}
	for _, name := range f.names() {
		try(name)
	}

	// The catalogue is bounded, and lacks the fields of plain text and of wrapped lines. So the lines that look like
	// they have the value are read, without those whose name is known by then.
	looksAlike := &syntax.LineFilter{Op: syntax.LineMatches, Alternatives: []syntax.LineMatch{{
		Text: regexp.QuoteMeta(t.Key[strings.LastIndex(t.Key, "_")+1:]) + beforeValue +
			"(?:" + strings.Join(starts, "|") + `)(?:\W|$)`,
	}}}
	var reader logline.Reader
	for page, read := f.lookups, leftPage; read == leftPage && page.interval.Start < page.interval.End; {
		unknown := slices.Clone(missed)
		for _, term := range terms {
			unknown = append(unknown, "NOT "+term)
		}
		streams := page.newest(syntax.WithStages(page.query(unknown...), looksAlike), leftPage)
		f.err, read = cmp.Or(f.err, page.err), 0
		page.interval.End--
		for _, entry := range (&serviceSample{streams: streams}).entries {
			read, page.interval.End = read+1, min(page.interval.End, entry.Timestamp+1)
			reader.Fields([]byte(entry.Line), func(field *logline.Field) bool {
				if outer, ok := strings.CutSuffix(string(field.Name), "_"+t.Label); ok && field.Depth > 0 {
					try(outer + "." + t.Typed)
				} else if ok {
					try(outer + "_" + t.Typed)
				}
				return true
			})
		}
	}
	return terms
}

// leftPage is the number of lines that longerTerms reads at a time.
const leftPage = 1000
