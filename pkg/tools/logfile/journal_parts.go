package logfile

import (
	"slices"
	"time"
)

// Docker and Podman cut a long line into several entries of the journal, and mark all but the last one as partial. The
// first part waits in the joiner and collects the others, between which other processes may write. It holds back the
// later entries, so it waits no longer than maxWait.
//
// A reader that resumes between the parts of a line repeats the later ones as an entry. So the position of a
// JournalFollower stays before the line until the entries between its parts have been taken, too. A restart then sends
// the same line again, which the store keeps once.

// maxBehindPartial bounds the lines that partial lines hold back while the journal's clock stands still.
const maxBehindPartial = 10_000

// addToPartial appends an entry to the partial line that has its sender and its ID, and reports whether there is such a
// line. The last words of a container are partial if they lack a line feed. Only the ID keeps them apart from the
// first line of the container's next run.
func (j *joiner) addToPartial(e *Entry) bool {
	for len(j.partial) > 0 {
		isOverdue := time.Duration(e.Time-j.partial[0].seen).Abs() > maxWait || len(j.queue) > maxBehindPartial
		if !isOverdue {
			break
		}
		j.endPartial(0)
	}
	i := slices.IndexFunc(j.partial, func(l *sourceLine) bool {
		return l.partialID == e.partialID && hasSameSender(l.Metadata, e.Metadata)
	})
	if i < 0 {
		return false
	}
	line := j.partial[i]
	if len(line.Text)+2*dockerPartSize > j.maxText { // The same bound holds for the parts in a runtime's file.
		j.endPartial(i)
		return false
	}

	line.Text, line.partial, line.partsEnd = append(line.Text, e.Text...), e.partial, e.End
	// The position passes the part with the last line before it.
	j.newest.End, j.newest.streamEnd = e.End, e.End
	if !line.partial {
		j.endPartial(i)
	}
	return true
}

// endPartial stops waiting for the parts of a line, and reads the line as it now is.
func (j *joiner) endPartial(i int) {
	line := j.partial[i]
	j.partial = slices.Delete(j.partial, i, i+1)
	line.parse()
	j.placeLine(line)
	j.oldest = evidence{}
}

// isBetweenParts reports whether the oldest waiting line lies between the parts of a line that has left.
func (j *joiner) isBetweenParts() bool { return !j.isEmpty() && j.queue[0].place < j.takenParts }

// awaitsPart reports whether a partial line is in the oldest entry, or is the line that decides where the entry ends.
func (j *joiner) awaitsPart() bool {
	if len(j.partial) == 0 {
		return false
	}
	lines := j.queue[0].waitsIn.lines
	return j.partial[0].place <= lines[min(j.oldest.examined, len(lines)-1)].place
}
