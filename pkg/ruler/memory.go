package ruler

import (
	"fmt"
	"sync"

	"logstore/internal/bytesize"
	"logstore/internal/membudget"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/ruler/rules"
)

const (
	// groupBytes is for the runner of a group and its metrics, and ruleBytes for a rule without its texts.
	groupBytes = 16 << 10
	ruleBytes  = 2 << 10
	// bytesPerTextByte is for the copies of the texts of a rule other than its expression.
	bytesPerTextByte = 4
	// granuleBytes is the precision of a group's estimate, so that another digit in a threshold is rarely growth.
	granuleBytes = 4 << 10
)

// groupsMemory estimates the memory of all stored groups. It includes those of other members, which this member takes
// over when they fail.
type groupsMemory struct {
	quota membudget.Quota
	// exprs has the memory of the stored expressions, so that each is parsed once. Ruler.syncMu guards it.
	exprs map[string]int64

	mu sync.Mutex
	// held has the bytes of each tenant.
	held map[string]int64
}

// count replaces the estimate with that of the loaded groups.
func (m *groupsMemory) count(got *loaded) {
	known := m.exprs
	m.exprs = make(map[string]int64, len(known))
	ofExpr := func(expr string) int64 {
		bytes, ok := known[expr]
		if !ok {
			bytes = syntax.ParsedBytes(expr)
		}
		m.exprs[expr] = bytes
		return bytes
	}

	held := make(map[string]int64, len(got.groups))
	for tenant, namespaces := range got.groups {
		for _, groups := range namespaces {
			for i := range groups {
				held[tenant] += groupMemory(&groups[i].group, ofExpr)
			}
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held = held
}

// admit returns the growth by a group that is about to be stored, or refuses it. replaced has the stored group of its
// name, if any. Only growth can be refused, and stored groups are evaluated whatever they take.
func (m *groupsMemory) admit(tenant string, g *rules.Group, replaced []storedGroup) (int64, error) {
	growth := groupMemory(g, syntax.ParsedBytes)
	for i := range replaced {
		growth -= groupMemory(&replaced[i].group, syntax.ParsedBytes)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	held, allowed := m.held[tenant], m.quota.Allowed(tenant, m.held)
	if growth > 0 && held+growth > allowed {
		return 0, invalid(fmt.Sprintf("the rule group needs %s of memory, and the tenant's groups take %s of the %s "+
			"allowed: delete groups, or give the members more memory",
			bytesize.FormatIEC(growth), bytesize.FormatIEC(held), bytesize.FormatIEC(allowed)))
	}
	return growth, nil
}

// charge counts the growth by a group that has been stored, until the next synchronisation counts all groups.
func (m *groupsMemory) charge(tenant string, growth int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held[tenant] += growth
}

func groupMemory(g *rules.Group, ofExpr func(string) int64) int64 {
	bytes := int64(groupBytes)
	for i := range g.Rules {
		r := &g.Rules[i]
		texts := len(r.Name()) + textBytes(r.Labels) + textBytes(r.Annotations) + textBytes(g.Labels)
		bytes += ruleBytes + ofExpr(r.Expr) + int64(texts)*bytesPerTextByte
	}
	return bytes - bytes%granuleBytes
}

func textBytes(pairs map[string]string) (n int) {
	for name, value := range pairs {
		n += len(name) + len(value)
	}
	return n
}
