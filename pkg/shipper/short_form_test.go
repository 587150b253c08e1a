package shipper

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
)

// forceShortForms gives every index file a short form until the test ends.
func forceShortForms(t *testing.T) {
	before := MinShortened
	MinShortened = 1
	t.Cleanup(func() { MinShortened = before })
}

// shortWorld has one index file with a short form, and records which of them is read.
type shortWorld struct {
	*world
	key string

	mu    sync.Mutex
	reads []string
}

var shortLines = []string{"1 1", "2 2"}

func newShortWorld(t *testing.T) *shortWorld {
	forceShortForms(t)
	w := &shortWorld{world: newWorld(t)}
	w.uploadFile(chunkOf("acme", 1, stream(1)), chunkOf("acme", 2, stream(2)), chunkOf("other", 3, stream(3)))
	require.Len(t, w.shortKeys(), 1)
	w.key = w.shortKeys()[0]
	w.bucket.before = func(key string) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.reads = append(w.reads, map[bool]string{true: "short", false: "file"}[strings.HasPrefix(key, ShortPrefix)])
	}
	return w
}

func (w *world) uploadFile(entries ...schema.IndexEntry) {
	s := w.open(w.config())
	put(w.t, s, entries...)
	require.NoError(w.t, s.Flush(w.t.Context()))
}

func (w *world) shortKeys() (keys []string) {
	require.NoError(w.t, w.bucket.Bucket.List(w.t.Context(), ShortPrefix, func(o objstore.ObjectInfo) error {
		keys = append(keys, o.Key)
		return nil
	}))
	return keys
}

func (w *world) object(key string) []byte {
	b, err := w.bucket.Get(w.t.Context(), key)
	require.NoError(w.t, err)
	return b
}

func filesBelow(t *testing.T, dir string) (paths []string) {
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return err
	}))
	return paths
}

func TestShortFormTakesThePlaceOfItsFile(t *testing.T) {
	w := newShortWorld(t)
	for _, rowCache := range []int64{0, 1 << 20} {
		cfg := w.config()
		cfg.RowCacheBytes, w.reads = rowCache, nil
		for range 2 { // The second process adopts the copy.
			s := w.open(cfg)
			require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
			second := labels.MustNewMatcher(labels.MatchEqual, "n", "2")
			require.Equal(t, shortLines[1:], find(t, s, "acme", wholeDay, second))
			require.Empty(t, find(t, s, "absent", wholeDay))
			tenants, err := s.Tenants(t.Context(), w.periods.DayRangesOf(wholeDay))
			require.NoError(t, err)
			require.Equal(t, []string{"acme", "other"}, tenants)
			require.NoError(t, s.pool.close())
		}
		require.Equal(t, []string{"short"}, w.reads)
		copies := filesBelow(t, cfg.CacheLocation)
		require.Len(t, copies, 1)
		require.True(t, strings.HasSuffix(copies[0], ".temp"), "release 0.15.0 would call %s corrupt", copies[0])
	}
}

func TestOnlyLargeBoltFilesGetShortForms(t *testing.T) {
	var many []schema.IndexEntry
	for n := range 1000 {
		many = append(many, chunkOf("acme", n, stream(n)))
	}
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		w.uploadFile(many[:10]...)
		require.Empty(t, w.shortKeys())
		w.uploadFile(many...)
		require.Equal(t, store == schema.StoreBoltDB, len(w.shortKeys()) == 1)
		require.Len(t, find(t, w.open(w.config()), "acme", wholeDay), len(many))
		require.Len(t, w.keys(), int(w.bucket.reads.Load()), "one request for each file")
	})
}

func TestFileAnswersForABadShortForm(t *testing.T) {
	for name, damage := range map[string]func(w *shortWorld, b []byte) []byte{
		"missing": func(*shortWorld, []byte) []byte { return nil },
		"empty":   func(*shortWorld, []byte) []byte { return []byte{} },
		"cut":     func(_ *shortWorld, b []byte) []byte { return b[:len(b)/2] },
		"changed": func(_ *shortWorld, b []byte) []byte { b[len(b)/2] ^= 1; return b },
		"of another file": func(w *shortWorld, _ []byte) []byte {
			other := newWorld(w.t)
			other.uploadFile(chunkOf("acme", 9, stream(9)))
			return other.object(other.shortKeys()[0])
		},
		"invalid behind its checksum": func(_ *shortWorld, b []byte) []byte {
			b = bytes.ReplaceAll(b[:len(b)-4], []byte("\x28\xb5\x2f\xfd"), []byte("zstd"))
			return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newShortWorld(t)
			b := damage(w, w.object(w.key))
			require.NoError(t, w.bucket.Delete(t.Context(), w.key))
			if b != nil {
				require.NoError(t, w.bucket.Put(t.Context(), w.key, b))
			}
			cfg := w.config()
			for range 2 {
				s, log := w.openLogged(cfg)
				require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
				require.NotContains(t, log.String(), "level=ERROR")
				require.NoError(t, s.pool.close())
			}
			require.Equal(t, []string{"short", "file"}, w.reads)
		})
	}
}

