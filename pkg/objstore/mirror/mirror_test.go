package mirror

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

var (
	kind       = Config{Name: "things", Prefix: "k/"}
	errRefused = errors.New("refused")
)

func open(cfg Config, places ...objstore.Bucket) *Mirror {
	return New(cfg, slog.New(slog.DiscardHandler), places[0], places[1:]...)
}

// put writes an object a second after the last one.
func put(t *testing.T, b objstore.Bucket, name, text string) {
	t.Helper()
	time.Sleep(time.Second)
	require.NoError(t, b.Put(t.Context(), "k/"+name, []byte(text)))
}

func remove(t *testing.T, b objstore.Bucket, name string) {
	t.Helper()
	require.NoError(t, b.Delete(t.Context(), "k/"+name))
}

// expect checks the objects of buckets, which are written as name=text.
func expect(t *testing.T, want []string, buckets ...objstore.Bucket) {
	t.Helper()
	for i, b := range buckets {
		var got []string
		for _, key := range objstoretest.Keys(t, b, "k/") {
			body, err := b.Get(t.Context(), key)
			require.NoError(t, err)
			got = append(got, key[2:]+"="+string(body))
		}
		require.Equal(t, want, got, "bucket %d", i)
	}
}

// run runs a test on virtual time with two empty buckets.
func run(t *testing.T, name string, test func(t *testing.T, old, next objstore.Bucket)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, objstoretest.NewMemory(), objstoretest.NewMemory()) })
	})
}

// faulty refuses writes after a number of them, and all reads if it is down. If it lags, its listings are empty.
type faulty struct {
	objstore.Bucket
	writes     *int
	down, lags bool
}

func (f faulty) write(do func() error) error {
	if *f.writes--; *f.writes < 0 {
		return errRefused
	}
	return do()
}

func (f faulty) Put(ctx context.Context, key string, body []byte) error {
	return f.write(func() error { return f.Bucket.Put(ctx, key, body) })
}

func (f faulty) Delete(ctx context.Context, key string) error {
	return f.write(func() error { return f.Bucket.Delete(ctx, key) })
}

func (f faulty) Get(ctx context.Context, key string) ([]byte, error) {
	if f.down {
		return nil, errRefused
	}
	return f.Bucket.Get(ctx, key)
}

func (f faulty) List(ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error) error {
	if f.lags {
		return nil
	}
	return f.Bucket.List(ctx, prefix, fn)
}

func TestAcceptance(t *testing.T) {
	objstoretest.AcceptanceTest(t, open(kind, objstoretest.NewMemory(), objstoretest.NewMemory()))
}

func TestChangesReachAllPlaces(t *testing.T) {
	run(t, "through the mirror", func(t *testing.T, old, next objstore.Bucket) {
		for _, name := range []string{"a", "b", "c"} {
			put(t, old, name, "1")
		}
		m := open(kind, next, old)
		remove(t, m, "a")
		put(t, m, "b", "2")
		expect(t, []string{"b=2", "c=1"}, next, old, m)
		put(t, m, "a", "1")
		expect(t, []string{"a=1", "b=2", "c=1"}, next, old, m)
	})
	run(t, "by processes that know one place", func(t *testing.T, old, next objstore.Bucket) {
		m := open(kind, next, old)
		for _, name := range []string{"a", "b", "c", "d", "e"} {
			put(t, m, name, "1")
		}
		time.Sleep(time.Minute)
		require.NoError(t, m.Sync(t.Context()))
		remove(t, old, "a")
		remove(t, next, "b")
		put(t, next, "c", "2")
		put(t, old, "c", "3")
		put(t, old, "d", "2")
		remove(t, next, "d")
		expect(t, []string{"c=3", "d=2", "e=1"}, m, next, old)
	})
	run(t, "with a clock that is behind", func(t *testing.T, old, next objstore.Bucket) {
		put(t, old, "a", "1")
		put(t, next, "a", "1")
		ahead, err := journal{"k/a": {Hash: hash([]byte("1")), Version: time.Now().Add(time.Hour).UnixMilli()}}.encode()
		require.NoError(t, err)
		require.NoError(t, old.Put(t.Context(), "__logstore__/state/things.journal", ahead))
		m := open(kind, next, old)
		require.NoError(t, m.Sync(t.Context()))
		put(t, m, "a", "2")
		expect(t, []string{"a=2"}, m, old)
	})
	run(t, "except for the files of other programs", func(t *testing.T, old, next objstore.Bucket) {
		put(t, old, ".DS_Store", "1")
		expect(t, nil, open(kind, next, old))
	})
	run(t, "rewritten objects", func(t *testing.T, old, next objstore.Bucket) {
		put(t, open(Config{Prefix: "k/", Rewritten: true}, next, old), "a", "1")
		expect(t, []string{"a=1"}, next, old)
		require.Len(t, objstoretest.Keys(t, next, ""), 1, "no journal is written")
	})
}

