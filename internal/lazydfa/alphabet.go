package lazydfa

import (
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// The classes that have no runes.
const (
	// multibyte is the class of the bytes whose rune must be decoded. It has no transitions, so that the inner loop
	// needs no test for such bytes.
	multibyte = iota
	// foreignByte is the class of the other bytes beyond ASCII: those that continue a rune, and those that begin only
	// runes of the class alphabet.foreign. It has a transition where the number of such runes does not matter.
	foreignByte
	endOfText
	firstRuneClass
)

const (
	// twoByteRunes is the first rune that UTF-8 encodes in three bytes.
	twoByteRunes = 0x800
	// maxClasses bounds the width of the table.
	maxClasses = 1 << 10
	// maxRefinement bounds the steps of newAlphabet to some milliseconds.
	maxRefinement = 1 << 21
)

// alphabet divides the runes into classes. No instruction of a program tells two runes of a class apart.
type alphabet struct {
	ofByte [256]uint8
	// starts are the first runes of intervals, in ascending order, and ofInterval has their classes.
	starts     []rune
	ofInterval []uint16
	// foreign is the class of invalid bytes. In most programs nearly all runes beyond ASCII have it, too.
	foreign uint32
	// ofShortRune spares most scripts the search among the intervals. It is nil if all runes beyond ASCII are foreign.
	ofShortRune *[twoByteRunes]uint16
	// examples has a rune of each class.
	examples []rune
}

// assertedSets are the runes that assertions such as \b and $ look for, as pairs of bounds.
var assertedSets = [][]rune{{'0', '9', 'A', 'Z', '_', '_', 'a', 'z'}, {'\n', '\n'}}

// newAlphabet returns nil if the program has too many different sets of runes.
func newAlphabet(prog *syntax.Prog) *alphabet {
	sets, ok := runeSets(prog)
	if !ok {
		return nil
	}
	a := &alphabet{starts: []rune{0}}
	for _, set := range sets {
		for i := 0; i < len(set); i += 2 {
			a.starts = append(a.starts, set[i], set[i+1]+1)
		}
	}
	slices.Sort(a.starts)
	a.starts = slices.Clone(slices.Compact(a.starts))

	groups, ok := a.refine(sets)
	if !ok {
		return nil
	}
	// Classes are numbered in the order of their first runes, so those of ASCII fit into a byte.
	a.examples = []rune{multibyte: -1, foreignByte: -1, endOfText: -1}
	classes := map[int]uint16{}
	for i, group := range groups {
		if _, known := classes[group]; !known {
			classes[group] = uint16(len(a.examples))
			a.examples = append(a.examples, a.starts[i])
		}
		if len(a.examples) > maxClasses {
			return nil
		}
		a.ofInterval = append(a.ofInterval, classes[group])
	}

	a.fillTables()
	return a
}

// fillTables sets the fields that follow from the intervals.
func (a *alphabet) fillTables() {
	for r := range rune(utf8.RuneSelf) {
		a.ofByte[r] = uint8(a.search(r))
	}
	for b := utf8.RuneSelf; b < len(a.ofByte); b++ {
		a.ofByte[b] = foreignByte
	}
	a.foreign = uint32(a.search(utf8.RuneError))

	allForeign := true
	for i := a.interval(utf8.RuneSelf); i <= a.interval(unicode.MaxRune); i++ {
		if uint32(a.ofInterval[i]) == a.foreign {
			continue
		}
		allForeign = false
		last := unicode.MaxRune
		if i+1 < len(a.starts) {
			last = a.starts[i+1] - 1
		}
		for b := firstByte(max(a.starts[i], utf8.RuneSelf)); b <= firstByte(last); b++ {
			a.ofByte[b] = multibyte
		}
	}
	if !allForeign {
		a.ofShortRune = new([twoByteRunes]uint16)
		for r := range a.ofShortRune {
			a.ofShortRune[r] = a.search(rune(r))
		}
	}
}

// firstByte returns the first byte of a rune in UTF-8. Surrogates have no encoding, but are given their place in the
// order.
func firstByte(r rune) byte {
	if utf16.IsSurrogate(r) {
		r = 0xd7ff
	}
	return string(r)[0]
}

// runeSets returns the different sets of runes that a program tests, each as pairs of bounds.
func runeSets(prog *syntax.Prog) (sets [][]rune, ok bool) {
	seenRunes := map[[2]rune]bool{}
	seenSets := map[*rune]bool{} // The copies that x{n} makes of an instruction share their slice.
	asserts, size := false, 0
	for i := range prog.Inst {
		inst := &prog.Inst[i]
		asserts = asserts || inst.Op == syntax.InstEmptyWidth
		switch {
		case len(inst.Rune) == 1:
			r, fold := inst.Rune[0], syntax.Flags(inst.Arg)&syntax.FoldCase
			if key := [2]rune{r, rune(fold)}; !seenRunes[key] {
				seenRunes[key] = true
				sets = append(sets, variants(r, fold != 0))
			}
		case len(inst.Rune) > 1 && !seenSets[&inst.Rune[0]]:
			seenSets[&inst.Rune[0]] = true
			sets = append(sets, inst.Rune)
			size += len(inst.Rune)
		}
	}
	if asserts {
		sets = append(sets, assertedSets...)
	}
	return sets, size <= maxRefinement/16 // The bounds are sorted, too.
}

// variants returns the set of a rune, with fold in all its cases.
func variants(r rune, fold bool) []rune {
	set := []rune{r, r}
	for other := unicode.SimpleFold(r); fold && other != r; other = unicode.SimpleFold(other) {
		set = append(set, other, other)
	}
	return set
}

// refine returns a number for each interval. Two intervals have the same number if they are in the same sets.
func (a *alphabet) refine(sets [][]rune) (groups []int, ok bool) {
	groups = make([]int, len(a.starts))
	moved := map[int]int{}
	last, steps := 0, 0
	for _, set := range sets {
		clear(moved)
		for i := 0; i < len(set); i += 2 {
			for k := a.interval(set[i]); k < len(a.starts) && a.starts[k] <= set[i+1]; k++ {
				if moved[groups[k]] == 0 {
					last++
					moved[groups[k]] = last
				}
				groups[k] = moved[groups[k]]
				steps++
			}
		}
		if steps > maxRefinement {
			return nil, false
		}
	}
	return groups, true
}

// interval returns the number of the interval of a rune.
func (a *alphabet) interval(r rune) int {
	i, found := slices.BinarySearch(a.starts, r)
	if !found {
		i--
	}
	return i
}

func (a *alphabet) search(r rune) uint16 { return a.ofInterval[a.interval(r)] }

// ofRune returns the class of a rune beyond ASCII.
func (a *alphabet) ofRune(r rune) uint32 {
	switch {
	case a.ofShortRune == nil:
		return a.foreign
	case r < twoByteRunes:
		return uint32(a.ofShortRune[r])
	}
	return uint32(a.search(r))
}

// bytes returns about how much memory the alphabet takes.
func (a *alphabet) bytes() int {
	size := len(a.ofByte) + 6*len(a.starts) + 4*len(a.examples)
	if a.ofShortRune != nil {
		size += 2 * twoByteRunes
	}
	return size
}
