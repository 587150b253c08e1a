package pipeline

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/bits"
	"regexp"
	"unicode/utf8"

	"logstore/internal/jsonscan"
	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
)

// logfmtParser extracts key=value pairs, all of them or those named.
type logfmtParser struct {
	hints       parserHints
	strict      bool
	keepEmpty   bool
	extractions []syntax.Extraction
}

// maxKeys bounds the keys that a parser caches.
const maxKeys = maxSlots

type boundLogfmt struct {
	extractor
	p          *logfmtParser
	keys       []*logfmtKey
	byRaw      map[string]*logfmtKey
	generation int
	// named are the labels of an expression list; nil if all pairs are extracted.
	named []namedKey
}

type logfmtKey struct {
	raw   string
	index int
	key
	// named are the labels of an expression list that the value is for.
	named []*namedKey
}

// namedKey is a label of an expression list.
type namedKey struct {
	key
	from string
	slot *slot
}

func newLogfmtParser(st *syntax.LogfmtParser, h parserHints) (stage, error) {
	for _, e := range st.Extractions {
		if !logfmtExpression.MatchString(e.Expression) {
			return nil, fmt.Errorf("cannot parse logfmt expression [%s]: syntax error", truncate.Short(e.Expression))
		}
	}
	if h.nothing {
		return nil, nil
	}
	if len(st.Extractions) > 0 {
		h.try = nil
	}
	return (&logfmtParser{hints: h, strict: st.Strict, keepEmpty: st.KeepEmpty, extractions: st.Extractions}).bind, nil
}

// logfmtExpression is the syntax of a key in an expression list.
var logfmtExpression = regexp.MustCompile(`^` + identifier + `$`)

func (p *logfmtParser) bind(s *Stream) boundStage {
	b := &boundLogfmt{extractor: extractor{s: s, hints: &p.hints}, p: p}
	for _, e := range p.extractions {
		s.pin(e.Name + extractedSuffix)
		b.named = append(b.named, namedKey{key: b.key(e.Name), from: e.Expression, slot: s.pin(e.Name)})
	}
	b.reset()
	return b.process
}

func (l *boundLogfmt) reset() {
	l.keys = l.keys[:0]
	l.byRaw = map[string]*logfmtKey{}
	l.generation = l.s.generation
}

func (l *boundLogfmt) process(line []byte) ([]byte, bool) {
	if l.done() {
		return line, true
	}
	if l.generation != l.s.generation || len(l.keys) > maxKeys {
		l.reset()
	}
	kept := l.pairs(line)
	for i := range l.named {
		l.fillMissing(&l.named[i].key, l.named[i].slot)
	}
	return line, kept
}

// pairs reads the line and reports whether it is kept.
func (l *boundLogfmt) pairs(b []byte) bool {
	guess := 0
	// foreign is set once a word was no pair. In a line of JSON, say, a quote in a value then closes an outer string.
	foreign := false
	for i := 0; ; {
		for i < len(b) && b[i] <= ' ' {
			i++
		}
		if i >= len(b) {
			return true
		}
		var k *logfmtKey
		if guess < len(l.keys) {
			k = l.keys[guess]
		}
		// Most often the key is the one that was next in the line before.
		if end := i + guessLen(k); end < len(b) && b[end] == '=' && end > i && string(b[i:end]) == k.raw {
			i = end
		} else {
			start := i
			for i < len(b) && logfmtText[b[i]] {
				i++
			}
			raw := b[start:i]
			if i < len(b) && (b[i] == '"' || b[i] == '=' && i == start) || !ascii(raw) && !utf8.Valid(raw) {
				if l.p.strict {
					return l.fail(i)
				}
				i, foreign = skipWord(b, i), true
				continue
			}
			if l.hints.collector != nil && (i == len(b) || b[i] != '=') {
				continue // Words without a value would fill the catalogue.
			}
			k = l.lookup(raw)
		}
		guess = k.index + 1
		var val []byte
		escaped := false
		if i < len(b) && b[i] == '=' {
			if i++; k.skip && !l.p.strict && i < len(b) && b[i] != '"' {
				i = skipWord(b, i)
				continue
			}
			var ok bool
			from := i
			if val, escaped, i, ok = logfmtValue(b, i); !ok {
				if l.p.strict {
					return l.fail(i)
				}
				val, escaped, i = malformedValue(b, from)
				if foreign && bytes.IndexByte(b[from:i], '"') >= 0 {
					continue
				}
			}
		}
		if k.skip && escaped && l.p.strict && !l.unescapes(val) {
			return l.fail(i)
		}
		if k.skip || len(val) == 0 && !l.p.keepEmpty && l.named == nil {
			continue
		}
		switch l.pair(k, val, escaped) {
		case giveUp:
			return false
		case enough:
			return true
		case broken:
			return l.fail(i)
		}
	}
}

