package skipindex

import (
	"cmp"
	"slices"
)

// Probe has the keys that a block's filter contains if the block contains a text or a pair of metadata. Its zero value
// is in every block.
type Probe struct {
	// terms are all required. They are sorted by selectivity, the most selective first.
	terms []term
	// fragments are all required, too. The longest is the first.
	fragments []fragment
	// ids are hashes that are all required in the ID set of a chunk (id_set.go).
	ids []uint32
	// value is the value of a probe of Pair.
	value string
	// folded is set for text that is searched case-insensitively.
	folded bool
	// verbatim is set if the keys are only required in a block of verbatim lines (verbatim.go).
	verbatim bool
	// metadata, unless it is nil, takes the place of all keys.
	metadata *metadataTest
	// onlyIn, unless it is nil, accepts the blocks that may have the probe at all.
	onlyIn func(*Block) bool
	// textTest may be set in the first probe of a predicate. It belongs to the whole predicate.
	textTest *TextTest
}

// term is a key with its kind.
type term struct {
	key  uint64
	kind kind
}

// fragment is an ID or a number of a text that may be a part of a longer one in the line (ids.go).
type fragment struct {
	// own is in the filter unless the line has a longer ID or number.
	own    term
	length int
	// hex is set if the fragment has only hex digits, as a number does.
	hex bool
	// sample is the sample of an ID of exactly longWord bytes, which only longer IDs have in a filter.
	sample []term
	// longSample is the hash that an ID set has for a longer ID, if the fragment has at least longID bytes.
	longSample uint32
	// phases has the hashes of the anchors for each offset that the fragment may have.
	phases [][]uint64
}

// Blind reports whether the probe excludes no block.
func (n Probe) Blind() bool {
	return len(n.terms)+len(n.fragments) == 0 && n.metadata == nil && n.onlyIn == nil
}

// Text returns the probe for a substring of a line. With fold, letters match case-insensitively, by Unicode case
// folding.
//
// The first and the last word of the text may continue in the line. Only keys that do not depend on their bounds are
// required.
func Text(text string, fold bool) Probe {
	b := []byte(text)
	p := probeBuilder{folded: fold}
	for from := 0; from < len(b); {
		if class[b[from]]&classWord == 0 {
			from++
			continue
		}
		to := from
		for to < len(b) && class[b[to]]&classWord != 0 {
			to++
		}
		p.word(b[from:to], from > 0, to < len(b))
		from = to
	}
	// The keys of longer prefixes of an address come later, and are more selective.
	var address []uint64
	eachAddress(b, func(keys []uint64) { address = append(address, keys...) })
	for i, key := range address {
		p.found.add(rankID+min(len(address)-i, rankWord/2), kindAddress, key)
	}
	slices.SortStableFunc(p.fragments, func(x, y fragment) int { return cmp.Compare(y.length, x.length) })
	return Probe{terms: p.found.sorted(), fragments: p.fragments, ids: p.ids, folded: fold}
}

// Ranks of terms. The lower the rank, the more selective is the term: most IDs are in a single line, and long words
// are rarer than short ones.
const (
	rankID          = 0
	rankWord        = 100
	rankGram        = 200
	rankRuneGram    = 250
	rankShortNumber = 300
	rankHexGram     = 400
)

func wordRank(word []byte) int { return rankWord - min(len(word), rankWord/2-1) }

type rankedTerm struct {
	term
	rank int
}

type rankedTerms []rankedTerm

func (r *rankedTerms) add(rank int, k kind, key uint64) {
	*r = append(*r, rankedTerm{term{key: key, kind: k}, rank})
}

// sorted returns the terms by rank, without duplicates.
func (r *rankedTerms) sorted() (out []term) {
	slices.SortFunc(*r, func(x, y rankedTerm) int {
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.key, y.key))
	})
	for _, t := range slices.Compact(*r) {
		out = append(out, t.term)
	}
	return out
}

// probeBuilder collects the terms and fragments of a text.
type probeBuilder struct {
	folded    bool
	found     rankedTerms
	fragments []fragment
	ids       []uint32
}

