package skipindex

import (
	"encoding/binary"
	"math"

	"logstore/pkg/format/skipindex/column"
)

// maxBlockRuns bounds the runs of a block, and their lists, whose numbers have 16 bits.
const maxBlockRuns = 1 << 15

// runCollector gathers the vocabulary of a block while the tokenizer visits its words. Its buffers are reused.
//
// The tokenizer looks up each word anyway, and so gets the number of the word's list of runs for free. Lines of one
// message have the same sequence of these numbers. Only a new sequence is converted to a set.
type runCollector struct {
	// wanted is false if the block gets no vocabulary.
	wanted bool
	// room bounds the bytes of the vocabulary.
	room int
	runs column.Builder
	// lists has the runs of words, as 16-bit numbers.
	lists column.Builder
	// found has the 16-bit number of the list of each word with runs, in the order of the text. lineEnds has the end
	// of each line in it.
	found    []byte
	lineEnds []uint32
	// sequences has the distinct parts of found that lines have, and setOf the set of each.
	sequences column.Builder
	setOf     []uint32
	sets      column.Builder
	set       runSet
	scratch   []byte
	lines     []byte
}

// begin begins a block that may have a vocabulary of room bytes.
func (c *runCollector) begin(room int) {
	c.wanted, c.room = room > 0, room
	c.runs.Reset()
	c.lists.Reset()
}

// listOf returns the number of a word's list of runs, from 1 on. It is 0 if the word has no run.
func (c *runCollector) listOf(word []byte) uint16 {
	if !c.wanted {
		return 0
	}
	c.scratch = c.scratch[:0]
	for run := range runsOf(word) {
		c.scratch = le.AppendUint16(c.scratch, uint16(c.runs.Number(view(run))-1))
	}
	if len(c.scratch) == 0 {
		return 0
	}
	// Prose and random tokens have so many runs that their sets would not fit. Giving up early spares ingest the work.
	c.wanted = c.runs.DictionaryBytes() <= c.room/2 && max(c.runs.Values(), c.lists.Values()) < maxBlockRuns
	return uint16(c.lists.Number(view(c.scratch)))
}

// lineEnd returns where the line ends whose words are being collected. ends has the ends of all lines in the text.
func (c *runCollector) lineEnd(ends []uint32) int {
	if !c.wanted || len(c.lineEnds) == len(ends) {
		return math.MaxInt
	}
	return int(ends[len(c.lineEnds)])
}

// finish returns the vocabulary of a block, or nil if it has none.
func (c *runCollector) finish() *vocabulary {
	if !c.wanted {
		return nil
	}
	c.sequences.Reset()
	c.sets.Reset()
	c.setOf, c.lines = c.setOf[:0], c.lines[:0]
	c.set.grow(c.runs.Values())
	from := uint32(0)
	for _, to := range c.lineEnds {
		sequence := c.found[from:to]
		number := int(c.sequences.Number(view(sequence))) - 1
		if number == len(c.setOf) {
			c.setOf = append(c.setOf, c.numberOfSet(sequence))
		}
		c.lines = binary.AppendUvarint(c.lines, uint64(c.setOf[number]))
		from = to
	}
	if c.runs.DictionaryBytes()+c.sets.DictionaryBytes()+len(c.lines) > c.room {
		return nil
	}

	v := &vocabulary{states: []byte{listsAllRuns}, lines: appendSection(nil, c.lines)}
	v.runs = joinValues(&c.runs, string(runEnd))
	v.sets = joinValues(&c.sets, "")
	return v
}

// numberOfSet returns the number of the set with the runs of a sequence of lists.
func (c *runCollector) numberOfSet(sequence []byte) uint32 {
	for ; len(sequence) > 0; sequence = sequence[2:] {
		list := c.lists.Value(int(le.Uint16(sequence)))
		for i := 0; i < len(list); i += 2 {
			c.set.add(uint32(list[i]) | uint32(list[i+1])<<8)
		}
	}
	c.scratch = c.set.flush(c.scratch[:0])
	return c.sets.Number(view(c.scratch)) - 1
}

// joinValues returns the values of a dictionary, each followed by end.
func joinValues(b *column.Builder, end string) []byte {
	out := make([]byte, 0, b.DictionaryBytes())
	for i := range b.Values() {
		out = append(append(out, b.Value(i+1)...), end...)
	}
	return out
}
