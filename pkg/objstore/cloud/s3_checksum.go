package cloud

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"logstore/pkg/objstore"
)

// stampName is the name of the user metadata that holds an object's stamp.
const stampName = "logstore-crc32c"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksumMeta is the checksum and size that are stored with an object, and compared when it is read: HTTP does not
// detect a body that was truncated together with its Content-Length.
type checksumMeta struct {
	crc  uint32
	size int64
}

func stampOf(body []byte) checksumMeta {
	return checksumMeta{crc: crc32.Checksum(body, castagnoli), size: int64(len(body))}
}

// String returns the stamp as it is stored: the CRC-32C in hexadecimal, a hyphen and the size in decimal.
func (s checksumMeta) String() string { return fmt.Sprintf("%08x-%d", s.crc, s.size) }

// parseStamp finds the stamp in an object's metadata. Objects of other writers have none, and one that cannot be parsed
// is not ours.
func parseStamp(metadata map[string]string) (checksumMeta, bool) {
	var s checksumMeta
	text := metadata[stampName]
	if _, err := fmt.Sscanf(text, "%8x-%d", &s.crc, &s.size); err != nil || s.String() != text {
		return checksumMeta{}, false
	}
	return s, true
}

// trustedLength is the size up to which memory is allocated before the body has shown that it is as long as announced.
const trustedLength = 16 << 20

// readBody reads a body of n bytes, or of unknown length if n is negative.
func readBody(r io.Reader, n int64) ([]byte, error) {
	if n < 0 {
		return io.ReadAll(r)
	}
	b := bytes.NewBuffer(make([]byte, 0, min(n, trustedLength)+bytes.MinRead))
	_, err := b.ReadFrom(io.LimitReader(r, n))
	if err == nil && int64(b.Len()) < n || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fmt.Errorf("%w: got %d of %d bytes", objstore.ErrTruncated, b.Len(), n)
	}
	return b.Bytes(), err
}
