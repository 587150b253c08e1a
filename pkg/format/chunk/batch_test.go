package chunk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
)

// A fault of the zstd encoder leaves a block whose own checksum is right: only that of the frame's content shows it.
func TestChecksumsOfZstdBlocks(t *testing.T) {
	builder := NewBuilder(Version3)
	for ts := range int64(1000) {
		require.NoError(t, builder.Append(ts, []byte("level=info msg=served"), nil))
	}
	_, raw, _ := builder.Cut()
	block, err := Seal(raw, compress.Zstd)
	require.NoError(t, err)
	var b Batch
	require.NoError(t, b.Decompress(&block))

	block.data[len(block.data)-1]++ // the frame ends with the checksum of its content
	require.ErrorIs(t, b.Decompress(&block), ErrChecksum)
	require.ErrorIs(t, b.DecompressForScan(&block), ErrChecksum, "queries detect damage")

	block.sum = Checksum(block.data)
	require.ErrorIs(t, b.Decompress(&block), ErrCorrupt, "logstore check detects a wrong content")
	require.NoError(t, b.DecompressForScan(&block))
	require.NoError(t, b.Decode())
	require.Equal(t, 1000, b.Len())
}
