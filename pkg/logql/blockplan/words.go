package blockplan

import (
	"slices"

	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
)

var (
	searchedWordsSwitch = shortcut.NewSwitch("searched-words")
	columnsOfWords      = shortcut.New("column: of the words of a search, from the vocabulary")
)

// searchedColumn is a column of the lines that have some words of a search.
type searchedColumn struct {
	number int
	test   *skipindex.WordTest
}

// wordColumn is a column that a vocabulary has yielded for a block. data is nil if no line has a value.
type wordColumn struct {
	number int
	data   []byte
}

// wordReaders keep what was decoded of a chunk's vocabulary, for the line filters and for each of Planner.searched.
type wordReaders struct {
	filters  skipindex.WordReader
	searched []skipindex.WordReader
}

// planWords decides what the query asks of vocabularies. They rule out blocks for any query with a line filter. For a
// metric query they also yield the column of the line filters, and those of the words of a search. A log query reads
// each block with a match anyway, so it takes the columns of words only beside those of fields.
func (p *Planner) planWords() {
	if p.needs.Pipeline == nil {
		return
	}
	if p.words = p.needs.Pipeline.Words(); p.words != nil {
		p.wordParts = skipindex.Vocabulary
	}
	c := p.needs.Columns
	counts := p.needs.Detail == Samples
	if c == nil || c.partsBesideFilters == 0 || !counts && p.fields == 0 {
		return
	}

	p.countsWords = counts && p.words != nil && p.words.Exact
	if (p.countsWords || !c.lacksFilters) && !searchedWordsSwitch.Off() {
		for i := range c.Columns {
			if test := c.Columns[i].SearchedWords(); test != nil {
				p.searched = append(p.searched, searchedColumn{number: i, test: test})
			}
		}
	}
	if p.countsWords || p.searched != nil {
		p.wordParts = skipindex.Vocabulary | c.partsBesideFilters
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
// columns that the vocabulary has. A mask only hides lines, so a block that is ruled out is so under any mask.
func (p *Planner) askVocabulary(r *wordReaders, s *Step) bool {
	b := s.Described
	if p.words != nil {
		answer, kept := r.filters.Answer(&p.words.WordTest, b, p.countsWords)
		if answer == skipindex.NonePasses {
			return false
		}
		if kept != nil {
			s.listed = append(s.listed, wordColumn{number: p.needs.Columns.ofFilters, data: kept})
		}
	}

	if p.searched == nil || !b.HasVocabulary() || !b.Verbatim() || !p.needs.Columns.Admits(b) {
		return true
	}
	if r.searched == nil {
		r.searched = make([]skipindex.WordReader, len(p.searched))
	}
	for i, c := range p.searched {
		if answer, data := r.searched[i].Answer(c.test, b, true); answer != skipindex.SomeMayPass {
			s.listed = append(s.listed, wordColumn{number: c.number, data: data})
			columnsOfWords.Taken(1)
		}
	}
	return true
}

// ByVocabulary reports whether some column comes from the vocabulary of the block's chunk.
func (s *Step) ByVocabulary() bool { return s.listed != nil }

// listedColumn returns a column if it comes from the vocabulary.
func (s *Step) listedColumn(number int) (data []byte, ok bool) {
	for _, c := range s.listed {
		if c.number == number {
			return c.data, true
		}
	}
	return nil, false
}

// usesColumns reports whether the query may find all its columns for the block of a step.
func (p *Planner) usesColumns(s *Step) bool { return p.fields != 0 || s.ByVocabulary() }
