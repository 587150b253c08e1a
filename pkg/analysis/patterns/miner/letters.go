package miner

import (
	"cmp"
	"math/bits"
	"slices"
	"unicode"
	"unicode/utf8"
)

const (
	// maxLetters is the length from which a template is not compared by letter.
	maxLetters = 300
	// anchorWidth is the width of the common text that ends a difference. Less may be common by chance.
	anchorWidth = syllableWidth + 1
	// neededNames is the number of different names that make a place a variable. It doubles if the names are wider than
	// the common text.
	neededNames = 4
)

// glyph is the unit in which templates with phrases are compared: a letter of a phrase with its marks, an outcome, a
// word of another script, or a gap. A gap has no text.
type glyph struct {
	text    string
	at      position
	width   int
	outcome bool
}

// spelling has the letters of a template.
type spelling struct {
	letters []glyph
	// signature has a bit for each pair of adjacent letters, as a Bloom filter has.
	signature [4]uint64
}

// spell returns the spelling of t, which has no letters if t is too long.
func (t *Template) spell() *spelling {
	if t.spelling != nil {
		return t.spelling
	}
	t.spelling = &spelling{}

	var letters []glyph
	for i := range t.words {
		if i > 0 && len(t.between(i-1, i)) > 0 {
			letters = append(letters, glyph{})
		}
		for rest := t.word(i); rest != ""; {
			text := firstLetter(rest)
			letters = append(letters, glyph{
				text:    text,
				at:      position{i, len(t.word(i)) - len(rest)},
				width:   widthOf(text),
				outcome: isOutcome(text),
			})
			if len(letters) > maxLetters {
				return t.spelling
			}
			rest = rest[len(text):]
		}
	}

	for i := 1; i < len(letters); i++ {
		bit := hashOf(letters[i-1].text+letters[i].text) >> 56
		t.spelling.signature[bit/64] |= 1 << (bit % 64)
	}
	t.spelling.letters = letters
	return t.spelling
}

// firstLetter returns the text of the first letter of a word.
func firstLetter(text string) string {
	if !isPhrase(text) {
		return text
	}
	_, end := utf8.DecodeRuneInString(text)
	end = max(end, len(leadingOutcome(text)))
	for i, r := range text[end:] {
		if !unicode.IsMark(r) {
			return text[:end+i]
		}
	}
	return text
}

// resembles reports whether two spellings share enough pairs of letters to be worth a comparison.
func (s *spelling) resembles(other *spelling) bool {
	shared, differing := 0, 0
	for i := range s.signature {
		shared += bits.OnesCount64(s.signature[i] & other.signature[i])
		differing += bits.OnesCount64(s.signature[i] ^ other.signature[i])
	}
	return shared > 0 && differing <= 6*shared
}

// variation says where the letters of a new template differ from those of a sibling.
type variation struct {
	sibling *Template
	// bounds has the beginning and the end of each place in the new template, and width is the width of these places.
	bounds []position
	width  int
	// edges has the sibling's letter at each bound.
	edges []string
	// needed is the number of different letters that each bound must have, the new template's included.
	needed int
}

// vary returns how the letters of two templates differ, or false if the templates must stay apart.
func vary(t, sibling *Template) (variation, bool) {
	v := variation{sibling: sibling, needed: neededNames}
	own, other := t.spell().letters, sibling.spell().letters
	common, differing := 0, 0
	for len(own) > 0 || len(other) > 0 {
		if len(own) > 0 && len(other) > 0 && own[0].text == other[0].text {
			common += own[0].width
			own, other = own[1:], other[1:]
			continue
		}

		n, m := resumeLetters(own, other)
		name, otherName := withoutOuterGaps(own[:n]), withoutOuterGaps(other[:m])
		if len(name) == 0 || len(otherName) == 0 {
			return v, false // Another outcome or additional text makes another message.
		}
		last := name[len(name)-1]
		v.bounds = append(v.bounds, name[0].at, position{last.at.word, last.at.offset + len(last.text)})
		v.edges = append(v.edges, other[0].text, other[m-1].text)
		v.width += totalWidth(name)
		differing += max(totalWidth(name), totalWidth(otherName))
		own, other = own[n:], other[m:]
	}

	if differing > common {
		v.needed *= 2
	}
	return v, len(v.bounds) > 0 && common >= anchorWidth
}

