package logfile

import (
	"bytes"
	"slices"
	"time"
	"unicode/utf8"

	"logstore/internal/truncate"
	"logstore/pkg/model"
)

// dockerPartSize is the size at which Docker cuts a line.
const dockerPartSize = 16 << 10

// maxPartsSize bounds a container's line, since a program may never end one. Package pushtool cuts a line to
// what the store takes.
const maxPartsSize = 4 << 20

// partialLines are the beginnings of lines that a container runtime has cut, at most one for each of the container's
// streams. Parts of stdout and stderr may lie between each other.
type partialLines []Entry

// join adds a part to the line of its stream, which is its only metadata. It returns the line if the part is the last
// one, or if the line has reached maxPartsSize.
func (p *partialLines) join(part Entry, last bool) (line Entry, complete bool) {
	rest := part
	i := slices.IndexFunc(*p, func(e Entry) bool { return e.Metadata[0] == part.Metadata[0] })
	if i >= 0 {
		begun := (*p)[i]
		*p = slices.Delete(*p, i, i+1)
		begun.Text, begun.End = append(begun.Text, part.Text...), part.End
		part = begun
	}
	switch {
	case last:
		return part, true
	case len(part.Text) < maxPartsSize:
		*p = append(*p, part)
		return Entry{}, false
	}
	// A character that this part only begins waits for the next part.
	if end := len(truncate.Prefix(part.Text, len(part.Text)-1)); !utf8.FullRune(part.Text[end:]) {
		part.Text, rest.Text = part.Text[:end], bytes.Clone(part.Text[end:])
		*p = append(*p, rest)
	}
	return part, true
}

// addPart passes a container's line on to its stream, once the line has all its parts.
func (r *Reader) addPart(part Entry, role lineRole) {
	line, complete := r.parts.join(part, role == lastPart)
	if !complete {
		return
	}
	if len(r.parts) > 0 {
		r.parts[0].overdue = time.Duration(line.Time-r.parts[0].Time) > lastWordsTime
	}

	line.Text = r.toUTF8(line.Text)
	line.source = stdout
	if line.Metadata[0].Value == stderr {
		line.source = stderr
	}
	whole := r.joiner.newLine(&line, 0, line.Time)
	whole.place = part.begin
	whole.endsEntry = role == partialLine // The rest of a line that was too long must not follow a line feed.
	r.joiner.add(whole)
}

// pop returns a line whose last part is missing at the end of the text.
func (p *partialLines) pop(end int64) (line Entry, ok bool) {
	if len(*p) == 0 {
		return Entry{}, false
	}
	line, *p = (*p)[0], (*p)[1:]
	line.End, line.orphan = end, true
	return line, true
}

// nextOverdue returns a line that has waited too long for its last part, but first the pending entry that shows this.
func (r *Reader) nextOverdue() (Entry, bool) {
	if len(r.parts) == 0 || !r.parts[0].overdue {
		return Entry{}, false
	}
	if e, ok := r.flush(); ok {
		return e, true
	}
	return r.parts.pop(r.lines.offset)
}

func streamMetadata(name []byte) []model.Pair {
	return []model.Pair{{Name: "stream", Value: string(name)}}
}

// criLine is a line of containerd or CRI-O: 2025-03-14T08:15:01.123456789Z stdout F text.
type criLine struct {
	time    []byte
	stream  []byte
	text    []byte
	partial bool
}

func cutCRI(line []byte) (c criLine, ok bool) {
	var tags []byte
	if c.time, line, ok = bytes.Cut(line, []byte{' '}); len(c.time) < 20 || len(c.time) > 35 || !ok {
		return c, false
	}
	c.stream, line, _ = bytes.Cut(line, []byte{' '})
	if !isDigit(c.time[0]) || string(c.stream) != "stdout" && string(c.stream) != "stderr" {
		return c, false
	}
	tags, c.text, _ = bytes.Cut(line, []byte{' '})
	tag, _, _ := bytes.Cut(tags, []byte{':'})
	c.partial = string(tag) == "P"
	return c, c.partial || string(tag) == "F"
}
