package skipindex

// kind is a class of keys (tokenizer.go). Each kind has its own number of probes in a filter, so the keys that matter
// most get the most bits (a weighted Bloom filter). The numbers are on disk: never renumber.
type kind uint8

const (
	kindWord kind = iota
	kindGram
	kindShortNumber
	kindPair
	kindTail
	kindSample
	kindIDAnchor
	kindNumber
	// The anchors of numbers have three kinds, by the length of the number (anchorClasses).
	kindAnchor10
	kindAnchor13
	kindAnchorLong
	kindAddress
	kinds
)

// profile says how a filter is to be read. It has four bits for the probes of each kind, the lengths of the longest ID
// and of the longest number, and three flags.
type profile uint64

const (
	// omitted are the probes of a kind whose keys the filter lacks, and absent those of a kind without any key.
	omitted   = 0
	absent    = 15
	maxProbes = absent - 1

	shiftLongestID     = 48
	shiftLongestNumber = 55
	// maxLength stands for this length and all greater ones.
	maxLength = 1<<7 - 1
	// maxNumber is the same for the length of a number, which has two bits less.
	maxNumber = 1<<5 - 1

	// flagRuneGrams is always set. Without it, release 0.15.0 would not use the grams of rune_grams.go.
	flagRuneGrams profile = 1 << 60
	// flagVerbatim is set if all lines are verbatim (verbatim.go).
	flagVerbatim profile = 1 << 61
	// flagFolds is set if lines have characters beyond ASCII that case folding maps to ASCII letters.
	flagFolds profile = 1 << 62
)

func (p profile) probes(k kind) byte { return byte(p>>(4*k)) & 15 }

// withProbes sets the probes of a kind, which must not be set yet.
func (p profile) withProbes(k kind, probes int) profile { return p | profile(probes)<<(4*k) }

func (p profile) longestID() int { return int(p>>shiftLongestID) & maxLength }

func (p profile) longestNumber() int {
	if n := int(p>>shiftLongestNumber) & maxNumber; n < maxNumber {
		return n
	}
	return maxLength
}

// newProfile returns a profile in which all kinds are omitted.
func newProfile(longestID, longestNumber int, folds bool) profile {
	p := profile(min(longestID, maxLength))<<shiftLongestID | profile(min(longestNumber, maxNumber))<<shiftLongestNumber
	if folds {
		p |= flagFolds
	}
	return p | flagRuneGrams
}

// exceeds reports whether a length from a profile may be greater than n.
func exceeds(longest, n int) bool { return longest > n || longest == maxLength }
