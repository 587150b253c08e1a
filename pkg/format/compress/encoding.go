package compress

import (
	"errors"
	"fmt"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// Encoding is the number of a codec in a chunk.
type Encoding uint8

// The encodings. The numbers are on disk: never renumber.
const (
	None Encoding = 0
	Gzip Encoding = 1
	// 2 is reserved and was never written.
	LZ4With64K  Encoding = 3
	Snappy      Encoding = 4
	LZ4With256K Encoding = 5
	LZ4With1M   Encoding = 6
	LZ4         Encoding = 7
	Flate       Encoding = 8
	Zstd        Encoding = 9
)

// names are the values of chunk_encoding.
var names = [...]string{
	None:        "none",
	Gzip:        "gzip",
	LZ4With64K:  "lz4-64k",
	Snappy:      "snappy",
	LZ4With256K: "lz4-256k",
	LZ4With1M:   "lz4-1M",
	LZ4:         "lz4",
	Flate:       "flate",
	Zstd:        "zstd",
}

// The errors of this package.
var (
	// ErrUnknown is returned for a number or name of no encoding.
	ErrUnknown = errors.New("unknown encoding")
	// ErrCorrupt is returned when the bytes are not one complete stream of their encoding.
	ErrCorrupt = errors.New("corrupt compressed data")
	// ErrTooLarge is returned when the decompressed bytes would exceed the caller's limit.
	ErrTooLarge = errors.New("decompressed data exceeds the limit")
)

// Valid reports whether e is a known encoding.
func (e Encoding) Valid() bool { return int(e) < len(names) && names[e] != "" }

// String returns the name as the configuration key chunk_encoding spells it.
func (e Encoding) String() string {
	if !e.Valid() {
		return fmt.Sprintf("encoding(%d)", uint8(e))
	}
	return names[e]
}

// Names returns all names that Parse accepts.
func Names() []string {
	var all []string
	for _, n := range names {
		if n != "" {
			all = append(all, n)
		}
	}
	return all
}

// Parse returns the encoding of a chunk_encoding name, which is case-insensitive.
func Parse(name string) (Encoding, error) {
	for i, n := range names {
		if n != "" && strings.EqualFold(n, name) {
			return Encoding(i), nil
		}
	}
	return None, fmt.Errorf("%w %q: want one of %s", ErrUnknown, name, strings.Join(Names(), ", "))
}

// AppendCompress appends src as one complete stream to dst.
func (e Encoding) AppendCompress(dst, src []byte) ([]byte, error) {
	switch e {
	case None:
		return append(dst, src...), nil
	case Gzip:
		return appendGzip(dst, src)
	case Flate:
		return appendFlate(dst, src)
	case Snappy:
		return appendSnappy(dst, src), nil
	case LZ4With64K, LZ4With256K, LZ4With1M, LZ4:
		return appendLZ4(dst, src, e)
	case Zstd:
		return appendZstd(zstdWritersFor(src), dst, src)
	}
	return dst, fmt.Errorf("%w: %d", ErrUnknown, uint8(e))
}

// AppendDecompress appends the content of src, which must be one complete stream, to dst. sizeHint is the expected
// size; a wrong hint costs time, not correctness, and 0 is none. More than maxSize bytes are ErrTooLarge. After an
// error the original bytes of dst are intact, and those behind them are undefined.
func (e Encoding) AppendDecompress(dst, src []byte, sizeHint, maxSize int) ([]byte, error) {
	return e.appendDecompress(zstdDecoder, dst, src, sizeHint, maxSize)
}

// AppendDecompressUnchecked is AppendDecompress for bytes whose own checksum the caller has verified. It need not verify
// the checksum of a zstd frame's content, which could only show a fault of the encoder.
func (e Encoding) AppendDecompressUnchecked(dst, src []byte, sizeHint, maxSize int) ([]byte, error) {
	return e.appendDecompress(uncheckedZstdDecoder, dst, src, sizeHint, maxSize)
}

func (e Encoding) appendDecompress(decoder *zstd.Decoder, dst, src []byte, sizeHint, maxSize int) ([]byte, error) {
	maxSize = max(maxSize, 0)
	if e == None {
		if len(src) > maxSize {
			return dst, fmt.Errorf("%w of %d bytes", ErrTooLarge, maxSize)
		}
		return append(dst, src...), nil
	}
	var out []byte
	var err error
	switch e {
	case Gzip, Flate, LZ4With64K, LZ4With256K, LZ4With1M, LZ4:
		out, err = decompressReader(e, reserve(dst, src, sizeHint, maxSize), src, maxSize)
	case Snappy:
		out, err = decompressSnappy(reserve(dst, src, sizeHint, maxSize), src, maxSize)
	case Zstd:
		out, err = decompressZstd(decoder, reserve(dst, src, sizeHint, maxSize), src, maxSize)
	default:
		return dst, fmt.Errorf("%w: %d", ErrUnknown, uint8(e))
	}
	switch {
	case err == nil:
		return out, nil
	case errors.Is(err, ErrTooLarge):
		return dst, fmt.Errorf("%w of %d bytes (%s)", ErrTooLarge, maxSize, e)
	default:
		return dst, fmt.Errorf("%w (%s): %w", ErrCorrupt, e, err)
	}
}

// expansion is the largest compression ratio for which memory is allocated in advance. Logs rarely reach 20; for higher
// ratios the buffer grows while data is decoded. But a hint of up to trustedHint is taken at any ratio: that is little
// memory, and covers the blocks that this program writes.
const expansion, trustedHint = 32, 2 << 20

// reserve makes room behind dst for the estimated decompressed size of src.
func reserve(dst, src []byte, hint, maxSize int) []byte {
	if hint <= 0 {
		hint = 4 * len(src)
	}
	hint = min(hint, max(expansion*len(src)+512, trustedHint), maxSize)
	return grow(dst, hint)
}

// grow makes room for n bytes behind dst.
func grow(dst []byte, n int) []byte {
	if cap(dst)-len(dst) >= n {
		return dst
	}
	// Exactly the requested size: the callers know it, or double it themselves.
	bigger := make([]byte, len(dst), len(dst)+n)
	copy(bigger, dst)
	return bigger
}
