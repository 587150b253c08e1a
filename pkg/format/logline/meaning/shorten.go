package meaning

import (
	"slices"
	"strings"
	"unicode/utf8"

	"logstore/internal/truncate"
)

const (
	// gap stands for the text that is left out.
	gap = "…"
	// leastShare is the number of bytes below which a piece of a stack trace says nothing.
	leastShare = 16
	// longestFrame is the number of bytes that are given up so that a piece has whole lines.
	longestFrame = 200
)

// unescaper resolves the escapes of JSON and rsyslog that give a stack trace its shape. It keeps all offsets.
var unescaper = strings.NewReplacer(
	`\\`, `\\`, `\n`, " \n", `\r`, "  ", `\t`, "\t\t", "#012", "   \n", "#011", "\t\t\t\t")

// causesIn returns the places of the exception and of the root cause, in their order in the text. It guesses more than
// parseStack does, because a wrong guess only changes which part of a long text is shown.
func causesIn(text string) (causes []span, framesFirst bool) {
	if !strings.Contains(strings.TrimSpace(text), "\n") {
		text = unescaper.Replace(text)
	}
	s := parseStack(text)

	// A shipper may have joined the lines by blanks, or put a prefix before each of them.
	end := len(strings.TrimRight(text, " \t\r\n"))
	if i := strings.LastIndex(text, causedBy+": "); i >= 0 && s.thrown.len() == 0 {
		s.root = span{i, max(i, min(end, i+longestFrame))}
	} else if s.thrown.len() == 0 && strings.Contains(text, tracebackHeading) {
		s.thrown, s.framesFirst = span{len(truncate.Prefix(text, max(0, end-longestFrame))), end}, true
	}

	causes = slices.DeleteFunc([]span{s.thrown, s.root}, func(c span) bool { return c.len() == 0 || c.from == 0 })
	slices.SortFunc(causes, func(a, b span) int { return a.from - b.from })
	return causes, s.framesFirst
}

// CauseIndex returns the offset of the last exception of the stack trace in a text. It is -1 if there is none, or if
// the text begins with it.
func CauseIndex(text string) int {
	if causes, _ := causesIn(text); len(causes) > 0 {
		return causes[len(causes)-1].from
	}
	return -1
}

// Shorten returns at most limit bytes of a text, with an ellipsis for each gap. It keeps the beginning. Of a stack
// trace it also keeps the exception and the root cause, each with the frames next to it.
func Shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	causes, framesFirst := causesIn(text)
	const separator = "\n" + gap + "\n"
	room := limit - len(separator)*len(causes) - len(gap)
	share := room / (len(causes) + 1)
	if len(causes) == 0 || causes[len(causes)-1].to <= limit-len(gap) || share < leastShare {
		return cut(text, limit)
	}

	// The pieces are chosen from the end, so that the beginning gets all the room that they leave.
	var pieces []span
	end := len(text)
	for _, cause := range slices.Backward(causes) {
		if cause.to <= room-longestFrame || cause.from >= end {
			continue // Another piece has it.
		}
		piece := around(text[:end], span{cause.from, min(cause.to, end)}, share, framesFirst)
		pieces = append(pieces, piece)
		room -= piece.len()
		end = piece.from
	}
	if end > room {
		end = lineEnd(text, room/2, room)
	}

	var out strings.Builder
	out.WriteString(text[:end])
	for _, piece := range slices.Backward(pieces) {
		switch {
		case piece.from == end:
		case text[piece.from-1] == '\n':
			out.WriteString(separator)
		default:
			out.WriteString(gap)
		}
		out.WriteString(piece.in(text))
		end = piece.to
	}
	if end < len(text) {
		out.WriteString(gap)
	}
	return out.String()
}

// around returns a piece of at most size bytes with an exception and its innermost frames.
func around(text string, cause span, size int, framesFirst bool) span {
	// The words that link a cause precede it on its line.
	before := min(size/2, len("        "+causedBy+": "))
	if framesFirst {
		spare := max(0, size-cause.len())
		before = spare - min(spare/4, len(text)-cause.to)
	}
	from := max(0, cause.from-before)
	if i := strings.IndexByte(text[max(0, from-1):cause.from], '\n'); i >= 0 && from > 0 {
		from += i
	}
	for from < cause.from && !utf8.RuneStart(text[from]) {
		from++
	}
	return span{from, lineEnd(text, cause.to, from+size)}
}

// lineEnd returns an offset of at most most at which to cut a text: the end of a line, if one is near and not before
// least.
func lineEnd(text string, least, most int) int {
	kept := truncate.Prefix(text, most)
	if i := strings.LastIndexByte(kept, '\n'); len(kept) < len(text) && i >= max(least, most-longestFrame) {
		return i
	}
	return len(kept)
}

// cut returns the beginning of a text in at most limit bytes.
func cut(text string, limit int) string {
	if len(text) <= limit || limit < len(gap) {
		return truncate.Prefix(text, max(0, limit))
	}
	return truncate.Prefix(text, limit-len(gap)) + gap
}
