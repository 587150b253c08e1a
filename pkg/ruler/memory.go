package ruler

import (
	"fmt"
	"sync/atomic"

	"logstore/internal/bytesize"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/ruler/rules"
)

const (
	// maxGroupsMemory bounds the memory of the rule groups of all tenants, in a member with ample memory.
	maxGroupsMemory = 512 << 20
	// groupBytes is for the runner of a group and its metrics, and ruleBytes for a rule without its texts.
	groupBytes = 16 << 10
	ruleBytes  = 2 << 10
	// bytesPerTextByte is for the copies of the texts of a rule other than its expression.
	bytesPerTextByte = 4
)

// groupsMemory estimates the memory of all stored groups. It includes those of other members, which this member takes
// over when they fail.
type groupsMemory struct {
	limit int64
	used  atomic.Int64
	// exprs has the memory of the stored expressions, so that each is parsed once. Ruler.syncMu guards it.
	exprs map[string]int64
}

// count replaces the estimate with that of the loaded groups.
func (m *groupsMemory) count(got *loaded) {
	known := m.exprs
	m.exprs = make(map[string]int64, len(known))
	ofExpr := func(expr string) int64 {
		bytes, ok := known[expr]
		if !ok {
			bytes = exprMemory(expr)
		}
		m.exprs[expr] = bytes
		return bytes
	}

	var sum int64
	for _, namespaces := range got.groups {
		for _, groups := range namespaces {
			for i := range groups {
				sum += groupMemory(&groups[i].group, ofExpr)
			}
		}
	}
	m.used.Store(sum)
}

// admit counts a group that is about to be stored, or refuses it. Stored groups are evaluated whatever they take.
func (m *groupsMemory) admit(g *rules.Group) error {
	needed, used := groupMemory(g, exprMemory), m.used.Load()
	if used+needed > m.limit {
		return invalid(fmt.Sprintf("the rule group needs %s of memory, and the stored groups take %s of the %s "+
			"allowed: delete groups, or give the members more memory",
			bytesize.FormatIEC(needed), bytesize.FormatIEC(used), bytesize.FormatIEC(m.limit)))
	}
	m.used.Add(needed) // The next synchronisation counts again.
	return nil
}

func groupMemory(g *rules.Group, ofExpr func(string) int64) int64 {
	bytes := int64(groupBytes)
	for i := range g.Rules {
		r := &g.Rules[i]
		texts := len(r.Name()) + textBytes(r.Labels) + textBytes(r.Annotations) + textBytes(g.Labels)
		bytes += ruleBytes + ofExpr(r.Expr) + int64(texts)*bytesPerTextByte
	}
	return bytes
}

func exprMemory(expr string) int64 {
	var budget syntax.Budget
	_, _ = budget.Parse(expr) // Validation reports an invalid expression.
	return syntax.QueryBytes(expr, budget.Cost())
}

func textBytes(pairs map[string]string) (n int) {
	for name, value := range pairs {
		n += len(name) + len(value)
	}
	return n
}
