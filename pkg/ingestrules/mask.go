package ingestrules

import (
	"slices"
	"unsafe"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// Masked replaces each secret.
const Masked = "[masked]"

// span is the bytes [start, end) of a text.
type span struct {
	start int
	end   int
	// bare is set for a JSON value that is no string. Its replacement needs quotes.
	bare bool
}

// finder finds one kind of secret.
type finder struct {
	// find appends the spans of the secrets, in any order. They may overlap.
	find func(spans []span, text []byte) []span
	// guard is a line filter that keeps each text with such a secret, and is much faster than find. It may be nil.
	guard *pipeline.Pipeline
	// readsPlain and readsSent say in which forms a text with escapes is searched: decoded, as it was sent, or both.
	readsPlain bool
	readsSent  bool
}

// search is find behind the guard.
func (f *finder) search(spans []span, text []byte) []span {
	if f.guard != nil && !f.guard.MayMatchLine(text) {
		return spans
	}
	return f.find(spans, text)
}

// detectors has the values of Rule.Detect.
var detectors = map[string]finder{
	// The first digits of a card number can look like an escape, as in LIKE '%4111111111111111%'.
	"card":   {find: findCards, readsPlain: true, readsSent: true},
	"email":  {find: findEmails, guard: mustGuard("@"), readsPlain: true},
	"bearer": {find: findBearerTokens, guard: mustGuard("(?i)" + bearer), readsPlain: true},
}

// newGuard returns a line filter that keeps each text in which an expression has a match.
func newGuard(expr string) (*pipeline.Pipeline, error) {
	filter := &syntax.LineFilter{Op: syntax.LineMatches, Alternatives: []syntax.LineMatch{{Text: expr}}}
	return pipeline.Build([]syntax.Stage{filter})
}

func mustGuard(expr string) *pipeline.Pipeline {
	guard, err := newGuard(expr)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return guard
}

// masker replaces the secrets that a rule describes.
type masker struct {
	// finders has each of the rule's detectors once, and its expression.
	finders []finder
	// expression is nil if the rule has none.
	expression *expression
}

// findsNothing reports whether a verdict rules out all finders.
func (m *masker) findsNothing(v verdict) bool { return v == verdict(1<<len(m.finders)-1)|hasNoEscapes }

// scratch is the memory that a masker reuses from text to text.
type scratch struct {
	spans     []span
	pair      []byte
	names     []string
	cleanName []byte
	pairs     pairCache
	decoder   decoder
}

// maskLine returns a masked copy of the line of an entry, and the number of bytes that it has replaced.
func (m *masker) maskLine(e *wire.PushEntry, known verdict, buf *scratch) (masked []byte, replaced int) {
	spans := m.find(buf.spans[:0], e.Line, known, &buf.decoder)
	if m.expression != nil && e.Record != nil && e.Record.StructuredBody {
		doc := newDocument(e.Line)
		spans = m.expression.findInJSON(spans, &doc, "", buf)
	}
	return buf.replace(e.Line, spans)
}

// maskValue does the same for the value of metadata, which may have been sent under other names.
func (m *masker) maskValue(pair model.Pair, sent []string, buf *scratch) (masked []byte, replaced int) {
	value := bytesOf(pair.Value)
	spans := m.find(buf.spans[:0], value, 0, &buf.decoder)
	if m.expression != nil {
		spans = m.expression.findNamed(spans, value, pair.Name, sent, buf)
	}
	return buf.replace(value, spans)
}

// replace masks the secrets that were found in a text. If it replaces no bytes, it returns the text itself.
func (buf *scratch) replace(text []byte, spans []span) (masked []byte, replaced int) {
	if len(spans) == 0 {
		return text, 0
	}
	buf.spans = spans
	doc := newDocument(text)
	return replace(&doc, &buf.decoder, doc.fit(merge(spans)))
}

// find appends the secrets of all finders, as spans of the text as it was sent.
func (m *masker) find(spans []span, text []byte, known verdict, dec *decoder) []span {
	var plain []byte
	var escaped bool
	if known&hasNoEscapes == 0 {
		plain, escaped = dec.Decode(text)
	}

	var first int
	for i := range m.finders {
		f := &m.finders[i]
		if first = len(spans); known&(1<<i) == 0 && (f.readsSent || !escaped) {
			spans = f.search(spans, text)
		}
		if f.readsPlain && escaped {
			first := len(spans)
			spans = f.search(spans, plain)
			for j, s := range spans[first:] {
				spans[first+j] = span{start: dec.SentPosition(s.start), end: dec.SentPosition(s.end)}
			}
		}
	}
	// The finder of the expression is the last one.
	if x := m.expression; x != nil && escaped && dec.MayHave(func(b []byte) bool { return x.guard.MayMatchLine(b) }) {
		spans = append(spans[:first], x.withDecoded(spans[first:], text, dec.layers[:])...)
	}
	return spans
}

// merge sorts spans and joins those that overlap or touch, in place.
func merge(spans []span) []span {
	slices.SortFunc(spans, func(a, b span) int { return a.start - b.start })
	merged := spans[:0]
	for _, s := range spans {
		if n := len(merged); n > 0 && s.start <= merged[n-1].end {
			merged[n-1].end = max(merged[n-1].end, s.end)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// replace returns a copy of the text with Masked for each of the merged spans, and the number of replaced bytes.
func replace(doc *document, dec *decoder, spans []span) (masked []byte, replaced int) {
	text := doc.text
	masked = make([]byte, 0, len(text)+len(Masked))
	from := 0
	for _, s := range spans {
		if string(text[s.start:s.end]) == Masked {
			continue // An earlier rule has masked it.
		}
		quote := quoteFor(doc, dec, s)
		masked = append(masked, text[from:s.start]...)
		masked = append(append(append(masked, quote...), Masked...), quote...)
		replaced += s.end - s.start
		from = s.end
	}
	if replaced == 0 {
		return text, 0
	}
	return append(masked, text[from:]...), replaced
}

// bytesOf returns the bytes of a string, which must not be written to.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// stringOf returns a string that shares the memory of the bytes.
func stringOf(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
