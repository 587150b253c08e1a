package pipeline

import (
	"slices"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// matcher tests a line. The caller reports the cost of one pass over the line, and the matcher any further cost.
type matcher interface {
	match(cpu *cpupool.Slot, line []byte) bool
}

// lineMatcher is a compiled line filter.
type lineMatcher struct {
	matcher
	negate bool
	// scan finds what every line that matches contains; nil if there is no such thing.
	scan *scan
	// exact is set if every line that contains it matches.
	exact bool
	// groups are groups of literals: every line that matches has one of each group.
	groups [][]literal
}

// keeps reports whether the filter keeps the line.
func (m *lineMatcher) keeps(cpu *cpupool.Slot, line []byte) bool {
	return cpu.Work(stageCost+len(line)) && m.matcher.match(cpu, line) != m.negate
}

type (
	constMatcher   bool
	scanMatcher    struct{ s *scan }
	regexpMatcher  struct{ re *cpupool.Regexp }
	guardedMatcher struct {
		guards []*scan
		matcher
	}
	anyMatcher []matcher
)

func (m constMatcher) match(*cpupool.Slot, []byte) bool { return bool(m) }

func (m scanMatcher) match(_ *cpupool.Slot, line []byte) bool { return m.s.in(line) }

func (m regexpMatcher) match(cpu *cpupool.Slot, line []byte) bool { return m.re.Match(cpu, line) }

func (m *guardedMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	for _, g := range m.guards {
		if !cpu.Work(len(line)) || !g.in(line) {
			return false
		}
	}
	return m.matcher.match(cpu, line)
}

func (m anyMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	for _, sub := range m {
		if cpu.Work(stageCost+len(line)) && sub.match(cpu, line) {
			return true
		}
	}
	return false
}

// in reports whether one of the literals is in b.
func (s *scan) in(b []byte) bool {
	for _, it := range s.items {
		if at, _ := it.find(b, 0); at >= 0 {
			return true
		}
	}
	return false
}

// newLineMatcher compiles a line filter.
func newLineMatcher(f *syntax.LineFilter) (*lineMatcher, error) {
	out := &lineMatcher{negate: f.Op.Negated()}
	plans := make([]matchPlan, len(f.Alternatives))
	for i, alt := range f.Alternatives {
		var err error
		if plans[i], err = planAlternative(f.Op, alt); err != nil {
			return nil, err
		}
	}
	if always := slices.IndexFunc(plans, func(p matchPlan) bool { return p.matcher == constMatcher(true) }); always >= 0 {
		plans = plans[always : always+1]
	}
	out.combine(plans)
	return out, nil
}

// matchPlan is how one alternative is matched.
type matchPlan struct {
	matcher matcher
	// lits are literals one of which is in every matching line; exact is set if they also suffice.
	lits  []literal
	exact bool
	// groups are all such groups of literals that were found; nil if lits is all.
	groups [][]literal
}

// combine makes one matcher of the alternatives.
func (m *lineMatcher) combine(plans []matchPlan) {
	var lits []literal
	all := anyMatcher{}
	exact, scannable := true, true
	for _, p := range plans {
		lits = append(lits, p.lits...)
		exact = exact && p.exact
		scannable = scannable && len(p.lits) > 0
		all = append(all, p.matcher)
	}
	if scannable {
		m.scan = newScan(lits)
		m.groups = [][]literal{lits}
	}
	if len(plans) == 1 && len(plans[0].groups) > 0 {
		m.groups = plans[0].groups
	}
	m.exact = exact && m.scan != nil
	switch {
	case m.exact:
		m.matcher = scanMatcher{m.scan}
	case len(all) == 1:
		m.matcher = all[0]
	default:
		m.matcher = all
	}
}

// planAlternative plans the match of one alternative, whatever its negation.
func planAlternative(op syntax.LineFilterOp, alt syntax.LineMatch) (matchPlan, error) {
	if alt.IP {
		return planAddress(alt.Text)
	}
	text := alt.Text
	switch op {
	case syntax.LineContains, syntax.LineNotContains:
		if text == "" {
			return matchPlan{matcher: constMatcher(true)}, nil
		}
		lits := []literal{{text: text}}
		return matchPlan{matcher: scanMatcher{newScan(lits)}, lits: lits, exact: true}, nil
	case syntax.LinePattern, syntax.LineNotPattern:
		p, err := newLinePattern(text)
		if err != nil {
			return matchPlan{}, err
		}
		out := matchPlan{matcher: p}
		for i := range p.parts {
			lit := []literal{{text: string(p.parts[i].literal)}}
			out.groups = append(out.groups, lit)
			if worth(lit) > worth(out.lits) {
				out.lits = lit
			}
		}
		return out, nil
	}
	return planLineRegexp(text)
}

// planAddress plans the match of an address, a range or a CIDR.
func planAddress(pattern string) (matchPlan, error) {
	m, err := newIPMatcher(pattern)
	if err != nil {
		return matchPlan{}, err
	}
	p := matchPlan{matcher: &lineIPMatcher{m}}
	if lit := m.literal(); lit != "" {
		p.lits = []literal{{text: lit}}
	}
	return p, nil
}

// maxCommonLiterals bounds the literals that replace an expression although nearly every line has them.
const maxCommonLiterals = 3

// planLineRegexp plans the match of a regular expression. Its dot matches newlines as well, as documented for line
// filters.
func planLineRegexp(expr string) (matchPlan, error) {
	re, err := cpupool.CompileRegexp("(?s)" + expr)
	if err != nil {
		return matchPlan{}, err
	}
	p, err := planRegexp(expr)
	if err != nil {
		return matchPlan{}, err
	}
	switch {
	case p.always:
		return matchPlan{matcher: constMatcher(true)}, nil
	case len(p.exact) > 0 && (p.begin || p.end):
		p.required = append(p.required, usable(p.exact))
	case len(p.exact) > maxCommonLiterals && worth(p.exact) == 0:
		// One pass of the automaton is faster than a search for each literal, as for [0-9].
	case len(p.exact) > 0:
		if s := newScan(p.exact); s != nil {
			return matchPlan{matcher: scanMatcher{s}, lits: p.exact, exact: true}, nil
		}
	}
	out := matchPlan{matcher: regexpMatcher{re}, lits: bestOf(p.required), groups: p.required}
	var guards []*scan
	for _, g := range p.required {
		if s := newScan(g); s != nil {
			guards = append(guards, s)
		}
	}
	if len(guards) > 0 {
		out.matcher = &guardedMatcher{guards, out.matcher}
	}
	return out, nil
}

// usable returns the literals if all of them are selective enough to search for.
func usable(lits []literal) []literal {
	if worth(lits) == 0 {
		return nil
	}
	return lits
}

// lineIPMatcher looks for addresses in lines.
type lineIPMatcher struct{ m *ipMatcher }

func (m *lineIPMatcher) match(_ *cpupool.Slot, line []byte) bool { return m.m.matchLine(line) }
