package ingestrules

import (
	"bytes"
	"regexp"
	"slices"
	"sort"

	"logstore/internal/escapes"
	"logstore/internal/jsonscan"
	"logstore/pkg/format/logline"
)

// An expression finds in an escaped or coloured text what it would find in the bare text. Unlike a detector it may stop
// at any character, so it reads each layer of escapes, and not only the last: token=a%20b has the secret a%20b, also
// within JSON. A quote that is not escaped ends a string, and with it each secret in the decoded text of that string.

// decoder has the memory for the decoded texts of a line.
type decoder struct {
	escapes.Decoder
	layers [escapes.MaxLayers]escapes.Layer
}

func (d *decoder) forget() {
	d.Forget()
	clear(d.layers[:])
}

// decodedSecret is a secret of a decoded text, as a span of the text before that round of decoding.
type decodedSecret struct {
	span
	// isQuoted is set for a secret between quotes, where a backslash surely begins an escape.
	isQuoted bool
}

// pastSecret matches the decoded text that \S+ runs into after a secret: colours, the line break at the end of a
// wrapped line, and the end of a string of JSON.
var pastSecret = regexp.MustCompile(`^\s*(?:$|"(?:[}\]]+(?:$|[\s"])|[}\]]*,(?:$|[\s"{\[])))`)

// withDecoded adds the secrets of the decoded forms of a text to the result of find for that text. Each round of
// decoding uses one of the layers.
func (x *expression) withDecoded(sent []span, text []byte, layers []escapes.Layer) []span {
	all := slices.Clone(sent)
	for _, s := range x.findDecoded(text, layers) {
		i, isKnown := slices.BinarySearchFunc(sent, s.start, func(s span, start int) int { return s.start - start })
		switch {
		case !isKnown:
			all = append(all, withinURL(s.span, text))
		case s.end > sent[i].end && escapes.Begins(text[sent[i].end:]):
			// A known secret grows only if an escape has stopped it. Otherwise the expression knows these escapes.
			all = append(all, s.span)
		case s.end < sent[i].end && (text[s.end] == '\x1b' || text[s.end] == '\\' && s.isQuoted):
			// A known secret shrinks only by what cannot be a part of it.
			if rest, _ := new(escapes.Decoder).Decode(text[s.end:sent[i].end]); pastSecret.Match(rest) {
				all[i].end = s.end
			}
		}
	}
	return all
}

// withinURL ends a secret with its value in a URL, at a blank or an & that is not escaped. So password=%27OR+1 does not
// take the status of its request for the rest of a quoted password.
func withinURL(s span, text []byte) span {
	const escape = len("%27")
	isOpen := s.start >= escape && text[s.start-escape] == '%' && !bytes.HasPrefix(text[s.end:], []byte("%"))
	if length := bytes.IndexAny(text[s.start:s.end], " \t&"); isOpen && length > 0 {
		s.end = s.start + length
	}
	return s
}

// findDecoded returns the secrets of the decoded forms of a text.
func (x *expression) findDecoded(text []byte, layers []escapes.Layer) (found []decodedSecret) {
	if len(layers) == 0 || !layers[0].FillOneKind(text) {
		return nil
	}
	l := &layers[0]
	if l.Uncoloured {
		return x.findInLayer(nil, 0, false, layers)
	}

	// A match may begin before the string of its secret, as a match of "token":"([\w+]+)" does.
	var across []span
	if x.guard.MayMatchLine(l.Text) {
		for _, match := range x.re.FindAllSubmatchIndex(l.Text, -1) {
			s := secretOf(match, 0)
			s.start, s.end = l.SentSpan(s.start, s.end)
			across = append(across, span{start: s.start, end: stringEnd(text[:s.end], s.start)})
		}
	}
	for from, to, isQuoted := 0, 0, false; from < len(text); from, isQuoted = to+1, !isQuoted {
		to = stringEnd(text, from)
		if !l.FillOneKind(text[from:to]) {
			continue
		}
		inString := x
		if x.unanchored != nil && !beginsWrappedLine(text, from) {
			inString = x.unanchored
		}
		found = inString.findInLayer(found, from, isQuoted, layers)
	}
	inStrings := found
	for _, s := range across {
		i := sort.Search(len(inStrings), func(i int) bool { return inStrings[i].end > s.start })
		if s.start < s.end && (i == len(inStrings) || inStrings[i].start >= s.end) {
			found = append(found, decodedSecret{span: s})
		}
	}
	return found
}

// lastKey matches the name before the quote of a value, in JSON or logfmt.
var lastKey = regexp.MustCompile(`(\w+)(?:"\s*:\s*|=)"$`)

// beginsWrappedLine reports whether the string at a position is a line of its own, at whose ends ^ and $ match. In any
// other string, an expression for the first word of a line would mask the string's first word.
func beginsWrappedLine(text []byte, at int) bool {
	const maxKey = 32
	m := lastKey.FindSubmatch(text[max(0, at-maxKey):at])
	return len(m) > 1 && logline.WrappingOf(m[1]) != logline.NeverWraps && logline.WrappedLines(string(text)) != nil
}

// findInLayer searches the first layer like a line of its own, and appends its secrets in order, plus an offset.
func (x *expression) findInLayer(
	found []decodedSecret, offset int, isQuoted bool, layers []escapes.Layer,
) []decodedSecret {
	l := &layers[0]
	var spans []span
	if x.guard.MayMatchLine(l.Text) {
		spans = x.find(nil, l.Text)
	}
	doc := newDocument(l.Text)
	for _, s := range doc.fit(merge(x.withDecoded(spans, l.Text, layers[1:]))) {
		start, end := l.SentSpan(s.start, s.end)
		found = append(found, decodedSecret{span{start: offset + start, end: offset + end}, isQuoted})
	}
	return found
}

// stringEnd returns the position of the next quote that is not escaped, or the end of the text.
func stringEnd(text []byte, from int) int {
	if end, _ := jsonscan.StringEnd(text, from); end >= 0 {
		return end
	}
	return len(text)
}
