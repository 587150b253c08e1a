package skipstore

import (
	"math/bits"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
)

// slot has the position of a record, and its summary. It has the size of a CPU cache line: a query over very many
// chunks causes one cache miss for each, and rarely more.
type slot struct {
	hash uint64
	// at is the offset of the record in the segment, in units of skipindex.RecordAlign.
	segment, at uint32
	summary     skipindex.Summary
}

// record returns the bytes of the segment from the record on.
func (p *slot) record(seg *mapped.Segment) []byte { return seg.Data[int(p.at)*skipindex.RecordAlign:] }

// hashTables is a hash table of slots with open addressing and linear probing. Hashes are not 0. It is split into
// several tables, so that none takes long to grow.
type hashTables struct{ tables [1 << tablesBits]hashTable }

const tablesBits = 6

func (p *hashTables) table(hash uint64) *hashTable { return &p.tables[hash>>(64-tablesBits)] }

// find returns the slot of a hash, nil if there is none. It is valid until the next change.
func (p *hashTables) find(hash uint64) *slot { return p.table(hash).find(hash) }

// set adds a slot, or replaces the one with the same hash.
func (p *hashTables) set(s slot) { p.table(s.hash).set(s) }

// remove removes the slot of a hash, if there is one.
func (p *hashTables) remove(hash uint64) { p.table(hash).remove(hash) }

// hashTable is one of the hashTables. A slot is at home of its hash, or after it without a free slot in between.
type hashTable struct {
	slots []slot
	used  int
}

// A table quadruples while it has fewer than smallTable slots, because the first query fills it with thousands.
const leastTable, smallTable = 8, 512

// home returns the index at which the search for a hash begins.
func (t *hashTable) home(hash uint64) int {
	high, _ := bits.Mul64(hash<<tablesBits, uint64(len(t.slots)))
	return int(high)
}

func (t *hashTable) next(i int) int {
	if i++; i == len(t.slots) {
		return 0
	}
	return i
}

func (t *hashTable) find(hash uint64) *slot {
	if i := t.index(hash); i >= 0 {
		return &t.slots[i]
	}
	return nil
}

// index returns the index of a hash, -1 if there is none.
func (t *hashTable) index(hash uint64) int {
	if t.used == 0 {
		return -1
	}
	for i := t.home(hash); ; i = t.next(i) {
		switch t.slots[i].hash {
		case hash:
			return i
		case 0:
			return -1
		}
	}
}

func (t *hashTable) set(s slot) {
	if old := t.find(s.hash); old != nil {
		*old = s
		return
	}
	if 5*(t.used+1) > 4*len(t.slots) {
		t.grow()
	}
	t.add(s)
}

// add adds a slot with a new hash.
func (t *hashTable) add(s slot) {
	i := t.home(s.hash)
	for t.slots[i].hash != 0 {
		i = t.next(i)
	}
	t.slots[i] = s
	t.used++
}

func (t *hashTable) grow() {
	old := t.slots
	size := max(leastTable, min(4*len(old), smallTable), len(old)+len(old)/2)
	t.slots, t.used = make([]slot, size), 0
	for i := range old {
		if old[i].hash != 0 {
			t.add(old[i])
		}
	}
}

func (t *hashTable) remove(hash uint64) {
	free := t.index(hash)
	if free < 0 {
		return
	}
	// The slots after it are shifted back, unless that would move them before their home.
	for i := t.next(free); t.slots[i].hash != 0; i = t.next(i) {
		if home := t.home(t.slots[i].hash); t.distance(home, i) >= t.distance(free, i) {
			t.slots[free], free = t.slots[i], i
		}
	}
	t.slots[free] = slot{}
	t.used--
}

// distance returns the number of slots from one index to another, with wrap-around.
func (t *hashTable) distance(from, to int) int {
	if to < from {
		return to + len(t.slots) - from
	}
	return to - from
}