func TestShortFormOfAReplacedFileIsStale(t *testing.T) {
	w, other := newShortWorld(t), newWorld(t)
	other.uploadFile(chunkOf("acme", 9, stream(9)))
	require.NoError(t, w.bucket.Put(t.Context(), w.keys()[0], other.object(other.keys()[0])))
	require.Equal(t, []string{"9 9"}, find(t, w.open(w.config()), "acme", wholeDay))
	require.NoError(t, RemoveStrayShortForms(t.Context(), w.bucket, &w.periods[0]))
	require.Empty(t, w.shortKeys())
}

func TestDamagedCopyOfAShortFormIsReplaced(t *testing.T) {
	w := newShortWorld(t)
	cfg := w.config()
	cfg.RowCacheBytes = 0
	s := w.open(cfg)
	for _, size := range []int64{0, 40} {
		require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
		require.NoError(t, os.Truncate(filesBelow(t, cfg.CacheLocation)[0], size))
		require.Equal(t, shortLines, find(t, s, "acme", wholeDay), "cut to %d bytes while it is open", size)
		cfg.CacheLocation = t.TempDir()
		s = w.open(cfg)
	}

	require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
	require.NoError(t, s.pool.close())
	require.NoError(t, os.Truncate(filesBelow(t, cfg.CacheLocation)[0], 40))
	require.Equal(t, shortLines, find(t, w.open(cfg), "acme", wholeDay), "cut between two runs")
}

func TestShortFormIsReadWithoutADisk(t *testing.T) {
	needs.Linux(t, "anonymous memory files")
	w := newShortWorld(t)
	cfg := w.config()
	s := w.open(cfg)
	require.NoError(t, os.WriteFile(filepath.Join(cfg.CacheLocation, w.periods[0].Table(testDay)), nil, 0o600))
	_, release, err := s.remote.use(tableKey{0, testDay}).open(t.Context(), func(schema.IndexFile) bool { return true })
	require.NoError(t, err)
	require.EqualValues(t, len(w.object(w.key)), s.remote.copies.memoryBytes.Load())
	require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
	release()
}

func TestDaysBeforeTheFirstShortFormCostNoRequest(t *testing.T) {
	w := newShortWorld(t)
	for _, want := range []string{"short", "file"} {
		s := w.open(w.config())
		s.remote.copies.findShortForms(t.Context())
		require.Equal(t, shortLines, find(t, s, "acme", wholeDay))
		require.Equal(t, []string{want}, w.reads)
		require.NoError(t, w.bucket.Delete(t.Context(), w.key))
		w.reads = nil
	}
}

// refusingShortForms is a bucket that takes no short forms.
type refusingShortForms struct{ objstore.Bucket }

func (b refusingShortForms) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if strings.HasPrefix(key, ShortPrefix) {
		return errBroken
	}
	return b.Bucket.Put(ctx, key, body, opts...)
}

func TestUploadNeedsNoShortForm(t *testing.T) {
	forceShortForms(t)
	w := newWorld(t)
	w.bucket.Bucket = refusingShortForms{w.bucket.Bucket}
	w.uploadFile(chunkOf("acme", 1, stream(1)))
	require.Equal(t, []string{"1 1"}, find(t, w.open(w.config()), "acme", wholeDay))
}

func TestOnlyStrayShortFormsAreRemoved(t *testing.T) {
	w := newWorld(t)
	table := w.periods[0].TableKey(w.periods[0].Table(testDay))
	kept := []string{ShortKey("of-another-cluster/index_1/f.gz", 1)}
	for _, key := range []string{table + "acme/compactor-1.gz", table + "compactor-1.gz"} {
		require.NoError(t, w.bucket.Put(t.Context(), key, []byte{0}))
		kept = append(kept, ShortKey(key, 1))
	}
	for _, key := range append([]string{ShortKey(table+"gone.gz", 1)}, kept...) {
		require.NoError(t, w.bucket.Put(t.Context(), key, nil))
	}
	require.NoError(t, RemoveStrayShortForms(t.Context(), w.bucket, &w.periods[0]))
	require.ElementsMatch(t, kept, w.shortKeys())
}

func TestShortFormsJoinTheIDsOfTwoUnicodeVersions(t *testing.T) {
	forceShortForms(t)
	w := newWorld(t)
	p, lbls := &w.periods[0], labels.FromStrings("n", "\U0001FAE9")
	ids := schema.SeriesIDsOf(lbls)
	require.Len(t, ids, 2)
	var rows schema.RowBuffer
	for n, id := range ids {
		ref := chunkOf("acme", n, lbls).Ref
		p.AppendSeries(&rows, "acme", testDay, id, lbls)
		p.AppendChunk(&rows, w.periods.DayRanges(ref.From, ref.Through)[0], id, schema.ChunkName{ChunkRef: ref})
	}
	path, key := filepath.Join(t.TempDir(), "file"), p.TableKey(p.Table(testDay))+"file.gz"
	require.NoError(t, boltindex.Build(path, map[string][]schema.Row{boltindex.SharedBucket: rows.Rows}))
	// The object is no index file, so only the short form can answer.
	require.NoError(t, w.bucket.Put(t.Context(), key, []byte{0}))
	Shorten(path, p, testDay, key, 1).Put(t.Context(), w.bucket, nil)

	spans := w.periods.DayRangesOf(wholeDay)
	found, err := w.open(w.config()).Select(t.Context(), "acme", logql.Selection{Interval: wholeDay}, spans)
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, ids[0], found[0].ID)
	require.Len(t, found[0].Chunks, 2)
}
