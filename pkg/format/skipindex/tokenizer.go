package skipindex

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// The filter of a block has these keys, which are 64-bit hashes:
//
//   - every word, except IDs and numbers of less than minShortNumber digits, which are not selective;
//   - every n-gram of four consecutive letters within a word, in lower case, unless all four are hex digits;
//   - every five consecutive letters that are hex digits, of which IDs have a third as many as of four;
//   - every n-gram with a letter beyond ASCII (rune_grams.go);
//   - of an ID, which is a word of at least minID bytes with digits and other bytes, its last tailSize bytes: a search
//     for an ID does not include the text before it;
//   - of an ID of more than longWord bytes also samples (minimizers): of every sampleWindow consecutive substrings of
//     sampleSize bytes, the one with the smallest hash. Every part of the ID of longWord bytes contains one of them,
//     and the choice does not depend on the surrounding bytes.
//   - every number, which is a run of at least minID digits in any word;
//   - the anchors of numbers and IDs (ids.go), and IPv4 addresses (addresses.go);
//   - every pair of metadata.
const (
	longWord       = 16
	sampleSize     = 8
	sampleWindow   = longWord - sampleSize + 1
	tailSize       = 8
	minID          = tailSize
	minShortNumber = 5
	gramSize       = 4
)

// Seeds that give equal bytes different hashes for each kind of key.
const (
	gramSeed    = 0x9e3779b97f4a7c15
	sampleSeed  = 0xc2b2ae3d27d4eb4f
	tailSeed    = 0x27d4eb2f165667c5
	pairSeed    = 0x165667b19e3779f9
	numberSeed  = 0x85ebca77c2b2ae63
	anchorSeed  = 0xff51afd7ed558ccd
	addressSeed = 0xc4ceb9fe1a85ec53
)

// mix is a 64-bit hash of an integer.
func mix(x uint64) uint64 {
	high, low := bits.Mul64(x^0xa0761d6478bd642f, 0xe7037ed1a0b428db)
	return high ^ low
}

func wordKey(word []byte) uint64 { return xxhash.Sum64(word) }

// gramKey returns the key of four lower-case letters, the first in the lowest byte.
func gramKey(gram uint32) uint64 { return mix(uint64(gram) ^ gramSeed) }

func sampleKey(run uint64) uint64 { return mix(run ^ sampleSeed) }

// isHexGram reports whether the four lower-case letters of a gram are all hex digits. A block with hex IDs has nearly
// all of these grams.
func isHexGram(gram uint32) bool { return (gram+(0x7f-'f')*0x01010101)&0x80808080 == 0 }

func pairKey(name, value string) uint64 {
	var d xxhash.Digest
	d.Reset()
	_, _ = d.WriteString(name) // never fails
	_, _ = d.Write([]byte{0xff})
	_, _ = d.WriteString(value)
	return mix(d.Sum64() ^ pairSeed)
}

// shape reports whether a word has digits, and whether it has nothing else.
func shape(word []byte) (digits bool, onlyDigits bool) {
	or, and := uint8(0), uint8(classDigit)
	for _, c := range word {
		or |= class[c]
		and &= class[c]
	}
	return or&classDigit != 0, and != 0
}

// eachGram calls fn for each four consecutive letters. It processes eight bytes at a time, in five of which a gram may
// begin.
func eachGram(word []byte, fn func(gram uint32)) {
	for at := 0; at+gramSize <= len(word); at += 5 {
		x := firstEight(word[at:], len(word)-at)
		m := letters(x)
		m &= m >> 16
		m &= m >> 8
		for ; m != 0; m &= m - 1 {
			fn(uint32(x>>(bits.TrailingZeros64(m)-7)) | 0x20202020)
		}
	}
}

// eachHexGram calls fn with the key of each five consecutive letters that are hex digits.
func eachHexGram(word []byte, fn func(key uint64)) {
	const ones, size = 0x0101010101010101, gramSize + 1
	for at := 0; at+size <= len(word); at += 4 {
		x := firstEight(word[at:], len(word)-at)
		m := letters(x) &^ (x&(0x7f*ones) | lowerCase + (0x7f-'f')*ones)
		m &= m >> 8
		m &= m >> 16
		m &= m >> 8
		for ; m != 0; m &= m - 1 {
			fn(mix((x|lowerCase)>>(bits.TrailingZeros64(m)-7)&(1<<(8*size)-1) ^ gramSeed))
		}
	}
}

// letters sets the highest bit of each of eight bytes that is an ASCII letter.
func letters(x uint64) uint64 {
	const ones = 0x0101010101010101
	low := x&(0x7f*ones) | 0x20*ones
	return (low + (0x80-'a')*ones) &^ (low + (0x7f-'z')*ones) &^ x & (0x80 * ones)
}

