package pipeline

import (
	"bytes"
	"regexp"
	"strings"

	"logstore/internal/shortcut"
)

// colours matches the control sequences of terminals. It defines what decolorize removes, but is too slow for that job.
// The first alternative is a command of the operating system, such as the address of a hyperlink.
var colours = regexp.MustCompile(`\x1b\][^\a\x1b\n]*(?:\a|\x1b\\)|` +
	"[\u001b\u009b][[\\]()#;?]*(?:(?:(?:[a-zA-Z\\d]*(?:;[a-zA-Z\\d]*)*)?\u0007)|(?:(?:\\d{1,4}(?:;\\d{0,4})*)?[\\dA-PRZcf-ntqry=><~]))")

var colourScannerSwitch = shortcut.NewSwitch("colour-scanner")

const (
	escape = 0x1b
	bell   = 0x07
	// maxParameterDigits is the length of the longest number in a control sequence.
	maxParameterDigits = 4
)

// decolorize returns the stage that removes control sequences of terminals from the line.
func decolorize(*Stream) boundStage {
	var scratch []byte
	return func(line []byte) ([]byte, bool) {
		// Hardly any program begins a sequence with U+009B, so the scanner does not know that character.
		hasRareStart := bytes.Contains(line, []byte("\u009b"))
		switch {
		case !hasRareStart && bytes.IndexByte(line, escape) < 0:
			return line, true
		case hasRareStart, colourScannerSwitch.Off():
			return colours.ReplaceAllLiteral(line, nil), true
		}
		out := appendWithoutColours(scratch[:0], line)
		if cap(out) <= keptBytes {
			scratch = out
		}
		return out, true
	}
}

// appendWithoutColours appends a line without the matches of colours that begin with an escape.
func appendWithoutColours(dst, line []byte) []byte {
	for {
		at := bytes.IndexByte(line, escape)
		if at < 0 {
			return append(dst, line...)
		}
		dst, line = append(dst, line[:at]...), line[at+1:]
		n := sequenceLength(line)
		if n == 0 {
			dst = append(dst, escape)
		}
		line = line[n:]
	}
}

// The classes of bytes in colours.
var (
	opensSequence = byteSet("[]()#;?")
	precedesBell  = byteSet("0123456789;ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz")
	endsSequence  = byteSet("0123456789ABCDEFGHIJKLMNOPRZcfghijklmnqrty=><~")
)

func byteSet(members string) (set [256]bool) {
	for c := range set {
		set[c] = strings.IndexByte(members, byte(c)) >= 0
	}
	return set
}

// sequenceLength returns how many of the bytes behind an escape belong to its control sequence, or 0 if it begins none.
func sequenceLength(b []byte) int {
	if len(b) > 0 && b[0] == ']' {
		switch end := max(0, bytes.IndexAny(b, "\a\x1b\n")); {
		case b[end] == bell:
			return end + 1
		case bytes.HasPrefix(b[end:], []byte("\x1b\\")):
			return end + 2
		}
	}

	start := 0
	for start < len(b) && opensSequence[b[start]] {
		start++
	}
	i := start
	for i < len(b) && precedesBell[b[i]] {
		i++
	}
	if i < len(b) && b[i] == bell {
		return i + 1
	}

	afterLastDigit, digits := 0, 0
	for i = start; i < len(b); i++ {
		switch c := b[i]; {
		case c == ';':
			digits = 0
		case c-'0' <= 9 && digits < maxParameterDigits:
			afterLastDigit, digits = i+1, digits+1
		case endsSequence[c]:
			return i + 1
		default:
			return afterLastDigit // A digit may end a sequence, too.
		}
	}
	return afterLastDigit
}
