package ingestrules

import (
	"slices"
	"sort"
)

const (
	// maxLayers bounds how often a text is decoded.
	maxLayers = 6
	// maxKeptText bounds the text whose buffers are reused for the next push.
	maxKeptText = 256 << 10
)

// decoder removes the escapes of a text, and translates positions between the text as it was sent and the plain text.
//
// Each program that passes a line on may escape it again, so the decoder removes layer after layer until no escape is
// left. It need not know the format of the line: the plain text is only searched, and is never stored. A span of the
// plain text covers whole escapes in each layer, so its replacement leaves each layer well-formed.
type decoder struct {
	// sent is the text that was decoded last. The rules of a line share the work.
	sent   []byte
	plain  []byte
	layers [maxLayers]layer
	depth  int
}

// layer is the result of one round of decoding.
type layer struct {
	text []byte
	// ends has the end of each escape.
	ends []escapeEnd
}

// escapeEnd is the same position before and after a round of decoding.
type escapeEnd struct {
	escaped int32
	plain   int32
}

// decode returns the plain text, which is valid until the next call, and whether the text has any escape. The bytes of
// the text must not change until forget is called.
func (d *decoder) decode(text []byte) (plain []byte, escaped bool) {
	if len(text) == 0 || len(text) != len(d.sent) || &text[0] != &d.sent[0] {
		d.sent = text
		d.plain = text
		for d.depth = 0; d.depth < maxLayers && d.layers[d.depth].fill(d.plain); d.depth++ {
			d.plain = d.layers[d.depth].text
		}
	}
	return d.plain, d.depth > 0
}

// forget drops the references to the last text, and large buffers.
func (d *decoder) forget() {
	d.sent = nil
	d.plain = nil
	if cap(d.layers[0].text) > maxKeptText {
		*d = decoder{}
	}
}

// fill decodes each escape of a text once, and reports whether there was any.
func (l *layer) fill(text []byte) bool {
	l.text = l.text[:0]
	l.ends = l.ends[:0]
	scanner := escapeScanner{text: text}
	from := 0
	for {
		at, e := scanner.next(from)
		if e.width == 0 {
			break
		}
		l.text = e.appendTo(append(l.text, text[from:at]...))
		from = at + e.width
		l.ends = append(l.ends, escapeEnd{escaped: int32(from), plain: int32(len(l.text))})
	}
	if from == 0 {
		return false
	}

	l.text = append(l.text, text[from:]...)
	return true
}

// sentPosition translates the position of a character of the plain text.
func (d *decoder) sentPosition(at int) int {
	for _, l := range slices.Backward(d.layers[:d.depth]) {
		if n := sort.Search(len(l.ends), func(i int) bool { return int(l.ends[i].plain) > at }); n > 0 {
			at += int(l.ends[n-1].escaped - l.ends[n-1].plain)
		}
	}
	return at
}

// plainPosition is the inverse of sentPosition. It reports false for a position within an escape.
func (d *decoder) plainPosition(sent int) (int, bool) {
	at := sort.Search(len(d.plain), func(i int) bool { return d.sentPosition(i) >= sent })
	return at, d.sentPosition(at) == sent
}
