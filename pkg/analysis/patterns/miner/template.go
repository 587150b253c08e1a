package miner

import (
	"math/bits"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
)

// Wildcard replaces what differs between the lines of a template.
const Wildcard = "<_>"

// shape is a sequence of tokens with the places of its words: a line, or the text of a template.
type shape struct {
	tokens []token
	// words are the indexes of the words in tokens. The gap i is what lies before the word i; the last gap is the end.
	words []uint16
	// hash identifies the words and which gaps are empty. signature has a bit for each word, as a Bloom filter has.
	hash      uint64
	signature uint64
	// phrases is set if one of the words is a phrase.
	phrases bool
}

// The constants of the hash FNV-1a.
const (
	hashOffset = 14695981039346656037
	hashPrime  = 1099511628211
)

func hashOf(text string) uint64 {
	h := uint64(hashOffset)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * hashPrime
	}
	return (h ^ h>>32) * 0x9e3779b97f4a7c15
}

// index computes the other fields from the tokens.
func (s *shape) index() {
	s.words, s.hash, s.signature, s.phrases = s.words[:0], hashOffset, 0, false
	gap := uint64(0)
	for i := range s.tokens {
		t := &s.tokens[i]
		if t.kind != word {
			gap = 1
			continue
		}
		h := hashOf(t.text)
		s.phrases = s.phrases || isPhrase(t.text)
		s.words = append(s.words, uint16(i))
		s.signature |= 1 << (h >> 58)
		s.hash, gap = (s.hash^h+gap)*hashPrime, 0
	}
	s.hash += gap
}

func (s *shape) word(i int) string { return s.tokens[s.words[i]].text }

// widest returns the most words for which one of the n words from the word i on counts.
func (s *shape) widest(i, n int) (words int) {
	for ; n > 0; i, n = i+1, n-1 {
		words = max(words, wordsIn(s.word(i)))
	}
	return words
}

// width returns the width of all words.
func (s *shape) width() (width int) {
	if !s.phrases {
		return wordWidth * len(s.words)
	}
	for i := range s.words {
		width += widthOf(s.word(i))
	}
	return width
}

// between returns the tokens between two words. The word -1 is the beginning, and the word len(s.words) the end.
func (s *shape) between(left, right int) []token {
	from, to := 0, len(s.tokens)
	if left >= 0 {
		from = int(s.words[left]) + 1
	}
	if right < len(s.words) {
		to = int(s.words[right])
	}
	return s.tokens[from:to]
}

// Template is the constant text of similar lines, with wildcards for the rest.
type Template struct {
	shape
	// skips has for each gap the number of words that its wildcard may stand for. open is their sum.
	skips []uint8
	open  int
	// longNames is set if a wildcard has replaced a phrase that is wider than a usual name. Until then such a phrase
	// rather is a name with further words, and belongs to another message.
	longNames bool
	// site is the hash of the call site of its lines. It is 0 if they have none, or several.
	site uint64
	// keys are its entries in Miner.byWords.
	keys []uint64
	// into is the template that this one was merged into.
	into *Template
	// merged is set if other templates were merged into this one.
	merged bool
	// literal has the tokens with the text of their variables, as long as all lines agree on it. Otherwise it is nil.
	literal []token
	// spelling is nil until spell is called.
	spelling *spelling
}

// Current returns the template that has the lines of t now: t itself, or the one that t was merged into.
func (t *Template) Current() *Template {
	for t.into != nil {
		t = t.into
	}
	return t
}

// setTokens replaces the tokens, whose text must not be a part of a line.
func (t *Template) setTokens(tokens []token) {
	t.tokens, t.spelling = tokens, nil
	t.index()
}

// String returns the pattern for the filters |> and !> that matches the lines of the template.
func (t *Template) String() string { return format(t.tokens) }

// Exact is like String, but if all lines have the same message, the pattern has its numbers and other variables, too.
func (t *Template) Exact() string { return format(t.exactTokens()) }

func (t *Template) exactTokens() []token {
	if t.literal != nil {
		return t.literal
	}
	return t.tokens
}

