package ring

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"logstore/internal/rendezvous"
)

// setJobRunners finds the members that take jobs. It returns the snapshot.
func (v *snapshot) setJobRunners(tokenless []Member) *snapshot {
	v.tokenless = tokenless
	for i := range v.members {
		switch m := &v.members[i]; {
		case !v.writable[i]:
		case m.Roles.Has(Backend):
			v.jobRunners = append(v.jobRunners, *m)
		default:
			v.jobsByHash = true
		}
	}
	for i := range tokenless {
		if m := &tokenless[i]; m.Roles.Has(Backend) && m.State == Active {
			v.jobRunners, v.jobsByHash = append(v.jobRunners, *m), true
		}
	}
	return v
}

// JobRunners returns the members that take the jobs of the compactor and of the ruler: the healthy and ACTIVE ones with
// the role Backend. The result must not be modified.
func (r *Ring) JobRunners() []Member { return r.snapshot.Load().jobRunners }

// JobOwner returns the member that runs the job with a token; false if no member takes jobs.
func (r *Ring) JobOwner(token uint32) (Member, bool) {
	if !r.snapshot.Load().jobsByHash {
		return r.Owner(token)
	}
	for m := range r.jobOrder(token) {
		return m, true
	}
	return Member{}, false
}

// jobOrder yields the members that take jobs, the owner of the token first. If these are the members that take pushes,
// the order is that of the ring, on which members of earlier releases agree. Otherwise it is found by rendezvous
// hashing, which needs no tokens.
func (r *Ring) jobOrder(token uint32) iter.Seq[Member] {
	v := r.snapshot.Load()
	if !v.jobsByHash {
		return r.Walk(token)
	}
	runners := slices.Clone(v.jobRunners)
	key := strconv.FormatUint(uint64(token), 16)
	rendezvous.Sort(key, runners, func(m Member) string { return m.ID + " " + m.Addr })
	return slices.Values(runners)
}

// joblessPeriod is the time between two log messages that no member takes jobs.
const joblessPeriod = 5 * time.Minute

// checkJobRunners logs periodically that the cluster has no member for the compactor and the ruler.
func (r *Ring) checkJobRunners(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.self.Body.State != Active || len(r.snapshot.Load().jobRunners) > 0:
		r.jobless = time.Time{}
	case r.jobless.IsZero():
		r.jobless = now
	case now.Sub(r.jobless) >= joblessPeriod:
		r.jobless = now
		r.log.Warn("no member with the target backend or all, so compaction, retention and rules do not run")
	}
}
