package keytable

import (
	"bytes"
	"hash/maphash"

	"logstore/internal/cpupool"
)

// Table numbers keys from 0 on, in the order of their insertion. Its zero value is empty. It is not safe for concurrent
// use.
type Table struct {
	// slots is a hash table with linear probing. Its length is a power of two.
	slots []slot
	// pages has the bytes of the keys. A page never grows, so that a key is written once and stays in its place.
	pages [][]byte
	spans List[span]
	// length is the sum of the lengths of all keys.
	length int64
	// batch has the keys that Numbers is looking up. Callers that come with a few keys at a time would spend most of
	// their time on a new buffer.
	batch []byte
	// prefetched keeps the compiler from removing the loads of Numbers.
	prefetched uint32
}

// slot has the hash of a key, so that a lookup rarely reads another key, and growing reads none.
type slot struct {
	hash uint32
	// number is that of the key plus one, or 0 in a free slot.
	number uint32
}

// span is the place of a key.
type span struct{ page, from, to uint32 }

const (
	// Overhead is about the memory of a key besides its bytes.
	Overhead = 32
	// keyCost is what cpupool.Slot.Work is told for a lookup.
	keyCost  = 64
	minSlots = 64
	// These bound the bytes that a new page gets in advance.
	minPageBytes, maxPageBytes = 256, 4 << 20
)

// seed keeps senders from choosing keys that collide.
var seed = maphash.MakeSeed()

// Hash returns the hash by which the tables of this process find a key.
func Hash(key []byte) uint32 { return uint32(maphash.Bytes(seed, key)) }

// Len returns the number of keys.
func (t *Table) Len() int { return t.spans.Len() }

// Bytes returns about the memory of the table.
func (t *Table) Bytes() int64 { return t.length + Overhead*int64(t.Len()) }

// Key returns key n. Its bytes stay valid, and must not be changed.
func (t *Table) Key(n int) []byte {
	s := t.spans.At(n)
	return t.pages[s.page][s.from:s.to:s.to]
}

// Number returns the number of a key. It adds a copy of a new key, whose number is the former Len.
func (t *Table) Number(key []byte) int {
	t.reserve(1)
	return t.number(Hash(key), key)
}

// Numbers is Number for count keys: appendKey writes key i, and found gets its number. Both are called in the order of
// i, but appendKey runs ahead. Numbers stops early once the query of cpu has ended.
//
// In a large table each lookup misses the processor's cache. Numbers loads the slots of a batch before it needs them,
// so that these misses overlap.
func (t *Table) Numbers(
	cpu *cpupool.Slot, count int, appendKey func(dst []byte, i int) []byte, found func(i, number int),
) {
	const batch = 64
	var hashes [batch]uint32
	var ends [batch + 1]int
	for from := 0; from < count; from += batch {
		size := min(batch, count-from)
		keys := t.batch[:0]
		for i := range size {
			keys = appendKey(keys, from+i)
			hashes[i] = Hash(keys[ends[i]:])
			ends[i+1] = len(keys)
		}
		t.batch = keys
		if !cpu.Work(size*keyCost + len(keys)) {
			return
		}
		t.reserve(size)
		for _, hash := range hashes[:size] {
			t.prefetched += t.slots[hash&t.mask()].number
		}
		for i, hash := range hashes[:size] {
			found(from+i, t.number(hash, keys[ends[i]:ends[i+1]]))
		}
	}
}

func (t *Table) mask() uint32 { return uint32(len(t.slots) - 1) }

// number finds or adds a key. The caller has reserved a slot.
func (t *Table) number(hash uint32, key []byte) int {
	mask := t.mask()
	i := hash & mask
	for ; t.slots[i].number != 0; i = (i + 1) & mask {
		if s := t.slots[i]; s.hash == hash && bytes.Equal(t.Key(int(s.number-1)), key) {
			return int(s.number - 1)
		}
	}
	t.keep(key)
	t.slots[i] = slot{hash: hash, number: uint32(t.Len())}
	return t.Len() - 1
}

// keep appends a copy of a key to the pages.
func (t *Table) keep(key []byte) {
	page := len(t.pages) - 1
	if page < 0 || len(key) > cap(t.pages[page])-len(t.pages[page]) {
		// Bytes leaves out the free part of a page, so a page is small beside the table.
		size := max(len(key), minPageBytes, int(min(t.length/16, maxPageBytes)))
		t.pages = append(t.pages, make([]byte, 0, size))
		page++
	}
	from := len(t.pages[page])
	t.pages[page] = append(t.pages[page], key...)
	t.spans.Append(span{page: uint32(page), from: uint32(from), to: uint32(from + len(key))})
	t.length += int64(len(key))
}

// reserve makes room for more keys. At most five eighths of the slots are filled.
func (t *Table) reserve(more int) {
	for 8*(t.Len()+more) > 5*len(t.slots) {
		old := t.slots
		t.slots = make([]slot, max(minSlots, 2*len(old)))
		clear(t.slots) // Fresh memory that is read before it is written takes two page faults.
		mask := t.mask()
		for _, s := range old {
			if s.number == 0 {
				continue
			}
			i := s.hash & mask
			for t.slots[i].number != 0 {
				i = (i + 1) & mask
			}
			t.slots[i] = s
		}
	}
}
