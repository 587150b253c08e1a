package chunk

// Recycle empties a block that Builder.Cut has returned, and lets other builders reuse its memory. Neither its builder
// nor any copy of the block may be read afterwards.
func (b *Block) Recycle() {
	if b.raw && !b.shared {
		buffers.Put(b.data)
	}
	*b = Block{raw: true}
}
