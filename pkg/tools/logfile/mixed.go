package logfile

import (
	"bufio"
	"bytes"
	"io"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
)

// The evidence for UTF-8 that a line needs, in continuation bytes. About one in seven characters of GBK is valid UTF-8
// by chance, so a short word proves nothing.
const (
	// evidenceAtFirst is needed until the text shows an encoding, and evidenceToSwitch after a line in the named one.
	evidenceAtFirst  = 4
	evidenceToSwitch = 6
	// invalidByteWeight is the evidence that an invalid byte cancels. A logger may have cut a line within a character.
	invalidByteWeight = 4
)

// mixedReader decodes a text in a named encoding, but passes the lines that are in UTF-8 as they are. The choice for a
// line depends only on the lines up to it, so that offsets in the decoded text are the same at each reading.
type mixedReader struct {
	input   *bufio.Scanner
	decoder *encoding.Decoder
	// needed is the evidence that the next line needs to count as UTF-8.
	needed int
	// foundUTF8 is set once a line has counted as UTF-8.
	foundUTF8 *atomic.Bool
	output    bytes.Buffer
}

// decodeNamed returns the text of r in UTF-8, given that opts names an encoding.
func decodeNamed(r io.Reader, opts *Options) io.Reader {
	// In UTF-16 and ISO-2022-JP, bytes below 128 are no ASCII, so lines cannot be judged one by one.
	name, _ := htmlindex.Name(opts.Encoding)
	if opts.strictEncoding || strings.HasPrefix(name, "utf-") || strings.HasPrefix(name, "iso-2022") {
		return opts.Encoding.NewDecoder().Reader(r)
	}

	m := &mixedReader{
		input:     bufio.NewScanner(r),
		decoder:   opts.Encoding.NewDecoder(),
		needed:    evidenceAtFirst,
		foundUTF8: opts.foundUTF8,
	}
	if _, singleByte := opts.Encoding.(*charmap.Charmap); singleByte {
		m.needed = 1 // The letters of such a code page are hardly ever valid UTF-8.
	}
	m.input.Buffer(make([]byte, 64<<10), maxLine)
	m.input.Split(scanWholeLines)
	return m
}

// scanWholeLines is a bufio.SplitFunc that returns all complete lines at once, with their ends.
func scanWholeLines(data []byte, atEOF bool) (advance int, token []byte, _ error) {
	advance = max(bytes.LastIndexByte(data, '\n'), bytes.LastIndexByte(data, '\r')) + 1
	if advance == 0 && (atEOF || len(data) == maxLine) {
		advance = len(data)
	}
	if advance == 0 {
		return 0, nil, nil
	}
	return advance, data[:advance], nil
}

func (m *mixedReader) Read(p []byte) (int, error) {
	if m.output.Len() == 0 && m.input.Scan() {
		for rest := m.input.Bytes(); len(rest) > 0; {
			end := bytes.IndexAny(rest, "\r\n") + 1
			if end == 0 {
				end = len(rest)
			}
			m.output.Write(m.decode(rest[:end]))
			rest = rest[end:]
		}
	}
	if err := m.input.Err(); err != nil && m.output.Len() == 0 {
		return 0, err
	}
	return m.output.Read(p)
}

// decode returns a line in UTF-8.
func (m *mixedReader) decode(line []byte) []byte {
	continuations, invalid := countUTF8(line)
	if continuations+invalid == 0 {
		return line
	}

	if continuations-invalidByteWeight*invalid < m.needed {
		text, _ := m.decoder.Bytes(line) // A decoder replaces what it cannot read.
		if invalid > 0 {
			m.needed = evidenceToSwitch
		}
		if invalid > 0 || !bytes.ContainsRune(text, utf8.RuneError) {
			return text
		}
	}
	m.needed = 1
	m.foundUTF8.Store(true)
	return line
}

// countUTF8 returns the continuation bytes of the valid characters of a text, and the invalid bytes.
func countUTF8(text []byte) (continuations, invalid int) {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if r == utf8.RuneError && size == 1 {
			invalid++
		}
		continuations += size - 1
		text = text[size:]
	}
	return continuations, invalid
}
