package compactor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
)

// TestMergesKeepVersion3 merges the chunks of a day on which the version changes, as on the day of an upgrade.
func TestMergesKeepVersion3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.MergeAfter = 48 * time.Hour })
		day, lbls := time.Now().Truncate(24*time.Hour).Add(-4*24*time.Hour), app("a")
		for i, version := range []byte{3, 3, 4, 4, 3, 3, 3} {
			b := chunk.NewBuilder(version)
			require.NoError(t, b.Append(day.Add(time.Duration(i)*time.Minute).UnixNano(), []byte("line"), nil))
			c := b.Chunk()
			c.Tenant, c.Labels, c.Fingerprint = "acme", lbls, schema.Fingerprint(lbls)
			object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
			require.NoError(t, err)
			require.NoError(t, w.store.PutChunk(t.Context(), ref, object, lbls))
		}
		w.flush()
		w.settle()

		entries := map[byte][]int{}
		for _, key := range w.chunkKeys() {
			object, err := w.bucket.Get(t.Context(), key)
			require.NoError(t, err)
			c, err := chunk.Open(object)
			require.NoError(t, err)
			entries[c.Version] = append(entries[c.Version], c.Entries())
		}
		require.Equal(t, map[byte][]int{3: {2, 3}, 4: {2}}, entries)
	})
}