// Message returns Exact for the message alone, without the header and other fields.
func (t *Template) Message() string {
	tokens := slices.DeleteFunc(slices.Clone(t.exactTokens()), func(one token) bool { return !one.inMessage() })
	// In a wrapped line, the opening quote has escapes, and the message as many more.
	wrappers := 0
	if quote := slices.IndexFunc(t.tokens, func(one token) bool {
		return one.kind == frameText && strings.HasSuffix(one.text, `"`)
	}); quote >= 0 {
		for i := range tokens {
			tokens[i].text = unescape(tokens[i])
		}
		key := strings.TrimSuffix(t.tokens[quote].text, `"`)
		wrappers = bits.Len(uint(len(key) - len(strings.TrimRight(key, `\`))))
	}
	message := []byte(format(tokens))
	for range wrappers {
		message, _ = logline.AppendUnquoted(nil, message)
	}
	if text := strings.TrimSpace(string(message)); text != "" {
		return text
	}
	return t.String()
}

// Words returns a pattern with the words of the template alone. It also matches lines with other values.
func (t *Template) Words() string {
	tokens := slices.Clone(t.tokens)
	for i, one := range tokens {
		if one.kind == value && len(t.words) > 0 {
			tokens[i] = token{kind: variable}
		}
	}
	return format(tokens)
}

// format writes tokens as a pattern. Adjacent wildcards are one.
func format(tokens []token) string {
	var b strings.Builder
	for i, one := range tokens {
		switch {
		case !one.isWildcard():
			b.WriteString(one.text)
		case i == 0 || !tokens[i-1].isWildcard():
			b.WriteString(Wildcard)
		}
	}
	return b.String()
}

// alignment has for each word of a template the index of the same word in a line.
type alignment [maxSplitWords]int8

// align finds the words of the template in s, each at its first possible place.
func (t *Template) align(s *shape, a *alignment) bool {
	at := 0
	for i := range t.words {
		for at < len(s.words) && s.word(at) != t.word(i) {
			at++
		}
		if at == len(s.words) {
			return false
		}
		a[i] = int8(at)
		at++
	}
	return true
}

// gap returns the words of s that are aligned with the words around the gap i.
func (t *Template) gap(s *shape, a *alignment, i int) (left, right int) {
	left, right = -1, len(s.words)
	if i > 0 {
		left = int(a[i-1])
	}
	if i < len(t.words) {
		right = int(a[i])
	}
	return left, right
}

// accepts reports whether s has the words of the template, and other words only where a wildcard stands for words.
func (t *Template) accepts(s *shape, a *alignment) bool {
	extra := len(s.words) - len(t.words)
	if extra < 0 || extra > t.open || t.signature&^s.signature != 0 || !t.align(s, a) {
		return false
	}
	widest := 1
	if t.longNames {
		widest = maxLongName
	}
	for i, most := range t.skips {
		left, right := t.gap(s, a, i)
		if n := right - left - 1; n > int(most) || s.widest(left+1, n) > widest || s.hasOutcome(left+1, n) {
			return false
		}
	}
	return true
}

// join generalizes the template so that it matches s, too. It fails, and changes nothing, if a gap is empty in only
// one of the two: a wildcard cannot stand for no text.
func (t *Template) join(s *shape, a *alignment) bool {
	covered := true
	for i := range t.skips {
		own, other := t.between(i-1, i), s.between(t.gap(s, a, i))
		if (len(own) == 0) != (len(other) == 0) {
			return false
		}
		covered = covered && covers(own, other)
	}
	if covered {
		return true
	}
	tokens := make([]token, 0, len(t.tokens))
	for i := range t.skips {
		tokens = appendJoined(tokens, t.between(i-1, i), s.between(t.gap(s, a, i)))
		if i < len(t.words) {
			tokens = append(tokens, t.tokens[t.words[i]])
		}
	}
	t.setTokens(tokens)
	return true
}

// add generalizes the template so that it matches a line that has its words, and reports whether that was possible.
func (t *Template) add(line *Template) bool {
	var a alignment
	s := &t.fit(line).shape
	return t.align(s, &a) && t.join(s, &a)
}

// allow lets the wildcard of the gap i stand for n words.
func (t *Template) allow(i, n int) {
	if more := min(n, maxWords) - int(t.skips[i]); more > 0 {
		t.skips[i] += uint8(more)
		t.open += more
	}
}

// differing strips the tokens that two gaps share at the beginning and at the end, and returns their numbers. If the
// gaps differ, at least one token of each remains.
func differing(own, other []token) (prefix, suffix int) {
	same := func(a, b token) bool { return a.text == b.text }
	shorter := min(len(own), len(other))
	for prefix < shorter && same(own[prefix], other[prefix]) {
		prefix++
	}
	if prefix == len(own) && prefix == len(other) {
		return prefix, 0
	}
	for prefix+suffix < shorter && same(own[len(own)-1-suffix], other[len(other)-1-suffix]) {
		suffix++
	}
	if prefix+suffix == shorter {
		if suffix > 0 && (prefix == 0 || !own[prefix-1].isWildcard()) {
			return prefix, suffix - 1
		}
		return prefix - 1, suffix
	}
	return prefix, suffix
}

// parallel reports whether two sequences of tokens have the same separators in the same places.
func parallel(own, other []token) bool {
	return slices.EqualFunc(own, other, func(a, b token) bool {
		return a.text == b.text || a.isWildcard() || a.kind == value && b.kind != separator
	})
}

// covers reports whether the gap of a template matches the gap of a line as it is.
func covers(own, other []token) bool {
	if slices.EqualFunc(own, other, func(a, b token) bool { return a.text == b.text || a.isWildcard() }) {
		return true
	}
	prefix, suffix := differing(own, other)
	return len(own)-prefix-suffix == 1 && own[prefix].isWildcard()
}

// appendJoined appends a gap that matches both gaps. Its text is taken from own.
func appendJoined(out, own, other []token) []token {
	if parallel(own, other) {
		for i, one := range own {
			if one.text != other[i].text && !one.isWildcard() {
				one = token{kind: variable}
			}
			out = append(out, one)
		}
		return out
	}
	prefix, suffix := differing(own, other)
	wildcard := token{kind: frameWildcard}
	for _, middle := range [][]token{own[prefix : len(own)-suffix], other[prefix : len(other)-suffix]} {
		if slices.ContainsFunc(middle, token.inMessage) {
			wildcard.kind = variable
		}
	}
	return append(append(append(out, own[:prefix]...), wildcard), own[len(own)-suffix:]...)
}
