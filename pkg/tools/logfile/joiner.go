package logfile

import (
	"slices"
	"time"
)

// Several sources may write to one file, as a container's stdout and stderr do. So the lines of one source may lie
// within an entry of another, and each source is joined by itself, by the rule of evidence.go.
//
// Entries leave in the order of their first lines, so an open entry holds back the later ones of the other sources.
//
// All lines before the oldest waiting line have left, and that offset is the End of the entry before. Only the sources
// of earlier entries can have lines beyond End that have left, too. A position records their ends, and a reader that
// resumes skips lines, not entries. So no line is lost or repeated, however the lines were joined before.

// maxHeldBack is the number of bytes of the file after which an open entry no longer holds back other sources.
const maxHeldBack = 1 << 20

// joiner makes entries of the lines of sources.
type joiner struct {
	// maxText is Options.MaxText, and singleLines is Options.SingleLines.
	maxText     int
	singleLines bool
	// firstLines is nil without Options.FirstLine.
	firstLines *firstLines
	// resumed is the position up to which an earlier reader has returned lines, or nil.
	resumed *Position

	// queue has the lines from the oldest waiting one on, and sources has the waiting lines of each source.
	queue   []*sourceLine
	sources map[string]*source
	// oldest is the evidence about the entry that the first line of the queue begins.
	oldest evidence
	// newest is the line that was added last.
	newest *sourceLine
	// partial has the lines of the journal that wait for their last parts, the oldest first.
	partial []*sourceLine
	// takenParts is the end of the last part of the lines that have left.
	takenParts int64
	// joined counts the lines that have continued an entry.
	joined int
	// spare has zeroed lines for newLine.
	spare []*sourceLine
}

type source struct {
	lines []*sourceLine
}

// maxIdleSources is the number of sources beyond which one without waiting lines is forgotten.
const maxIdleSources = 64

// maxSpareLines bounds the memory that an idle file keeps.
const maxSpareLines = 32

func newJoiner(opts *Options) joiner {
	return joiner{
		maxText:     opts.MaxText,
		singleLines: opts.SingleLines,
		firstLines:  newFirstLines(opts.FirstLine),
		sources:     map[string]*source{},
	}
}

func (j *joiner) add(line *sourceLine) {
	j.newest = line
	if j.resumed != nil && line.End <= j.resumed.endOf(line.source) {
		return
	}
	s := j.sources[line.source]
	if s == nil {
		s = new(source)
		j.sources[line.source] = s
	}
	if !line.partial {
		j.placeLine(line)
	}
	if len(s.lines) == 0 && line.isFiller() {
		return
	}

	line.waitsIn = s
	s.lines = append(s.lines, line)
	j.queue = append(j.queue, line)
}

// placeLine notes what the options and the form of a whole line say about its place in an entry.
func (j *joiner) placeLine(line *sourceLine) {
	if j.firstLines != nil {
		line.continuesEntry = j.firstLines.continues(line.writer(), line.Text, line.prefix)
		line.beginsEntry = !line.continuesEntry
		return
	}
	// A line with a prefix stays open for lines without one (see takeBack).
	line.endsEntry = line.endsEntry || j.singleLines || line.prefix == 0 && line.isObject()
}

// isFiller reports whether a line is blank, and is stored only within an entry.
func (l *sourceLine) isFiller() bool { return len(l.text) == 0 && !l.ofJournal && isBlank(l.Text) }

func (j *joiner) isEmpty() bool { return len(j.queue) == 0 }

// isReady reports whether the oldest entry is to leave without waiting for another line.
func (j *joiner) isReady() bool {
	if j.isEmpty() {
		return false
	}
	first := j.queue[0]
	j.oldest.examine(first.waitsIn.lines, j.maxText)
	if j.awaitsPart() {
		return false
	}
	if j.oldest.complete {
		return true
	}
	// A container's lines are in the order of their times. Those of Compose and kubectl are so only for each source.
	hasMovedOn := first.prefix == 0 && time.Duration(j.newest.seen-j.oldest.last.seen) > maxGap
	return j.newest.source != first.source && (hasMovedOn || j.newest.End-j.oldest.last.End > maxHeldBack)
}

// pop ends the oldest entry and returns it. The queue must not be empty.
func (j *joiner) pop() Entry {
	first := j.queue[0]
	s := first.waitsIn
	j.oldest.examine(s.lines, j.maxText)
	for j.awaitsPart() {
		j.endPartial(0)
		j.oldest.examine(s.lines, j.maxText)
	}
	n := j.oldest.length(s.lines)

	e := first.Entry
	e.begin = j.resumeOffset()
	if n > 1 {
		e.Text = slices.Grow(slices.Clip(e.Text), j.oldest.size-len(e.Text))
		for _, line := range s.lines[1:n] {
			e.Text = append(append(e.Text, '\n'), line.Text[line.prefix:]...)
			e.streamEnd = line.End
			if len(line.text) > 0 {
				j.joined++
			}
		}
	}
	if first.ofJournal {
		settleLevel(&e)
	}

	j.remove(s, n)
	e.End = j.newest.End
	if !j.isEmpty() {
		e.End = j.queue[0].place
	}
	return e
}

// remove removes the first n lines of the oldest line's source, and the blank lines after them.
func (j *joiner) remove(s *source, n int) {
	for n < len(s.lines) && s.lines[n].isFiller() {
		n++
	}
	for _, line := range s.lines[:n] {
		line.waitsIn, j.takenParts = nil, max(j.takenParts, line.partsEnd)
	}
	if n == len(s.lines) && len(j.sources) > maxIdleSources {
		delete(j.sources, s.lines[0].source)
	}
	s.lines = withoutGone(s.lines)
	for _, line := range j.queue {
		if line.waitsIn != nil || line == j.newest || len(j.spare) == maxSpareLines {
			break
		}
		*line = sourceLine{}
		j.spare = append(j.spare, line)
	}
	j.queue = withoutGone(j.queue)
	j.oldest = evidence{}
}

// withoutGone removes the lines at the beginning that have left.
func withoutGone(lines []*sourceLine) []*sourceLine {
	n := 0
	for n < len(lines) && lines[n].waitsIn == nil {
		n++
	}
	if len(lines) <= 2*n { // Mostly one line stays. Moving it spares the next append an allocation.
		return slices.Delete(lines, 0, n)
	}
	clear(lines[:n])
	return lines[n:]
}

// resumeOffset returns the offset from which the waiting lines can be read again. The queue must not be empty.
func (j *joiner) resumeOffset() int64 {
	offset := j.queue[0].begin
	if j.queue[0].prefix > 0 {
		return offset
	}
	for _, stream := range []string{stdout, stderr} { // Their lines may have parts, which begin earlier.
		if s := j.sources[stream]; s != nil && len(s.lines) > 0 {
			offset = min(offset, s.lines[0].begin)
		}
	}
	return offset
}
