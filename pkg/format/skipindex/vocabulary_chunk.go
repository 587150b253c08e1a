package skipindex

import (
	"bytes"
	"encoding/binary"
	"slices"

	"logstore/internal/decbuf"
	"logstore/pkg/format/skipindex/column"
)

const (
	// A run is rare if it is in at most rareBlocks blocks, which are all that a search for it has to read. It must also
	// be in at most one line of rareLines, or in leastRareLines.
	rareBlocks, rareLines, leastRareLines = 4, 128, 4
	// rareLineBytes is about what a rare run adds to a vocabulary for each of its lines, by the sets that it brings.
	rareLineBytes = 2
	// Rare runs are left out if they would take more than 1/rareShare of the room.
	rareShare = 8
	// maxClosurePasses bounds the search for the runs that have marks of listed ones. In prose nearly all do.
	maxClosurePasses = 6
)

// BuildVocabulary merges the vocabularies of the blocks into one of at most room bytes. If that is too little, the
// chunk gets none. It must be called before BuildFields, which stores the result.
func (o *ChunkIndex) BuildVocabulary(room int) {
	if !slices.ContainsFunc(o.Blocks, func(b Block) bool { return b.fields.builtVocabulary() != nil }) {
		return
	}
	var m vocabularyMerger
	for i := range o.Blocks {
		m.add(o.Blocks[i].fields.builtVocabulary())
	}

	listed, rareBytes := m.frequentRuns()
	if rareBytes <= room/rareShare {
		listed = slices.Repeat([]bool{true}, len(listed))
	} else if !m.listSimilarRuns(listed) {
		return
	}
	if data := m.merge(listed).encode(); len(data) <= room {
		o.vocabulary = data
	}
}

// builtVocabulary returns the vocabulary of a block that was built, or nil. t may be nil.
func (t *fieldTable) builtVocabulary() *vocabulary {
	if t == nil {
		return nil
	}
	return t.vocabulary
}

// encode returns the frames of a vocabulary.
func (v *vocabulary) encode() []byte {
	data := appendFrame(nil, slices.Concat(v.states, v.runs), minCompressed)
	return appendFrame(appendFrame(data, v.sets, minCompressed), v.lines, minCompressed)
}

// vocabularyMerger has the vocabularies of the blocks of a chunk.
type vocabularyMerger struct {
	runs column.Builder
	// uses has an element for each run.
	uses   []runUse
	blocks []mergedBlock
	lines  int
	// ranges is scratch memory.
	ranges []span
}

// runUse says in how many blocks and lines a run is.
type runUse struct {
	blocks int
	lines  int
}

// mergedBlock is a block of a vocabularyMerger. It is zero if the block has no vocabulary.
type mergedBlock struct {
	// runs has the chunk's number of each run of the block.
	runs []uint32
	sets []byte
	// lines has the block's number of each line's set.
	lines []uint32
}

// state returns the state of the block in a vocabulary that lists some runs.
func (b *mergedBlock) state(listed []bool) byte {
	switch {
	case b.lines == nil:
		return listsNoRuns
	case slices.ContainsFunc(b.runs, func(run uint32) bool { return !listed[run] }):
		return listsSomeRuns
	}
	return listsAllRuns
}

// add adds the next block. v may be nil.
func (m *vocabularyMerger) add(v *vocabulary) {
	if v == nil {
		m.blocks = append(m.blocks, mergedBlock{})
		return
	}
	b := mergedBlock{sets: v.sets}
	for run := range bytes.Lines(v.runs) {
		number := m.runs.Number(view(run[:len(run)-1])) - 1
		if int(number) == len(m.uses) {
			m.uses = append(m.uses, runUse{})
		}
		m.uses[number].blocks++
		b.runs = append(b.runs, number)
	}

	// The block was built by this process, so its vocabulary is valid. It has no more sets than lines.
	section, _, _ := decbuf.CutSection(v.lines)
	b.lines, _ = readLines(nil, section, len(section))
	linesOfSet := make([]int, slices.Max(b.lines)+1)
	for _, set := range b.lines {
		linesOfSet[set]++
	}
	sets := v.sets
	for _, lines := range linesOfSet {
		m.ranges, sets, _ = cutSet(m.ranges[:0], sets, len(b.runs))
		for _, r := range m.ranges {
			for _, run := range b.runs[r.from:r.to] {
				m.uses[run].lines += lines
			}
		}
	}
	m.blocks, m.lines = append(m.blocks, b), m.lines+len(b.lines)
}

// frequentRuns returns for each run whether it is not rare, and an estimate of the room that the rare ones take.
func (m *vocabularyMerger) frequentRuns() (frequent []bool, rareBytes int) {
	frequent = make([]bool, len(m.uses))
	for run, use := range m.uses {
		frequent[run] = use.blocks > rareBlocks || use.lines > max(m.lines/rareLines, leastRareLines)
		if !frequent[run] {
			rareBytes += len(m.runs.Value(run+1)) + rareLineBytes*use.lines
		}
	}
	return frequent, rareBytes
}

// listSimilarRuns lists each run that has a mark of a listed one, until there is none left. It reports false if
// that takes too long.
func (m *vocabularyMerger) listSimilarRuns(listed []bool) bool {
	var marks keySet
	marks.reset()
	keyOf := func(mark uint64) uint64 { return mix(mark) | 1<<63 } // The set cannot hold the key 0.
	addMarks := func(run int) {
		eachMark([]byte(m.runs.Value(run+1)), func(mark uint64) { marks.add(keyOf(mark)) })
	}
	for run := range listed {
		if listed[run] {
			addMarks(run)
		}
	}

	for range maxClosurePasses {
		closed := true
		for run := range listed {
			if listed[run] {
				continue
			}
			eachPossibleMark([]byte(m.runs.Value(run+1)), func(mark uint64) {
				listed[run] = listed[run] || marks.has(keyOf(mark))
			})
			if listed[run] {
				addMarks(run)
				closed = false
			}
		}
		if closed {
			return true
		}
	}
	return false
}

// merge returns the vocabulary of the chunk with the listed runs.
func (m *vocabularyMerger) merge(listed []bool) *vocabulary {
	v := &vocabulary{states: make([]byte, len(m.blocks))}
	var order []int
	for run := range listed {
		if listed[run] {
			order = append(order, run)
		}
	}
	// Runs that occur together are in as many lines. This order makes them neighbours, so sets have few ranges.
	slices.SortStableFunc(order, func(x, y int) int { return m.uses[y].lines - m.uses[x].lines })
	Number := make([]uint32, len(listed))
	for number, run := range order {
		Number[run] = uint32(number)
		v.runs = append(append(v.runs, m.runs.Value(run+1)...), runEnd)
	}

	var (
		sets    column.Builder
		set     runSet
		setOf   []uint32
		scratch []byte
	)
	set.grow(len(order))
	for i, b := range m.blocks {
		v.states[i] = b.state(listed)
		setOf = setOf[:0]
		for rest := b.sets; len(rest) > 0; {
			m.ranges, rest, _ = cutSet(m.ranges[:0], rest, len(b.runs))
			for _, r := range m.ranges {
				for _, run := range b.runs[r.from:r.to] {
					if listed[run] {
						set.add(Number[run])
					}
				}
			}
			scratch = set.flush(scratch[:0])
			setOf = append(setOf, sets.Number(view(scratch))-1)
		}

		scratch = scratch[:0]
		for _, own := range b.lines {
			scratch = binary.AppendUvarint(scratch, uint64(setOf[own]))
		}
		v.lines = appendSection(v.lines, scratch)
	}
	v.sets = joinValues(&sets, "")
	return v
}
