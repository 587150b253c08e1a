package ingestrules

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	resyntax "regexp/syntax"
	"slices"

	"logstore/pkg/logql/pipeline"
)

// expression is the regex of a rule.
type expression struct {
	re    *regexp.Regexp
	guard *pipeline.Pipeline
	// unanchored lacks the branches that match only at the beginning or the end of a line. It is nil if there are none.
	unanchored *expression
}

func needsAnchor(re *resyntax.Regexp) bool {
	switch re.Op {
	case resyntax.OpConcat, resyntax.OpCapture:
		return slices.ContainsFunc(re.Sub, needsAnchor)
	case resyntax.OpAlternate:
		return !slices.ContainsFunc(re.Sub, func(sub *resyntax.Regexp) bool { return !needsAnchor(sub) })
	}
	return resyntax.OpBeginLine <= re.Op && re.Op <= resyntax.OpEndText
}

// disableAnchored lets each branch that needs an anchor fail, and reports whether there is one. The groups stay, since
// secretOf goes by them.
func disableAnchored(re *resyntax.Regexp) (found bool) {
	if needsAnchor(re) {
		branch := *re
		*re = resyntax.Regexp{Op: resyntax.OpConcat, Sub: []*resyntax.Regexp{{Op: resyntax.OpNoMatch}, &branch}}
		return true
	}
	if re.Op == resyntax.OpAlternate || re.Op == resyntax.OpCapture {
		for _, sub := range re.Sub {
			found = disableAnchored(sub) || found
		}
	}
	return found
}

func compileExpression(text string) (*expression, error) {
	if text == "" {
		return nil, errors.New(`the expression is empty: write one such as 'password=(\S+)', or remove the key`)
	}
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("%w: use RE2 syntax, in single quotes", err)
	}
	guard, err := newGuard(text)
	if err != nil {
		return nil, err
	}
	x := &expression{re: re, guard: guard}
	if parsed, _ := resyntax.Parse(text, resyntax.Perl); disableAnchored(parsed) { // It has compiled.
		x.unanchored = &expression{guard: guard}
		x.unanchored.re, err = regexp.Compile(parsed.String())
	}
	return x, err
}

// maxRestarts bounds the matches that find shortens in one text, since it searches the rest of the text again after
// each of them. Further matches are masked at their full length.
const maxRestarts = 32

// find appends the secrets of all matches.
//
// An expression such as password=(\S+) would run from a JSON string into all members that follow it. So a secret ends
// with the token in which it begins, if the expression also matches that much, and the search resumes there.
func (x *expression) find(spans []span, text []byte) []span {
	doc := newDocument(text)
	for from, restarts := 0, 0; from >= 0; restarts++ {
		base := from
		from = -1
		for _, match := range x.re.FindAllSubmatchIndex(text[base:], -1) {
			s := secretOf(match, base)
			if s.start == s.end {
				continue
			}
			if limit := doc.limit(s); limit < s.end && restarts < maxRestarts {
				if limit == s.start && !doc.isKey() {
					from = limit // The secret is empty, as in "password=".
					break
				}
				begin := base + match[0]
				short := secretOf(x.re.FindSubmatchIndex(text[begin:limit]), begin)
				if short.start == s.start && short.end > short.start {
					spans, from = append(spans, short), limit
					break
				}
			}
			spans = append(spans, s)
		}
	}
	return spans
}

// findInPair searches metadata in the form name=value, whose value begins at an offset. It appends the parts of the
// secrets that lie in the value, if their matches begin before the value. A space ends a value in a line, but not in
// metadata, so a secret that is the first word of the value extends to the end of the value.
func (x *expression) findInPair(spans []span, pair []byte, offset int) []span {
	if !x.guard.MayMatchLine(pair) {
		return spans
	}
	for _, match := range x.re.FindAllSubmatchIndex(pair, -1) {
		if s := secretOf(match, -offset); match[0] < offset-1 && s.end > max(s.start, 0) {
			if value := pair[offset:]; s.start <= 0 && s.end == bytes.IndexAny(value, " \t\r\n") {
				s.end = len(value)
			}
			spans = append(spans, span{start: max(s.start, 0), end: s.end})
		}
	}
	return spans
}

// secretOf returns the first group that takes part in a match, or the whole match if the expression has no group. It
// adds an offset to the positions. The span is empty if there is no match or no such group.
func secretOf(match []int, offset int) span {
	if len(match) > 2 {
		match = match[2:]
	}
	for ; len(match) > 0; match = match[2:] {
		if match[0] >= 0 {
			return span{start: match[0] + offset, end: match[1] + offset}
		}
	}
	return span{}
}