// resumeLetters returns the fewest letters to skip after which two spellings agree again or both end. It returns zeros
// if names cannot explain the difference.
func resumeLetters(a, b []glyph) (n, m int) {
	mostA, mostB := longestName(a), longestName(b)
	for sum := 1; sum <= mostA+mostB; sum++ {
		for n := max(0, sum-mostB); n <= min(sum, mostA); n++ {
			if beginAlike(a[n:], b[sum-n:]) {
				return n, sum - n
			}
		}
	}
	return 0, 0
}

// longestName returns how many of the first letters one wildcard may replace.
func longestName(letters []glyph) int {
	width := 0
	for i, one := range letters {
		width += one.width
		if one.outcome || width > maxRun*wordWidth {
			return i
		}
	}
	return len(letters)
}

// beginAlike reports whether two spellings are equal, or begin with the same anchor.
func beginAlike(a, b []glyph) bool {
	width := 0
	for i := range min(len(a), len(b)) {
		if a[i].text != b[i].text {
			return false
		}
		width += a[i].width
		if width >= anchorWidth || a[i].outcome {
			return true
		}
	}
	return len(a) == len(b)
}

func withoutOuterGaps(letters []glyph) []glyph {
	if len(letters) > 0 && letters[0].text == "" {
		letters = letters[1:]
	}
	if n := len(letters); n > 0 && letters[n-1].text == "" {
		letters = letters[:n-1]
	}
	return letters
}

func totalWidth(letters []glyph) (width int) {
	for _, one := range letters {
		width += one.width
	}
	return width
}

// namesakes returns the templates that differ from the new template t only in names within or among its phrases, and
// the bounds of these names in t.
//
// A name begins where many different letters follow the same text, and ends where many precede the same text (successor
// variety: Harris, "From Phoneme to Morpheme", Language 1955). Many names beside a few different verbs do not make the
// verbs a part of the name, because the letters at that bound are few.
func (m *Miner) namesakes(t *Template) (list []*Template, bounds []position) {
	if !t.phrases {
		return nil, nil
	}
	var found []variation
	compared := 0
	for _, other := range slices.Backward(m.templates) {
		if !other.phrases || !sitesAgree(t.site, other.site) || !t.spell().resembles(other.spell()) {
			continue
		}
		if v, ok := vary(t, other); ok {
			found = append(found, v)
		}
		compared++
		if compared == maxNamesakes {
			break
		}
	}

	slices.SortStableFunc(found, func(a, b variation) int { return cmp.Compare(a.width, b.width) })
	for len(found) > 0 {
		var group []variation
		bounds = found[0].bounds
		found = slices.DeleteFunc(found, func(v variation) bool {
			same := slices.Equal(v.bounds, bounds)
			if same {
				group = append(group, v)
			}
			return same
		})
		if isVariable(group) {
			for _, v := range group {
				list = append(list, v.sibling)
			}
			return list, bounds
		}
	}
	return nil, nil
}

// isVariable reports whether variations with the same bounds have enough different letters at each bound.
func isVariable(group []variation) bool {
	needed := slices.MaxFunc(group, func(a, b variation) int { return cmp.Compare(a.needed, b.needed) }).needed
	if len(group)+1 < needed {
		return false
	}
	for i := range group[0].bounds {
		seen := map[string]bool{}
		for _, v := range group {
			seen[v.edges[i]] = true
		}
		if len(seen)+1 < needed {
			return false
		}
	}
	return true
}

// dropNames replaces the text between each two bounds by a wildcard, and reports whether that was possible.
func (t *Template) dropNames(bounds []position) bool {
	parts := t.split(bounds)
	if parts == nil {
		return false
	}

	var dropped uint64
	var at position
	for i := range parts.words {
		// An odd number of bounds up to a part puts the part inside a name.
		passed, exact := slices.BinarySearchFunc(bounds, at, func(a, b position) int {
			return cmp.Or(cmp.Compare(a.word, b.word), cmp.Compare(a.offset, b.offset))
		})
		if exact {
			passed++
		}
		dropped |= uint64(passed%2) << i

		at.offset += len(parts.word(i))
		if at.offset == len(t.word(at.word)) {
			at = position{word: at.word + 1}
		}
	}

	t.setTokens(parts.tokens)
	t.skips = parts.skips
	t.drop(dropped)
	return true
}
