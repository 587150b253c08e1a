package compress

import (
	"bytes"
	"errors"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// A dense frame is one of zstd's best level. It takes about eight times as long to write as one of the default level,
// and no longer to read. It is recognized by the absence of a content checksum, which the other levels write.
var denseWriters = sync.Pool{New: func() any {
	return newZstdWriter(zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderCRC(false))
}}

// AppendDense is AppendCompress with the best compression, where the encoding has levels that are worth it.
func (e Encoding) AppendDense(dst, src []byte) ([]byte, error) {
	if e != Zstd {
		return e.AppendCompress(dst, src)
	}
	out, err := appendZstd(&denseWriters, dst, src)
	if err != nil {
		return dst, err
	}
	// No checksum would reveal a fault of the encoder later, when the source is gone.
	back, err := e.AppendDecompress(nil, out[len(dst):], len(src), len(src))
	if err != nil || !bytes.Equal(back, src) {
		return dst, errors.Join(errors.New("chunk data compressed at zstd's best level failed verification: it does "+
			"not decompress to the original"), err)
	}
	return out, nil
}

// CanBeDenser reports whether AppendDense has a better level than the one that wrote a stream.
func (e Encoding) CanBeDenser(stream []byte) bool {
	var h zstd.Header
	return e == Zstd && h.Decode(stream) == nil && h.HasCheckSum
}
