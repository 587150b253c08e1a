package linematch

import (
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"logstore/internal/regexpcost"
)

// Literal is text that is looked for, with Fold in any case.
type Literal struct {
	Text string
	Fold bool
}

// Finder returns a function that finds the literal. It returns the bounds of the first occurrence that begins at from
// or later; start is -1 if there is none.
func (l Literal) Finder() func(b []byte, from int) (start, end int) {
	if l.Fold {
		return newFoldSearcher(l.Text).find
	}
	return newSearcher(l.Text).find
}

// maxExpanded bounds the literals that a regular expression is expanded to.
const maxExpanded = MaxLiterals

// maxRequired bounds the groups of required literals. Each takes memory, and [ab]{999} would have hundreds.
const maxRequired = 16

// regexpPlan is the analysis of a regular expression that is searched for in lines.
type regexpPlan struct {
	// always is set if every line matches.
	always bool
	// exact are literals one of which is in every matching line, and in no other unless anchored.
	exact []Literal
	// begin and end anchor the exact literals at the line's bounds.
	begin, end bool
	// required are groups of literals: every matching line has one of each group.
	required [][]Literal
}

// planRegexp analyses an expression for the ways to match it without running it. The dot matches newlines, too.
func planRegexp(expr string) (regexpPlan, error) {
	re, err := syntax.Parse(expr, syntax.Perl|syntax.DotNL)
	if err != nil {
		return regexpPlan{}, err
	}
	if regexpcost.Instructions(re) > regexpcost.Large {
		return regexpPlan{}, nil
	}
	re = stripCaptures(re).Simplify()
	parts := []*syntax.Regexp{re}
	if re.Op == syntax.OpConcat {
		parts = re.Sub
	}
	parts, begin, end := trimParts(parts)
	if len(parts) == 0 && !(begin && end) {
		return regexpPlan{always: true}, nil
	}
	p := regexpPlan{begin: begin, end: end}
	if lits, ok := expandConcat(parts); ok {
		p.exact = lits
		return p, nil
	}
	p.required = requiredOf(parts)
	return p, nil
}

// RequiredLiterals returns literals of which each match of a regular expression has one. It returns nil if there are
// none that are worth a search, or if the expression is invalid.
func RequiredLiterals(expr string) []Literal {
	plan, err := planRegexp(expr)
	if err != nil {
		return nil
	}
	return bestOf(append(plan.required, usable(plan.exact)))
}

// trimParts removes what may match nothing at the ends, and anchors.
func trimParts(parts []*syntax.Regexp) (rest []*syntax.Regexp, begin, end bool) {
	for len(parts) > 0 && !begin {
		switch first := parts[0]; {
		case first.Op == syntax.OpBeginText:
			begin = true
		case !optional(first):
			goto tail
		}
		parts = parts[1:]
	}
tail:
	for len(parts) > 0 && !end {
		switch last := parts[len(parts)-1]; {
		case last.Op == syntax.OpEndText:
			end = true
		case !optional(last):
			return parts, begin, end
		}
		parts = parts[:len(parts)-1]
	}
	return parts, begin, end
}

// optional reports whether the expression matches the empty text everywhere.
func optional(re *syntax.Regexp) bool {
	switch re.Op {
	case syntax.OpStar, syntax.OpQuest, syntax.OpEmptyMatch:
		return true
	}
	return false
}

// stripCaptures replaces groups by what is in them.
func stripCaptures(re *syntax.Regexp) *syntax.Regexp {
	for re.Op == syntax.OpCapture {
		re = re.Sub[0]
	}
	for i, sub := range re.Sub {
		re.Sub[i] = stripCaptures(sub)
	}
	if re.Op == syntax.OpConcat {
		var flat []*syntax.Regexp
		for _, sub := range re.Sub {
			if sub.Op == syntax.OpConcat {
				flat = append(flat, sub.Sub...)
			} else {
				flat = append(flat, sub)
			}
		}
		re.Sub = flat
	}
	return re
}

