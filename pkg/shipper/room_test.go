package shipper

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/internal/diskbudget"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// withMemoryFiles runs a test in both index stores, on a bucket that has one chunk.
func withMemoryFiles(t *testing.T, test func(t *testing.T, w *world)) {
	needs.Linux(t, "anonymous memory files")
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		writer := w.open(w.configOf("writer"))
		put(t, writer, chunkOf("acme", 1, stream(1)))
		require.NoError(t, writer.Flush(t.Context()))
		test(t, w)
	})
}

// Copies count in the budget of the disk by their blocks, and leave when others need the space. Lookups go on.
func TestCopiesGiveWay(t *testing.T) {
	withMemoryFiles(t, func(t *testing.T, w *world) {
		var used atomic.Int64
		used.Store(1 << 20)
		space := func(string) (int64, int64, error) { return used.Load(), 100 << 20, nil }
		budget, cfg := diskbudget.New(diskbudget.Deps{Space: space}), w.config()
		s, err := New(w.forStore(cfg), Deps{
			Periods: w.periods,
			Bucket:  func(int) objstore.Bucket { return w.bucket },
			Disk:    budget,
		})
		require.NoError(t, err)
		// lookup returns the bytes of the copies after a lookup, and compares them with the budget.
		lookup := func() (bytes int64) {
			require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
			files, _ := filepath.Glob(filepath.Join(cfg.CacheLocation, "*", "*"))
			for _, file := range files {
				info, err := os.Stat(file)
				require.NoError(t, err)
				bytes += max(diskbudget.Occupied(info), info.Size())
			}
			_, cached, _, err := budget.Space(cfg.CacheLocation)
			require.NoError(t, err)
			require.Equal(t, bytes, cached)
			return bytes
		}
		require.Positive(t, lookup())
		used.Store(95 << 20)
		budget.Trim()
		require.Zero(t, lookup(), "the file is read into memory")
		s.remote.copies.cfg.MemoryBytes, s.remote.tsdb.cfg.MemoryBytes = 0, 0
		require.Positive(t, lookup(), "a lookup counts for more than the budget")
		require.NoError(t, s.shutdown(t.Context()))
	})
}

// A cache location that cannot be written fails no lookup.
func TestCacheLocationIsAFile(t *testing.T) {
	withMemoryFiles(t, func(t *testing.T, w *world) {
		cfg := w.config()
		s := w.open(cfg)
		require.NoError(t, os.Remove(cfg.CacheLocation))
		require.NoError(t, os.WriteFile(cfg.CacheLocation, nil, 0o600))
		require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
	})
}

// Rows that the disk does not take are in the bucket when Put returns, or Put fails.
func TestRowsBypassAFullDisk(t *testing.T) {
	withMemoryFiles(t, func(t *testing.T, w *world) {
		s := w.open(w.config())
		head, entries := s.uploader.headTable(tableKey{0, testDay}), []schema.IndexEntry{chunkOf("acme", 2, stream(2))}
		// The next segment is written to a device that is always full.
		fill := func() {
			require.NoError(t, s.local.dirs.makeDirectory(head.name))
			require.NoError(t, os.Symlink("/dev/full", head.fileFor(s.local.now()).nextSegment()+tempSuffix))
		}
		fill()
		w.bucket.failPut.Store(true)
		err := s.Put(t.Context(), entries)
		require.True(t, isFull(err), err)
		require.ErrorIs(t, err, errBroken)

		fill()
		w.bucket.failPut.Store(false)
		require.NoError(t, s.Put(t.Context(), entries))
		for _, reader := range []*Shipper{s, w.open(w.config())} {
			require.Equal(t, []string{"1 1", "2 2"}, find(t, reader, "acme", wholeDay))
		}
		require.NoError(t, s.shutdown(t.Context()))
		require.Len(t, w.keys(), 2)
	})
}
