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
	// pages has the bytes of pageSize keys each, and ends says where each key ends in its page.
	pages [][]byte
	ends  List[int]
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

const (
	// Overhead is about the memory of a key besides its bytes.
	Overhead = 32
	// keyCost is what cpupool.Slot.Work is told for a lookup.
	keyCost  = 64
	minSlots = 64
	// maxPageGuess bounds the bytes that a new page gets in advance.
	maxPageGuess = 256 << 10
)

// seed keeps senders from choosing keys that collide.
var seed = maphash.MakeSeed()

// Hash returns the hash by which the tables of this process find a key.
func Hash(key []byte) uint32 { return uint32(maphash.Bytes(seed, key)) }

// Len returns the number of keys.
func (t *Table) Len() int { return t.ends.Len() }

// Bytes returns about the memory of the table.
func (t *Table) Bytes() int64 { return t.length + Overhead*int64(t.Len()) }

// Key returns key n. Its bytes stay valid, and must not be changed.
func (t *Table) Key(n int) []byte {
	page, i := uint(n)/pageSize, uint(n)%pageSize
	ends := t.ends.pages[page]
	from := 0
	if i > 0 {
		from = ends[i-1]
	}
	return t.pages[page][from:ends[i]:ends[i]]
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
	if t.Len()%pageSize == 0 {
		guess := 0
		if len(t.pages) > 0 {
			previous := len(t.pages[len(t.pages)-1])
			guess = min(previous+previous/16, maxPageGuess)
		}
		t.pages = append(t.pages, make([]byte, 0, guess))
	}
	last := &t.pages[len(t.pages)-1]
	*last = append(*last, key...)
	t.ends.Append(len(*last))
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
