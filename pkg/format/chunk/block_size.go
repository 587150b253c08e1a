package chunk

import "logstore/pkg/format/compress"

// A block is compressed without the history of the others, so each block spells out again what its lines have in
// common. Where lines repeat much, that is a large part of the compressed block, and blocks of MaxGrownBlock are up to
// a fifth smaller than those of DefaultBlockSize. They still are no larger, when compressed, than the blocks of other
// lines, and so cost a search about as much to fetch. Other lines gain next to nothing from large blocks.

// MaxGrownBlock is the uncompressed size of a block whose lines compress well.
const MaxGrownBlock = 1 << 20

// BlockSize returns the size at which the head block is to be cut, for the configured size. A block whose lines
// compress well grows to MaxGrownBlock, unless the configuration asks for blocks below DefaultBlockSize. The result
// depends only on the first entries of the block, so replicas agree on it.
func (b *Builder) BlockSize(configured int) int {
	h := &b.head
	if configured < DefaultBlockSize || configured >= MaxGrownBlock || len(h.buf) < compress.SampleBytes {
		return configured
	}
	if !h.sampled {
		h.sampled, h.grows = true, compress.Repetitive(h.buf)
	}
	if h.grows {
		return MaxGrownBlock
	}
	return configured
}
