package shipper

import (
	"compress/gzip"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
)

// lokiFile reads an index file of a recorded bucket.
func lokiFile(t *testing.T, path string) []byte {
	t.Helper()
	f, err := os.Open(path)
	require.NoError(t, err)
	defer f.Close()
	zr, err := gzip.NewReader(f)
	require.NoError(t, err)
	b, err := io.ReadAll(zr)
	require.NoError(t, err)
	return b
}

// TestWrittenLikeLoki indexes the chunks that an ingester of Loki uploaded together, as they are in the bucket, and requires
// the same files, byte for byte.
func TestWrittenLikeLoki(t *testing.T) {
	for name, version := range map[string]schema.Version{"l29-tsdb-v12": 12, "l37-tsdb-raw": 13} {
		t.Run(name, func(t *testing.T) {
			c := lokibuckets.Open(t, name)
			paths, err := filepath.Glob(filepath.Join(c.Bucket, "index", "index_*", "*.tsdb.gz"))
			require.NoError(t, err)
			uploads := map[string]map[string][]byte{} // by name, then table
			for _, path := range paths {
				base := filepath.Base(path)
				if uploads[base] == nil {
					uploads[base] = map[string][]byte{}
				}
				uploads[base][filepath.Base(filepath.Dir(path))] = lokiFile(t, path)
			}
			require.NotEmpty(t, uploads)
			for base, files := range uploads {
				w := newWorldIn(t, schema.StoreTSDB)
				w.periods[0].Schema = version
				s := w.open(w.config())
				put(t, s, entriesOf(t, w.periods, c.Bucket, files)...)
				require.NoError(t, s.Flush(t.Context()))
				keys := w.keys()
				require.Len(t, keys, len(files))
				for _, key := range keys {
					r, err := objstore.NewReader(t.Context(), w.bucket, key)
					require.NoError(t, err)
					zr, err := gzip.NewReader(r)
					require.NoError(t, err)
					got, err := io.ReadAll(zr)
					require.NoError(t, err)
					table := strings.Split(key, "/")[1]
					require.Equal(t, files[table], got, "%s of table %s", base, table)
				}
			}
		})
	}
}

// entriesOf returns the index entries of the chunks in the files, as read from the chunks themselves.
func entriesOf(t *testing.T, periods schema.Periods, bucket string, files map[string][]byte) []schema.IndexEntry {
	t.Helper()
	out := map[string]schema.IndexEntry{}
	for _, b := range files {
		x, err := tsdb.Open(b)
		require.NoError(t, err)
		require.NoError(t, x.Each(func(f *tsdb.Found) error {
			for i := range f.Chunks {
				name := f.Chunks[i].Name(f.Tenant, f.Fingerprint, periods)
				object, err := os.ReadFile(filepath.Join(bucket, filepath.FromSlash(schema.ChunkPath(name.ChunkRef, name.Layout))))
				require.NoError(t, err)
				opened, err := chunk.OpenRef(object, name.ChunkRef)
				require.NoError(t, err)
				kb, entries := opened.IndexSize()
				if len(opened.Blocks) == 0 {
					// Loki does not store a block that has only empty lines: only its index has their number.
					entries = name.Entries
				}
				out[name.Key()] = schema.IndexEntry{Ref: name.ChunkRef, Labels: opened.Labels, KB: kb, Entries: entries}
			}
			return nil
		}))
	}
	return slices.Collect(maps.Values(out))
}
