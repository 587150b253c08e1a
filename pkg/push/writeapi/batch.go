package writeapi

import (
	"errors"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// Batch is a sequence of a stream's entries in the encoding of chunks and the write-ahead log (chunk.AppendEntry, or
// chunk.AppendEntryWithMetadata if WithMetadata). Either all entries of a batch have metadata, or none. A batch ends
// before the entry at which it has reached BatchSize, so that all replicas cut the same blocks. The zero Batch has no
// entries.
type Batch struct {
	WithMetadata bool
	Data         []byte
	// Entries is their number and Size the sum of their sizes.
	Entries, Size int
	// Oldest and Newest bound their timestamps.
	Oldest, Newest int64
}

// BatchSize is the size in bytes at which a batch ends: a block may exceed its size by about that much.
const BatchSize = 64 << 10

// The kinds of batches, as stored in the write-ahead log and sent between members: never renumber.
const (
	KindPlain        byte = 0
	KindWithMetadata byte = 1
)

// Kind returns the batch's kind.
func (r *Batch) Kind() byte {
	if r.WithMetadata {
		return KindWithMetadata
	}
	return KindPlain
}

// errEmpty is returned for a batch without entries.
var errEmpty = errors.New("batch without entries")

// Begin returns an empty batch of the kind that an entry needs.
func Begin(e *wire.PushEntry) Batch { return Batch{WithMetadata: len(e.Metadata) > 0} }

// Takes reports whether an entry belongs to the batch, which has size bytes so far. Otherwise it begins the next batch.
func (r *Batch) Takes(e *wire.PushEntry, size int) bool {
	return r.WithMetadata == (len(e.Metadata) > 0) && (r.Entries == 0 || size < BatchSize)
}

// Append encodes an entry of the batch and counts it. The bytes of the batch are at the end of dst; Data is not set.
func (r *Batch) Append(dst []byte, e *wire.PushEntry) []byte {
	r.Count(e)
	if r.WithMetadata {
		return chunk.AppendEntryWithMetadata(dst, e.Timestamp, e.Line, e.Metadata)
	}
	return chunk.AppendEntry(dst, e.Timestamp, e.Line)
}

// Count adds an entry to Entries, Size, Oldest and Newest.
func (r *Batch) Count(e *wire.PushEntry) {
	if r.Entries == 0 {
		r.Oldest, r.Newest = e.Timestamp, e.Timestamp
	}
	r.Entries++
	r.Size += e.Size()
	r.Oldest, r.Newest = min(r.Oldest, e.Timestamp), max(r.Newest, e.Timestamp)
}

// AppendBatch encodes the first entries, as many as belong to one batch. It returns the batch, whose Data is the end of
// dst, and the other entries.
func AppendBatch(dst []byte, entries []wire.PushEntry) (_ []byte, r Batch, rest []wire.PushEntry) {
	from, n := len(dst), 0
	r = Begin(&entries[0])
	for ; n < len(entries) && r.Takes(&entries[n], len(dst)-from); n++ {
		dst = r.Append(dst, &entries[n])
	}
	r.Data = dst[from:len(dst):len(dst)]
	return dst, r, entries[n:]
}

// ReadEntry decodes the first entry of a batch's bytes. Its metadata is appended to pairs.
func ReadEntry(b []byte, withMetadata bool, pairs []model.Pair) (e wire.PushEntry, _ []model.Pair, rest []byte, err error) {
	if !withMetadata {
		e.Timestamp, e.Line, rest, err = chunk.ReadEntry(b)
		return e, pairs, rest, err
	}
	first := len(pairs)
	e.Timestamp, e.Line, pairs, rest, err = chunk.ReadEntryWithMetadata(b, pairs)
	e.Metadata = pairs[first:len(pairs):len(pairs)]
	return e, pairs, rest, err
}

// Scan decodes the entries of a batch that was read, and counts them.
func (r *Batch) Scan(data []byte) error {
	*r = Batch{WithMetadata: r.WithMetadata}
	var pairs []model.Pair
	for len(data) > 0 {
		e, all, rest, err := ReadEntry(data, r.WithMetadata, pairs[:0])
		if err != nil {
			return err
		}
		r.Count(&e)
		pairs, data = all, rest
	}
	if r.Entries == 0 {
		return errEmpty
	}
	return nil
}

// Memory is the memory of the batches of a push. It may be reused when they are not read any more.
type Memory struct {
	buf     []byte
	batches []Batch
}

// maxKept is the size of the largest buffer that is kept for the next push.
const maxKept = 4 << 20

// Encode encodes the entries of streams and sets their Batches, which are then stored and sent without further
// encoding.
func (m *Memory) Encode(streams []Stream) {
	m.buf, m.batches = m.buf[:0], m.batches[:0]
	for i := range streams {
		s := &streams[i]
		if len(s.Batches) > 0 {
			continue
		}
		// If the buffer grows, earlier batches keep referring to the old one.
		first := len(m.batches)
		for rest := s.Entries; len(rest) > 0; {
			var r Batch
			m.buf, r, rest = AppendBatch(m.buf, rest)
			m.batches = append(m.batches, r)
		}
		s.Batches = m.batches[first:len(m.batches):len(m.batches)]
	}
}

// Forget drops the references of the batches, before the memory is reused.
func (m *Memory) Forget() {
	if cap(m.buf) > maxKept {
		m.buf = nil
	}
	clear(m.batches)
}
