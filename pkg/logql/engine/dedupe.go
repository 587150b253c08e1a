package engine

import (
	"bytes"
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// deduper finds duplicate entries of one stream. It is called with entries in the order of time, in either direction,
// and keeps those of one timestamp.
type deduper struct {
	// beforeV13 are the periods in which a stored level tells no entries apart (pipeline.Levels). Earlier releases store
	// a level there, so a push that is repeated across an upgrade leaves one copy with and one without.
	beforeV13 model.Intervals

	ts    int64
	valid bool
	seen  []entryRef
	// hashes replaces comparing once a timestamp has many entries.
	hashes       map[uint64]struct{}
	metaA, metaB []model.Pair
	digest       xxhash.Digest
}

// entryRef is entry i of a loaded batch.
type entryRef struct {
	batch *chunk.Batch
	i     int
}

// maxCompared is the most entries of one timestamp that are compared one by one.
const maxCompared = 8

// reset removes all entries; their batches may be reused.
func (d *deduper) reset() {
	d.valid = false
	d.seen = d.seen[:0]
	d.hashes = nil
}

// repeated reports whether there was an equal entry before, and records this one.
func (d *deduper) repeated(b *chunk.Batch, i int) bool {
	ref := entryRef{b, i}
	if ts := b.Ts[i]; !d.valid || ts != d.ts {
		d.ts, d.valid, d.hashes = ts, true, nil
		d.seen = append(d.seen[:0], ref)
		return false
	}
	if d.hashes == nil && len(d.seen) < maxCompared {
		for _, s := range d.seen {
			if d.equal(s, ref) {
				return true
			}
		}
		d.seen = append(d.seen, ref)
		return false
	}
	if d.hashes == nil {
		d.hashes = make(map[uint64]struct{}, 4*maxCompared)
		for _, s := range d.seen {
			d.hashes[d.hash(s)] = struct{}{}
		}
	}
	h := d.hash(ref)
	_, repeated := d.hashes[h]
	d.hashes[h] = struct{}{}
	return repeated
}

func (d *deduper) equal(a, b entryRef) bool {
	if !bytes.Equal(a.batch.Line(a.i), b.batch.Line(b.i)) {
		return false
	}
	if a.batch.Meta == nil && b.batch.Meta == nil {
		return true
	}
	d.metaA, d.metaB = d.metadata(a, d.metaA), d.metadata(b, d.metaB)
	return slices.Equal(d.metaA, d.metaB)
}

// metadata returns the metadata that tells an entry from others. It reuses the memory of dst.
func (d *deduper) metadata(e entryRef, dst []model.Pair) []model.Pair {
	dst = e.batch.Metadata(e.i, dst[:0])
	if len(dst) == 1 && dst[0].Name == logline.DetectedLevel && d.beforeV13.Contains(e.batch.Ts[e.i]) {
		return dst[:0]
	}
	return dst
}

// hash is that of the entry's line and metadata.
func (d *deduper) hash(e entryRef) uint64 {
	line := e.batch.Line(e.i)
	if e.batch.Meta == nil {
		return xxhash.Sum64(line)
	}
	d.metaA = d.metadata(e, d.metaA)
	if len(d.metaA) == 0 {
		return xxhash.Sum64(line)
	}
	d.digest.Reset()
	_, _ = d.digest.Write(line) // never fails
	for _, p := range d.metaA {
		for _, s := range [...]string{p.Name, p.Value} {
			_, _ = d.digest.Write([]byte{0xff})
			_, _ = d.digest.WriteString(s)
		}
	}
	return d.digest.Sum64()
}
