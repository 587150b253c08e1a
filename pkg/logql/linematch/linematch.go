package linematch

import (
	"slices"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// matcher tests a line. The caller reports the cost of one pass over the line, and the matcher any further cost.
type matcher interface {
	match(cpu *cpupool.Slot, line []byte) bool
}

// Filter is a compiled line filter. It is immutable.
type Filter struct {
	matcher
	negate bool
	// scan finds what every line that matches contains; nil if there is no such thing.
	scan *Scan
	// exact is set if every line that contains it matches.
	exact bool
	// groups are groups of literals: every line that matches has one of each group.
	groups [][]Literal
}

// filterCost is the cost of a filter or of one of its alternatives, apart from the bytes that it reads.
const filterCost = 32

// Keeps reports whether the filter keeps the line.
func (m *Filter) Keeps(cpu *cpupool.Slot, line []byte) bool {
	return cpu.Work(filterCost+len(line)) && m.matcher.match(cpu, line) != m.negate
}

type (
	constMatcher   bool
	scanMatcher    struct{ s *Scan }
	regexpMatcher  struct{ re *cpupool.Regexp }
	guardedMatcher struct {
		guards []*Scan
		matcher
	}
	anyMatcher []matcher
)

func (m constMatcher) match(*cpupool.Slot, []byte) bool { return bool(m) }

func (m scanMatcher) match(_ *cpupool.Slot, line []byte) bool { return m.s.In(line) }

func (m regexpMatcher) match(cpu *cpupool.Slot, line []byte) bool { return m.re.Match(cpu, line) }

func (m *guardedMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	for _, g := range m.guards {
		if !cpu.Work(len(line)) || !g.In(line) {
			return false
		}
	}
	return m.matcher.match(cpu, line)
}

func (m anyMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	for _, sub := range m {
		if cpu.Work(filterCost+len(line)) && sub.match(cpu, line) {
			return true
		}
	}
	return false
}

// In reports whether one of the literals is in b.
func (s *Scan) In(b []byte) bool {
	for _, it := range s.items {
		if at, _ := it.find(b, 0); at >= 0 {
			return true
		}
	}
	return false
}

// NewFilter compiles a line filter.
func NewFilter(f *syntax.LineFilter) (*Filter, error) {
	out := &Filter{negate: f.Op.Negated()}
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

// ContainsAny returns the filter that keeps the lines with one of the literals. It returns nil where NewScan does.
func ContainsAny(lits []Literal) *Filter {
	s := NewScan(lits)
	if s == nil {
		return nil
	}
	return &Filter{matcher: scanMatcher{s}, scan: s, exact: true, groups: [][]Literal{lits}}
}

// Inverse returns the filter that keeps the lines that m drops.
func (m *Filter) Inverse() *Filter {
	inverse := *m
	inverse.negate = !m.negate
	return &inverse
}

// matchPlan is how one alternative is matched.
type matchPlan struct {
	matcher matcher
	// lits are literals one of which is in every matching line; exact is set if they also suffice.
	lits  []Literal
	exact bool
	// groups are all such groups of literals that were found; nil if lits is all.
	groups [][]Literal
}

// combine makes one matcher of the alternatives.
func (m *Filter) combine(plans []matchPlan) {
	var lits []Literal
	all := anyMatcher{}
	exact, scannable := true, true
	for _, p := range plans {
		lits = append(lits, p.lits...)
		exact = exact && p.exact
		scannable = scannable && len(p.lits) > 0
		all = append(all, p.matcher)
	}
	if scannable {
		m.scan = NewScan(lits)
		m.groups = [][]Literal{lits}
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
		lits := []Literal{{Text: text}}
		return matchPlan{matcher: scanMatcher{NewScan(lits)}, lits: lits, exact: true}, nil
	case syntax.LinePattern, syntax.LineNotPattern:
		p, err := newLinePattern(text)
		if err != nil {
			return matchPlan{}, err
		}
		out := matchPlan{matcher: p}
		for i := range p.parts {
			lit := []Literal{{Text: string(p.parts[i].literal)}}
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
	m, err := NewIPMatcher(pattern)
	if err != nil {
		return matchPlan{}, err
	}
	p := matchPlan{matcher: &lineIPMatcher{m}}
	if lit := m.literal(); lit != "" {
		p.lits = []Literal{{Text: lit}}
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
		if s := NewScan(p.exact); s != nil {
			return matchPlan{matcher: scanMatcher{s}, lits: p.exact, exact: true}, nil
		}
	}
	out := matchPlan{matcher: regexpMatcher{re}, lits: bestOf(p.required), groups: p.required}
	var guards []*Scan
	for _, g := range p.required {
		if s := NewScan(g); s != nil {
			guards = append(guards, s)
		}
	}
	if len(guards) > 0 {
		out.matcher = &guardedMatcher{guards, out.matcher}
	}
	return out, nil
}

// usable returns the literals if all of them are selective enough to search for.
func usable(lits []Literal) []Literal {
	if worth(lits) == 0 {
		return nil
	}
	return lits
}

// lineIPMatcher looks for addresses in lines.
type lineIPMatcher struct{ m *IPMatcher }

func (m *lineIPMatcher) match(_ *cpupool.Slot, line []byte) bool { return m.m.MatchLine(line) }
