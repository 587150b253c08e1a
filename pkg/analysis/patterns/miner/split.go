package miner

import (
	"slices"
	"strings"
)

// position is a place within the words of a shape: the index of a word, and an offset in its text.
type position struct {
	word   int
	offset int
}

// split returns a copy of t whose phrases are split at positions, which are in ascending order. It returns nil if the
// copy would have too many words. t may be a line, which has no skips.
func (t *Template) split(at []position) *Template {
	out := &Template{longNames: t.longNames}
	index := 0
	for _, one := range t.tokens {
		if one.kind != word {
			out.tokens = append(out.tokens, one)
			continue
		}
		out.skips = append(out.skips, t.skipsAt(index))
		from := 0
		for ; len(at) > 0 && at[0].word == index; at = at[1:] {
			if to := at[0].offset; from < to && to < len(one.text) {
				out.tokens = append(out.tokens, token{one.text[from:to], word})
				out.skips = append(out.skips, 0)
				from = to
			}
		}
		out.tokens = append(out.tokens, token{one.text[from:], word})
		index++
	}
	if len(out.skips) > maxSplitWords {
		return nil
	}

	out.skips = append(out.skips, t.skipsAt(index))
	out.index()
	return out
}

func (t *Template) skipsAt(gap int) uint8 {
	if t.skips == nil {
		return 0
	}
	return t.skips[gap]
}

// fit returns a line or another template with its phrases split around the words of t, so that the two can be aligned.
// It returns other itself if that is not needed or not possible.
func (t *Template) fit(other *Template) *Template {
	if t.open == 0 || !t.phrases || !other.phrases {
		return other
	}

	var buffer [2 * maxSplitWords]position
	ends := buffer[:0]
	var next position
	for i := range t.words {
		at, ok := t.search(i, &other.shape, next)
		if !ok {
			return other
		}
		next = position{at.word, at.offset + len(t.word(i))}
		ends = append(ends, at, next)
	}

	isInside := func(at position) bool { return at.offset > 0 && at.offset < len(other.word(at.word)) }
	if !slices.ContainsFunc(ends, isInside) {
		return other
	}
	if out := other.split(ends); out != nil {
		return out
	}
	return other
}

// search returns the first position of the word i of t in s, from a position on. The word may be a part of a phrase if
// a wildcard beside it can stand for the rest of that phrase.
func (t *Template) search(i int, s *shape, from position) (position, bool) {
	wanted := t.word(i)
	partial := isPhrase(wanted)
	openBefore, openBehind := partial && t.skips[i] > 0, partial && t.skips[i+1] > 0
	if from.offset > 0 {
		from.offset++ // The wildcard between two parts of a phrase stands for at least one byte.
	}

	for at := from; at.word < len(s.words); at = (position{word: at.word + 1}) {
		text := s.word(at.word)
		text = text[min(at.offset, len(text)):]
		skipped := -1
		switch {
		case openBehind:
			skipped = strings.Index(text, wanted)
		case strings.HasSuffix(text, wanted):
			skipped = len(text) - len(wanted)
		}
		if skipped == 0 || skipped > 0 && openBefore {
			return position{at.word, at.offset + skipped}, true
		}
	}
	return position{}, false
}