// eachSample calls fn for the samples of an id of at least longWord bytes, without consecutive duplicates. The bits
// of mask are set in each substring before it is hashed.
func eachSample(word []byte, mask uint64, fn func(key uint64)) {
	n := len(word) - sampleSize + 1
	var ring [sampleWindow]uint64
	last, lastAt := uint64(0), -1
	for i := range n {
		ring[i%sampleWindow] = sampleKey(binary.LittleEndian.Uint64(word[i:]) | mask)
		if i < sampleWindow-1 {
			continue
		}
		if k := ring[i%sampleWindow]; lastAt > i-sampleWindow && lastAt >= 0 {
			// The minimum of the previous window is still in this one.
			if k < last {
				last, lastAt = k, i
				fn(k)
			}
			continue
		}
		last, lastAt = ring[(i+1)%sampleWindow], i-sampleWindow+1
		for j := lastAt + 1; j <= i; j++ {
			if k := ring[j%sampleWindow]; k < last {
				last, lastAt = k, j
			}
		}
		fn(last)
	}
}

// tokenizer collects the keys of one block, with few duplicates. Its buffers are reused.
type tokenizer struct {
	mask  []uint64
	known wordSet
	runs  runCollector
	// grams has a bit for each gram, and gramWords lists its elements that are not zero.
	grams     [26*26*26*26/64 + 1]uint64
	gramWords []uint16
	// keys are by kind. seen has those that different words may have in common.
	keys [kinds][]uint64
	seen keySet
	// ids are the IDs that have anchors, each followed by a space, and idAnchors is the number of these anchors.
	ids       []byte
	idAnchors int
	// longestID and longestNumber are lengths in bytes.
	longestID, longestNumber int
}

// reset begins a block of about so many bytes.
func (k *tokenizer) reset(size int) {
	k.known.reset(size)
	k.runs.begin(0)
	for _, w := range k.gramWords {
		k.grams[w] = 0
	}
	k.gramWords = k.gramWords[:0]
	k.seen.reset()
	for i := range k.keys {
		k.keys[i] = k.keys[i][:0]
	}
	k.longestID, k.longestNumber = 0, 0
	k.ids, k.idAnchors = k.ids[:0], 0
}

// text adds the keys of the lines, which are buf[start[i]:end[i]] in any order.
func (k *tokenizer) text(buf []byte, start, end []uint32) {
	k.mask = wordMask(k.mask, buf)
	before := uint32(0)
	for i := range start {
		if i > 0 && start[i] <= before { // the lines are not in order, or nothing separates them
			var lines []byte
			ends := make([]uint32, len(start))
			for i := range start {
				lines = append(append(lines, buf[start[i]:end[i]]...), '\n')
				ends[i] = uint32(len(lines))
			}
			k.mask = wordMask(k.mask, lines)
			k.words(lines, ends)
			k.addresses(lines)
			return
		}
		clearBits(k.mask, before, start[i])
		before = end[i]
	}
	clearBits(k.mask, before, uint32(len(buf)))
	k.words(buf, end)
	k.addresses(buf)
}

// addresses adds the keys of IPv4 addresses. The bytes between lines may add needless keys, but take none away. It
// overwrites the mask.
func (k *tokenizer) addresses(buf []byte) {
	add := func(keys []uint64) {
		// If the key of a whole address is known, so are those of its prefixes.
		for i := len(keys) - 1; i >= 0 && k.addOnce(kindAddress, keys[i]); {
			i--
		}
	}
	scanned := 0
	if wideVectors {
		scanned = scanAddresses(k.mask, buf, add)
	}
	eachAddress(buf[scanned:], add)
}

