package chunk

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
)

// TestSalvage flips a bit in each byte of chunks of several blocks: whatever is recovered is complete blocks, and
// damage in one block affects no other.
func TestSalvage(t *testing.T) {
	for _, version := range []byte{Version3, Version4} {
		for _, enc := range []compress.Encoding{compress.None, compress.Snappy, compress.Zstd} {
			const blocks, lines = 4, 5
			c := &Chunk{Tenant: "acme", Fingerprint: 7}
			for i := range blocks {
				b := NewBuilder(version)
				for k := range lines {
					require.NoError(t, b.Append(int64(1e9*(lines*i+k)), fmt.Appendf(nil, "line %d of block %d", k, i), nil))
				}
				c.Blocks = append(c.Blocks, b.Chunk().Blocks...)
			}
			object, ref, err := Marshal(c, Options{Encoding: enc, Version4: version == Version4, BlockSize: 50})
			require.NoError(t, err)
			whole, err := OpenRef(object, ref)
			require.NoError(t, err)
			require.Len(t, whole.Blocks, blocks)
			texts := make([]string, blocks)
			for i := range blocks {
				texts[i], err = dump(&Chunk{Blocks: whole.Blocks[i : i+1]})
				require.NoError(t, err)
			}
			require.Nil(t, Recover(nil, ref))
			spared := 0
			for at := range object {
				bad := bytes.Clone(object)
				bad[at] ^= 0x10
				rest := Recover(bad, ref)
				inBlock := slices.IndexFunc(whole.Blocks, func(b Block) bool {
					from := whole.payloadAt + b.offset
					return at >= from && at < from+len(b.data)+4
				})
				if rest == nil {
					require.Negative(t, inBlock, "version %d, %v, byte %d", version, enc, at)
					continue
				}
				spared++
				require.Len(t, rest.Blocks, blocks)
				for i := range blocks {
					require.Equal(t, whole.Blocks[i].MinTime, rest.Blocks[i].MinTime)
					text, err := dump(&Chunk{Blocks: rest.Blocks[i : i+1]})
					require.NoError(t, err)
					if i == inBlock {
						require.Empty(t, text)
						require.Zero(t, rest.Blocks[i].Entries)
						continue
					}
					require.Equal(t, texts[i], text, "version %d, %v, byte %d", version, enc, at)
				}
			}
			require.Greater(t, spared, len(object)/4)
		}
	}
}
