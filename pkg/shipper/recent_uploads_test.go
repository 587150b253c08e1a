package shipper

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// laggingBucket is a bucket whose listings only have the objects in seen.
type laggingBucket struct {
	objstore.Bucket
	seen  map[string]bool
	stats atomic.Int32
}

func (b *laggingBucket) List(ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error) error {
	return b.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if !b.seen[o.Key] {
			return nil
		}
		return fn(o)
	})
}

func (b *laggingBucket) ListDirs(context.Context, string, func(string) error) error { return nil }

func (b *laggingBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	b.stats.Add(1)
	return b.Bucket.Stat(ctx, key)
}

// TestListingLagsAfterStart has two members upload files and stop. One that starts with an empty disk finds all files, though
// no listing has them.
func TestListingLagsAfterStart(t *testing.T) { inBothStores(t, testListingLagsAfterStart) }

func testListingLagsAfterStart(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store)
		plain := w.bucket.Bucket
		lagging := &laggingBucket{Bucket: plain}
		w.bucket.Bucket = lagging
		watcher := w.open(w.config())
		require.Empty(t, find(t, watcher, "acme", wholeDay))
		for i, member := range []string{"me", "you 1"} {
			cfg := w.config()
			cfg.IngesterID = member
			s := w.open(cfg)
			put(t, s, chunkOf("acme", i, stream(i)))
			require.NoError(t, s.Flush(t.Context()))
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
		lagging.seen = map[string]bool{noteKey("you 1"): true}
		find(t, w.open(w.config()), "acme", wholeDay)
		_, err := plain.Stat(t.Context(), notesPrefix+"you%201.json")
		require.ErrorIs(t, err, objstore.ErrNotFound)
	})
}

// TestNewUploaders has many members write their first note at the same time: all are registered afterwards, though one overwrites
// the registration of another. Registrations expire.
func TestNewUploaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := objstoretest.NewMemory()
		member := func(name string) *recentUploads {
			return newRecentUploads(name, Deps{Periods: schema.Periods{schema.DefaultPeriod}, Bucket: func(int) objstore.Bucket { return b }}, slog.New(slog.DiscardHandler))
		}
		want := []string{"a", "b", "c", "d", "e"}
		errs := make(chan error)
		for _, name := range want {
			go func() { errs <- member(name).announce(t.Context()) }()
		}
		for range want {
			require.NoError(t, <-errs)
		}
		known := func() (names []string) {
			all, err := member("x").newUploaders(t.Context())
			require.NoError(t, err)
			for _, n := range all {
				names = append(names, n.Member)
			}
			slices.Sort(names)
			return names
		}
		require.Equal(t, want, known())
		time.Sleep(maxLag + time.Minute)
		require.Empty(t, known())
		now := time.Now()
		require.NoError(t, member("you 1").announce(t.Context()))
		require.Equal(t, []string{"you 1"}, known())
		body, err := b.Get(t.Context(), uploadersKey)
		require.NoError(t, err)
		require.Equal(t, fmt.Sprintf(`{"version":1,"members":[{"member":"you 1","at":%d}]}`, now.UnixMilli()), string(body))
		require.NoError(t, b.Put(t.Context(), uploadersKey, []byte(`{"version":2`)))
		require.Empty(t, known())
	})
}

// TestUploadNote compares the bytes of a note.
func TestUploadNote(t *testing.T) {
	a, b := upload{"index_20464", "me-1768089600.gz", 1768090500000}, upload{"index_20464", "me-1768090500.gz", 1768091400000}
	got, err := encodeNote([]upload{{"index_20463", "me-1768003200.gz", 1}, a}, []upload{b}, 2)
	require.NoError(t, err)
	const golden = `{"version":1,"files":[{"table":"index_20464","name":"me-1768089600.gz","at":1768090500000},` +
		`{"table":"index_20464","name":"me-1768090500.gz","at":1768091400000}]}`
	require.Equal(t, golden, string(got))
	files, err := decodeNote([]byte(golden))
	require.NoError(t, err)
	require.Equal(t, []upload{a, b}, files)

	for _, bad := range []string{`{"version":2}`, `{"version":1,"files":[{`, ``} {
		_, err = decodeNote([]byte(bad))
		require.ErrorContains(t, err, "cannot read a note of uploads", bad)
	}
	got, err = encodeNote(make([]upload, maxNoted), []upload{b}, 0)
	require.NoError(t, err)
	files, err = decodeNote(got)
	require.NoError(t, err)
	require.Len(t, files, maxNoted)
	require.Equal(t, b, files[maxNoted-1])
}
