package rules

// MissingIn returns the type, name and labels of each rule that has no namesake in another version of the group. Either
// version may be nil.
func (g *Group) MissingIn(other *Group) (names []string) {
	has := map[string]bool{}
	for i := 0; other != nil && i < len(other.Rules); i++ {
		has[other.nameOf(&other.Rules[i])] = true
	}
	for i := 0; g != nil && i < len(g.Rules); i++ {
		if name := g.nameOf(&g.Rules[i]); !has[name] {
			names = append(names, name)
		}
	}
	return names
}
