package skipindex

import (
	"math"
)

// Zones is the number of partitions of a Bloom filter, called zones. All bits of a key are in one zone (a blocked Bloom
// filter). So a query with a few keys reads only some zones of the filters of many blocks.
const Zones = 16

// filter is the Bloom filter of a block. The zero value excludes nothing.
type filter struct {
	flags, probes byte
	// size is the size of each zone in bytes, 0 without a filter.
	size uint32
	// at is the offset of the block's filter in each of the strips, which hold a zone of several blocks. Strips that
	// were not read are nil.
	at     uint32
	strips *strips
	// stored replaces strips for lookups in a cached record.
	stored *storedPartitions
}

// strips are the filters of several blocks by zone. In each zone, the filters of the blocks are concatenated.
type strips [Zones][]byte

const (
	// flagFolds is set if lines have characters beyond ASCII that case folding maps to ASCII letters.
	flagFolds = 1 << 0
	// flagNoNumbers is set if the filter lacks the keys of short numbers.
	flagNoNumbers = 1 << 1

	maxProbes = 16
	// leastBits is the minimum number of bits per key for a useful filter.
	leastBits = 2
	// numbersBits is the number of bits per key below which short numbers are omitted.
	numbersBits = 4
)

// zoneOf returns the zone of a key. It uses the lowest bits of the step of double hashing, which hardly matter there.
func zoneOf(key uint64) int { return int(key>>33) % Zones }

// newFilter returns a filter of at most size bytes with the keys, and with the numbers if they fit, which it appends to
// the keys. It returns a zero filter if size is too small.
func newFilter(k *tokenizer, bitsPerKey float64, size int, folds bool) filter {
	f := filter{}
	if folds {
		f.flags |= flagFolds
	}
	if float64(8*size) < min(numbersBits, bitsPerKey)*float64(len(k.keys)+len(k.numbers)) {
		f.flags |= flagNoNumbers
	} else {
		k.keys = append(k.keys, k.numbers...)
	}
	keys := float64(len(k.keys))
	zone := min(int(math.Ceil(bitsPerKey*keys/8/Zones)), size/Zones)
	bits := float64(8 * Zones * zone)
	if zone <= 0 || zone > math.MaxInt32/Zones || bits < leastBits*keys {
		return filter{}
	}
	f.size = uint32(zone)
	f.probes = byte(max(1, min(maxProbes, int(math.Round(math.Ln2*bits/keys)))))
	table := make([]byte, Zones*zone)
	f.strips = new(strips)
	for z := range f.strips {
		f.strips[z] = table[z*zone : (z+1)*zone : (z+1)*zone]
	}
	inZone := uint64(8 * zone)
	for _, key := range k.keys {
		at, step := uint32(key), uint32(key>>32)|1
		begin := uint64(zoneOf(key)) * inZone
		for range f.probes {
			bit := begin + uint64(at)*inZone>>32
			table[bit>>3] |= 1 << (bit & 7)
			at += step
		}
	}
	return f
}

// zone returns the block's part of a zone, nil if it was not read.
func (f *filter) zone(z int) []byte {
	switch {
	case f.size == 0:
		return nil
	case f.stored != nil:
		return f.stored.zone(z, f.at, f.size)
	case f.strips[z] == nil:
		return nil
	}
	return f.strips[z][f.at : f.at+f.size]
}

// mayContain implements Block.MayContain.
func (f *filter) mayContain(predicates []Predicate) bool {
	if f.size == 0 {
		return true
	}
	for _, d := range predicates {
		if !d.mayBeIn(f) {
			return false
		}
	}
	return true
}

// has reports whether the filter may have all keys of a probe. Zones that were not read exclude nothing.
func (f *filter) has(n *Probe) bool {
	if n.folded && f.flags&flagFolds != 0 {
		return true
	}
	return f.hasAll(n.keys) && (f.flags&flagNoNumbers != 0 || f.hasAll(n.numbers))
}

func (f *filter) hasAll(keys []uint64) bool {
	for _, key := range keys {
		if table := f.zone(zoneOf(key)); table != nil && !probe(table, key, f.probes) {
			return false
		}
	}
	return true
}

// probe reports whether all bits of a key are set in its zone.
func probe(zone []byte, key uint64, probes byte) bool {
	size := uint64(len(zone)) * 8
	at, step := uint32(key), uint32(key>>32)|1
	for range probes {
		bit := uint64(at) * size >> 32
		if zone[bit>>3]>>(bit&7)&1 == 0 {
			return false
		}
		at += step
	}
	return true
}
