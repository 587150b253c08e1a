package digest

import (
	"errors"
	"math"
	"slices"

	"logstore/pkg/format/chunk"
)

// Copy has the slices of each chunk in which one holder has a stream. The chunks may overlap in time.
type Copy []Slices

// Without returns, for each chunk of c, the slices that may have entries which another copy lacks.
//
// It cuts time wherever no slice of either copy reaches across, and compares the sums between these cuts.
func (c Copy) Without(other Copy) Copy {
	var room [8]Slices
	left := append(append(Copy(room[:0]), c...), other...)
	ours, theirs := left[:len(c)], left[len(c):]
	differing := make(Copy, len(c))
	for ours.hasSlices() {
		cut := left.nextCut()
		equal := ours.sumThrough(cut) == theirs.sumThrough(cut)
		for i, s := range left {
			n := s.countThrough(cut)
			if i < len(c) && !equal {
				differing[i] = append(differing[i], s[:n]...)
			}
			left[i] = s[n:]
		}
	}
	return differing
}

func (c Copy) hasSlices() bool {
	return slices.ContainsFunc(c, func(s Slices) bool { return len(s) > 0 })
}

// nextCut returns the first time at which a slice ends and no other one goes on.
func (c Copy) nextCut() int64 {
	cut := int64(math.MaxInt64)
	for _, s := range c {
		if len(s) > 0 {
			cut = min(cut, s[0].Last)
		}
	}
	for moved := true; moved; {
		moved = false
		for _, s := range c {
			if n := s.countThrough(cut); n > 0 && s[n-1].Last > cut {
				cut, moved = s[n-1].Last, true
			}
		}
	}
	return cut
}

func (c Copy) sumThrough(cut int64) (total uint64) {
	for _, s := range c {
		sum, _ := s[:s.countThrough(cut)].Total()
		total += sum
	}
	return total
}

// countThrough returns the number of slices that begin at a time or before. Mostly that is one.
func (s Slices) countThrough(ts int64) (n int) {
	for n < len(s) && s[n].First <= ts {
		n++
	}
	return n
}

// maxGaps bounds the blocks of a result of Subtract.
const maxGaps = 4

// Subtract returns the entries of some blocks that the known blocks lack.
//
// Entries with one timestamp stay together, so that they keep their order: if one of them is unknown, the result has
// all. Each gap among the known entries gets its own block, which then needs no merge with them.
func Subtract(blocks, known []chunk.Block) ([]chunk.Block, error) {
	unknown, err := unknownTimes(blocks, known)
	if err != nil || len(unknown) == 0 {
		return nil, err
	}
	builder := chunk.NewBuilder(chunk.Version4)
	it := chunk.Iterate(&chunk.Chunk{Blocks: blocks})
	defer it.Close()

	more := it.Next()
	for _, at := range unknown {
		if at.beginsGap && builder.Blocks()+1 < maxGaps {
			builder.Cut()
		}
		for ; more && it.Timestamp() <= at.ts; more = it.Next() {
			if it.Timestamp() < at.ts {
				continue
			}
			if err := builder.Append(at.ts, it.Line(), it.Metadata()); err != nil {
				return nil, err
			}
		}
	}
	return builder.Chunk().Blocks, it.Err()
}

// unknownTime is a timestamp with an unknown entry. It begins a gap if a known entry has followed the previous one.
type unknownTime struct {
	ts        int64
	beginsGap bool
}

func unknownTimes(blocks, known []chunk.Block) (times []unknownTime, _ error) {
	it, other := chunk.Iterate(&chunk.Chunk{Blocks: blocks}), chunk.Iterate(&chunk.Chunk{Blocks: known})
	defer other.Close()
	var entry []byte
	ties := map[string]bool{}

	more, moreKnown, beginsGap := it.Next(), other.Next(), false
	for more {
		ts := it.Timestamp()
		clear(ties)
		for ; moreKnown && other.Timestamp() <= ts; moreKnown = other.Next() {
			if other.Timestamp() == ts {
				entry, _ = appendEntry(entry[:0], other)
				ties[string(entry)] = true
			}
			beginsGap = true
		}
		allKnown := true
		for ; more && it.Timestamp() == ts; more = it.Next() {
			entry, _ = appendEntry(entry[:0], it)
			allKnown = allKnown && ties[string(entry)]
		}
		if !allKnown {
			times, beginsGap = append(times, unknownTime{ts: ts, beginsGap: beginsGap}), false
		}
	}
	return times, errors.Join(it.Err(), other.Err())
}
