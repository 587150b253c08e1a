package compress

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
)

var zstdDecoder, uncheckedZstdDecoder = newZstdDecoder(false), newZstdDecoder(true)

var (
	defaultWriters = sync.Pool{New: func() any { return newZstdWriter() }}
	betterWriters  = sync.Pool{New: func() any { return newZstdWriter(zstd.WithEncoderLevel(zstd.SpeedBetterCompression)) }}
	fastestWriters = sync.Pool{New: func() any { return newZstdWriter(zstd.WithEncoderLevel(zstd.SpeedFastest)) }}
)

// shortText is the size below which the fastest level finds nearly all repeats.
const shortText = 16 << 10

// zstdWritersFor returns the encoders for a text. The default level finds longer repeats than the fastest one. Among
// IDs and numbers it finds short ones instead, which save nothing, and takes twice the time.
func zstdWritersFor(src []byte) *sync.Pool {
	if len(src) >= shortText && Repetitive(src) {
		return &defaultWriters
	}
	return &fastestWriters
}

// AppendThorough is AppendCompress for a text with many short repeats. With zstd it takes up to twice the time, and
// saves about a fifteenth.
func (e Encoding) AppendThorough(dst, src []byte) ([]byte, error) {
	if e != Zstd || len(src) < shortText {
		return e.AppendCompress(dst, src)
	}
	return appendZstd(&betterWriters, dst, src)
}

func newZstdWriter(opts ...zstd.EOption) *zstdWriter {
	// By default the library stores a block without repetitions as it is. Hexadecimal IDs still shrink to half.
	e, err := zstd.NewWriter(nil, append(opts,
		zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(zstdWindow), zstd.WithAllLitEntropyCompression(true))...)
	if err != nil {
		panic("BUG: zstd encoder options: " + err.Error())
	}
	return &zstdWriter{enc: e}
}

// zstdWindow covers a whole block, but for its last batch of entries, and bounds the history that an encoder keeps.
const zstdWindow = 1 << 20

// zstdWriter is a pooled encoder with the slice it writes to.
type zstdWriter struct {
	out appender
	enc *zstd.Encoder
}

// appendZstd appends one frame, whose header has the size of src.
func appendZstd(writers *sync.Pool, dst, src []byte) ([]byte, error) {
	w := writers.Get().(*zstdWriter)
	w.out.buf = dst
	w.enc.ResetContentSize(&w.out, int64(len(src)))
	if _, err := w.enc.Write(src); err != nil {
		return dst, err
	}
	if err := w.enc.Close(); err != nil {
		return dst, err
	}
	dst, w.out.buf = w.out.buf, nil
	writers.Put(w)
	return dst, nil
}

// newZstdDecoder returns a decoder that writes only into the capacity of the destination, so that it does not allocate
// what a frame header claims.
func newZstdDecoder(ignoreChecksum bool) *zstd.Decoder {
	d, err := zstd.NewReader(nil,
		zstd.WithDecoderConcurrency(0), zstd.WithDecodeAllCapLimit(true), zstd.IgnoreChecksum(ignoreChecksum))
	if err != nil {
		panic("BUG: zstd decoder options: " + err.Error())
	}
	return d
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
	return newZstdReader().decompress(dst, src, maxSize)
}

// maxWindow is the largest accepted window of a zstd stream, larger than at any level of the usual encoders.
const maxWindow = 64 << 20

func newZstdReader() *reader {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		panic("BUG: zstd reader options: " + err.Error())
	}
	return &reader{dec: z, reset: func(src *bytes.Reader) error { return z.Reset(streamOf{src}) }}
}

// streamOf hides the Len method of a reader, with which the decoder would decode everything at once.
type streamOf struct{ io.Reader }
