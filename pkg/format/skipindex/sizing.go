package skipindex

import "math"

// A filter is sized by the distinct keys of its block. A key with p probes takes p/ln 2 bits, so half of the filter's
// bits are set, and an absent key is taken for present with a probability of 2^-p.

// allowance is the room that a kind of keys may take in the filter of a block.
type allowance struct {
	// weight multiplies Options.BitsPerKey. A search for a word tests several keys, but a search for an ID often
	// has only one.
	weight float64
	// share, unless it is 0, bounds the bytes of the kind relative to the bytes of the lines. Kinds that serve rare
	// searches have one. If fewer than least probes fit, the kind is omitted.
	share float64
	least int
	// inChunk are the probes in the filter of the chunk; 0 omits the kind there.
	inChunk int
	// rare is set if a key of the kind is mostly in few lines.
	rare bool
}

var allowances = [kinds]allowance{
	kindWord:        {weight: 1},
	kindGram:        {weight: 1.5},
	kindShortNumber: {weight: 1, share: 0.001, least: 3},
	kindPair:        {weight: 2, rare: true},
	kindTail:        {weight: 2.25, rare: true},
	kindSample:      {weight: 2.25, inChunk: 1, rare: true},
	kindIDAnchor:    {weight: 2.5, share: 0.001, least: 6},
	kindNumber:      {weight: 2, inChunk: 3, rare: true},
	kindAnchor10:    {weight: 2.5, inChunk: 2},
	kindAnchor13:    {weight: 2.5, inChunk: 2},
	kindAnchorLong:  {weight: 2.5, inChunk: 2},
	kindAddress:     {weight: 2, inChunk: 3, rare: true},
}

const (
	bytesPerProbe = 1 / math.Ln2 / 8
	// leastShare is the number of bytes that a kind with a share may take in any block.
	leastShare = 32
	// A kind with less than 1/rareKind of a block's keys gets rareBonus further probes, which cost next to nothing.
	rareKind, rareBonus = 16, 3
	// zoneSlack is added to the bytes of each zone, because few keys spread unevenly over the zones.
	zoneSlack = 2
)

// probesFor returns the probes for count keys of a kind in a block with lineBytes, if the filter has room for them.
func (a allowance) probesFor(count int, bitsPerKey float64, lineBytes int64) int {
	probes := max(1, min(maxProbes, int(math.Round(a.weight*bitsPerKey*math.Ln2))))
	if a.share == 0 || count == 0 {
		return probes
	}
	fit := int(max(leastShare, a.share*float64(lineBytes)) / bytesPerProbe / float64(count))
	if fit < min(a.least, probes) {
		return omitted
	}
	return min(fit, probes)
}

// filterPlan has the number of keys and the probes of each kind.
type filterPlan struct{ counts, probes [kinds]int }

// bytes returns the size in which half of the bits are set.
func (p *filterPlan) bytes() int {
	total := 0
	for k := range kinds {
		total += p.counts[k] * p.probes[k]
	}
	return int(math.Ceil(float64(total) * bytesPerProbe))
}

// choose sets the probes of a block's filter.
func (p *filterPlan) choose(bitsPerKey float64, lineBytes int64) {
	total := 0
	for k := range kinds {
		if p.probes[k] = allowances[k].probesFor(p.counts[k], bitsPerKey, lineBytes); p.probes[k] != omitted {
			total += p.counts[k]
		}
	}
	for k := range kinds {
		if p.probes[k] != omitted && p.counts[k]*rareKind < total {
			p.probes[k] = min(maxProbes, p.probes[k]+rareBonus)
		}
	}
}

// shrink takes probes away until the filter has at most room bytes. Each probe that a kind loses doubles its false
// positives, so the next one is taken where it saves the most bytes for that price. The grams keep one probe as long as
// possible: a word has many, so that even one rules out most blocks.
func (p *filterPlan) shrink(room int) {
	var lost [kinds]int
	for p.bytes() > max(room, 0) {
		best, most := kind(0), 0.0
		for k := range kinds {
			gain := math.Ldexp(float64(p.counts[k]), -lost[k])
			if k == kindGram && p.probes[k] == 1 {
				gain = math.Ldexp(gain, -maxProbes)
			}
			if p.probes[k] != omitted && gain > most {
				best, most = k, gain
			}
		}
		p.probes[best]--
		lost[best]++
	}
}

// profile adds the probes to a profile with lengths and flags.
func (p *filterPlan) profile(base profile) profile {
	for k := range kinds {
		if p.counts[k] == 0 {
			base = base.withProbes(k, absent)
		} else {
			base = base.withProbes(k, p.probes[k])
		}
	}
	return base
}

// emptyFilter returns a filter without keys, and its bits. They are nil if room is too small. The filter has at most
// room bytes for the keys of the plan, and extra bytes for others. base has the lengths and flags of the profile.
func (p *filterPlan) emptyFilter(base profile, room, extra int) (filter, []byte) {
	most := min(room, math.MaxInt32) / Zones
	if most <= 0 {
		return filter{}, nil
	}
	p.shrink(most * Zones)
	zone := min(most, (p.bytes()+Zones-1)/Zones+zoneSlack) + (extra+Zones-1)/Zones
	f := filter{profile: p.profile(base), size: uint32(zone), strips: new(strips)}
	table := make([]byte, Zones*zone)
	for z := range f.strips {
		f.strips[z] = table[z*zone : (z+1)*zone : (z+1)*zone]
	}
	return f, table
}
