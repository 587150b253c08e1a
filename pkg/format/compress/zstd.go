package compress

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// zstdEncoder encodes what is too short or too long for appendZstd. It is shared: EncodeAll keeps no state between
// calls and uses a pool of encoders.
var zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		panic("BUG: zstd encoder options: " + err.Error())
	}
	return e
})

var zstdDecoder, uncheckedZstdDecoder = lazyZstdDecoder(false), lazyZstdDecoder(true)

// lazyZstdDecoder returns a decoder that writes only into the capacity of the destination, so that it does not allocate
// what a frame header claims.
func lazyZstdDecoder(ignoreChecksum bool) func() *zstd.Decoder {
	return sync.OnceValue(func() *zstd.Decoder {
		d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecodeAllCapLimit(true), zstd.IgnoreChecksum(ignoreChecksum))
		if err != nil {
			panic("BUG: zstd decoder options: " + err.Error())
		}
		return d
	})
}

// decompressZstd decodes into the capacity of dst, which suffices if the size hint is correct. Otherwise it decodes a
// stream, so that memory grows with the decompressed bytes.
func decompressZstd(d *zstd.Decoder, dst, src []byte, maxSize int) ([]byte, error) {
	if len(src) == 0 {
		return dst, errors.New("empty stream")
	}
	room := cap(dst) - len(dst)
	out, err := d.DecodeAll(src, dst[:len(dst):len(dst)+min(room, maxSize)])
	if err == nil {
		return out, nil
	}
	if room >= maxSize && errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		return dst, ErrTooLarge
	}
	// Other errors may be caused by missing capacity, too: retry as a stream.
	return decompressReader(Zstd, dst, src, maxSize)
}

// maxWindow is the largest accepted window of a zstd stream, larger than at any level of the usual encoders.
const maxWindow = 64 << 20

var zstdReaders = sync.Pool{New: func() any {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		panic("BUG: zstd reader options: " + err.Error())
	}
	return &reader{dec: z, reset: func(src *bytes.Reader) error { return z.Reset(streamOf{src}) }}
}}

// streamOf hides the Len method of a reader, with which the decoder would decode everything at once.
type streamOf struct{ io.Reader }
