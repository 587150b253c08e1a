package remotequery

import (
	"context"
	"encoding/binary"
	"slices"

	"logstore/internal/shortcut"
	"logstore/pkg/logql"
)

// Replicas that agree prove it without reading a line. The caller sends a digest of each stream that it has selected in
// its own memory, and the member leaves out the streams with the same digest. If the caller holds most of another
// stream, it gets only the slices of the member's chunks, and asks for the entries of those that differ (slices.go).

var agreedChunks = shortcut.New("members: chunk left out by its digest")

const (
	// A caller holds most of a stream if it lacks no more than it has, give or take fewBytes, and at most manyBytes.
	// Beyond that, matches or compressed blocks cost less than slices.
	fewBytes  = 1 << 10
	manyBytes = 256 << 10
	// lackingTotal bounds what the caller lacks of all such streams of a selection, because it keeps these entries in
	// memory. After a restart it may lack much of each.
	lackingTotal = 8 << 20
)

func digestOf(c logql.LazyChunk) logql.Digest {
	if replica, ok := c.(logql.ReplicaChunk); ok {
		return replica.Digest()
	}
	return logql.Digest{}
}

// appendGroups appends one digest for each group among the chunks of a stream to an empty list.
func appendGroups(groups []logql.Digest, chunks []logql.LazyChunk) []logql.Digest {
	for _, c := range chunks {
		d := digestOf(c)
		if total := findGroup(groups, d.Group); total != nil {
			total.Sum += d.Sum
			total.Bytes += d.Bytes
		} else if d.Group != 0 {
			groups = append(groups, d)
		}
	}
	return groups
}

func findGroup(groups []logql.Digest, group uint64) *logql.Digest {
	for i := range groups {
		if groups[i].Group == group {
			return &groups[i]
		}
	}
	return nil
}

// Digests are the encoded digests of some streams of one tenant.
type Digests []byte

// digestBytes is the size of an encoded digest.
const digestBytes = 8 + 8 + 4

// DigestsOf returns the digests of some streams.
func DigestsOf(streams []logql.Stream) Digests {
	b := make(Digests, 0, digestBytes*len(streams))
	var groups []logql.Digest
	for i := range streams {
		groups = appendGroups(groups[:0], streams[i].Chunks)
		for _, d := range groups {
			b = binary.LittleEndian.AppendUint64(b, d.Group)
			b = binary.LittleEndian.AppendUint64(b, d.Sum)
			b = binary.LittleEndian.AppendUint32(b, uint32(min(d.Bytes, 1<<31-1)))
		}
	}
	return b
}

// digestSet has the digests that a caller has sent, by their groups.
type digestSet map[uint64]heldDigest

type heldDigest struct {
	sum   uint64
	bytes int
}

func (d *decoder) digests() digestSet {
	encoded := d.Section()
	if len(encoded)%digestBytes != 0 {
		d.Fail("a digest is cut off")
		return nil
	}
	set := make(digestSet, len(encoded)/digestBytes)
	for b := range slices.Chunk(encoded, digestBytes) {
		held := heldDigest{sum: binary.LittleEndian.Uint64(b[8:]), bytes: int(binary.LittleEndian.Uint32(b[16:]))}
		set[binary.LittleEndian.Uint64(b)] = held
	}
	delete(set, 0)
	return set
}

// mostlyHeld keeps the groups that the caller holds for the most part, and takes what it lacks of them from some room.
func (s digestSet) mostlyHeld(groups []logql.Digest, room *int) []logql.Digest {
	kept := groups[:0]
	for _, group := range groups {
		held, ok := s[group.Group]
		lacking := max(0, group.Bytes-held.bytes)
		if ok && lacking <= min(held.bytes+fewBytes, manyBytes, *room) {
			kept = append(kept, group)
			*room -= lacking
		}
	}
	return kept
}

// selectOthers is src.Select without the chunks that the caller has, and the streams that are left without a chunk.
func (s digestSet) selectOthers(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]logql.Stream, error) {
	if len(s) == 0 {
		return src.Select(ctx, sel)
	}
	agreed := 0
	sel.Held = func(d logql.Digest) bool {
		held, ok := s[d.Group]
		if !ok || held.sum != d.Sum {
			return false
		}
		agreed++
		return true
	}
	streams, err := src.Select(ctx, sel)
	if err != nil {
		return nil, err
	}

	// The source need not have left out all of them.
	var groups []logql.Digest
	isHeld := func(c logql.LazyChunk) bool {
		group := findGroup(groups, digestOf(c).Group)
		return group != nil && sel.Held(*group)
	}
	left := streams[:0]
	for _, stream := range streams {
		groups = appendGroups(groups[:0], stream.Chunks)
		if stream.Chunks = slices.DeleteFunc(stream.Chunks, isHeld); len(stream.Chunks) > 0 {
			left = append(left, stream)
		}
	}
	agreedChunks.Taken(agreed)
	return left, nil
}