// pair fills the labels of a key.
func (l *boundLogfmt) pair(k *logfmtKey, val []byte, escaped bool) verdict {
	var v string
	if escaped {
		var valid bool
		if v, valid = l.s.unescape(val); !valid && l.p.strict {
			return broken
		}
	} else {
		v = l.s.cleanText(val)
	}
	if l.named == nil {
		return l.put(&k.key, v)
	}
	for _, n := range k.named {
		if verdict := l.put(&n.key, v); verdict != goOn {
			return verdict
		}
	}
	return goOn
}

// unescapes reports whether the escapes of a value are valid.
func (l *boundLogfmt) unescapes(val []byte) bool {
	_, valid := l.s.unescape(val)
	return valid
}

func (l *boundLogfmt) fail(at int) bool {
	l.s.setError(errLogfmt, fmt.Sprintf("logfmt syntax error at pos %d", at))
	return true
}

// guessLen returns the length of a key that may be next.
func guessLen(k *logfmtKey) int {
	if k == nil {
		return 0
	}
	return len(k.raw)
}

// lookup returns the key.
func (l *boundLogfmt) lookup(raw []byte) *logfmtKey {
	if k := l.byRaw[string(raw)]; k != nil {
		return k
	}
	k := &logfmtKey{raw: string(raw), index: len(l.keys), key: key{skip: true}}
	name := Sanitize(k.raw, true)
	if l.named == nil && name != "" {
		k.key = l.key(name)
	}
	for i := range l.named {
		if n := &l.named[i]; n.from == name {
			k.named = append(k.named, n)
		}
	}
	k.skip = k.skip && len(k.named) == 0
	l.keys = append(l.keys, k)
	l.byRaw[k.raw] = k
	l.s.names += len(k.raw)
	return k
}

// logfmtValue reads the value at i and returns the index behind it. It fails at a quote that nothing closes, and at a
// quote or an equals sign within a bare value.
func logfmtValue(b []byte, i int) (val []byte, escaped bool, end int, ok bool) {
	if i < len(b) && b[i] == '"' {
		shut, escaped := jsonscan.StringEnd(b, i+1)
		if shut < 0 {
			return nil, false, len(b), false
		}
		return b[i+1 : shut], escaped, shut + 1, true
	}
	start := i
	for i < len(b) && logfmtText[b[i]] {
		i++
	}
	if i < len(b) && b[i] > ' ' {
		return nil, false, i, false
	}
	return b[start:i], false, i, true
}

// malformedValue reads a value at i that logfmtValue does not accept, and returns the index behind it. A bare value,
// such as /a?x=1, ends at the next blank. A quoted value that was cut off ends with the line.
func malformedValue(b []byte, i int) (val []byte, escaped bool, end int) {
	if b[i] == '"' {
		return b[i+1:], true, len(b)
	}
	end = skipWord(b, i)
	return b[i:end], false, end
}

// skipWord returns the index of the next blank.
func skipWord(b []byte, i int) int {
	const blanks = (' ' + 1) * lowBits
	for ; i+8 <= len(b); i += 8 {
		w := binary.LittleEndian.Uint64(b[i:])
		if m := (w - blanks) &^ w & highBits; m != 0 {
			return i + bits.TrailingZeros64(m)>>3
		}
	}
	for i < len(b) && b[i] > ' ' {
		i++
	}
	return i
}

// logfmtText has the bytes that keys and bare values may consist of.
var logfmtText = func() (t [256]bool) {
	for c := range t {
		t[c] = c > ' ' && c != '=' && c != '"'
	}
	return t
}()
