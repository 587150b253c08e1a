package engine

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/axiomhq/hyperloglog"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
)

const (
	// hyperLogLogBytes is the size of a sketch: 2^14 registers, which give a standard error of 0.81 %.
	hyperLogLogBytes = 1 << 14
	// maxExactBytes bounds the large exact sets of one aggregation. It is room for about a million values in each
	// of two workers.
	maxExactBytes = 32 << 20
	slotBytes     = 8
)

// exactRoom is the memory that the exact sets of one aggregation may still take, in all workers together. Sets that are
// no larger than a sketch need none of it.
type exactRoom struct {
	free atomic.Int64
	// memory is the account of the run, on which exact quantiles draw directly.
	memory *membudget.Account
}

// reset makes room for a run that draws on an account: half of what the query may hold, up to maxExactBytes.
func (r *exactRoom) reset(memory *membudget.Account) {
	r.memory = memory
	r.free.Store(min(maxExactBytes, memory.Limit()/2-memory.Held()))
}

// resize reports whether a set may change its size, and books the change.
func (r *exactRoom) resize(before, after int64) bool {
	booked := func(size int64) int64 {
		if size <= hyperLogLogBytes {
			return 0
		}
		return size
	}
	more := booked(after) - booked(before)
	if r.free.Add(-more) < 0 && more > 0 {
		r.free.Add(more)
		return false
	}
	return true
}

// distinctSet has the distinct values of one series in one bucket: their hashes while there is room, then a sketch.
type distinctSet struct {
	// slots is a hash table with linear probing. Its length is a power of two, and 0 marks a free slot.
	slots  []uint64
	count  int
	sketch *hyperloglog.Sketch
}

// hashOfSample spreads the bits of a sample over all 64, by the finalizer of SplitMix64. Different samples get
// different hashes, and none of them is 0.
func hashOfSample(v float64) uint64 {
	x := math.Float64bits(v)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (s *distinctSet) bytes() int64 {
	if s.sketch != nil {
		return hyperLogLogBytes
	}
	return int64(len(s.slots)) * slotBytes
}

// insert adds a hash, and returns the bytes of memory that this took.
func (s *distinctSet) insert(hash uint64, room *exactRoom) (grown int64) {
	if s.sketch == nil && s.count >= len(s.slots)*3/4 {
		before := s.bytes()
		if slots := max(4, 2*len(s.slots)); room.resize(before, int64(slots)*slotBytes) {
			s.rehash(slots)
		} else {
			s.toSketch()
		}
		grown = s.bytes() - before
	}
	if s.sketch != nil {
		s.sketch.InsertHash(hash)
	} else {
		s.place(hash)
	}
	return grown
}

func (s *distinctSet) place(hash uint64) {
	mask := uint64(len(s.slots) - 1)
	for i := hash & mask; s.slots[i] != hash; i = (i + 1) & mask {
		if s.slots[i] == 0 {
			s.slots[i] = hash
			s.count++
			return
		}
	}
}

func (s *distinctSet) rehash(slots int) {
	old := s.slots
	s.slots, s.count = make([]uint64, slots), 0
	for _, hash := range old {
		if hash != 0 {
			s.place(hash)
		}
	}
}

// toSketch does not give the room of the table back: other sets would use it to grow, and soon be sketches, too.
func (s *distinctSet) toSketch() {
	sketch := hyperloglog.NewNoSparse()
	s.addTo(sketch)
	*s = distinctSet{sketch: sketch}
}

// addTo adds the values to a sketch.
func (s *distinctSet) addTo(sketch *hyperloglog.Sketch) {
	if s.sketch != nil {
		_ = sketch.Merge(s.sketch) // it fails only for different precisions
	}
	for _, hash := range s.slots {
		if hash != 0 {
			sketch.InsertHash(hash)
		}
	}
}

// merge adds the values of another set, which must not be used any more. It returns the change of the memory of both.
func (s *distinctSet) merge(other *distinctSet, room *exactRoom) (grown int64) {
	before := s.bytes() + other.bytes()
	room.resize(other.bytes(), 0)
	if other.sketch != nil && s.sketch == nil {
		s.toSketch()
	}
	if s.sketch != nil {
		other.addTo(s.sketch)
		return s.bytes() - before
	}
	// Values in the order of a table's slots would crowd one part of another table. A stride spreads them.
	const stride = 0x9e3779b9
	for i := range other.slots {
		if hash := other.slots[uint64(i)*stride&uint64(len(other.slots)-1)]; hash != 0 {
			s.insert(hash, room)
		}
	}
	return s.bytes() - before
}

// sorted returns the hashes in ascending order. The set takes no more values afterwards.
func (s *distinctSet) sorted(cpu *cpupool.Slot) []uint64 {
	s.slots = slices.DeleteFunc(s.slots, func(hash uint64) bool { return hash == 0 })
	cpupool.Sort(cpu, s.slots)
	return s.slots
}
