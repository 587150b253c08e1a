package compactor

import "slices"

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

// needs returns the work that the table needs. The caller holds j.mu.
func (j *tableJob) needs() need {
	t := j.t
	id := tableID{t.period, t.day}
	n := need{again: len(j.damaged) > 0, tenants: map[string]bool{}}
	for _, filters := range j.filters {
		for _, f := range filters {
			if j.concerns(f, t.day) && j.carried[f.Part.Name()][id] != t.state() {
				n.requests = true
			}
		}
	}
	n.compact = n.again
	if len(j.restored) > 0 {
		// Only a plan applies the delete requests that are due to the restored rows.
		n.compact, n.expire, n.tenants[""] = true, true, true
	}
	now := j.began.UnixMilli()
	mayExpire := j.mayExpire(t)
	old := j.cfg.MergesDay(t.day, j.began)
	for tenant, files := range t.byTenant() {
		seen := j.seen[id][tenant]
		same := seen != nil && seen.state == stateOf(files) && !n.again
		compact := j.compact && (len(files) > 1 || !t.isCompacted(files[0]))
		expire := mayExpire && (!same || seen.rules != j.fingerprint(seen.tenants) || now >= seen.nextExpiry)
		merge := j.compact && old && !t.allMerged(files) && (!same || !seen.merged)
		requests := n.requests && (tenant == "" || len(j.filtersOn(tenant, t.day)) > 0)
		if compact || expire || merge || requests || n.again {
			n.tenants[tenant] = true
		}
		n.compact, n.expire, n.merge = n.compact || compact, n.expire || expire, n.merge || merge
	}
	return n
}

// noteSeen caches the result of this pass for the current files of the opened groups.
func (j *tableJob) noteSeen(groups []*compactionGroup, plans map[*compactionGroup]*plan, merged bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	id, files := tableID{j.t.period, j.t.day}, j.t.byTenant()
	all := map[string]*seenFiles{}
	for tenant := range files {
		all[tenant] = j.seen[id][tenant]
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
			seen.rules = j.fingerprint(seen.tenants)
		}
		all[u.tenant] = seen
	}
	j.seen[id] = all
}
