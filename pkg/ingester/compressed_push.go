package ingester

import (
	"fmt"

	"logstore/pkg/format/compress"
	"logstore/pkg/wal"
)

// A batch repeats the attributes of a pod for each line, and the pods of a push have much in common. So a push that is
// mostly metadata is logged compressed, which takes less time than writing it whole. Other pushes are not compressed.

// pushEncoding is the codec of compressed pushes.
const pushEncoding = compress.Snappy

// isMostlyMetadata reports whether at least a third of a push is metadata other than levels. It takes the first entry
// of each batch for all its entries.
func isMostlyMetadata(enc *batchEncoder) bool {
	size := 0
	for k := range enc.batches {
		if r := &enc.batches[k]; r.attributed {
			size += r.Entries * r.metadataBytes
		}
	}
	return 3*size >= len(enc.buf)
}

// recordOf returns the record to log for the push in the encoder.
func (l *logs) recordOf(ps *pushState) []byte {
	whole := ps.enc.buf
	if !isMostlyMetadata(&ps.enc) {
		return whole
	}
	ps.compressed = append(append(ps.compressed[:0], whole[:wal.HeaderSize]...), recordCompressedPush)
	var err error
	ps.compressed, err = pushEncoding.AppendCompress(ps.compressed, whole[wal.HeaderSize+1:])
	if err != nil || 4*len(ps.compressed) > 3*len(whole) {
		return whole
	}
	return ps.compressed
}

// pushOf returns the content of a record of either kind of push, as readPush takes it. buffer is scratch memory.
func pushOf(record []byte, buffer *[]byte) (push []byte, err error) {
	switch record[0] {
	case recordPush:
		return record[1:], nil
	case recordCompressedPush:
		if *buffer, err = pushEncoding.AppendDecompress((*buffer)[:0], record[1:], 0, wal.MaxRecord); err != nil {
			return nil, fmt.Errorf("%w: %w", errRecord, err)
		}
		return *buffer, nil
	}
	return nil, fmt.Errorf("%w: unknown type %d", errRecord, record[0])
}
