package shipper

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// laggingBucket is a bucket whose listings only have the objects in seen.
type laggingBucket struct {
	objstore.Bucket
	seen  map[string]bool
	stats atomic.Int32
}

func (b *laggingBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	return b.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if !b.seen[o.Key] {
			return nil
		}
		return fn(o)
	}, opts...)
}

func (b *laggingBucket) ListDirs(context.Context, string, func(string) error) error { return nil }

func (b *laggingBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	b.stats.Add(1)
	return b.Bucket.Stat(ctx, key)
}

// TestListingLagsAfterStart has two members upload files and stop. One that starts again with an empty disk finds all
// files, though listings have only the note of the other member.
func TestListingLagsAfterStart(t *testing.T) { inBothStores(t, testListingLagsAfterStart) }

func testListingLagsAfterStart(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store)
		plain := w.bucket.Bucket
		lagging := &laggingBucket{Bucket: plain, seen: map[string]bool{noteKey("you 1"): true}}
		w.bucket.Bucket = lagging
		watcher := w.open(w.config())
		require.Empty(t, find(t, watcher, "acme", wholeDay))
		for i, member := range []string{"me", "you 1"} {
			cfg := w.config()
			cfg.IngesterID = member
			s := w.open(cfg)
			put(t, s, chunkOf("acme", i, stream(i)))
			require.NoError(t, s.shutdown(t.Context()))
		}
		watcher.Refresh()
		want := []string{"0 0", "1 1"}
		require.Equal(t, want, find(t, watcher, "acme", wholeDay), "it was told of uploads")
		s := w.open(w.config())
		require.Equal(t, want, find(t, s, "acme", wholeDay))
		month := model.Interval{Start: wholeDay.Start - 30*int64(24*time.Hour), End: wholeDay.End}
		require.Equal(t, want, find(t, w.open(w.config()), "acme", month), "the list of tables lags, too")

		// A file that the compactor has removed is looked for once.
		w.bucket.Bucket = plain
		gone := w.keys()[0]
		w.bucket.Bucket = lagging
		require.NoError(t, plain.Delete(t.Context(), gone))
		s = w.open(w.config())
		require.Len(t, find(t, s, "acme", wholeDay), 1)
		stats := lagging.stats.Load()
		s.Refresh()
		require.Len(t, find(t, s, "acme", wholeDay), 1)
		require.EqualValues(t, 1, lagging.stats.Load()-stats)

		// Notes are only used for as long as listings may lag.
		time.Sleep(maxLag + time.Second)
		require.Empty(t, find(t, w.open(w.config()), "acme", wholeDay))
		time.Sleep(maxIdle)
		find(t, w.open(w.config()), "acme", wholeDay)
		_, err := plain.Stat(t.Context(), notesPrefix+"you%201.json")
		require.ErrorIs(t, err, objstore.ErrNotFound)
	})
}

// TestRunningMemberWritesNoNote checks that uploads cost no request for notes, and that the list of uploaders of an
// earlier release is left alone.
func TestRunningMemberWritesNoNote(t *testing.T) {
	w := newWorld(t)
	const uploaders = "__logstore__/uploaders.json"
	require.NoError(t, w.bucket.Put(t.Context(), uploaders, []byte(`{"version":1,"members":[{"memb`)))
	notes := func() (keys []string) {
		require.NoError(t, w.bucket.List(t.Context(), "__logstore__/upload", func(o objstore.ObjectInfo) error {
			keys = append(keys, o.Key)
			return nil
		}))
		return keys
	}
	s := w.open(w.config())
	put(t, s, chunkOf("acme", 1, stream(1)))
	require.NoError(t, s.Flush(t.Context()))
	require.Len(t, find(t, s, "acme", wholeDay), 1)
	require.Equal(t, []string{uploaders}, notes())
	require.NoError(t, s.shutdown(t.Context()))
	require.Equal(t, []string{uploaders, noteKey("me")}, notes())
}

// TestUploadNote compares the bytes of a note.
func TestUploadNote(t *testing.T) {
	a, b := upload{"index_20464", "me-1768089600.gz", 1768090500000}, upload{"index_20464", "me-1768090500.gz", 1768091400000}
	got, err := encodeNote([]upload{{"index_20463", "me-1768003200.gz", 1}, a}, []upload{b}, 2, "")
	require.NoError(t, err)
	const golden = `{"version":1,"files":[{"table":"index_20464","name":"me-1768089600.gz","at":1768090500000},` +
		`{"table":"index_20464","name":"me-1768090500.gz","at":1768091400000}]}`
	require.Equal(t, golden, string(got))
	files, err := decodeNote([]byte(golden))
	require.NoError(t, err)
	require.Equal(t, []upload{a, b}, files)

	for _, bad := range []string{`{"version":2}`, `{"version":1,"files":[{`, ``} {
		_, err = decodeNote([]byte(bad))
		require.ErrorContains(t, err, "cannot read the list of recent uploads", bad)
	}
	got, err = encodeNote(make([]upload, maxNoted), []upload{b}, 0, "")
	require.NoError(t, err)
	files, err = decodeNote(got)
	require.NoError(t, err)
	require.Len(t, files, maxNoted)
	require.Equal(t, b, files[maxNoted-1])
}
