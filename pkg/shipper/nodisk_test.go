package shipper

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/pkg/format/schema"
)

// TestFullCacheDisk runs lookups while there is no space for copies in the cache location: files are read into memory, which
// is released at once, and nothing is written elsewhere.
func TestFullCacheDisk(t *testing.T) { inBothStores(t, testFullCacheDisk) }

func testFullCacheDisk(t *testing.T, store string) {
	needs.Linux(t, "anonymous memory files")
	w := newWorldIn(t, store)
	writer := w.open(w.config())
	put(t, writer, chunkOf("acme", 1, stream(1)))
	require.NoError(t, writer.Flush(t.Context()))
	elsewhere := t.TempDir()
	t.Setenv("TMPDIR", elsewhere)
	cfg := w.config()
	reader, log := w.openLogged(cfg)
	full := true
	reader.remote.copies.unpack = func(object schema.IndexFile, path string, r io.Reader, admit func(int) error) error {
		if full && strings.HasPrefix(path, cfg.CacheLocation) {
			return fmt.Errorf("cannot write: %w", syscall.ENOSPC)
		}
		return unpackIndex(object, path, r, admit)
	}
	reader.remote.tsdb.unpack = reader.remote.copies.unpack
	inMemory := func() int64 { return reader.remote.copies.memoryBytes.Load() + reader.remote.tsdb.memoryBytes.Load() }
	files := func() (found []string) {
		for _, dir := range []string{elsewhere, cfg.CacheLocation} {
			require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
				if err == nil && !e.IsDir() {
					found = append(found, path)
				}
				return err
			}))
		}
		return found
	}
	for range 3 {
		reads := w.bucket.reads.Load()
		require.Equal(t, []string{"1 1"}, find(t, reader, "acme", wholeDay))
		require.Positive(t, w.bucket.reads.Load()-reads)
		require.Zero(t, inMemory())
		require.Empty(t, reader.remote.copies.pool.files)
		require.Empty(t, reader.remote.tsdb.pool.files)
		require.Empty(t, files())
	}
	require.Equal(t, 1, strings.Count(log.String(), "index cache disk full"), log)

	// There is no room in memory either: the error has the reason.
	reader.remote.copies.cfg.MemoryBytes, reader.remote.tsdb.cfg.MemoryBytes = 10, 10
	_, err := trySelect(t.Context(), reader, "acme", wholeDay)
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.True(t, errors.Is(err, errNoMemory), err)
	require.Zero(t, inMemory())

	full = false
	require.Equal(t, []string{"1 1"}, find(t, reader, "acme", wholeDay))
	require.Len(t, files(), 1, "there is room again")
	require.NoError(t, reader.shutdown(t.Context()))
}
