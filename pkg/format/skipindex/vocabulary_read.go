package skipindex

import (
	"bytes"
	"slices"

	"logstore/internal/decbuf"
	"logstore/pkg/format/skipindex/column"
)

// maxNeedles bounds the needles of a WordTest, each of which has a bit in a mask.
const maxNeedles = 64

// Needle is a text that vocabularies can look up: see RunsOf.
type Needle struct {
	Text string
	// Find returns the bounds of the text's first occurrence that begins at from or later, or a start of -1. It may
	// ignore case, by simple folding.
	Find func(b []byte, from int) (start, end int)
}

// WordTest is a condition on the runs of a line: all its clauses must hold. Once it is built, it is safe for concurrent
// use.
type WordTest struct {
	needles []Needle
	clauses []wordClause
	// byMark has the needles that have each possible mark.
	byMark map[uint64]uint64
}

// wordClause holds if a line has one of some needles, or with negate if it has none.
type wordClause struct {
	needles uint64
	negate  bool
}

// Require adds the clause that a line has one of the needles, or with negate that it has none. It reports false, having
// added nothing, if the test has no room for them.
func (t *WordTest) Require(needles []Needle, negate bool) bool {
	if len(t.needles)+len(needles) > maxNeedles {
		return false
	}
	if t.byMark == nil {
		t.byMark = map[uint64]uint64{}
	}
	clause := wordClause{negate: negate}
	for _, n := range needles {
		bit := uint64(1) << len(t.needles)
		clause.needles |= bit
		for part := range stableParts([]byte(n.Text)) {
			eachPossibleMark(part, func(mark uint64) { t.byMark[mark] |= bit })
		}
		t.needles = append(t.needles, n)
	}
	t.clauses = append(t.clauses, clause)
	return true
}

// Empty reports whether the test has no clause.
func (t *WordTest) Empty() bool { return len(t.clauses) == 0 }

// holds reports whether a line with some needles passes the clauses that have only known needles.
func (t *WordTest) holds(needles, known uint64) bool {
	for _, c := range t.clauses {
		if c.needles&^known == 0 && (needles&c.needles != 0) == c.negate {
			return false
		}
	}
	return true
}

// WordAnswer is what a vocabulary knows about the lines of a block that pass a WordTest.
type WordAnswer uint8

const (
	// SomeMayPass means that the lines have to be read.
	SomeMayPass WordAnswer = iota
	// NonePasses means that the block is ruled out.
	NonePasses
	// SomePass means that the vocabulary knows exactly which lines pass.
	SomePass
)

// HasVocabulary reports whether the block's chunk has a vocabulary. It needs no part of the skip index.
func (b *Block) HasVocabulary() bool {
	t := b.fields
	return t != nil && (t.vocabulary != nil || (t.stored != nil && t.stored.filled.Has(Vocabulary)))
}

// WordReader applies tests to blocks. It keeps what it has decoded for the next block of the same chunk. The zero
// value is ready for use. It is not safe for concurrent use.
type WordReader struct {
	// test is the current test, and table is where the current vocabulary comes from.
	test  *WordTest
	table *fieldTable
	vocabulary
	// frames are those of the sets and the lines, until they are decoded.
	frames []byte
	// needlesOfRun has the needles in each run, and listed those in any run. marked has those with a mark of a run.
	needlesOfRun []uint64
	listed       uint64
	marked       uint64
	// passes has for each state of a block, and each set, 1 if its lines may pass. sections has the lines of each
	// block. Both are empty until they are needed.
	passes   [listsSomeRuns + 1][]byte
	sections [][]byte
	numbers  []uint32
}

// Answer applies a test to a block. It needs the part Vocabulary. With SomePass and withColumn it returns a column
// in which exactly the lines that pass have a value.
func (r *WordReader) Answer(test *WordTest, b *Block, withColumn bool) (answer WordAnswer, encoded []byte) {
	if !b.HasVocabulary() {
		return SomeMayPass, nil
	}
	if b.fields != r.table || test != r.test {
		r.open(test, b.fields)
	}
	if int(b.number) >= len(r.states) {
		return SomeMayPass, nil
	}
	state := r.states[b.number]
	if state != listsAllRuns && state != listsSomeRuns {
		return SomeMayPass, nil
	}

	known := r.knownIn(state)
	if r.refusesAll(known) {
		return NonePasses, nil
	}
	if known == 0 || !r.readBlock(b, state) {
		return SomeMayPass, nil
	}
	passes := r.passes[state]
	switch {
	case !slices.ContainsFunc(r.numbers, func(set uint32) bool { return passes[set] != 0 }):
		return NonePasses, nil
	case known != r.knownIn(listsAllRuns):
		return SomeMayPass, nil
	case withColumn:
		return SomePass, column.OfPasses(r.numbers, passes)
	}
	return SomePass, nil
}

