package blockplan

import (
	"math"

	"logstore/pkg/format/chunk"
)

// A volume counts the names and values of metadata once for each chunk, however often they come. They are spread over
// the blocks of the chunk by their sizes.

// shareTexts gives the steps of a plan their parts of the chunk's names and values.
func (p *Plan) shareTexts() {
	texts, size := 0, 0
	if p.Index != nil {
		texts = p.Index.Texts()
		for i := range p.Index.Blocks() {
			size += p.Index.Size(i)
		}
	} else {
		texts = p.Opened.Texts()
		for i := range p.Opened.Blocks {
			size += p.Opened.Blocks[i].Size
		}
	}
	if texts == 0 || size == 0 {
		return
	}
	for i := range p.Steps {
		s := &p.Steps[i]
		s.texts = float64(s.size()) * float64(texts) / float64(size)
	}
}

// useOwnTexts gives a block from which entries were removed the names and values of its visible entries.
func (s *Step) useOwnTexts() {
	s.texts = float64((&chunk.Chunk{Blocks: []chunk.Block{*s.Block}}).Texts())
}

func (s *Step) size() int {
	if s.Block != nil {
		return s.Block.Size
	}
	return s.Index.Size(s.Number)
}

// Density returns how many bytes of names and values of metadata come with a byte of some blocks, for Sizes.
func Density(steps []Step) float64 {
	size, texts := 0.0, 0.0
	for i := range steps {
		size += float64(steps[i].size())
		texts += steps[i].texts
	}
	if texts == 0 || size == 0 {
		return 0
	}
	const fine = 1 << 16 // Multiples of a power of two add up to the same in any order.
	return math.Round(texts/size*fine) / fine
}
