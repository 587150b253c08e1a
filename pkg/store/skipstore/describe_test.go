package skipstore

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// TestShortBlock searches for IDs that are not in a chunk of a long and a short block: the filters must exclude nearly all.
func TestShortBlock(t *testing.T) {
	id := func(i int) string { return fmt.Sprintf("%08x-4b6e-%04x", uint32(i)*2654435761, uint16(i*40503)) }
	b := chunk.NewBuilder(chunk.Version4)
	for i := range 2000 {
		if i == 1940 {
			b.Cut()
		}
		line := fmt.Sprintf("level=info msg=\"request is done\" request=%s path=/v1/items/%d took=%dms", id(i), i%7*1001, i%90)
		require.NoError(t, b.Append(int64(i)*1e9, []byte(line), nil))
	}
	c := b.Chunk()
	c.Labels, c.Tenant = labels.FromStrings("app", "a"), "acme"
	c.Fingerprint = schema.Fingerprint(c.Labels)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Zstd, Version4: true, BlockSize: 256 << 10})
	require.NoError(t, err)
	o, err := DefaultConfig.Describe(object, ref, nil)
	require.NoError(t, err)
	require.Len(t, o.Blocks, 2)
	for i := range o.Blocks {
		seem := 0
		for n := range 200 {
			if o.Blocks[i].MayContain([]skipindex.Predicate{{skipindex.Text(id(1_000_000+n), false)}}) {
				seem++
			}
		}
		require.Less(t, seem, 20, "block %d of %d entries", i, o.Blocks[i].Entries)
	}
}

// TestTinyChunksHaveLevels checks that the skip index of a chunk of a few lines can count them by level.
func TestTinyChunksHaveLevels(t *testing.T) {
	for _, lines := range []int{1, 2, 5, 10} {
		b := chunk.NewBuilder(chunk.Version4)
		for i := range lines {
			level := []model.Pair{{Name: "detected_level", Value: []string{"unknown", "info", "error"}[i%3]}}
			require.NoError(t, b.Append(Midnight+int64(i)*1_234_567_890_123, []byte("the lock is released"), level))
		}
		c := b.Chunk()
		c.Labels, c.Tenant = labels.FromStrings("app", "a"), "acme"
		c.Fingerprint = schema.Fingerprint(c.Labels)
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Zstd, Version4: true})
		require.NoError(t, err)
		o, err := DefaultConfig.Describe(object, ref, nil)
		require.NoError(t, err)
		require.True(t, o.Blocks[0].HasTimes() && o.Blocks[0].HasColumns(nil), "%d lines", lines)
	}
}
