package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// identityMagic begins the identity file. FORMAT.md describes the file.
var identityMagic = []byte("LSWID\x00\x00\x01")

var errIdentity = errors.New("the identity file of the WAL is damaged, or has an unknown version")

// extent describes the segments of a log that have records: their lowest and highest number, and their total size.
type extent struct {
	first uint64
	last  uint64
	bytes uint64
}

// identityState is the content of the identity file.
type identityState struct {
	id       uint64
	position uint64
	resumed  uint64
	// place identifies the files and the boot of the machine while the logs are open. It is 0 once they are closed.
	place   uint64
	extents []extent
	note    []byte
}

// encode writes the state into a buffer, and returns the buffer.
func (s *identityState) encode(b []byte) []byte {
	b = append(b[:0], identityMagic...)
	for _, n := range [...]uint64{s.id, s.position, s.resumed, s.place, uint64(len(s.extents)), uint64(len(s.note))} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	for _, e := range s.extents {
		for _, n := range [...]uint64{e.first, e.last, e.bytes} {
			b = binary.LittleEndian.AppendUint64(b, n)
		}
	}
	b = append(b, s.note...)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeIdentity ignores the bytes after the checksum, which are left from a longer state.
func decodeIdentity(file []byte) (identityState, error) {
	const fixedSize, extentSize = 6 * 8, 3 * 8

	rest, found := bytes.CutPrefix(file, identityMagic)
	if !found || len(rest) < fixedSize {
		return identityState{}, errIdentity
	}
	next := func() uint64 {
		n := binary.LittleEndian.Uint64(rest)
		rest = rest[8:]
		return n
	}

	s := identityState{id: next(), position: next(), resumed: next(), place: next()}
	extents, noteSize := next(), next()
	if size := uint64(len(rest)); max(extents, noteSize) > size || extents*extentSize+noteSize+crc32.Size > size {
		return identityState{}, errIdentity
	}
	for range extents {
		s.extents = append(s.extents, extent{first: next(), last: next(), bytes: next()})
	}
	s.note, rest = rest[:noteSize], rest[noteSize:]

	if crc32.Checksum(file[:len(file)-len(rest)], castagnoli) != binary.LittleEndian.Uint32(rest) {
		return identityState{}, errIdentity
	}
	return s, nil
}
