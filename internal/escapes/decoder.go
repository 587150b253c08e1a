package escapes

import (
	"bytes"
	"slices"
	"sort"
)

const (
	// MaxLayers bounds how often a text is decoded.
	MaxLayers = 6
	// maxKeptText bounds the text whose buffers are reused for the next push.
	maxKeptText = 256 << 10
)

// Decoder removes the escapes of a text, and translates positions between the text as it was sent and the plain text.
//
// Each program that passes a line on may escape it again, so the decoder removes layer after layer until no escape is
// left. It need not know the format of the line: the plain text is only searched, and is never stored. A span of the
// plain text covers whole escapes in each layer, so its replacement leaves each layer well-formed.
type Decoder struct {
	// sent is the text that was decoded last. The rules of a line share the work.
	sent   []byte
	plain  []byte
	layers [MaxLayers]Layer
	depth  int
}

// Layer is the result of one round of decoding.
type Layer struct {
	Text []byte
	// ends has the end of each escape.
	ends []escapeEnd
	// Uncoloured is set if the round has decoded a colour.
	Uncoloured bool
}

// escapeEnd is the same position before and after a round of decoding.
type escapeEnd struct {
	escaped int32
	plain   int32
}

// Decode returns the plain text, which is valid until the next call, and whether the text has any escape. The bytes of
// the text must not change until Forget is called.
func (d *Decoder) Decode(text []byte) (plain []byte, escaped bool) {
	if len(text) == 0 || len(text) != len(d.sent) || &text[0] != &d.sent[0] {
		d.sent = text
		d.plain = text
		for d.depth = 0; d.depth < MaxLayers && d.layers[d.depth].fill(d.plain, 0); d.depth++ {
			d.plain = d.layers[d.depth].Text
		}
	}
	return d.plain, d.depth > 0
}

// MayHave reports whether a decoded form of the last text may pass a test for literals. Colours may split a literal.
func (d *Decoder) MayHave(test func(text []byte) bool) bool {
	return slices.ContainsFunc(d.layers[:d.depth], func(l Layer) bool { return l.Uncoloured || test(l.Text) })
}

// Forget drops the references to the last text, and large buffers.
func (d *Decoder) Forget() {
	d.sent = nil
	d.plain = nil
	if cap(d.layers[0].Text) > maxKeptText {
		*d = Decoder{}
	}
}

// FillOneKind decodes the escapes of the first introducer that has any, and reports whether there is one. So it undoes
// the work of one encoder, and leaves what only looks like an escape in the text that the encoder got. Colours vanish.
func (l *Layer) FillOneKind(text []byte) bool {
	for _, kind := range []byte(introducers) {
		if bytes.IndexByte(text, kind) >= 0 && l.fill(text, kind) {
			return true
		}
	}
	return false
}

// fill decodes each escape with an introducer once, or with 0 each escape, and reports whether there was any.
func (l *Layer) fill(text []byte, kind byte) bool {
	l.Text = l.Text[:0]
	l.ends, l.Uncoloured = l.ends[:0], false
	scanner := Scanner{Text: text}
	from := 0
	for at, e := scanner.next(0); e.width > 0; at, e = scanner.next(at + e.width) {
		if kind != 0 && text[at] != kind {
			continue
		}
		if l.Text = append(l.Text, text[from:at]...); kind != colour {
			l.Text = e.appendTo(l.Text)
		}
		from, l.Uncoloured = at+e.width, l.Uncoloured || text[at] == colour
		l.ends = append(l.ends, escapeEnd{escaped: int32(from), plain: int32(len(l.Text))})
	}
	if from == 0 {
		return false
	}

	l.Text = append(l.Text, text[from:]...)
	return true
}

// SentSpan translates the bounds of some characters of the layer's text. It takes in no colour around them.
func (l *Layer) SentSpan(start, end int) (sentStart, sentEnd int) {
	if l.Uncoloured {
		return l.sentPosition(start), l.sentPosition(end-1) + 1
	}
	return l.sentPosition(start), l.sentPosition(end)
}

func (l *Layer) sentPosition(at int) int {
	if n := sort.Search(len(l.ends), func(i int) bool { return int(l.ends[i].plain) > at }); n > 0 {
		at += int(l.ends[n-1].escaped - l.ends[n-1].plain)
	}
	return at
}

// SentPosition translates the position of a character of the plain text.
func (d *Decoder) SentPosition(at int) int {
	for _, l := range slices.Backward(d.layers[:d.depth]) {
		at = l.sentPosition(at)
	}
	return at
}

// PlainPosition is the inverse of SentPosition. It reports false for a position within an escape.
func (d *Decoder) PlainPosition(sent int) (int, bool) {
	at := sort.Search(len(d.plain), func(i int) bool { return d.SentPosition(i) >= sent })
	return at, d.SentPosition(at) == sent
}
