package skipindex

import (
	"cmp"
	"slices"
)

// Probe has the keys that a block's filter contains if the block contains a text or a pair of metadata. Its zero value
// is in every block.
type Probe struct {
	// keys are sorted by selectivity, the most selective first.
	keys []uint64
	// numbers are the keys that a filter may lack; see tokenizer.
	numbers []uint64
	// folded is set for text that is searched case-insensitively.
	folded bool
}

// Blind reports whether the probe excludes no block.
func (n Probe) Blind() bool { return len(n.keys)+len(n.numbers) == 0 }

// Text returns the probe for a substring of a line. With fold, letters match case-insensitively, by Unicode case
// folding.
//
// The first and the last word of the text may continue in the line. Only keys that do not depend on their bounds are
// used.
func Text(text string, fold bool) Probe {
	n := Probe{folded: fold}
	b := []byte(text)
	var found []foundKey
	for from := 0; from < len(b); {
		if class[b[from]]&classWord == 0 {
			from++
			continue
		}
		to := from
		for to < len(b) && class[b[to]]&classWord != 0 {
			to++
		}
		n.word(b[from:to], from > 0, to < len(b), func(common int, key uint64) { found = append(found, foundKey{common, key}) })
		from = to
	}
	slices.SortFunc(found, func(x, y foundKey) int { return cmp.Or(cmp.Compare(x.common, y.common), cmp.Compare(x.key, y.key)) })
	for _, f := range slices.Compact(found) {
		n.keys = append(n.keys, f.key)
	}
	return n
}

// foundKey is a key of a text. The lower common is, the more selective is the key.
type foundKey struct {
	common int
	key    uint64
}

// How common keys are: most ids are in a single line, and long words are rarer than short ones.
const (
	commonID   = 0
	commonWord = 100
	commonGram = 200
)

// word adds the keys of a word of the text. begins and ends are set if it also begins and ends there in the line.
func (n *Probe) word(word []byte, begins, ends bool, add func(common int, key uint64)) {
	eachGram(word, func(gram uint32) { add(commonGram, gramKey(gram)) })
	digits, only := shape(word)
	if n.folded && !only {
		return // the line may have other bytes
	}
	if digits && len(word) >= longWord {
		eachSample(word, func(key uint64) { add(commonID, key) })
	}
	switch {
	case digits && len(word) >= tailWord:
		if ends {
			add(commonID, tailKey(word))
		}
	case !begins || !ends || len(word) < minWord || only && len(word) < minNumber:
	case only:
		n.numbers = append(n.numbers, wordKey(word))
	default:
		add(commonWord-min(len(word), commonWord-1), wordKey(word))
	}
}

// Pair returns the probe for a pair of metadata.
func Pair(name, value string) Probe { return Probe{keys: []uint64{pairKey(name, value)}} }

// Predicate is a condition on a block: it must contain at least one of the probes. A query's predicates are combined by
// AND.
type Predicate []Probe

// Blind reports whether the predicate excludes no block.
func (d Predicate) Blind() bool { return slices.ContainsFunc(d, Probe.Blind) }