// knownIn returns the needles for which the sets of a block with a state are exact.
func (r *WordReader) knownIn(state byte) uint64 {
	if state == listsSomeRuns {
		return r.marked
	}
	return 1<<len(r.test.needles) - 1
}

// refusesAll reports whether a clause requires needles that no run has.
func (r *WordReader) refusesAll(known uint64) bool {
	return slices.ContainsFunc(r.test.clauses, func(c wordClause) bool {
		return !c.negate && c.needles&^known == 0 && c.needles&r.listed == 0
	})
}

// open decodes the states and the runs of a vocabulary, and finds the needles in them. If they were not read or are
// damaged, there are no states.
func (r *WordReader) open(test *WordTest, t *fieldTable) {
	*r = WordReader{test: test, table: t, needlesOfRun: r.needlesOfRun, numbers: r.numbers}
	if t.vocabulary != nil {
		r.vocabulary = *t.vocabulary
	} else {
		front, frames, ok := cutFrame(t.stored.parts.get(vocabularyGroup))
		if !ok || len(front) < t.stored.blocks {
			return
		}
		r.states, r.runs, r.frames = front[:t.stored.blocks], front[t.stored.blocks:], frames
	}

	r.runs = r.runs[:bytes.LastIndexByte(r.runs, runEnd)+1]
	r.findNeedles()
	if bytes.IndexByte(r.states, listsSomeRuns) >= 0 {
		r.findMarks()
	}
}

// findNeedles sets needlesOfRun and listed.
func (r *WordReader) findNeedles() {
	runs, end := r.runs, []byte{runEnd}
	r.needlesOfRun = zeroed(r.needlesOfRun, bytes.Count(runs, end))
	for i, n := range r.test.needles {
		for run, from := 0, 0; ; run++ {
			at, _ := n.Find(runs, from)
			if at < 0 {
				break
			}
			run += bytes.Count(runs[from:at], end)
			r.needlesOfRun[run] |= 1 << i
			r.listed |= 1 << i
			from = at + bytes.IndexByte(runs[at:], runEnd) + 1
		}
	}
}

// findMarks sets marked. Most needles have a mark of the first run that they are in, so these runs come first.
func (r *WordReader) findMarks() {
	for _, withNeedles := range [...]bool{true, false} {
		number := 0
		for run := range bytes.Lines(r.runs) {
			if r.marked == r.knownIn(listsAllRuns) {
				return
			}
			if (r.needlesOfRun[number] != 0) == withNeedles {
				eachMark(run, func(mark uint64) { r.marked |= r.test.byMark[mark] })
			}
			number++
		}
	}
}

// readBlock sets numbers to the sets of a block's lines, and reports whether they are valid.
func (r *WordReader) readBlock(b *Block, state byte) (ok bool) {
	if r.sections == nil && !r.readSets() {
		r.states = nil
		return false
	}
	r.numbers, ok = readLines(r.numbers[:0], r.sections[b.number], len(r.passes[state]))
	return ok && len(r.numbers) == b.Entries
}

// readSets applies the test to all sets, and finds the lines of the blocks. It reports whether both are valid.
func (r *WordReader) readSets() (ok bool) {
	if r.table.vocabulary == nil {
		var rest []byte
		if r.sets, rest, ok = cutFrame(r.frames); !ok {
			return false
		}
		if r.lines, _, ok = cutFrame(rest); !ok {
			return false
		}
	}

	// Few runs have a needle. next leads from each run to the first such run from there on.
	count := len(r.needlesOfRun)
	next := make([]uint32, count+1)
	for run := count; run >= 0; run-- {
		next[run] = uint32(run)
		if run < count && r.needlesOfRun[run] == 0 {
			next[run] = next[run+1]
		}
	}
	var ranges []span
	for sets := r.sets; len(sets) > 0; {
		if ranges, sets, ok = cutSet(ranges[:0], sets, count); !ok {
			return false
		}
		needles := uint64(0)
		for _, s := range ranges {
			for run := next[s.from]; run < s.to; run = next[run+1] {
				needles |= r.needlesOfRun[run]
			}
		}
		for _, state := range [...]byte{listsAllRuns, listsSomeRuns} {
			passes := byte(0)
			if r.test.holds(needles, r.knownIn(state)) {
				passes = 1
			}
			r.passes[state] = append(r.passes[state], passes)
		}
	}

	r.sections = make([][]byte, len(r.states))
	for i, rest := 0, r.lines; i < len(r.sections); i++ {
		if r.sections[i], rest, ok = decbuf.CutSection(rest); !ok {
			return false
		}
	}
	return true
}
