package skipindex

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"logstore/internal/decbuf"
)

// The ID set of a chunk has a short hash of each ID in its lines and in its metadata. A bundle stores the sets of all
// its chunks as one table, ordered by hash (id_table.go). So one page of that table tells a search which chunks may
// have an ID, and the search reads neither the heads nor the filters of the others.
//
// The set has these keys:
//
//   - the tail of each ID (tokenizer.go);
//   - for an ID of more than longID bytes, a sample of each of its parts of longID bytes;
//   - a pair of metadata whose value is no ID but looks like one, such as a long number.
//
// So the set cannot rule out that a text of less than longID bytes is a part of a longer ID.
const (
	// idHashBits is the size of a hash. A full bundle has about a million IDs, so a search for one key opens the skip
	// index of less than one chunk in vain. Each further bit would halve that, and cost one bit for each ID.
	idHashBits = 21
	// bytesPerIDHash is about what a hash takes in the table of a bundle.
	bytesPerIDHash = 1.25
	// longID is the length of a trace ID.
	longID = 32
)

// idHash returns the hash of a key in an ID set.
func idHash(key uint64) uint32 { return uint32(key >> (64 - idHashBits)) }

// idFacts are the properties of a chunk that a search needs besides the hashes.
type idFacts struct {
	// longest is the length of the longest ID, up to maxLength.
	longest byte
	flags   byte
}

// The flags of idFacts.
const (
	// idsEscaped is set if some line is not verbatim (verbatim.go).
	idsEscaped = 1 << iota
	// idsFold is set if a line or a value has a character that case folding maps to an ASCII letter.
	idsFold
)

// idSet is the ID set of a chunk, or the part of it that one block contributes. Only the hashes of a chunk are sorted
// and distinct.
type idSet struct {
	idFacts
	hashes []uint32
}

// addID adds the keys of an ID other than its tail.
func (s *idSet) addID(id []byte) {
	s.longest = max(s.longest, byte(min(len(id), maxLength)))
	if len(id) > longID {
		eachLongSample(id, func(hash uint32) { s.hashes = append(s.hashes, hash) })
	}
}

// addLines adds the IDs that a tokenizer has found in lines with the given flags.
func (s *idSet) addLines(t *tokenizer, flags profile) {
	for _, key := range t.keys[kindTail] {
		s.hashes = append(s.hashes, idHash(key))
	}
	s.longest = max(s.longest, byte(min(t.longestID, maxLength)))
	if t.longestID > longID {
		for id := range bytes.SplitSeq(t.ids, []byte{' '}) {
			s.addID(id)
		}
	}

	if flags&flagVerbatim == 0 {
		s.flags |= idsEscaped
	}
	if flags&flagFolds != 0 {
		s.flags |= idsFold
	}
}

// addPair adds the IDs of a pair of metadata. key is the result of pairKey.
func (s *idSet) addPair(value []byte, key uint64) {
	eachPairHash(value, key, func(hash uint32, id []byte) {
		s.hashes = append(s.hashes, hash)
		s.addID(id)
	})
	if !isASCII(value) && foldsBeyondASCII(value) {
		s.flags |= idsFold
	}
}

// eachPairHash calls fn with each ID in the value of a pair, and with the hash of its tail. So an ID has the same hash
// in metadata as in a line. If a long value has digits but no ID, fn gets the hash of the pair's key, and no ID.
func eachPairHash(value []byte, key uint64, fn func(hash uint32, id []byte)) {
	if len(value) < minID {
		return
	}
	hasID, hasDigits := false, false
	for from := 0; from < len(value); from++ {
		to := from
		for to < len(value) && class[value[to]]&classWord != 0 {
			to++
		}
		word := value[from:to]
		digits, only := shape(word)
		hasDigits = hasDigits || digits
		if digits && !only && len(word) >= minID {
			hasID = true
			fn(idHash(tailKey(word)), word)
		}
		from = to
	}
	if hasDigits && !hasID {
		fn(idHash(key), nil)
	}
}

