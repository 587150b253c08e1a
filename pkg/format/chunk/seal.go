package chunk

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"sync"

	"logstore/pkg/format/compress"
)

// scratch has the temporary buffers of Seal.
type scratch struct{ compressed, plain []byte }

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// Seal compresses a block that Builder.Cut returned. Entries are sorted by timestamp, and duplicates
// (identity.go) are dropped. The result depends only on the block, and Seal may run in any goroutine. A
// compressed block is returned unchanged if it has that encoding, and recompressed otherwise.
func Seal(raw Block, enc compress.Encoding) (Block, error) {
	return seal(raw, Options{Encoding: enc})
}

// seal is Seal with the encoding and the level of the options.
func seal(raw Block, opts Options) (Block, error) {
	enc, appendCompressed := opts.Encoding, opts.Encoding.AppendCompress
	if opts.Dense {
		appendCompressed = enc.AppendDense
	} else if raw.hasManyPairs() {
		appendCompressed = enc.AppendThorough // This pays for the columns of the metadata.
	}
	if !raw.raw && raw.enc == enc {
		return raw, nil
	}
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	out := raw
	out.raw, out.ascending, out.shared, out.retry, out.offset, out.enc = false, false, false, nil, 0, enc
	plain := raw.data
	if !raw.raw || !raw.ascending {
		b := GetBatch()
		defer PutBatch(b)
		if err := b.Decompress(&raw); err != nil {
			return Block{}, err
		}
		if err := b.Decode(); err != nil {
			return Block{}, err
		}
		plain = b.Buf
		if drop := b.duplicates(); drop != nil || !b.inOrder() {
			s.plain, out.Entries, out.Size = b.appendUnique(s.plain[:0], drop)
			plain = s.plain
		}
	}
	var err error
	if s.compressed, err = appendCompressed(s.compressed[:0], plain); err != nil {
		return Block{}, fmt.Errorf("cannot seal block: %w", err)
	}
	// The exact size: a sealed block stays in memory until its chunk is flushed.
	out.data = bytes.Clone(s.compressed)
	if out.data == nil {
		out.data = []byte{}
	}
	out.sum = crc32.Checksum(out.data, castagnoli)
	return out, nil
}

// hasManyPairs reports whether the entries of a block that is not compressed have about ten pairs of metadata or more.
// Size counts 8 bytes for a pair, which takes two or three.
func (b *Block) hasManyPairs() bool {
	const surplus = 40
	return b.raw && b.Size-len(b.data) >= surplus*b.Entries
}

// CanBeDenser reports whether the blocks of an opened chunk would be smaller with Options.Dense in their encoding.
func (c *Chunk) CanBeDenser() bool {
	return len(c.Blocks) > 0 && c.Encoding.CanBeDenser(c.Blocks[0].data)
}

// inOrder reports whether the entries in Buf are in the order of the columns.
func (b *Batch) inOrder() bool {
	for i := 1; i < len(b.Start); i++ {
		if b.Start[i] < b.Start[i-1] {
			return false
		}
	}
	return true
}

// metaBytes returns the encoded symbol references of entry i, the number of pairs first; nil if it has none.
func (b *Batch) metaBytes(i int) []byte {
	if b.Meta == nil || b.Buf[b.Meta[i]] == 0 {
		return nil
	}
	at := b.Meta[i]
	// Decode has validated the length, which directly follows the line.
	return b.Buf[at : at+uint32(b.metaLen(i))]
}

// metaLen returns the length of the symbol references of entry i.
func (b *Batch) metaLen(i int) int {
	n := uint64(0)
	for k, c := range b.Buf[b.End[i]:b.Meta[i]] {
		n |= uint64(c&0x7f) << (7 * k)
	}
	return int(n)
}

// appendUnique appends the entries that are not dropped, in the order of the columns.
func (b *Batch) appendUnique(dst []byte, drop []bool) (out []byte, entries, size int) {
	for i, ts := range b.Ts {
		if drop != nil && drop[i] {
			continue
		}
		line := b.Line(i)
		dst = AppendEntry(dst, ts, line)
		entries++
		size += len(line)
		if !b.pairs {
			continue
		}
		meta := b.metaBytes(i)
		if meta == nil {
			dst = append(dst, noPairs...)
			continue
		}
		dst = append(dst, b.Buf[b.End[i]:b.Meta[i]]...)
		dst = append(dst, meta...)
		size += 8 * b.PairCount(i)
	}
	return dst, entries, size
}
