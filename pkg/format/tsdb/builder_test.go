package tsdb

import (
	"bytes"
	"compress/gzip"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
)

// lokiFiles calls fn with each index file that Loki wrote into the recorded buckets.
func lokiFiles(t *testing.T, fn func(name string, b []byte)) {
	t.Helper()
	n := 0
	for _, bucket := range []string{"l29-tsdb-v12", "l37-tsdb-raw", "l37-tsdb-compacted"} {
		c := lokibuckets.Open(t, bucket)
		require.NoError(t, filepath.WalkDir(filepath.Join(c.Bucket, "index"), func(path string, e os.DirEntry, err error) error {
			if err != nil || e.IsDir() || !strings.HasSuffix(path, ".tsdb.gz") {
				return err
			}
			f, err := os.Open(path)
			require.NoError(t, err)
			defer f.Close()
			zr, err := gzip.NewReader(f)
			require.NoError(t, err)
			b, err := io.ReadAll(zr)
			require.NoError(t, err)
			n++
			fn(bucket+"/"+filepath.Base(path), b)
			return nil
		}))
	}
	require.Greater(t, n, 10)
}

// TestLokisFilesAgain reads each file of Loki and writes it again: the bytes are the same.
func TestLokisFilesAgain(t *testing.T) {
	lokiFiles(t, func(name string, b []byte) {
		x, err := Open(b)
		require.NoError(t, err, name)
		out := NewBuilder(byte(x.Version()))
		refs, err := x.All()
		require.NoError(t, err)
		r := x.NewReader()
		for i := len(refs) - 1; i >= 0; i-- { // the order does not matter
			var s Series
			require.NoError(t, r.Series(refs[i], &s))
			lbls, tenant, err := s.Labels()
			require.NoError(t, err)
			require.NoError(t, s.Chunks(math.MinInt64, math.MaxInt64, func(c Chunk) error {
				out.Add(tenant, lbls, s.Fingerprint, c)
				return nil
			}))
		}
		again, err := out.Bytes()
		require.NoError(t, err)
		require.True(t, bytes.Equal(b, again), name)
	})
}
