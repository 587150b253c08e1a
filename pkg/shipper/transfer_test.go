package shipper

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// TestHandOver stops a process while the bucket rejects uploads: another one has its rows at once, also after a crash, and
// uploads them once when the bucket accepts them.
func TestHandOver(t *testing.T) { inBothStores(t, testHandOver) }

func testHandOver(t *testing.T, store string) {
	w := newWorldIn(t, store)
	staying := w.open(w.config())
	leaving, err := New(w.forStore(w.config()), Deps{
		Periods: w.periods, Bucket: func(int) objstore.Bucket { return w.bucket },
		Transfer: func(_ context.Context, h Transferred) error {
			h, err := ParseTransferred(h.Append(nil))
			require.NoError(t, err)
			require.NoError(t, staying.TransferIn(h))
			return staying.TransferIn(h) // as if the first response was lost
		},
	})
	require.NoError(t, err)
	put(t, leaving, chunkOf("acme", 1, stream(1)), chunkOf("acme", 2, stream(2)))
	put(t, staying, chunkOf("acme", 3, stream(3)))
	w.bucket.failPut.Store(true)
	require.NoError(t, leaving.shutdown(t.Context()))
	require.Empty(t, filesIn(t, leaving), "they are somebody else's now")
	all := []string{"1 1", "2 2", "3 3"}
	require.Equal(t, all, find(t, staying, "acme", wholeDay))

	require.NoError(t, staying.pool.close())
	staying = w.open(staying.cfg)
	require.Equal(t, all, find(t, staying, "acme", wholeDay))
	w.bucket.failPut.Store(false)
	require.NoError(t, staying.Flush(t.Context()))
	require.Len(t, w.keys(), 2)
	require.Equal(t, all, find(t, w.open(w.config()), "acme", wholeDay))
}

// TestHandOverFails checks that rows that no member accepts are kept for the next start.
func TestHandOverFails(t *testing.T) { inBothStores(t, testHandOverFails) }

func testHandOverFails(t *testing.T, store string) {
	w := newWorldIn(t, store)
	cfg := w.config()
	cfg.ShutdownTimeout = 50 * time.Millisecond
	s, err := New(w.forStore(cfg), Deps{
		Periods: w.periods, Bucket: func(int) objstore.Bucket { return w.bucket },
		Transfer: func(context.Context, Transferred) error { return errors.New("no") },
	})
	require.NoError(t, err)
	put(t, s, chunkOf("acme", 1, stream(1)))
	w.bucket.failPut.Store(true)
	require.NoError(t, s.shutdown(t.Context()))
	require.Equal(t, 1, s.local.waiting())
	w.bucket.failPut.Store(false)
	cfg.ShutdownTimeout = time.Minute
	s = w.open(cfg)
	require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
	require.NoError(t, s.shutdown(t.Context()))
	require.ErrorIs(t, s.TransferIn(Transferred{Table: "index_20464", Name: "x"}), ErrClosed)
}

// filesIn returns the table files in the active index directory.
func filesIn(t *testing.T, s *Shipper) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(s.cfg.ActiveIndexDirectory, "index_*", "*"))
	require.NoError(t, err)
	return files
}

func TestAcceptRefuses(t *testing.T) { inBothStores(t, testAcceptRefuses) }

func testAcceptRefuses(t *testing.T, store string) {
	w := newWorldIn(t, store)
	s := w.open(w.config())
	for _, h := range []Transferred{
		{Table: "elsewhere", Name: "x"}, {Table: "../index_20464", Name: "x"}, {Table: "index_20464"}, {Table: "index_20464", Name: "../x"},
		{Table: "index_20464", Name: "."}, {Table: "index_20464", Name: "x", Object: []byte("no gzip")},
	} {
		require.Error(t, s.TransferIn(h), "%+v", h)
	}
	require.Empty(t, filesIn(t, s))
	_, err := os.Stat(filepath.Join(s.cfg.ActiveIndexDirectory, "..", "x"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

func FuzzParseHanded(f *testing.F) {
	f.Add(Transferred{Table: "index_20464", Name: "me-1-2", Object: []byte("abc")}.Append(nil))
	f.Add([]byte{255, 255, 255, 255, 255, 255, 255, 255, 255, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := ParseTransferred(b)
		if err != nil {
			return
		}
		again, err := ParseTransferred(h.Append(nil))
		require.NoError(t, err)
		require.Equal(t, h.Table+h.Name, again.Table+again.Name)
		require.True(t, bytes.Equal(h.Object, again.Object))
	})
}
