package skipindex

// Zones is the number of partitions of a Bloom filter, called zones. All bits of a key are in one zone (a blocked Bloom
// filter). So a query with a few keys reads only some zones of the filters of many blocks.
const Zones = 16

// filter is the Bloom filter of a block or of a chunk. The zero value excludes nothing.
type filter struct {
	profile profile
	// ofChunk is set for the filter of a chunk, which has other keys (chunkKey).
	ofChunk bool
	// marksArrays is set in the filter of a Group, which has no profile of attributes to say markedArrays.
	marksArrays bool
	// chunk is the filter of a block's chunk, nil if there is none.
	chunk *filter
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

// zoneBits are the bits of a key that select its zone.
const zoneBits = (Zones - 1) << 33

// zoneOf returns the zone of a key.
func zoneOf(key uint64) int { return int(key>>33) % Zones }

// planFilter returns the probes for the keys that a tokenizer has found in a text of lineBytes.
func planFilter(t *tokenizer, bitsPerKey float64, lineBytes int64) (plan filterPlan) {
	// The anchors of IDs are many, so they are only counted unless the filter will have them.
	if allowances[kindIDAnchor].probesFor(t.idAnchors, bitsPerKey, lineBytes) != omitted {
		t.anchorIDs()
	}
	for k := range kinds {
		plan.counts[k] = len(t.keys[k])
	}
	if plan.counts[kindIDAnchor] == 0 {
		plan.counts[kindIDAnchor] = t.idAnchors
	}
	plan.choose(bitsPerKey, lineBytes)
	return plan
}

// fill returns a filter with the keys of a tokenizer in at most room bytes, and a zero filter if room is too small. The
// keys of attributes, which may be nil, make the filter larger.
func (p *filterPlan) fill(t *tokenizer, base profile, room int, attributes *attributeKeys) filter {
	extra := 0
	if attributes != nil {
		extra = attributes.plan.bytes()
	}
	f, table := p.emptyFilter(base, room, extra)
	if table == nil {
		return f
	}
	p.setBits(table, t, 0)
	if attributes != nil {
		attributes.plan.setBits(table, &attributes.tokenizer, attributeSalt)
	}
	return f
}

func (p *filterPlan) setBits(table []byte, t *tokenizer, salt uint64) {
	inZone := 8 * uint64(len(table)/Zones)
	for k, probes := range p.probes {
		for _, key := range t.keys[k] {
			key ^= salt
			begin := uint64(zoneOf(key)) * inZone
			for range probes {
				key *= probeFactor
				bit := begin + key>>32*inZone>>32
				table[bit>>3] |= 1 << (bit & 7)
			}
		}
	}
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

// mayContain implements Block.MayContain. b has the metadata, and is nil if that is not known.
func (f *filter) mayContain(predicates []Predicate, b *Block) bool {
	if f.size == 0 {
		return true
	}
	for _, d := range predicates {
		if !d.mayBeIn(f, b) {
			return false
		}
	}
	return true
}

// has reports whether the filter may have all keys of a probe. Zones that were not read exclude nothing.
func (f *filter) has(n *Probe) bool {
	switch {
	case n.folded && f.profile&flagFolds != 0, n.verbatim && f.profile&flagVerbatim == 0:
		return true
	case !f.hasAll(n.terms):
		return false
	}
	for i := range n.fragments {
		if g := &n.fragments[i]; !f.hasTerm(g.own) && !f.hasLonger(g) {
			return false
		}
	}
	return true
}

// hasLonger reports whether a fragment may be a part of a longer ID or number.
func (f *filter) hasLonger(g *fragment) bool {
	if g.own.kind == kindTail {
		return exceeds(f.profile.longestID(), g.length) && f.hasAll(g.sample) && f.hasPhase(g, kindIDAnchor)
	}
	if !exceeds(f.profile.longestNumber(), g.length) {
		return false
	}
	for _, c := range anchorClasses {
		if exceeds(c.longest, g.length) && f.hasPhase(g, c.kind) {
			return true
		}
	}
	return false
}

// hasPhase reports whether the filter may have all anchors of one of a fragment's phases.
func (f *filter) hasPhase(g *fragment, k kind) bool {
phases:
	for _, hashes := range g.phases {
		for _, hash := range hashes {
			if !f.hasTerm(term{key: anchorKey(hash, k), kind: k}) {
				continue phases
			}
		}
		return true
	}
	return false
}

func (f *filter) hasAll(terms []term) bool {
	for _, t := range terms {
		if !f.hasTerm(t) {
			return false
		}
	}
	return true
}

// hasTerm reports whether a key may be in the filter, and in that of the chunk. So their false positives multiply for
// each key, not only for a whole probe with its alternatives.
func (f *filter) hasTerm(t term) bool { return f.hasKey(t) && (f.chunk == nil || f.chunk.hasKey(t)) }

func (f *filter) hasKey(t term) bool {
	probes := f.profile.probes(t.kind)
	if probes == omitted || probes == absent {
		return probes == omitted
	}
	if f.ofChunk {
		t.key = chunkKey(uint32(t.key >> 32))
	}
	table := f.zone(zoneOf(t.key))
	return table == nil || probe(table, t.key, probes)
}

// probeFactor leads from one probe of a key to the next. Double hashing would add to the false positives of small
// zones, in which many keys have nearly the same step.
const probeFactor = 0xd1342543de82ef95

// probe reports whether all bits of a key are set in its zone.
func probe(zone []byte, key uint64, probes byte) bool {
	size := uint64(len(zone)) * 8
	for range probes {
		key *= probeFactor
		bit := key >> 32 * size >> 32
		if zone[bit>>3]>>(bit&7)&1 == 0 {
			return false
		}
	}
	return true
}
