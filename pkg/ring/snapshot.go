package ring

import (
	"cmp"
	"iter"
	"slices"
)

// snapshot is an immutable copy of the ring, which pushes read without a lock.
//
// A token's members are found by probes: the member that owns the token itself, then the owners of further tokens
// hashed from it, each member once and only those that accept pushes. With the next neighbours on the ring instead, as
// usual, the load of a member would depend on its neighbours; probes distribute the second replicas, and the streams of
// a dead member, as evenly as the first ones. A member that dies changes only the replica sets that it was in, and they
// are restored when it is back.
type snapshot struct {
	factor    int
	zoneAware bool      // and there are several zones
	members   []Member  // sorted by ID; all that have not left
	all       []Member  // members, and after them those that have left and still own their ranges
	points    []point   // by token
	writable  []bool    // of all
	writers   int       // how many of them accept pushes
	shares    []float64 // of the members: the part of the streams that each one owns
	// tokenless are the members without the role Write. They are in no other list but jobRunners.
	tokenless []Member
	// jobRunners take jobs. jobsByHash is set if they are not the members that accept pushes.
	jobRunners []Member
	jobsByHash bool
}

// point is a token and the member, an index into all, that owns what lies between the token before and this one.
type point struct {
	token uint32
	owner int32
}

// snapshotConfig configures how replicas are chosen.
type snapshotConfig struct {
	factor    int
	zoneAware bool
	excluded  []string
	// alone is set for a process without gossip, which accepts pushes in any state.
	alone bool
}

// newSnapshot returns the snapshot of members, sorted by ID, and of those that have left. It retains both slices.
func newSnapshot(members, left []Member, cfg snapshotConfig) *snapshot {
	v := &snapshot{factor: max(1, cfg.factor), members: members, all: append(slices.Clip(members), left...)}
	v.writable = make([]bool, len(v.all))
	zones := map[string]struct{}{}
	for i := range v.all {
		m := &v.all[i]
		if cfg.alone || m.Writable() && !slices.Contains(cfg.excluded, m.Zone) {
			v.writable[i] = true
			v.writers++
			zones[m.Zone] = struct{}{}
		} else if m.State == Joining {
			continue // its tokens are not settled
		}
		for _, t := range m.Tokens {
			v.points = append(v.points, point{t, int32(i)})
		}
	}
	v.zoneAware = cfg.zoneAware && len(zones) > 1
	// If two members have the same token, which is possible after a network partition, all members choose the same
	// owner. Members that have left come last, so a renamed member gets the tokens of its former name.
	slices.SortFunc(v.points, func(a, b point) int {
		return cmp.Or(cmp.Compare(a.token, b.token), cmp.Compare(a.owner, b.owner))
	})
	v.points = slices.CompactFunc(v.points, func(a, b point) bool { return a.token == b.token })
	v.makeShares()
	return v
}

// find returns the index of the point that owns a token.
func (v *snapshot) find(token uint32) int {
	i, _ := slices.BinarySearchFunc(v.points, token, func(p point, t uint32) int { return cmp.Compare(p.token, t) })
	return i % len(v.points)
}

// makeShares sums the ranges of the members that accept pushes; the ranges of the others are added in proportion.
func (v *snapshot) makeShares() {
	v.shares = make([]float64, len(v.members))
	if v.writers == 0 || len(v.points) == 0 {
		return
	}
	last, total := v.points[len(v.points)-1].token, 0.0
	for _, p := range v.points {
		size := float64(p.token - last)
		if len(v.points) == 1 {
			size = ringSize
		}
		last = p.token
		if v.writable[p.owner] {
			v.shares[p.owner] += size
			total += size
		}
	}
	for i := range v.shares {
		if total > 0 {
			v.shares[i] /= total
		}
	}
}

// probe returns the token of the i-th probe for a token.
func probe(token uint32, i int) uint32 {
	if i == 0 {
		return token
	}
	h := uint64(token)*0x9e3779b97f4a7c15 + uint64(i)*0xbf58476d1ce4e5b9
	h ^= h >> 31
	h *= 0x94d049bb133111eb
	h ^= h >> 29
	return uint32(h >> 32)
}

// probes is the number of probes before the remaining members follow in the order of the ring.
const probes = 24

// replicas appends the replica set of a token to dst.
func (v *snapshot) replicas(dst []Member, token uint32) []Member {
	want := len(dst) + min(v.factor, v.writers)
	for m := range v.walk(token) {
		if len(dst) == want {
			break
		}
		dst = append(dst, *m)
	}
	return dst
}

// owner returns the first member of a token's walk, nil if none accepts pushes.
func (v *snapshot) owner(token uint32) *Member {
	for m := range v.order(token) {
		return m
	}
	return nil
}

// order yields every member that accepts pushes once, in the order of the token's probes and then of the ring.
func (v *snapshot) order(token uint32) iter.Seq[*Member] {
	return func(yield func(*Member) bool) {
		if len(v.points) == 0 {
			return
		}
		seen, found := make([]bool, len(v.all)), 0
		try := func(at int) bool {
			owner := v.points[at].owner
			if seen[owner] || !v.writable[owner] {
				return true
			}
			seen[owner] = true
			found++
			return yield(&v.all[owner])
		}
		for i := 0; i < probes && found < v.writers; i++ {
			if !try(v.find(probe(token, i))) {
				return
			}
		}
		begin := v.find(probe(token, probes))
		for n := 0; n < len(v.points) && found < v.writers; n++ {
			if !try((begin + n) % len(v.points)) {
				return
			}
		}
	}
}

// walk yields the members of order. If the ring is zone-aware, members in zones without a replica are first.
func (v *snapshot) walk(token uint32) iter.Seq[*Member] {
	if !v.zoneAware {
		return v.order(token)
	}
	return func(yield func(*Member) bool) {
		members := slices.Collect(v.order(token))
		zones := map[string]bool{}
		var first, later []*Member
		for _, m := range members {
			if len(first) < v.factor && !zones[m.Zone] {
				zones[m.Zone] = true
				first = append(first, m)
			} else {
				later = append(later, m)
			}
		}
		for _, m := range append(first, later...) {
			if !yield(m) {
				return
			}
		}
	}
}
