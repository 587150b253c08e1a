package skipindex

import (
	"bytes"
	"encoding/hex"
	"unicode/utf8"
)

// A parser may yield a value that is not in the line as it is: it resolves escapes, and drops bytes that are no UTF-8.
// Encoders have no reason to escape letters, digits and a few marks, the verbatim bytes. A line is verbatim if it
// escapes none of them, and is valid UTF-8. Then each run of verbatim bytes of a value is a substring of the line.

var verbatimBytes = func() (t [256]bool) {
	for _, c := range []byte("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:@ ") {
		t[c] = true
	}
	return t
}()

// IsVerbatimByte reports whether a verbatim line has a byte of a value as it is.
func IsVerbatimByte(c byte) bool { return verbatimBytes[c] }

// IsVerbatim reports whether a line is verbatim.
func IsVerbatim(line []byte) bool { return !EscapesVerbatim(line) && utf8.Valid(line) }

// EscapesVerbatim reports whether the text may have an escape for a verbatim byte. Only \u can stand for one.
func EscapesVerbatim(text []byte) bool {
	const prefix = `\u00`
	for {
		i := bytes.Index(text, []byte(prefix))
		if i < 0 || len(text) < i+len(prefix)+2 {
			return false
		}
		text = text[i+len(prefix):]
		var c [1]byte
		if _, err := hex.Decode(c[:], text[:2]); err == nil && verbatimBytes[c[0]] {
			return true
		}
	}
}

// flagsOf returns the flags of a profile for the lines of a block. Lines of ASCII alone take a single pass.
func flagsOf(in *Input) profile {
	flags := flagVerbatim
	if EscapesVerbatim(in.Buf) {
		flags = 0
	}
	for i := range in.Start {
		line := in.Buf[in.Start[i]:in.End[i]]
		if isASCII(line) {
			continue
		}
		if !utf8.Valid(line) {
			flags &^= flagVerbatim
		}
		if foldsBeyondASCII(line) {
			flags |= flagFolds
		}
	}
	return flags
}

func isASCII(b []byte) bool {
	var all uint64
	for ; len(b) >= 32; b = b[32:] {
		all |= le.Uint64(b) | le.Uint64(b[8:]) | le.Uint64(b[16:]) | le.Uint64(b[24:])
	}
	for ; len(b) >= 8; b = b[8:] {
		all |= le.Uint64(b)
	}
	for _, c := range b {
		all |= uint64(c)
	}
	return all&0x8080808080808080 == 0
}

// Verbatim returns the probe for a text that a line has if it is verbatim. It rules out no block with other lines.
func Verbatim(text string) Probe {
	p := Text(text, false)
	p.verbatim = true
	return p
}

// MetadataName returns the probe for metadata of a name, with any value. Like Verbatim it rules out only blocks of
// verbatim lines: their filters are known to have the keys of names.
func MetadataName(name string) Probe {
	p := Pair(name, "")
	p.verbatim = true
	return p
}