// expand returns the literals that an expression matches, if they are few.
func expand(re *syntax.Regexp) ([]Literal, bool) {
	switch re.Op {
	case syntax.OpLiteral:
		if slices.Contains(re.Rune, unicode.ReplacementChar) {
			return nil, false
		}
		return []Literal{{string(re.Rune), re.Flags&syntax.FoldCase != 0}}, true
	case syntax.OpCharClass:
		var out []Literal
		for i := 0; i < len(re.Rune); i += 2 {
			if re.Rune[i+1]-re.Rune[i] >= maxExpanded {
				return nil, false
			}
			for r := re.Rune[i]; r <= re.Rune[i+1]; r++ {
				if r == unicode.ReplacementChar {
					return nil, false // It also matches each invalid byte.
				}
				out = append(out, Literal{string(r), false})
			}
		}
		return out, len(out) > 0 && len(out) <= maxExpanded
	case syntax.OpConcat:
		return expandConcat(re.Sub)
	case syntax.OpAlternate:
		var out []Literal
		for _, sub := range re.Sub {
			lits, ok := expand(sub)
			if !ok || len(out)+len(lits) > maxExpanded {
				return nil, false
			}
			out = append(out, lits...)
		}
		return out, true
	case syntax.OpEmptyMatch:
		return []Literal{{}}, true
	case syntax.OpQuest:
		lits, ok := expand(re.Sub[0])
		if !ok {
			return nil, false
		}
		return append(lits, Literal{}), true
	}
	return nil, false
}

// expandConcat is the product of the literals of the parts.
func expandConcat(parts []*syntax.Regexp) ([]Literal, bool) {
	out, n := expandPrefix(parts)
	return out, n == len(parts)
}

// expandPrefix is expandConcat for as many of the first parts as have few literals. It returns their number, too.
func expandPrefix(parts []*syntax.Regexp) (out []Literal, n int) {
	out = []Literal{{}}
	for i, part := range parts {
		lits, ok := expand(part)
		if !ok || len(out)*len(lits) > maxExpanded {
			return out, i
		}
		var next []Literal
		for _, a := range out {
			for _, b := range lits {
				l, ok := joinLiterals(a, b)
				if !ok {
					return out, i
				}
				next = append(next, l)
			}
		}
		out = next
	}
	return out, len(parts)
}

// joinLiterals appends b to a. One that ignores case can be joined only with text that has none.
func joinLiterals(a, b Literal) (Literal, bool) {
	switch {
	case a.Fold == b.Fold || b.Text == "":
		return Literal{a.Text + b.Text, a.Fold}, true
	case a.Text == "":
		return b, true
	case a.Fold && caseless(b.Text) || b.Fold && caseless(a.Text):
		return Literal{a.Text + b.Text, true}, true
	}
	return Literal{}, false
}

func caseless(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return unicode.SimpleFold(r) != r })
}

// requiredOf returns groups of literals: every match of the parts has one of each group.
func requiredOf(parts []*syntax.Regexp) [][]Literal {
	var out [][]Literal
	for len(parts) > 0 && len(out) < maxRequired {
		run, n := expandPrefix(parts)
		if n == 0 {
			out = append(out, requiredIn(parts[0])...)
		} else if worth(run) > 0 {
			out = append(out, run)
		}
		parts = parts[max(n, 1):]
	}
	return out[:min(len(out), maxRequired)]
}

func requiredIn(re *syntax.Regexp) [][]Literal {
	switch re.Op {
	case syntax.OpConcat, syntax.OpPlus:
		return requiredOf(re.Sub)
	case syntax.OpRepeat:
		if re.Min > 0 {
			return requiredOf(re.Sub)
		}
	case syntax.OpAlternate:
		var out []Literal
		for _, sub := range re.Sub {
			best := bestOf(requiredOf([]*syntax.Regexp{sub}))
			if len(best) == 0 || len(out)+len(best) > maxExpanded {
				return nil
			}
			out = append(out, best...)
		}
		return [][]Literal{out}
	}
	return nil
}

// bestOf returns the most selective group.
func bestOf(groups [][]Literal) []Literal {
	var best []Literal
	for _, g := range groups {
		if worth(g) > worth(best) {
			best = g
		}
	}
	return best
}

// worth estimates the selectivity of literals: it is high for few and long ones. Those that nearly every line holds are
// worth nothing.
func worth(lits []Literal) int {
	if len(lits) == 0 {
		return 0
	}
	shortest := 1 << 20
	for _, l := range lits {
		n := 0
		for i := 0; i < len(l.Text); i++ {
			n += 1 + int(255-byteRank[l.Text[i]])/64
		}
		if len(l.Text) == 0 {
			n = 0
		}
		shortest = min(shortest, n)
	}
	if shortest < 3 {
		return 0
	}
	return max(1, shortest*8-len(lits)*4)
}
