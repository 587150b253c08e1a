package compactor

import (
	"slices"
	"sync"
)

// need is the work that a table needs.
type need struct {
	// compact is set if a tenant has too many files.
	compact bool
	// expire is set if chunks may be expired.
	expire bool
	// requests is set if delete requests concern the table and were not applied to it.
	requests bool
	// merge is set if small chunks are to be merged.
	merge bool
	// again is set if a manifest is damaged, so that superseded files count again, with rows of chunks that requests
	// had removed.
	again bool
	// tenants are the owners of the files that need the work. The common files have the empty tenant.
	tenants map[string]bool
}

func (n need) any() bool { return n.compact || n.expire || n.requests || n.merge }

// seenFiles is what a pass found in the files of one tenant in a table, or in the common files. It is cached, so that
// the next pass need not fetch the files.
type seenFiles struct {
	state string
	// rules is the fingerprint of the rules that were applied to the tenants.
	rules   string
	tenants []string
	// nextExpiry is when these rules would remove more.
	nextExpiry int64
	// merged is true if the small chunks were merged.
	merged bool
}

// seenTables caches what earlier passes found in tables. It is safe for concurrent use.
type seenTables struct {
	mu sync.Mutex
	// files are by table and by the tenant of the files. The map of a table is replaced, and never changed.
	files map[tableID]map[string]*seenFiles
}

func (s *seenTables) get(id tableID) map[string]*seenFiles {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[id]
}

func (s *seenTables) set(id tableID, byTenant map[string]*seenFiles) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files[id] = byTenant
}

// needs returns the work that the table needs.
func (j *tableJob) needs() need {
	t := j.t
	n := need{requests: j.due.pendingOn(t), again: len(j.damaged) > 0, tenants: map[string]bool{}}
	n.compact = n.again
	if len(j.restored) > 0 {
		// Only a plan applies the delete requests that are due to the restored rows.
		n.compact, n.expire, n.tenants[""] = true, true, true
	}
	now := j.began.UnixMilli()
	mayExpire := j.expiry.mayExpire(t)
	old := j.cfg.MergesDay(t.day, j.began)
	earlier := j.seen.get(t.id())
	for tenant, files := range t.byTenant() {
		seen := earlier[tenant]
		same := seen != nil && seen.state == stateOf(files) && !n.again
		compact := j.compact && (len(files) > 1 || !t.isCompacted(files[0]))
		expire := mayExpire && (!same || seen.rules != j.expiry.fingerprint(seen.tenants) || now >= seen.nextExpiry)
		merge := j.compact && old && !t.allMerged(files) && (!same || !seen.merged)
		requests := n.requests && (tenant == "" || len(j.due.filtersOn(tenant, t.day)) > 0)
		if compact || expire || merge || requests || n.again {
			n.tenants[tenant] = true
		}
		n.compact, n.expire, n.merge = n.compact || compact, n.expire || expire, n.merge || merge
	}
	return n
}

// noteSeen caches the result of this pass for the current files of the opened groups.
func (j *tableJob) noteSeen(groups []*compactionGroup, plans map[*compactionGroup]*plan, merged bool) {
	earlier, files := j.seen.get(j.t.id()), j.t.byTenant()
	all := map[string]*seenFiles{}
	for tenant := range files {
		all[tenant] = earlier[tenant]
	}
	for _, u := range groups {
		seen := &seenFiles{state: stateOf(files[u.tenant]), nextExpiry: maxMilli, merged: merged}
		within := []*compactionGroup{u}
		if u.tenant == "" {
			within = groups // Common files may have rows of every group.
		}
		for _, other := range within {
			if p := plans[other]; p != nil {
				seen.tenants = append(seen.tenants, p.tenants...)
				seen.nextExpiry = min(seen.nextExpiry, p.nextExpiry)
			}
		}
		slices.Sort(seen.tenants)
		seen.tenants = slices.Compact(seen.tenants)
		if len(plans) > 0 {
			seen.rules = j.expiry.fingerprint(seen.tenants)
		}
		all[u.tenant] = seen
	}
	j.seen.set(j.t.id(), all)
}
