package fanout

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
)

// A member that stops stores its chunks, and its peers go on with theirs. Such a cover repeats entries of a longer
// chunk, which is open on this member or has been stored since. The first query that reads the cover finds the
// difference, and later queries read that in its place. A difference only replaces a chunk that the index lists, and
// only if neither chunk hides an entry. So it cannot outlive a deletion.

const (
	// leastOverlap is the part of a cover's time range, one in so many, that an open chunk must span.
	leastOverlap = 4
	// maxCoverDifference is about a block. Of a cover that differs by more, most blocks need no merge.
	maxCoverDifference = 256 << 10
)

// tooDifferent is cached for a cover that is read as it is.
var tooDifferent = &difference{}

// placedChunk is a stored chunk, with its bounds and its place among the chunks of its stream.
type placedChunk struct {
	chunk logql.LazyChunk
	first int64
	last  int64
	place int
}

// reduceCovers implements logql.Stream.Reduce.
func (c *comparison) reduceCovers(chunks []logql.LazyChunk) []logql.LazyChunk {
	if coversSwitch.Off() {
		return chunks
	}
	var open logql.ReplicaChunk
	newest := int64(math.MinInt64)
	for _, lazy := range chunks {
		_, last := lazy.Bounds()
		newest = max(newest, last)
		if own := lazy.Replica(); own != nil && own.Digest().Covered {
			open = own
		}
	}
	stored := make([]placedChunk, 0, 8)
	for place, lazy := range chunks {
		first, last := lazy.Bounds()
		// The compactor merges the chunks of earlier days.
		if _, hidesNothing := lazy.Identity().Ref(); hidesNothing && newest-last < int64(day) {
			stored = append(stored, placedChunk{chunk: lazy, first: first, last: last, place: place})
		}
	}
	slices.SortFunc(stored, func(a, b placedChunk) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.last, a.last))
	})

	longer := placedChunk{first: math.MaxInt64, last: math.MinInt64}
	for _, s := range stored {
		switch {
		case open != nil && s.overlapWith(open) > (s.last-s.first)/leastOverlap:
			own := ownCopyOf([]logql.LazyChunk{open}, open.Digest().Group, s.first, s.last)
			chunks[s.place] = c.reduceCover(s.chunk, own, own.sum(s.first, s.last))
		case longer.first < s.first && s.last < longer.last:
			chunks[s.place] = c.reduceCover(s.chunk, storedCopy{longer.chunk}, hashOfRef(longer.chunk))
		}
		if s.last > longer.last {
			longer = s
		}
	}
	return slices.DeleteFunc(chunks, func(lazy logql.LazyChunk) bool { return lazy == nil })
}

func (s placedChunk) overlapWith(other logql.LazyChunk) int64 {
	first, last := other.Bounds()
	return min(s.last, last) - max(s.first, first)
}

func hashOfRef(stored logql.LazyChunk) uint64 {
	ref, _ := stored.Identity().Ref()
	b := make([]byte, 0, 32)
	for _, field := range [...]uint64{ref.Fingerprint, uint64(ref.From), uint64(ref.Through), uint64(ref.Checksum)} {
		b = binary.LittleEndian.AppendUint64(b, field)
	}
	return xxhash.Sum64(b)
}

// reduceCover returns what a query reads of a cover. That may be nil. sum identifies the entries of the longer chunk.
func (c *comparison) reduceCover(cover logql.LazyChunk, longer longerCopy, sum uint64) logql.LazyChunk {
	key := differenceKey{tenant: c.tenant, minuend: hashOfRef(cover), subtrahend: sum}
	switch found := c.differences.get(key); found {
	case nil:
		return &uncomparedCover{stored: cover, longer: longer, key: key, differences: c.differences}
	case tooDifferent:
		return cover
	default:
		reducedCovers.Taken(1)
		return found.inPlaceOf(cover)
	}
}

// longerCopy is the chunk whose entries a cover repeats.
type longerCopy interface {
	// lacks returns the difference of a cover. It returns nil after an error, which the query meets itself.
	lacks(ctx context.Context, cover *chunk.Chunk) *difference
	// maxCover returns the uncompressed size of the largest cover that is worth a comparison.
	maxCover() int
}

func (*ownCopy) maxCover() int { return math.MaxInt }

func (o *ownCopy) lacks(ctx context.Context, cover *chunk.Chunk) *difference {
	all, err := digest.Of(cover)
	if err != nil {
		return nil
	}
	wanted := digest.Copy{all}.Without(o.slices)[0]
	if _, bytes := wanted.Total(); bytes > maxCoverDifference {
		return tooDifferent
	}
	entries, err := digest.Extract(cover, wanted)
	if err != nil {
		return nil
	}
	known, exact, err := o.read(ctx, wanted)
	if err != nil || !exact {
		return nil
	}
	found, _ := newDifference(entries, known)
	return found
}

// storedCopy is a longer chunk in the bucket. Its flush has left out the entries of all covers but the small ones.
type storedCopy struct{ chunk logql.LazyChunk }

func (storedCopy) maxCover() int { return maxCoverDifference }

func (s storedCopy) lacks(ctx context.Context, cover *chunk.Chunk) *difference {
	wanted, err := digest.Of(cover)
	if err != nil {
		return nil
	}
	if _, bytes := wanted.Total(); bytes > maxCoverDifference {
		return tooDifferent
	}
	known, err := logql.ReadOverlapping(ctx, s.chunk, wanted, logql.ReadOptions{})
	if err != nil {
		return nil
	}
	found, _ := newDifference(cover, known.Blocks)
	return found
}
