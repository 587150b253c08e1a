package skipindex

// The filter of a chunk has the numbers, the addresses and the samples of IDs of all its blocks. A search asks the
// filter first, and tests the blocks only if it passes. Its false positives are independent of those of the blocks'
// filters, so its bits also make those rarer.
//
// The filter of a block is built when the block is sealed, long before its chunk is complete. So Build keeps the upper
// half of each of these keys with the Block, and the filter of the chunk depends only on these halves.

// minFilteredBlocks is the number of blocks from which on a chunk has a filter.
const minFilteredBlocks = 4

// chunkKeys are the upper halves of a block's keys for the filter of its chunk.
type chunkKeys struct {
	halves [kinds][]uint32
	// kept has a bit for each kind whose halves are complete.
	kept uint16
	// ids is the part of the block in the ID set of its chunk. It is nil if there was no room.
	ids *idSet
}

// chunkOrder has the kinds of a chunk's filter in the order in which they get room.
var chunkOrder = [...]kind{kindNumber, kindAddress, kindSample, kindAnchorLong, kindAnchor13, kindAnchor10}

// newChunkKeys keeps those kinds of keys that together take at most room bytes of the chunk's filter, less the bytes
// of the ID set. ids may be nil.
func newChunkKeys(t *tokenizer, ids *idSet, room int) *chunkKeys {
	c := &chunkKeys{ids: ids}
	left := float64(room)
	if ids != nil {
		left = max(0, left-bytesPerIDHash*float64(len(ids.hashes)))
	}
	for _, k := range chunkOrder {
		size := float64(len(t.keys[k])*allowances[k].inChunk) * bytesPerProbe
		if size > left {
			continue
		}
		left -= size
		c.kept |= 1 << k
		c.halves[k] = make([]uint32, len(t.keys[k]))
		for i, key := range t.keys[k] {
			c.halves[k][i] = uint32(key >> 32)
		}
	}
	return c
}

func (c *chunkKeys) bytes() (n int) {
	if c == nil {
		return 0
	}
	for _, halves := range c.halves {
		n += 24 + 4*len(halves)
	}
	if c.ids != nil {
		n += 32 + 4*len(c.ids.hashes)
	}
	return n
}

// chunkKey returns the key in a chunk's filter for the upper half of a key. Both keys are in the same zone.
func chunkKey(half uint32) uint64 { return mix(uint64(half))&^zoneBits | uint64(half)<<32&zoneBits }

// BuildChunkFilter adds the ID set of the chunk, and its filter if it has enough blocks. All blocks must have been
// built with Options.ChunkBytes. It must be called before o is shared.
func (o *ChunkIndex) BuildChunkFilter() {
	o.ids = encodeIDSet(o.Blocks)
	base, kept, ok := commonOf(o.Blocks)
	if !ok {
		return
	}
	bd := builders.Get().(*builder)
	defer builders.Put(bd)
	t := &bd.keys
	t.reset(0)
	var plan filterPlan
	for k := range kinds {
		if kept>>k&1 == 0 {
			plan.counts[k] = 1 // The kind is omitted, not absent.
			continue
		}
		for i := range o.Blocks {
			if keys := o.Blocks[i].chunkKeys; keys != nil {
				for _, half := range keys.halves[k] {
					t.addOnce(k, chunkKey(half))
				}
			}
		}
		plan.counts[k], plan.probes[k] = len(t.keys[k]), allowances[k].inChunk
	}
	o.filter = plan.fill(t, base, plan.bytes()+(zoneSlack+1)*Zones, nil)
	o.filter.ofChunk = true
	o.shareFilter()
}

// commonOf returns the lengths and flags of all blocks together, and the kinds of which all blocks have kept the keys.
func commonOf(blocks []Block) (base profile, kept uint16, ok bool) {
	count, longestID, longestNumber, folds := 0, 0, 0, false
	kept = 1<<kinds - 1
	verbatim := flagVerbatim
	for i := range blocks {
		b := &blocks[i]
		if b.Entries == 0 {
			continue
		}
		if b.chunkKeys == nil {
			return 0, 0, false
		}
		p := b.filter.profile
		count, kept, folds = count+1, kept&b.chunkKeys.kept, folds || p&flagFolds != 0
		verbatim &= p
		longestID, longestNumber = max(longestID, p.longestID()), max(longestNumber, p.longestNumber())
	}
	return newProfile(longestID, longestNumber, folds) | verbatim, kept, count >= minFilteredBlocks && kept != 0
}

// shareFilter lets the blocks consult the filter of the chunk.
func (o *ChunkIndex) shareFilter() {
	if o.filter.size == 0 {
		return
	}
	for i := range o.Blocks {
		o.Blocks[i].filter.chunk = &o.filter
	}
}