// eachLongSample calls fn with the sample of each longID successive bytes of an ID, without successive duplicates. The
// sample is the substring of sampleSize bytes with the least key, so it does not depend on the surrounding bytes.
func eachLongSample(id []byte, fn func(hash uint32)) {
	keyAt := func(at int) uint64 { return sampleKey(binary.LittleEndian.Uint64(id[at:]) | lowerCase) }
	least, leastAt := uint64(0), -1
	for from := 0; from+longID <= len(id); from++ {
		before, last := leastAt, from+longID-sampleSize
		first := last
		if leastAt < from {
			least, first = math.MaxUint64, from
		}
		for at := first; at <= last; at++ {
			if key := keyAt(at); key <= least {
				least, leastAt = key, at
			}
		}
		if leastAt != before {
			fn(idHash(mix(least))) // The least keys are small, and would crowd the first pages.
		}
	}
}

// A block has at most idsPerChunkByte hashes for each byte of Options.ChunkBytes, and one more for metaBytesPerID bytes
// of metadata. Random IDs stay below that, because they do not compress. Successive ones may not.
const (
	idsPerChunkByte = 4
	metaBytesPerID  = 8
)

// idSet returns the IDs of the block that is being built, or nil if they are too many. flags are those of its filter.
func (bd *builder) idSet(b *Block, flags profile, chunkBytes int) *idSet {
	bd.ids.addLines(&bd.keys, flags)
	if int64(len(bd.ids.hashes)) > idsPerChunkByte*int64(chunkBytes)+b.MetaBytes/metaBytesPerID {
		return nil
	}
	return &idSet{idFacts: bd.ids.idFacts, hashes: slices.Clone(bd.ids.hashes)}
}

// encodeIDSet returns the encoded union of the blocks' ID sets, or nil if a block has none.
func encodeIDSet(blocks []Block) []byte {
	var all idSet
	for i := range blocks {
		b := &blocks[i]
		if b.Entries == 0 {
			continue
		}
		if b.chunkKeys == nil || b.chunkKeys.ids == nil {
			return nil
		}
		ids := b.chunkKeys.ids
		all.hashes = append(all.hashes, ids.hashes...)
		all.longest, all.flags = max(all.longest, ids.longest), all.flags|ids.flags
	}
	sortHashes(all.hashes)

	var e idSetEncoder
	e.begin(all.idFacts)
	for _, hash := range slices.Compact(all.hashes) {
		e.add(hash)
	}
	return e.finish()
}

// sortHashes is a radix sort, which takes a fifth of the time of slices.Sort for the hashes of a full chunk.
func sortHashes(hashes []uint32) {
	const digitBits = (idHashBits + 1) / 2
	const digits = 1 << digitBits
	if len(hashes) < digits/8 {
		slices.Sort(hashes)
		return
	}
	from, to := hashes, make([]uint32, len(hashes))
	for _, shift := range [2]int{0, digitBits} {
		var next [digits + 1]int32
		for _, hash := range from {
			next[hash>>shift%digits+1]++
		}
		for digit := range digits {
			next[digit+1] += next[digit]
		}
		for _, hash := range from {
			digit := hash >> shift % digits
			to[next[digit]] = hash
			next[digit]++
		}
		from, to = to, from
	}
}

// idSetEncoder writes an ID set as it stands in a skip index.
type idSetEncoder struct {
	out []byte
	// next is the least hash that may be added.
	next uint32
}

func (e *idSetEncoder) begin(facts idFacts) { e.out = append(e.out, facts.longest, facts.flags) }

// add adds a hash that is greater than all before.
func (e *idSetEncoder) add(hash uint32) {
	e.out = binary.AppendUvarint(e.out, uint64(hash-e.next))
	e.next = hash + 1
}

func (e *idSetEncoder) finish() []byte { return binary.BigEndian.AppendUint32(e.out, sumOf(e.out)) }

// isIDSet reports whether some bytes have the size and the checksum of an encoded ID set.
func isIDSet(b []byte) bool {
	end := len(b) - 4
	return end >= 2 && sumOf(b[:end]) == binary.BigEndian.Uint32(b[end:])
}

// decodeIDSet returns nil for bytes that are no valid ID set.
func decodeIDSet(b []byte) *idSet {
	if !isIDSet(b) {
		return nil
	}
	r := decbuf.Buf{B: b[2 : len(b)-4]}
	s := &idSet{idFacts: idFacts{longest: b[0], flags: b[1]}, hashes: make([]uint32, 0, len(r.B))}
	for next := uint64(0); len(r.B) > 0; {
		hash := next + r.Upto(1<<idHashBits)
		if r.Failed() || hash >= 1<<idHashBits {
			return nil
		}
		s.hashes, next = append(s.hashes, uint32(hash)), hash+1
	}
	return s
}
