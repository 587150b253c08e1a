package ruler

import (
	"slices"
	"strings"

	"logstore/pkg/ruler/rules"
)

// Status returns the groups of a tenant that this member evaluates, by namespace and name.
func (r *Ruler) Status(tenant string) []rules.GroupStatus {
	out := []rules.GroupStatus{}
	r.mu.Lock()
	for k, run := range r.runners {
		if k.tenant == tenant {
			out = append(out, run.eval.Status(k.namespace))
		}
	}
	r.mu.Unlock()
	if r.deps.Undelivered != nil {
		failure := r.deps.Undelivered(tenant)
		isAlerting := func(rule rules.RuleStatus) bool { return rule.Type == rules.TypeAlerting }
		for i := range out {
			if slices.ContainsFunc(out[i].Rules, isAlerting) {
				out[i].Undelivered = failure
			}
		}
	}
	return MergeStatus(out)
}

// MergeStatus sorts the groups of several members by namespace and name. If two members have evaluated a group, because
// its owner has just changed, it keeps the latest evaluation.
func MergeStatus(groups []rules.GroupStatus) []rules.GroupStatus {
	slices.SortFunc(groups, func(a, b rules.GroupStatus) int {
		if c := strings.Compare(a.File, b.File); c != 0 {
			return c
		}
		if c := strings.Compare(a.Name, b.Name); c != 0 {
			return c
		}
		return b.LastEvaluation.Compare(a.LastEvaluation)
	})
	return slices.CompactFunc(groups, func(a, b rules.GroupStatus) bool { return a.File == b.File && a.Name == b.Name })
}
