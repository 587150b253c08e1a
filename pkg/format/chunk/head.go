package chunk

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"logstore/internal/bufpool"
	"logstore/internal/decbuf"
)

// head is the head block, which new entries are appended to. They are encoded as in a block, in the order of arrival.
type head struct {
	buf            []byte
	min, max, last int64
	entries        int
	size           int
	// pairs is set if entries have symbol references (version 4).
	pairs bool
	// ascending is set if the timestamps ascend strictly.
	ascending bool
	// tied is set if two consecutive entries have the same timestamp.
	tied bool
	// shared is set if a reader may hold the buffer.
	shared bool
	// sampled is set after Builder.BlockSize has decided whether the block grows.
	sampled, grows bool
}

func newHead(pairs bool) head {
	return head{pairs: pairs, ascending: true, min: math.MaxInt64, max: math.MinInt64, last: math.MinInt64}
}

// count updates the counters for an entry whose bytes were appended.
func (h *head) count(ts int64, size int) {
	if ts <= h.last && h.entries > 0 {
		h.ascending = false
		h.tied = h.tied || ts == h.last
	}
	h.min, h.max, h.last = min(h.min, ts), max(h.max, ts), ts
	h.entries++
	h.size += size
}

// append adds an entry. refs are the symbols of its metadata, name and value in turn.
func (h *head) append(ts int64, line []byte, refs []uint32) {
	need := EntryBound + len(line)
	if h.pairs {
		need += 2*binary.MaxVarintLen32 + len(refs)*binary.MaxVarintLen32
	}
	h.reserve(need)
	h.buf = AppendEntry(h.buf, ts, line)
	if h.pairs {
		h.buf = appendRefs(h.buf, refs)
	}
	h.count(ts, len(line)+4*len(refs))
}

func appendRefs(dst []byte, refs []uint32) []byte {
	if len(refs) == 0 {
		return append(dst, noPairs...)
	}
	n := decbuf.UvarintLen(len(refs) / 2)
	for _, r := range refs {
		n += decbuf.UvarintLen(r)
	}
	dst = binary.AppendUvarint(dst, uint64(n))
	at := len(dst)
	dst = slices.Grow(dst, n)[:at+n]
	at += binary.PutUvarint(dst[at:], uint64(len(refs)/2))
	for _, r := range refs {
		for ; r >= 0x80; r >>= 7 {
			dst[at] = byte(r) | 0x80
			at++
		}
		dst[at] = byte(r)
		at++
	}
	return dst
}

// appendEncoded adds entries that AppendEntry encoded, unchanged if the layout allows. If one of them is invalid, it
// adds none.
func (h *head) appendEncoded(batch []byte) error {
	after := *h
	for pos := 0; pos < len(batch); {
		ts, start, end := entryAt(batch, pos)
		if end < 0 {
			return fmt.Errorf("%w: bad entry at byte %d of a batch", ErrCorrupt, pos)
		}
		after.count(ts, end-start)
		pos = end
	}
	if !h.pairs {
		h.reserve(len(batch))
		after.buf, after.shared = append(h.buf, batch...), h.shared
		*h = after
		return nil
	}
	h.reserve(len(batch) + (after.entries-h.entries)*len(noPairs))
	after.buf, after.shared = h.buf, h.shared
	for pos := 0; pos < len(batch); {
		_, _, end := entryAt(batch, pos)
		after.buf = append(append(after.buf, batch[pos:end]...), noPairs...)
		pos = end
	}
	*h = after
	return nil
}

// reserve makes room for n more bytes. The old buffer is reused unless a reader may hold it.
func (h *head) reserve(n int) {
	if cap(h.buf)-len(h.buf) >= n {
		return
	}
	bigger := append(buffers.Get(len(h.buf)+n), h.buf...)
	if cap(h.buf) <= maxOutgrown {
		h.recycle()
	}
	h.buf, h.shared = bigger, false
}

// maxOutgrown is the size of the largest outgrown buffer that is reused. Streams grow through the larger sizes
// together, and would leave a buffer of each size behind in the pool.
const maxOutgrown = 16 << 10

func (h *head) recycle() {
	if !h.shared {
		buffers.Put(h.buf)
	}
	h.buf = nil
}

// block returns the entries so far. It shares the buffer, whose bytes never change: later entries are appended behind
// them.
func (h *head) block(symbols *Symbols) Block {
	return Block{
		MinTime: h.min, MaxTime: h.max, Entries: h.entries, Size: h.size, Symbols: symbols,
		data: h.buf, raw: true, pairs: h.pairs, ascending: h.ascending,
	}
}

// buffers is the pool for head blocks. They start small and grow by halves and thirds, since a tenant may have very
// many streams of a few lines. The largest class holds a block of MaxGrownBlock with its last batch.
var buffers = bufpool.New(512, 24)
