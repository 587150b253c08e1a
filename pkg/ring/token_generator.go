package ring

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// Random tokens give equal members unequal loads: of 128 tokens each, one member gets some 20 % more than another. So a
// new member takes its part from the members with the largest parts, out of their largest ranges. Only the streams in
// these ranges move.

const ringSize = 1 << 32

// tokenRange is a range of the ring, (start, start+size], that ends in a token of its owner. Sizes go up to the whole ring.
type tokenRange struct {
	start uint32
	size  uint64
}

// donor is a member that may give up ranges, with their sum.
type donor struct {
	spans []tokenRange
	share uint64
}

// generateTokens returns n new tokens, ascending, for a member that has the tokens own, none if it is new. others are
// the tokens of the other members. The new tokens differ from all of these.
func generateTokens(others [][]uint32, own []uint32, n int, rnd *rand.Rand) []uint32 {
	points := pointsOf(others, own)
	if len(points) == 0 {
		return generateEvenTokens(n, rnd)
	}
	all, mine := donorsOf(points, len(others))
	members := uint64(len(all) + 1)
	out := make([]uint32, 0, n)
	for left := uint64(n); left > 0 && len(all) > 0; left-- {
		var want uint64
		if target := ringSize / members; target > mine {
			want = (target - mine) / left
		}
		d := slices.MaxFunc(all, func(a, b *donor) int { return cmp.Compare(a.share, b.share) })
		i := 0
		for k := range d.spans {
			if d.spans[k].size > d.spans[i].size {
				i = k
			}
		}
		s := d.spans[i]
		if s.size < 2 {
			break // the ring is full
		}
		// A token that took a whole range would be the owner's own.
		take := min(max(want, 1), s.size-1)
		out = append(out, s.start+uint32(take))
		d.spans[i] = tokenRange{s.start + uint32(take), s.size - take}
		d.share -= take
		mine += take
	}
	slices.Sort(out)
	return out
}

// generateEvenTokens returns n evenly distributed tokens for an empty ring.
func generateEvenTokens(n int, rnd *rand.Rand) []uint32 {
	out, offset := make([]uint32, n), rnd.Uint32()
	for i := range out {
		out[i] = offset + uint32(uint64(i)*ringSize/uint64(n))
	}
	slices.Sort(out)
	return out
}

// pointsOf returns the points of the others' tokens and of own, whose member is the one after the last.
func pointsOf(others [][]uint32, own []uint32) []point {
	var points []point
	for i, tokens := range append(slices.Clip(others), own) {
		for _, t := range tokens {
			points = append(points, point{t, int32(i)})
		}
	}
	slices.SortFunc(points, func(a, b point) int { return cmp.Or(cmp.Compare(a.token, b.token), cmp.Compare(a.owner, b.owner)) })
	return slices.CompactFunc(points, func(a, b point) bool { return a.token == b.token })
}

// donorsOf returns the members 0 to n-1 that have tokens with their ranges, and the share of member n.
func donorsOf(points []point, n int) (all []*donor, share uint64) {
	byOwner := make([]donor, n+1)
	last := points[len(points)-1].token
	for _, p := range points {
		size := uint64(p.token - last)
		if len(points) == 1 {
			size = ringSize
		}
		d := &byOwner[p.owner]
		d.spans, d.share = append(d.spans, tokenRange{last, size}), d.share+size
		last = p.token
	}
	for i := range byOwner[:n] {
		if d := &byOwner[i]; len(d.spans) > 0 {
			all = append(all, d)
		}
	}
	return all, byOwner[n].share
}

// thinTokens returns n of tokens, which has more, evenly chosen.
func thinTokens(tokens []uint32, n int) []uint32 {
	out := make([]uint32, n)
	for i := range out {
		out[i] = tokens[i*len(tokens)/n]
	}
	return out
}