// words adds the keys of the words in the mask, and collects their runs. ends are the ends of the lines. The fast path
// for most words, which are short and duplicates, is inline in the loop: there are ninety million words in a gigabyte
// of logs.
func (k *tokenizer) words(buf []byte, ends []uint32) {
	c := &k.runs
	c.found, c.lineEnds = slices.Grow(c.found[:0], len(buf)/2+2), c.lineEnds[:0]
	found, used, lineEnd := c.found[:cap(c.found)], 0, c.lineEnd(ends)
	before, mask := uint64(0), k.mask
	for w := 0; w+1 < len(mask); w++ {
		m, next, starts := mask[w], mask[w+1], uint64(0)
		starts, before = startsOf(m, before, next)
		for ; starts != 0; starts &= starts - 1 {
			low := bits.TrailingZeros64(starts) & 63
			from, n := 64*w+low, bits.TrailingZeros64(^(m>>low | next<<1<<(63-low)))
			for from >= lineEnd {
				c.lineEnds = append(c.lineEnds, uint32(used))
				lineEnd = c.lineEnd(ends)
			}

			list, known := uint16(0), false
			if n <= maxShort && from+maxShort <= len(buf) {
				list, known = k.known.inFirstSlot(shortAt((*[maxShort]byte)(buf[from:]), n))
			} else if n == 64 {
				n = lengthAt(mask, w, low)
			}
			if !known {
				list = k.word(buf, from, from+n)
			}
			le.PutUint16(found[used:], list)
			used += int(uint32(list)+0xffff) >> 16 << 1 // A branch for words without runs would be mispredicted.
		}
	}
	for c.wanted && len(c.lineEnds) < len(ends) {
		c.lineEnds = append(c.lineEnds, uint32(used))
	}
	c.found = found[:used]
}

// word adds the keys of buf[from:to], unless it is a duplicate. It returns the number of the word's list of runs.
func (k *tokenizer) word(buf []byte, from, to int) uint16 {
	list, added := k.known.add(buf, from, to)
	if added {
		*list = k.add(buf[from:to])
	}
	return *list
}

// add adds the keys of a new word, and returns the number of its list of runs.
func (k *tokenizer) add(word []byte) (list uint16) {
	digits, only := shape(word)
	if !only && k.addGrams(word) {
		list = k.runs.listOf(word)
	}
	switch {
	case digits && len(word) >= minID:
		if !only {
			k.id(word)
		}
		eachNumber(word, func(from, to int) { k.number(word[from:to]) })
	case only && len(word) < minShortNumber:
	case only:
		k.keys[kindShortNumber] = append(k.keys[kindShortNumber], wordKey(word))
	default:
		k.keys[kindWord] = append(k.keys[kindWord], wordKey(word))
	}
	return list
}

// addOnce adds a key unless it was added before, and reports whether it is new.
func (k *tokenizer) addOnce(of kind, key uint64) bool {
	// The set has the keys of all kinds. In the filter of a chunk, two kinds often have a key in common.
	if !k.seen.add(key + uint64(of)) {
		return false
	}
	k.keys[of] = append(k.keys[of], key)
	return true
}

func (k *tokenizer) id(id []byte) {
	k.longestID = max(k.longestID, len(id))
	k.addOnce(kindTail, tailKey(id))
	if len(id) > longWord {
		eachSample(id, lowerCase, func(key uint64) { k.addOnce(kindSample, key) })
	}
	if len(id) > minID {
		k.ids = append(append(k.ids, id...), ' ')
		k.idAnchors += (len(id)-minID)/anchorStride + 1
	}
}

// anchorIDs adds the anchors of all IDs.
func (k *tokenizer) anchorIDs() {
	for id := range bytes.SplitSeq(k.ids, []byte{' '}) {
		eachAnchor(id, firstAnchor, func(hash uint64) { k.addOnce(kindIDAnchor, anchorKey(hash, kindIDAnchor)) })
	}
}

func (k *tokenizer) number(digits []byte) {
	k.longestNumber = max(k.longestNumber, len(digits))
	k.addOnce(kindNumber, numberKey(digits))
	if len(digits) > minID {
		of := anchorKind(len(digits))
		eachAnchor(digits, firstAnchor, func(hash uint64) { k.addOnce(of, anchorKey(hash, of)) })
	}
}

// addGrams adds the grams of a word, and reports whether it may have a run (vocabulary.go). It can have five hex letters
// in a row only if it has four.
func (k *tokenizer) addGrams(word []byte) (mayHaveRun bool) {
	hex := false
	eachGram(word, func(gram uint32) {
		if isHexGram(gram) {
			hex = true
		} else {
			k.gram(gram)
			mayHaveRun = true
		}
	})
	if hex {
		eachHexGram(word, func(key uint64) { k.addOnce(kindGram, key) })
	}
	if !isASCII(word) {
		eachRuneGramKey(word, func(key uint64) { k.addOnce(kindGram, key) })
		mayHaveRun = true
	}
	return mayHaveRun
}

func (k *tokenizer) gram(gram uint32) {
	n := uint32(0)
	for s := 0; s < 32; s += 8 {
		n = n*26 + gram>>s&0xff - 'a'
	}
	if w := &k.grams[n/64]; *w>>(n%64)&1 == 0 {
		*w |= 1 << (n % 64)
		k.gramWords = append(k.gramWords, uint16(n/64))
		k.keys[kindGram] = append(k.keys[kindGram], gramKey(gram))
	}
}