// word adds a word of the text. begins and ends are set if it also begins and ends there in the line.
func (p *probeBuilder) word(word []byte, begins, ends bool) {
	eachGram(word, func(gram uint32) {
		if !isHexGram(gram) {
			p.found.add(rankGram, kindGram, gramKey(gram))
		}
	})
	eachHexGram(word, func(key uint64) { p.found.add(rankHexGram, kindGram, key) })
	for part := range stableParts(word) {
		eachRuneGramKey(part, func(key uint64) { p.found.add(rankRuneGram, kindGram, key) })
	}
	eachNumber(word, func(from, to int) { p.number(word[from:to], begins || from > 0, ends || to < len(word)) })
	digits, only := shape(word)
	switch {
	case digits && len(word) >= minID:
		// The keys of IDs ignore the case of ASCII letters. Other letters may have other bytes in the line.
		if !only && (!p.folded || !slices.ContainsFunc(word, func(c byte) bool { return c >= 0x80 })) {
			p.id(word, begins, ends)
		}
	case !begins || !ends || len(word) < minWord || only && len(word) < minShortNumber:
	case only:
		p.found.add(rankShortNumber, kindShortNumber, wordKey(word))
	case !p.folded:
		p.found.add(wordRank(word), kindWord, wordKey(word))
	}
}

func (p *probeBuilder) id(id []byte, begins, ends bool) {
	if len(id) > longWord {
		eachSample(id, lowerCase, func(key uint64) { p.found.add(rankID, kindSample, key) })
	}
	if ends {
		p.found.add(rankID, kindTail, tailKey(id))
		p.ids = append(p.ids, idHash(tailKey(id)))
		return
	}
	own := term{key: tailKey(id), kind: kindTail}
	f := fragment{own: own, length: len(id), hex: isHex(id), phases: phasesOf(id, begins)}
	eachLongSample(id, func(hash uint32) { f.longSample = hash })
	if len(id) == longWord {
		eachSample(id, lowerCase, func(key uint64) { f.sample = append(f.sample, term{key: key, kind: kindSample}) })
	}
	p.fragments = append(p.fragments, f)
}

func (p *probeBuilder) number(digits []byte, begins, ends bool) {
	own := term{key: numberKey(digits), kind: kindNumber}
	if begins && ends {
		p.found.add(rankID, own.kind, own.key)
		return
	}
	f := fragment{own: own, length: len(digits), hex: true, phases: phasesOf(digits, begins)}
	p.fragments = append(p.fragments, f)
}

// phasesOf returns the anchors of a text for each offset that it may have in an ID or a number. The last anchors come
// first, since they are the most selective.
func phasesOf(text []byte, begins bool) (phases [][]uint64) {
	for at := range anchorStride {
		if begins && at != firstAnchor {
			continue
		}
		var hashes []uint64
		eachAnchor(text, at, func(hash uint64) { hashes = append(hashes, hash) })
		slices.Reverse(hashes)
		phases = append(phases, hashes)
	}
	return phases
}

// Pair returns the probe for a pair of metadata.
func Pair(name, value string) Probe {
	key := pairKey(name, value)
	p := Probe{terms: []term{{key: key, kind: kindPair}}, value: value}
	eachPairHash([]byte(value), key, func(hash uint32, _ []byte) { p.ids = append(p.ids, hash) })
	return p
}

// Predicate is a condition on a block: it must contain at least one of the probes. A query's predicates are combined by
// AND.
type Predicate []Probe

// Blind reports whether the predicate excludes no block.
func (d Predicate) Blind() bool { return slices.ContainsFunc(d, Probe.Blind) }

// SeeksID reports whether a probe of the predicate looks for an ID, a long number or an address in the lines.
func (d Predicate) SeeksID() bool {
	return slices.ContainsFunc(d, func(n Probe) bool {
		return len(n.fragments) > 0 || n.hasID() && n.terms[0].kind != kindPair
	})
}

// hasID reports whether the most selective term is of a rare kind.
func (n *Probe) hasID() bool { return len(n.terms) > 0 && allowances[n.terms[0].kind].rare }
