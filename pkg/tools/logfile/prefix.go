package logfile

import (
	"bytes"
	"regexp"
	"time"

	"logstore/pkg/format/logline"
)

// docker compose logs and kubectl logs print a prefix before each line of a container: its name, its time, or both.
//
//	shop-1  | 2025-03-14T08:15:01.123456789Z text
//	[pod/shop-1/web] 2025-03-14T08:15:01.123456789Z text
//
// Each name is a source. An entry keeps the prefix of its first line, and its other lines lose theirs.
//
// A logger's header may look the same. So a line without a prefix is read as in any other text, and may continue the
// entry before it.

// linePrefix is what precedes the text of a container's line.
type linePrefix struct {
	// name is empty if the line has only a time.
	name []byte
	time []byte
	// length is 0 if the line has no prefix.
	length int
}

// nameOf returns the prefix of a line up to its time.
func nameOf(line []byte) (p linePrefix) {
	p.name, p.length = composeName(line)
	if hasPrefix(line, "[pod/") {
		p.name, _, _ = bytes.Cut(line, []byte{' '})
		p.length = min(len(p.name)+1, len(line))
	}
	return p
}

func prefixOf(line []byte) linePrefix {
	p := nameOf(line)
	word, _, _ := bytes.Cut(line[p.length:], []byte{' '})
	if len(word) >= len("2025-03-14T08:15:01Z") && len(word) <= len(time.RFC3339Nano) && word[4] == '-' &&
		word[10] == 'T' {
		p.time, p.length = word, min(p.length+len(word)+1, len(line))
	}
	return p
}

// composeName returns the name in "shop-1  | ", which may have colors, and the length of that prefix.
func composeName(line []byte) (name []byte, length int) {
	start := logline.ColorLen(line)
	if start == len(line) || !isLetter(line[start]) {
		return nil, 0
	}
	end := start
	for end < len(line) && isKeyByte(line[end]) {
		end++
	}
	rest := bytes.TrimLeft(line[end:], " ")
	isPadded := end+len(rest) < len(line)
	if !isPadded || !hasPrefix(rest, "|") || logline.LevelOfName(line[start:end]) != logline.NoLevel {
		return nil, 0
	}

	rest = rest[1:]
	rest = bytes.TrimPrefix(rest[logline.ColorLen(rest):], []byte{' '})
	if start > 0 {
		rest = bytes.TrimPrefix(rest, []byte("\x1b[0m"))
	}
	return line[start:end], len(line) - len(rest)
}

// prefixKind says which prefixes the lines of a text have.
type prefixKind uint8

const (
	noPrefix prefixKind = iota
	onlyTime
	onlyName
	nameAndTime
)

// find returns the prefix of a line in a text of this kind.
func (k prefixKind) find(line []byte) linePrefix {
	switch k {
	case noPrefix:
		return linePrefix{}
	case onlyName: // A time that follows is the program's text.
		return nameOf(line)
	}
	p := prefixOf(line)
	if hasName := p.name != nil; hasName != (k == nameAndTime) {
		return linePrefix{}
	}
	return p
}

func (p *linePrefix) kind() prefixKind {
	switch {
	case p.name != nil && p.time != nil:
		return nameAndTime
	case p.name != nil:
		return onlyName
	case p.time != nil:
		return onlyTime
	}
	return noPrefix
}

// generatedName matches the names that Compose and kubectl make. Any other name may be a cell of a table.
var generatedName = regexp.MustCompile(`[-_]\d+$|^\[pod/`)

// prefixKindOf detects the output of docker compose logs and kubectl logs. Many loggers begin their lines with such a
// time, too. But they seldom write nanoseconds, and write no time before a frame.
func prefixKindOf(sample [][]byte) prefixKind {
	var counts [nameAndTime + 1]int
	hasGeneratedName, hasRuntimeTime := false, false
	for _, line := range sample[:min(len(sample), maxVoters)] {
		p := prefixOf(line)
		switch {
		case isBlank(line) || p.length == 0 && isComposeStatus(line):
			continue
		case p.name != nil:
			hasGeneratedName = hasGeneratedName || generatedName.Match(p.name)
		case p.kind() == onlyTime:
			from, to := findClock(p.time)
			hasNanoseconds := to-from == len("08:15:01.123456789")
			hasRuntimeTime = hasRuntimeTime || hasNanoseconds || logline.IsFrame(line[p.length:])
		}
		counts[p.kind()]++
	}

	named, others := counts[onlyName]+counts[nameAndTime], counts[noPrefix]+counts[onlyTime]
	hasNames := named > 20*others || named > others && hasGeneratedName
	switch {
	case hasNames && counts[nameAndTime] > 20*counts[onlyName]:
		return nameAndTime
	case hasNames:
		return onlyName
	case hasRuntimeTime && counts[onlyTime] >= counts[noPrefix]+named:
		return onlyTime
	}
	return noPrefix
}

// addPrefixed passes a line with a prefix on to its source.
func (r *Reader) addPrefixed(e *Entry, p linePrefix) {
	var seen int64
	if e.borrowed {
		e.Text = bytes.Clone(e.Text) // parseLine copies only a line with a time.
	} else if p.time != nil {
		seen = e.Time
	}
	if last := r.joiner.newest; last != nil && last.source == string(p.name) {
		e.source = last.source
	} else {
		e.source = string(p.name)
	}
	r.joiner.add(r.joiner.newLine(e, p.length, seen))
}

// isComposeStatus reports whether Compose itself has printed a line between those of the containers.
func isComposeStatus(line []byte) bool {
	_, rest, _ := bytes.Cut(line, []byte{' '})
	return hasPrefix(rest, "exited with code ") || hasPrefix(line, "Attaching to ")
}

// takeBack completes the entries of the joiner, before a line that has no source. If that line directly follows an
// entry with a prefix, this entry becomes the pending one.
func (r *Reader) takeBack(line []byte) {
	for !r.joiner.isEmpty() {
		e := r.popJoined()
		isLast := r.joiner.isEmpty() && e.streamEnd == r.joiner.newest.End
		if r.prefixes != noPrefix && isLast && !isComposeStatus(line) {
			r.pending, r.sealed = e, false
		} else {
			r.complete = append(r.complete, e)
		}
	}
}
