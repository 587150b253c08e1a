package chunk

import (
	"encoding/binary"
	"fmt"
)

// An entry within a block:
//
//	sv timestamp (ns), uv length of the line, the line
//
// and in version 4 behind it
//
//	uv length of the rest, uv number of pairs, and per pair: uv symbol of the name, uv symbol of the value

// noPairs is what version 4 has behind an entry without metadata.
const noPairs = "\x01\x00"

// AppendEntry appends an entry without metadata in the encoding of versions 1 to 3. Builder.AppendEncoded accepts a
// batch of such entries.
func AppendEntry(dst []byte, ts int64, line []byte) []byte {
	dst = binary.AppendVarint(dst, ts)
	dst = binary.AppendUvarint(dst, uint64(len(line)))
	return append(dst, line...)
}

// EntryBound is an upper bound of the bytes that AppendEntry adds to the line.
const EntryBound = binary.MaxVarintLen64 + binary.MaxVarintLen32

// ReadEntry decodes the first entry of what AppendEntry encoded. The line aliases b.
func ReadEntry(b []byte) (ts int64, line, rest []byte, err error) {
	ts, start, end := entryAt(b, 0)
	if end < 0 {
		return 0, nil, b, fmt.Errorf("%w: bad entry", ErrCorrupt)
	}
	return ts, b[start:end:end], b[end:], nil
}

// entryAt decodes the timestamp and the bounds of the line of the entry at pos. The end is negative if the entry is
// invalid.
func entryAt(b []byte, pos int) (ts int64, start, end int) {
	if len(b)-pos >= wideEntry {
		// Nearly every timestamp takes nine bytes, and nearly every length one or two.
		p := (*[wideEntry]byte)(b[pos:])
		x := binary.LittleEndian.Uint64(p[:8])
		if x&continued == continued && p[8] < 0x80 {
			c, d := p[9], p[10]
			l := int(c)
			start = pos + 10
			if c >= 0x80 {
				l = l&0x7f | int(d)<<7
				start++
			}
			if c < 0x80 || d < 0x80 {
				if l > len(b)-start {
					return 0, 0, -1
				}
				return unzigzag(gather(x) | uint64(p[8])<<56), start, start + l
			}
		}
	}
	return oddEntryAt(b, pos)
}

// oddEntryAt is the slow path of entryAt for entries that are near the end, old or very long.
func oddEntryAt(b []byte, pos int) (ts int64, start, end int) {
	u, n := binary.Uvarint(b[pos:])
	if n <= 0 {
		return 0, 0, -1
	}
	l, m := binary.Uvarint(b[pos+n:])
	if start = pos + n + m; m <= 0 || l > uint64(len(b)-start) {
		return 0, 0, -1
	}
	return unzigzag(u), start, start + int(l)
}

func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }

const (
	continued = 0x8080808080808080
	// wideEntry is the number of bytes that the fast path of entryAt reads: nine of the timestamp, two of the length.
	wideEntry = 11
)

// gather packs the low seven bits of eight bytes together.
func gather(x uint64) uint64 {
	x &= 0x7f7f7f7f7f7f7f7f
	x = x&0x007f007f007f007f | x&0x7f007f007f007f00>>1
	x = x&0x00003fff00003fff | x&0x3fff00003fff0000>>2
	return x&0x000000000fffffff | x&0x0fffffff00000000>>4
}
