package linematch

// This file has what is known about a filter without running it. Callers use that to rule out lines and whole blocks,
// and to choose the order of filters.

// Negated reports whether the filter drops the lines that match.
func (m *Filter) Negated() bool { return m.negate }

// Constant reports whether the filter decides all lines alike, and if so whether it keeps them.
func (m *Filter) Constant() (keeps, constant bool) {
	matches, constant := m.matcher.(constMatcher)
	return bool(matches) != m.negate, constant
}

// Required returns a scan that finds something in each line that the filter keeps. It returns nil if there is none.
func (m *Filter) Required() *Scan {
	if m.negate {
		return nil
	}
	return m.scan
}

// RequiredGroups returns groups of literals: each line that the filter keeps has one literal of each group.
func (m *Filter) RequiredGroups() [][]Literal {
	if m.negate {
		return nil
	}
	return m.groups
}

// Exact reports whether a line matches if and only if it has one of the Literals.
func (m *Filter) Exact() bool { return m.exact }

// Literals returns literals of which each matching line has one, or nil. Fold is set only where case matters.
func (m *Filter) Literals() []Literal {
	if m.scan == nil {
		return nil
	}
	lits := make([]Literal, 0, MaxLiterals)
	for _, it := range m.scan.items {
		lits = append(lits, Literal{Text: it.lit, Fold: it.fold})
	}
	return lits
}

// MayKeep is true for each line that the filter keeps. It only searches for the Literals, so its cost is bounded.
func (m *Filter) MayKeep(line []byte) bool {
	return m.scan == nil || (m.negate && !m.exact) || m.scan.In(line) != m.negate
}

// Rank is the higher the earlier a filter should run: what can be searched for in whole blocks comes first, and of it
// what is likely to be rare.
func (m *Filter) Rank() int {
	if m.scan == nil {
		return -2
	}
	w := 1 + worth(m.Literals())
	if m.negate {
		return w - 1<<12
	}
	if m.exact {
		w += 1 << 11
	}
	return w
}
