package skipindex

const (
	// maxTinyObject bounds the object of a tiny chunk. A request costs more CPU time than reading all its lines.
	maxTinyObject = 8 << 10
	// MaxTinyBytes bounds the uncompressed size of a tiny chunk.
	MaxTinyBytes = 32 << 10
)

// Tiny reports whether the chunk is so small that its entries get a copy. It needs only the directory.
func (o *ChunkIndex) Tiny() bool {
	return o.Size <= maxTinyObject && len(o.Blocks) == 1 &&
		max(o.Blocks[0].LineBytes, int64(o.Metas[0].Size)) <= MaxTinyBytes
}

// TinySizes returns the size of each row's chunk object, from the middle of the bundle. The size is zero if the chunk
// is not tiny, or if its head is damaged.
func (p *Bundle) TinySizes(middle []byte) []int {
	out := make([]int, len(p.rows))
	var d Decoder
	from := int(p.directory - p.columns)
	for i := range p.rows {
		to := int(p.rows[i].head - p.columns)
		if to <= len(middle) && d.openHead(middle[from:to], p.ref(i)) == nil && d.index.Tiny() {
			out[i] = d.index.Size
		}
		from = to
	}
	return out
}
