package diskbudget

import (
	"slices"
	"time"
)

// reportWait bounds the time that a report waits for the owners to be measured. It has the last figure of a slow one.
const reportWait = 200 * time.Millisecond

// Other is the user of all bytes that belong to no owner and no cache of this member.
const Other = "other"

// Report says who uses a volume.
type Report struct {
	// Volume is the mount point.
	Volume string `json:"volume"`
	// Size is the sum of the used and the available bytes.
	Size int64 `json:"size"`
	Used int64 `json:"used"`
	// Allowance is what the caches may hold together.
	Allowance int64 `json:"cache_allowance"`
	// Users has the owners, the caches, and Other.
	Users []Use `json:"users"`
}

// Use is the part of a volume that one owner or one kind of cache has.
type Use struct {
	Name  string `json:"name"`
	Bytes int64  `json:"bytes"`
	Cache bool   `json:"cache"`
	// Reclaimed counts the bytes that a cache gave back, and Denied the times that it could not grow.
	Reclaimed int64 `json:"-"`
	Denied    int64 `json:"-"`
}

// Reports returns a report of each volume whose usage the system tells.
func (b *Budget) Reports() []Report {
	reports := []Report{}
	if b == nil {
		return reports
	}
	owners := b.allOwners()
	if b.running.Load() {
		measure(owners)
	}
	for _, v := range b.allVolumes() {
		used, _, size, err := v.usage()
		if err != nil || slices.ContainsFunc(reports, func(r Report) bool { return r.Volume == v.mount }) {
			continue
		}
		r := Report{Volume: v.mount, Size: size, Used: used, Allowance: min(v.allowance(), size)}
		for _, o := range owners {
			if o.volume == v {
				r.use(o.name).Bytes += o.bytes.Load()
			}
		}
		for _, a := range v.caches() {
			u := r.use(a.kind.String())
			u.Cache = true
			u.Bytes += a.bytes.Load()
			u.Reclaimed += a.reclaimed.Load()
			u.Denied += a.denied.Load()
		}
		for _, u := range r.Users {
			used -= u.Bytes
		}
		r.use(Other).Bytes = max(used, 0)
		reports = append(reports, r)
	}
	return reports
}

// use returns the entry of a user, and adds it if there is none.
func (r *Report) use(name string) *Use {
	k := slices.IndexFunc(r.Users, func(u Use) bool { return u.Name == name })
	if k < 0 {
		k, r.Users = len(r.Users), append(r.Users, Use{Name: name})
	}
	return &r.Users[k]
}

// measure asks the owners for new figures, and waits for them for reportWait at most.
func measure(owners []*owner) {
	var pending []chan struct{}
	for _, o := range owners {
		done := make(chan struct{})
		select {
		case o.wanted <- done:
			pending = append(pending, done)
		default: // An earlier request still waits.
		}
	}
	timeout := time.NewTimer(reportWait)
	defer timeout.Stop()
	for _, done := range pending {
		select {
		case <-done:
		case <-timeout.C:
			return
		}
	}
}
