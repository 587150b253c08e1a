package chunk

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/decbuf"
	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// This file alone says when two entries of a stream are the same entry: they have the same timestamp, the same line,
// and the same structured metadata apart from detected_level. Sealing, flushing, compaction, queries and tails all drop
// duplicates by it.
//
// The level is left out because the store derives it. A line that is sent again may get another level or none, after an
// upgrade or a change of the settings, and is still the same line. Where copies are merged, the first one is kept with
// its level.

// identifies reports whether a pair of metadata is a part of its entry's identity.
func identifies(p model.Pair) bool { return p.Name != logline.DetectedLevel }

// AppendIdentity appends bytes that are equal for two entries of one stream and timestamp exactly if they are the same
// entry. The metadata is sorted by name.
func AppendIdentity(dst, line []byte, metadata []model.Pair) []byte {
	dst = decbuf.AppendString(dst, line)
	for _, p := range metadata {
		if identifies(p) {
			dst = decbuf.AppendString(decbuf.AppendString(dst, p.Name), p.Value)
		}
	}
	return dst
}

// CompareIdentity orders two entries of one stream and timestamp. It returns 0 exactly if they are the same entry. The
// metadata is sorted by name.
func CompareIdentity(lineA []byte, a []model.Pair, lineB []byte, b []model.Pair) int {
	if order := bytes.Compare(lineA, lineB); order != 0 {
		return order
	}
	for {
		switch {
		case len(a) > 0 && len(b) > 0 && a[0] == b[0]:
			a, b = a[1:], b[1:]
		case len(a) > 0 && !identifies(a[0]):
			a = a[1:]
		case len(b) > 0 && !identifies(b[0]):
			b = b[1:]
		case len(a) == 0 || len(b) == 0:
			return len(a) - len(b)
		default:
			return cmp.Or(strings.Compare(a[0].Name, b[0].Name), strings.Compare(a[0].Value, b[0].Value))
		}
	}
}

// fewEqual is how many entries with the same timestamp are compared pairwise; if there are more, a map is used.
const fewEqual = 8

// Duplicates finds the duplicates among entries of one stream. It gets them in the order of time, in either direction,
// and remembers those of the last timestamp. Their batches must stay unchanged until the next timestamp, or Reset. The
// zero value is ready for use.
type Duplicates struct {
	ts int64
	// few has the first entries of the timestamp. many has all of them by their hashes, once there are more.
	few  []batchEntry
	many map[uint64]batchEntry
	// lastHash is the key of the entry that was added to many last.
	lastHash uint64

	identity []byte
	other    []byte
	pairs    []model.Pair
}

type batchEntry struct {
	batch *Batch
	index int
}

// Reset forgets all entries.
func (d *Duplicates) Reset() {
	d.few, d.many = d.few[:0], nil
}

// Repeated reports whether entry i of a batch was seen before, and remembers it if not.
func (d *Duplicates) Repeated(b *Batch, i int) bool {
	e := batchEntry{b, i}
	if ts := b.Ts[i]; ts != d.ts || len(d.few) == 0 {
		d.ts, d.few, d.many = ts, append(d.few[:0], e), nil
		return false
	}
	return d.repeatedTie(e)
}

// repeatedTie is Repeated for an entry that shares its timestamp with the one before.
func (d *Duplicates) repeatedTie(e batchEntry) bool {
	if d.many == nil && len(d.few) < fewEqual {
		if slices.ContainsFunc(d.few, func(seen batchEntry) bool { return d.same(seen, e) }) {
			return true
		}
		d.few = append(d.few, e)
		return false
	}

	if d.many == nil {
		d.many = make(map[uint64]batchEntry, 4*fewEqual)
		for _, seen := range d.few {
			d.many[d.Hash(seen.batch, seen.index)] = seen
		}
	}
	hash := d.Hash(e.batch, e.index)
	if seen, ok := d.many[hash]; ok && d.same(seen, e) {
		return true
	}
	d.many[hash], d.lastHash = e, hash
	return false
}

// Forget takes back the last call of Repeated, which must have returned false.
func (d *Duplicates) Forget() {
	if d.many != nil {
		delete(d.many, d.lastHash)
		return
	}
	d.few = d.few[:len(d.few)-1]
}

// Hash returns a hash of the identity of entry i of a batch, without its timestamp.
func (d *Duplicates) Hash(b *Batch, i int) uint64 {
	d.pairs = b.Metadata(i, d.pairs[:0])
	return d.HashOf(b.Line(i), d.pairs)
}

// HashOf is Hash for a line and its metadata, as Batch.Metadata returns it.
func (d *Duplicates) HashOf(line []byte, metadata []model.Pair) uint64 {
	if !slices.ContainsFunc(metadata, identifies) {
		return xxhash.Sum64(line)
	}
	d.identity = AppendIdentity(d.identity[:0], line, metadata)
	return ^xxhash.Sum64(d.identity) // Inverted, so that it differs from the hash of a line with these very bytes.
}

func (d *Duplicates) same(a, b batchEntry) bool {
	if !bytes.Equal(a.batch.Line(a.index), b.batch.Line(b.index)) {
		return false
	}
	d.pairs = a.batch.Metadata(a.index, d.pairs[:0])
	d.identity = AppendIdentity(d.identity[:0], nil, d.pairs)
	d.pairs = b.batch.Metadata(b.index, d.pairs[:0])
	d.other = AppendIdentity(d.other[:0], nil, d.pairs)
	return bytes.Equal(d.identity, d.other)
}

// duplicates marks the entries that are equal to an earlier one; nil if there are none.
func (b *Batch) duplicates() (drop []bool) {
	var seen Duplicates
	for i := range b.Ts {
		if !seen.Repeated(b, i) {
			continue
		}
		if drop == nil {
			drop = make([]bool, len(b.Ts))
		}
		drop[i] = true
	}
	return drop
}
