package compactor

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// tsdbFiles returns the decompressed index files of a bucket with store tsdb, by table, tenant and name without the time.
func tsdbFiles(t *testing.T, b objstore.Bucket) map[string][]byte {
	t.Helper()
	out := map[string][]byte{}
	require.NoError(t, b.List(t.Context(), "index/index_", func(o objstore.ObjectInfo) error {
		body, err := b.Get(t.Context(), o.Key)
		require.NoError(t, err)
		zr, err := gzip.NewReader(bytes.NewReader(body))
		require.NoError(t, err)
		file, err := io.ReadAll(zr)
		require.NoError(t, err)
		_, rest, _ := strings.Cut(path.Base(o.Key), "-")
		out[path.Dir(o.Key)+"/"+rest] = file
		return nil
	}))
	return out
}

// recorded returns a copy of a recorded bucket in memory.
func recorded(t *testing.T, name string) objstore.Bucket {
	t.Helper()
	c, b := lokibuckets.Open(t, name), objstoretest.NewMemory()
	require.NoError(t, filepath.WalkDir(c.Bucket, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		body, err := os.ReadFile(path)
		require.NoError(t, err)
		key, err := filepath.Rel(c.Bucket, path)
		require.NoError(t, err)
		return b.Put(t.Context(), filepath.ToSlash(key), body)
	}))
	return b
}

// TestCompactedLikeLoki compacts files that Loki's ingesters uploaded, and requires the same files as from Loki's compactor:
// the same bytes, and the same names except for the time.
func TestCompactedLikeLoki(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	want := tsdbFiles(t, recorded(t, "l37-tsdb-compacted"))
	require.Len(t, want, 6)
	synctest.Test(t, func(t *testing.T) {
		p := schema.DefaultPeriod
		p.Store = schema.StoreTSDB
		w := newWorldOn(t, recorded(t, "l37-tsdb-raw"), schema.Periods{p}, nil)
		w.settle()
		require.Equal(t, want, tsdbFiles(t, w.bucket))
	})
}
