package blockcache

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sort"

	"logstore/internal/decbuf"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

// An entry is its timestamp (8 bytes), its index, the length of its line and that of its metadata (4 bytes each), its
// line, and its metadata as chunk.ReadPairs reads it. No other process reads these bytes.
const (
	headerBytes = 20
	// sectionBytes is the size from which a section ends with its last timestamp.
	sectionBytes = 2 << 10
	// maxBlockBytes bounds a block, whose metadata may be much larger without the symbols of its chunk.
	maxBlockBytes = 8 << 20
)

// ErrUnusable is wrapped by the errors after which a query has to do without the cache.
var ErrUnusable = errors.New("cannot use a cached block")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Block is a cached block. It is immutable.
type Block struct {
	// Number is the place of the block in its chunk. First and Last are its stored bounds.
	Number int
	First  int64
	Last   int64
	// Entries is the number of the cached entries.
	Entries int
	// Reader identifies the request that has read the block from its chunk.
	Reader any

	sections []section
	segment  segmentID
	at       int
	size     int
}

// section has all entries of some timestamps.
type section struct {
	first int64
	end   uint32
	sum   uint32
}

// Builder encodes a block. Its zero value is ready.
type Builder struct {
	data     []byte
	sections []section
	entries  int
	// begin is the offset of the last section, and last the timestamp of the last entry.
	begin int
	last  int64
}

// Reset empties the builder.
func (b *Builder) Reset() { *b = Builder{data: b.data[:0], sections: b.sections[:0]} }

// Add appends an entry, in ascending order of time. It returns false if the block has become too large.
func (b *Builder) Add(ts int64, index int32, line []byte, metadata []model.Pair) bool {
	if b.entries == 0 || ts != b.last && len(b.data)-b.begin >= sectionBytes {
		b.endSection()
		b.sections, b.begin = append(b.sections, section{first: ts}), len(b.data)
	}
	b.entries, b.last = b.entries+1, ts

	data := binary.LittleEndian.AppendUint64(b.data, uint64(ts))
	data = binary.LittleEndian.AppendUint32(data, uint32(index))
	data = binary.LittleEndian.AppendUint32(data, uint32(len(line)))
	data = binary.LittleEndian.AppendUint32(data, 0)
	data = append(data, line...)
	if begin := len(data); len(metadata) > 0 {
		data = binary.AppendUvarint(data, uint64(len(metadata)))
		for _, p := range metadata {
			data = decbuf.AppendString(decbuf.AppendString(data, p.Name), p.Value)
		}
		binary.LittleEndian.PutUint32(data[len(b.data)+16:], uint32(len(data)-begin))
	}
	b.data = data
	return len(data) <= maxBlockBytes
}

func (b *Builder) endSection() {
	if n := len(b.sections); n > 0 {
		b.sections[n-1].end = uint32(len(b.data))
		b.sections[n-1].sum = crc32.Checksum(b.data[b.begin:], castagnoli)
	}
}

// Entry is an entry of a cached block.
type Entry struct {
	Timestamp int64
	// Index is the place of the entry in the stored block.
	Index int32
	Line  []byte
	// Metadata is encoded. It is equal for equal pairs.
	Metadata []byte
}

// Pairs appends the metadata to dst. Its strings stay valid.
func (e *Entry) Pairs(dst []model.Pair) []model.Pair {
	if len(e.Metadata) > 0 {
		dst, _, _ = chunk.ReadPairs(bytes.Clone(e.Metadata), dst) // The checksum has matched.
	}
	return dst
}

// Range has the entries of a block in a time range. They are valid until it is read into again.
type Range struct {
	Entries []Entry
	// The other entries of the block are at or before Before, and at or after After.
	Before int64
	After  int64

	data []byte
}

// Read reads the entries from first to last, both inclusive, of a block that Get has returned.
func (v *View) Read(b *Block, first, last int64, into *Range) error {
	upTo := func(ts int64) int {
		return sort.Search(len(b.sections), func(i int) bool { return b.sections[i].first > ts })
	}
	from, to := max(upTo(first)-1, 0), upTo(last)
	into.Entries, into.Before, into.After = into.Entries[:0], math.MinInt64, math.MaxInt64
	begin := 0
	if from > 0 {
		begin, into.Before = int(b.sections[from-1].end), b.sections[from].first-1
	}
	if to < len(b.sections) {
		into.After = b.sections[to].first
	}
	if from >= to {
		return nil
	}

	v.mu.Lock()
	segment := v.pinned[b.segment]
	v.mu.Unlock()
	size := int(b.sections[to-1].end) - begin
	into.data = slices.Grow(into.data[:0], size)[:size]
	if err := segment.Copy(into.data, b.at+begin); err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	at := 0
	for _, s := range b.sections[from:to] {
		end := int(s.end) - begin
		if crc32.Checksum(into.data[at:end], castagnoli) != s.sum {
			return fmt.Errorf("%w: checksum mismatch", ErrUnusable)
		}
		at = end
	}
	into.decode(first, last)
	return nil
}

func (r *Range) decode(first, last int64) {
	for data := r.data; len(data) > 0; {
		ts := int64(binary.LittleEndian.Uint64(data))
		lineEnd := headerBytes + binary.LittleEndian.Uint32(data[12:])
		end := lineEnd + binary.LittleEndian.Uint32(data[16:])
		switch {
		case ts > last:
			r.After = ts
			return
		case ts < first:
			r.Before = ts
		default:
			r.Entries = append(r.Entries, Entry{
				Timestamp: ts,
				Index:     int32(binary.LittleEndian.Uint32(data[8:])),
				Line:      data[headerBytes:lineEnd:lineEnd],
				Metadata:  data[lineEnd:end],
			})
		}
		data = data[end:]
	}
}
