package blockplan

import (
	"slices"

	"logstore/pkg/format/skipindex"
)

// planWords decides what the query asks of vocabularies. They rule out blocks for any query with a line filter. For a
// metric query they also yield the column of the line filters. A log query reads each block with a match anyway.
func (p *Planner) planWords() {
	if p.needs.Pipeline == nil {
		return
	}
	if p.words = p.needs.Pipeline.Words(); p.words == nil {
		return
	}
	p.wordParts = skipindex.Vocabulary
	if c := p.needs.Columns; p.words.Exact && p.needs.Detail == Samples && c != nil && c.partsBesideFilters != 0 {
		p.countsWords = true
		p.wordParts |= c.partsBesideFilters
	}
}

// wordPartsOf returns the parts that a chunk needs to make use of its vocabulary, and none if it has no vocabulary.
// A search for an ID needs none either: the blocks that Bloom filters leave have the ID, and the words around it.
func (p *Planner) wordPartsOf(blocks []skipindex.Block, predicates []skipindex.Predicate) skipindex.Parts {
	hasVocabulary := slices.ContainsFunc(blocks, func(b skipindex.Block) bool { return b.HasVocabulary() })
	if !hasVocabulary || slices.ContainsFunc(predicates, skipindex.Predicate.SeeksID) {
		return 0
	}
	return p.wordParts
}

// askVocabulary reports whether the block of a step may have a line that the line filters keep. It gives the step the
// column of these lines if it can. A mask only hides lines, so a block that is ruled out is so under any mask.
func (p *Planner) askVocabulary(r *skipindex.WordReader, s *Step) bool {
	if p.words == nil {
		return true
	}
	var answer skipindex.WordAnswer
	answer, s.kept = r.Answer(&p.words.WordTest, s.Described, p.countsWords)
	return answer != skipindex.NonePasses
}

// ByVocabulary reports whether the column of the line filters comes from the vocabulary of the block's chunk.
func (s *Step) ByVocabulary() bool { return s.kept != nil }

// usesColumns reports whether the query may find all its columns for the block of a step.
func (p *Planner) usesColumns(s *Step) bool { return p.fields != 0 || s.ByVocabulary() }