func TestRemovedObjectsDoNotComeBack(t *testing.T) {
	run(t, "from a read-only place", func(t *testing.T, old, next objstore.Bucket) {
		put(t, old, "a", "1")
		remove(t, open(kind, next, faulty{Bucket: old, writes: new(0)}), "a")
		expect(t, nil, open(kind, next, faulty{Bucket: old, writes: new(0)}))
	})
	run(t, "from the directory of another member", func(t *testing.T, one, two objstore.Bucket) {
		bucket := objstoretest.NewMemory()
		put(t, open(kind, bucket, one), "a", "1")
		remove(t, open(kind, bucket, two), "a")
		expect(t, nil, open(kind, bucket, one), one, two)
	})
	run(t, "if an earlier release has noted the removal", func(t *testing.T, old, next objstore.Bucket) {
		put(t, old, "a", "1")
		cfg, copied := kind, time.Now()
		cfg.RemovedAfter = func(context.Context, objstore.Bucket, string) (time.Time, error) { return copied, nil }
		put(t, old, "b", "written again")
		expect(t, []string{"b=written again"}, open(cfg, next, old))
	})
	for writes := range 6 {
		run(t, "after a crash", func(t *testing.T, old, next objstore.Bucket) {
			put(t, old, "a", "1")
			put(t, old, "b", "1")
			time.Sleep(time.Minute)
			crashing := open(kind, faulty{Bucket: next, writes: &writes}, faulty{Bucket: old, writes: &writes})
			_ = crashing.Sync(t.Context())
			remove(t, old, "a")
			expect(t, []string{"b=1"}, open(kind, next, old), old)
		})
	}
}

func TestNothingIsRemovedByMistake(t *testing.T) {
	run(t, "an emptied place", func(t *testing.T, old, next objstore.Bucket) {
		put(t, open(kind, next, old), "a", "1")
		expect(t, []string{"a=1"}, open(kind, objstoretest.NewMemory(), old), old)
	})
	run(t, "a listing that lags", func(t *testing.T, old, next objstore.Bucket) {
		m := open(kind, faulty{Bucket: next, writes: new(100), lags: true}, old)
		put(t, m, "a", "1")
		require.NoError(t, m.Sync(t.Context()))
		expect(t, []string{"a=1"}, next, old)
	})
	run(t, "a damaged journal", func(t *testing.T, old, next objstore.Bucket) {
		m := open(kind, next, old)
		put(t, m, "a", "1")
		require.NoError(t, old.Put(t.Context(), m.journalKey(), []byte("{")))
		expect(t, []string{"a=1"}, m, old)
		remove(t, old, "a")
		expect(t, nil, m)
	})
}

func TestPlaceThatIsDown(t *testing.T) {
	run(t, "the other place", func(t *testing.T, old, next objstore.Bucket) {
		m := open(kind, next, faulty{Bucket: old, writes: new(0), down: true})
		put(t, m, "a", "1")
		expect(t, []string{"a=1"}, m)
		require.ErrorContains(t, m.Unread(), "cannot read things in memory: refused")
		expect(t, []string{"a=1"}, open(kind, old, next))
	})
	run(t, "the home", func(t *testing.T, old, next objstore.Bucket) {
		put(t, old, "a", "1")
		m := open(Config{Prefix: "k/", ReadsAnywhere: true}, faulty{Bucket: next, writes: new(0), down: true}, old)
		expect(t, []string{"a=1"}, m)
		require.ErrorIs(t, m.Unread(), errRefused)
		require.ErrorIs(t, m.Put(t.Context(), "k/b", nil), errRefused)
	})
}

func TestCopyTo(t *testing.T) {
	for name, keepsOwn := range map[string]bool{"the newer object wins": false, "the destination keeps its own": true} {
		run(t, name, func(t *testing.T, old, next objstore.Bucket) {
			there := objstoretest.NewMemory()
			put(t, there, "a", "older")
			put(t, old, "a", "1")
			put(t, next, "b", "1")
			put(t, next, "c", "1")
			put(t, there, "c", "newer")
			cfg := Config{Prefix: "k/", KeepsOwn: keepsOwn}
			from := open(cfg, faulty{Bucket: next, writes: new(0)}, faulty{Bucket: old, writes: new(0)})
			want, count := []string{"a=1", "b=1", "c=newer"}, 2
			if keepsOwn {
				want[0], count = "a=older", 1
			}
			for _, write := range []bool{false, true} {
				expect(t, []string{"a=older", "c=newer"}, there)
				n, err := from.CopyTo(t.Context(), open(cfg, there), write)
				require.NoError(t, err)
				require.Equal(t, count, n)
			}
			expect(t, want, there)
		})
	}
}

func TestJournalVersion1(t *testing.T) {
	body, err := os.ReadFile("testdata/v1.journal")
	require.NoError(t, err)
	j, err := decodeJournal(body)
	require.NoError(t, err)
	require.Equal(t, hash([]byte("1")), j["k/kept"].content())
	require.Empty(t, j["k/gone"].content())
	again, err := j.encode()
	require.NoError(t, err)
	require.Equal(t, string(body), string(again))
}

func FuzzDecodeJournal(f *testing.F) {
	f.Add([]byte(`{"version":1,"objects":{"k/a":{"hash":"1","version":2,"removed":3}}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		b := objstoretest.NewMemory()
		m := open(kind, b, objstoretest.NewMemory())
		require.NoError(t, b.Put(t.Context(), m.journalKey(), body))
		_ = m.Sync(t.Context()) // The journal may name an invalid key.
	})
}
