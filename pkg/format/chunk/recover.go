package chunk

import "logstore/pkg/model"

// Recover returns the readable blocks of an object that OpenRef rejects as damaged. Each block is decoded, since the
// checksums in the object do not cover the encoding and the layout. A block that cannot be read keeps its bounds, and
// has no entries. Recover returns nil if no block can be read.
func Recover(data []byte, ref model.ChunkRef) *Chunk {
	c, err := Open(data)
	if err != nil || c.header().Check(ref) != nil {
		return nil
	}
	b := GetBatch()
	defer PutBatch(b)
	left := false
	for i := range c.Blocks {
		blk := &c.Blocks[i]
		if b.Decompress(blk) == nil && b.Decode() == nil && b.Len() == blk.Entries && b.Len() > 0 {
			left = true
			continue
		}
		*blk = Block{MinTime: blk.MinTime, MaxTime: blk.MaxTime, raw: true}
	}
	if !left {
		return nil
	}
	return c
}
