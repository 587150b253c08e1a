package ingestrules

import (
	"bytes"
	"slices"
	"strings"

	"logstore/internal/jsonscan"
	"logstore/pkg/push/wire"
)

// Each value is searched once for each of its names. These bounds keep that work linear in the size of a push.
const (
	// maxEnclosingMaps is the number of the outermost maps whose names also stand for the values within them.
	maxEnclosingMaps = 8
	// maxPathBytes is how much of the end of a path names the values within JSON.
	maxPathBytes = 256
)

// findNamed appends the secrets that the expression finds in name=value, for each name of an attribute. If the value is
// a JSON array or object, that includes the values within it. sent may have paths of keys.
func (x *expression) findNamed(spans []span, value []byte, stored string, sent []string, buf *scratch) []span {
	doc := newDocument(value)
	storedIsDerived := false
	for _, path := range sent {
		spans = x.findUnderPath(spans, value, path, stored, maxEnclosingMaps, buf)
		storedIsDerived = storedIsDerived || string(buf.cleanName) == stored
		spans = x.findInJSON(spans, &doc, path, buf)
	}
	if !storedIsDerived {
		spans = x.findUnderPath(spans, value, stored, stored, maxEnclosingMaps, buf)
		spans = x.findInJSON(spans, &doc, stored, buf)
	}
	return spans
}

// findUnderPath searches a value under each name that a path of keys gives it. For the key b-c in the map a, these are
// a.b-c, a_b_c, b-c and a. It leaves the second in buf.cleanName. Only the first maps of the path, up to
// enclosing, name the value. Under any name but the stored one, a match by chance does not count.
func (x *expression) findUnderPath(
	spans []span, value []byte, path, stored string, enclosing int, buf *scratch,
) []span {
	search := func(name string) {
		buf.pair = append(append(append(buf.pair[:0], name...), '='), value...)
		before := len(spans)
		spans = x.findInPair(spans, buf.pair, len(name)+1)
		if len(spans) > before && name != stored && x.matchesByChance(name, buf.pair) {
			spans = spans[:before]
		}
	}
	dotted, last := path, strings.LastIndex(path, wire.PathSeparator)
	if last >= 0 {
		dotted = strings.ReplaceAll(path, wire.PathSeparator, ".")
	}
	search(dotted)
	buf.cleanName = wire.AppendCleanName(buf.cleanName[:0], path)
	if string(buf.cleanName) != dotted {
		search(stringOf(buf.cleanName))
	}
	if last < 0 {
		return spans
	}

	search(path[last+1:])
	for from, maps := 0, 0; from <= last && maps < enclosing; maps++ {
		end := from + strings.Index(path[from:], wire.PathSeparator)
		search(dotted[:end])
		from = end + 1
	}
	return spans
}

// matchesByChance reports whether the matches in name=value have nothing to do with the name, as those of \S{32,}.
func (x *expression) matchesByChance(name string, pair []byte) bool {
	// One alternative of an expression may name what another matches by chance.
	const shortestWord = 3
	word := strings.ToLower(name[strings.LastIndexAny(name, "._-")+1:])
	if len(word) >= shortestWord && strings.Contains(strings.ToLower(x.re.String()), word) {
		return false
	}
	scrambled := append([]byte(scrambleLetters(name)), pair[len(name):]...)
	return slices.EqualFunc(x.re.FindAllSubmatchIndex(pair, -1), x.re.FindAllSubmatchIndex(scrambled, -1), slices.Equal)
}

// findInJSON searches each string, number and boolean of a document under its path. The elements of an array have the
// path of the array. It does nothing if the document is no JSON.
func (x *expression) findInJSON(spans []span, doc *document, path string, buf *scratch) []span {
	if !doc.isJSON {
		return spans
	}
	text, before := doc.text, len(spans)
	doc.token = span{}
	path = pathEnd(path)
	// An attribute's name stands for all that it holds. A key within a document does not: user= is not about user.plan.
	enclosing := 0
	if path != "" {
		enclosing = min(strings.Count(path, wire.PathSeparator)+1, maxEnclosingMaps)
	}
	// open has the paths of the arrays and objects around the token.
	open := make([]string, 0, 8)
	for at := 0; ; {
		token := doc.seek(at)
		for _, c := range text[at:max(at, token.start)] {
			switch {
			case c == '[' || c == '{':
				open = append(open, path)
			case (c == ']' || c == '}') && len(open) > 0:
				path, open = open[len(open)-1], open[:len(open)-1]
			}
			if len(open) > maxJSONDepth {
				return spans[:before]
			}
		}
		if token.end <= at || len(open) == 0 {
			break
		}
		at = token.end
		if !token.bare {
			token = span{start: token.start + 1, end: max(token.start+1, token.end-1)}
		}
		content := text[token.start:token.end]
		if doc.isKey() {
			path = childPath(open[len(open)-1], content)
			continue
		}
		first := len(spans)
		spans = x.findUnderPath(spans, content, path, "", enclosing, buf)
		for i := first; i < len(spans); i++ {
			spans[i].start += token.start
			spans[i].end += token.start
		}
	}
	if len(spans) > before && !doc.valid() {
		return spans[:before]
	}
	return spans
}

// maxJSONDepth is the depth beyond which package json calls a text invalid.
const maxJSONDepth = 10_000

// childPath returns the path of a key, which may have the escapes of JSON.
func childPath(parent string, key []byte) string {
	if bytes.IndexByte(key, '\\') >= 0 {
		key, _ = jsonscan.AppendUnescaped(nil, key, true) // With a bad escape, the document is invalid.
	}
	if parent == "" {
		return pathEnd(stringOf(key))
	}
	return pathEnd(parent + wire.PathSeparator + string(key))
}

func pathEnd(path string) string { return path[max(0, len(path)-maxPathBytes):] }
