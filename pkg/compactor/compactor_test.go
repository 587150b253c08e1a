package compactor

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func app(name string) labels.Labels { return labels.FromStrings("app", name, "job", "test") }

// fill stores n chunks of one line each in a day, and flushes the index after every third.
func (w *world) fill(id, name string, at time.Time, n int) {
	for i := range n {
		w.put(id, app(name), line(at.Add(time.Duration(i)*time.Minute), fmt.Sprintf("%s line %d of %s", id, i, name)))
		if i%3 == 2 {
			w.flush()
		}
	}
	w.flush()
}

func day(at time.Time) int64 { return schema.Day(at.UnixMilli()) }

// TestCompact merges the index files of a day into one, and checks that they are removed when no reader needs them any more.
func TestCompact(t *testing.T) { inBothStores(t, testCompact) }

func testCompact(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, nil)
		at := time.Now().Add(-time.Hour)
		w.fill("acme", "a", at, 10)
		w.fill("beta", "a", at, 4)
		rows, want, other := w.rows(day(at)), w.lines("acme"), w.lines("beta")
		table := "index/" + w.periods[0].Table(day(at)) + "/"
		files := w.keys(table)
		require.Greater(t, len(files), 4)
		require.Len(t, want, 10)
		made := 1 // files for two tenants
		if store == schema.StoreTSDB {
			made = 2
		}

		w.run()
		both := w.keys(table)
		require.Len(t, both, len(files)+made, "the old files stay for the grace")
		require.Equal(t, rows, w.rows(day(at)))
		require.Equal(t, want, w.lines("acme"))
		w.run()
		require.Len(t, w.keys(table), len(files)+made, "a second pass has nothing to do")

		w.settle()
		left := w.keys(table)
		require.Len(t, left, made)
		require.Regexp(t, map[string]string{
			schema.StoreBoltDB: table + `compactor-\d{18}\.gz`, schema.StoreTSDB: table + `acme/\d{12}000000-compactor-\d+-\d+-[0-9a-f]+\.tsdb\.gz`,
		}[store], left[0])
		require.Equal(t, rows, w.rows(day(at)))
		require.Equal(t, want, w.lines("acme"))
		require.Equal(t, other, w.lines("beta"))
		require.Empty(t, w.keys(manifestPrefix))
		w.openReaders()
		require.Equal(t, want, w.lines("acme"))
		w.check()

		// Later files are merged with it.
		w.fill("acme", "b", at, 2)
		w.settle()
		require.Len(t, w.keys(table), made)
		require.Len(t, w.lines("acme"), 12)
		w.check()
	})
}

// TestLastMemberLeavesOneIndex stops the only member soon after a pass: only the merged index may remain, since Loki does
// not read manifests.
func TestLastMemberLeavesOneIndex(t *testing.T) { inBothStores(t, testLastMemberLeavesOneIndex) }

func testLastMemberLeavesOneIndex(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, nil)
		others := true
		w.deps.Alone = func() bool { return !others }
		w.restart()
		at := time.Now().Add(-time.Hour)
		w.fill("acme", "a", at, 10)
		want, table := w.lines("acme"), "index/"+w.periods[0].Table(day(at))+"/"
		for range 2 {
			ctx, end := context.WithTimeout(t.Context(), time.Minute)
			require.NoError(t, w.comp.Run(ctx))
			end()
			if others {
				require.Greater(t, len(w.keys(table)), 1, "another member may read them")
			}
			others = false
			w.restart()
		}
		require.Len(t, w.keys(table), 1)
		w.openReaders()
		require.Equal(t, want, w.lines("acme"))
		w.settle()
		require.Empty(t, w.keys(manifestPrefix))
		w.check()
	})
}

// TestChangeOfStore changes the index store of days that have logs: the tables are rewritten with the same contents. A
// change to tsdb may come with another schema, in which chunks have other keys.
func TestChangeOfStore(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			p := schema.DefaultPeriod
			p.Store = store
			if store == schema.StoreBoltDB {
				p.Schema = 11
			}
			old := newWorldOn(t, objstoretest.NewMemory(), schema.Periods{p}, nil)
			at := time.Now().Add(-time.Hour)
			old.fill("acme", "a", at, 7)
			old.fill("beta", "b", at, 2)
			old.settle()
			old.fill("acme", "b", at, 4)
			p.Store, p.Schema = schema.StoreTSDB, 13
			if store == schema.StoreTSDB {
				p.Store = schema.StoreBoltDB
			}
			w := newWorldOn(t, old.bucket, schema.Periods{p}, nil)
			want, other := old.lines("acme"), old.lines("beta")
			require.Len(t, want, 11)
			require.Len(t, other, 2)
			require.Equal(t, want, w.lines("acme"))
			w.settle()
			for _, key := range w.keys("index/index_") {
				require.Equal(t, store != schema.StoreTSDB, tsdb.IsFile(key), key)
			}
			w.openReaders()
			require.Equal(t, want, w.lines("acme"))
			require.Equal(t, other, w.lines("beta"))
			w.check()
		})
	})
}

// unreadBucket fails the first reads.
type unreadBucket struct {
	objstore.Bucket
	left atomic.Int32
	err  error
}

func (b *unreadBucket) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if b.left.Add(-1) >= 0 {
		return nil, b.err
	}
	return b.Bucket.GetRange(ctx, key, offset, length)
}

// TestUnreadTable has index files that cannot be fetched: another member has removed them, or the bucket or the disk
// fails. The pass ends without harm, leaves no files behind, and a later one does the work.
func TestUnreadTable(t *testing.T) { inBothStores(t, testUnreadTable) }

func testUnreadTable(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, nil)
		at := time.Now().Add(-time.Hour)
		w.fill("acme", "a", at, 10)
		want := w.lines("acme")
		b := &unreadBucket{Bucket: w.bucket}
		w.deps.Bucket = func(int) objstore.Bucket { return b }
		w.restart()
		pass := func(err error) error {
			b.left.Store(1)
			b.err = err
			failed := w.comp.RunOnce(t.Context())
			left, err := filepath.Glob(filepath.Join(w.cfg.Directory, workPrefix+"*"))
			require.NoError(t, err)
			require.Empty(t, left)
			return failed
		}
		require.NoError(t, pass(objstore.ErrNotFound))
		require.ErrorIs(t, pass(syscall.ENOSPC), syscall.ENOSPC)
		w.settle()
		require.Len(t, w.keys("index/"+w.periods[0].Table(day(at))+"/"), 1)
		require.Equal(t, want, w.lines("acme"))
		w.check()
	})
}

// TestRetention checks that chunks are removed when the period of their rule has passed, chunk by chunk and day by day.
func TestRetention(t *testing.T) { inBothStores(t, testRetention) }

func testRetention(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		const d = 24 * time.Hour
		w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) {
			cfg.RetentionEnabled = true
			l.RetentionPeriod = 10 * d
			l.RetentionStream = []limits.StreamRetention{
				{Selector: `{app="short"}`, Priority: 1, Period: 2 * d},
				{Selector: `{app=~"sho.*", job="test"}`, Priority: 2, Period: 4 * d},
				{Selector: `{app="long"}`, Priority: 1, Period: 30 * d},
				{Selector: `{app="long"}`, Priority: 1, Period: 20 * d},
			}
		})
		beta := limits.DefaultLimits()
		require.NoError(t, w.limits.Set("beta", beta))
		now := time.Now().Truncate(d).Add(12 * time.Hour)
		time.Sleep(time.Until(now) + d)
		now = time.Now()
		ages := map[string][]int{}
		for _, age := range []int{1, 3, 5, 9, 11, 19, 21, 29} {
			for _, name := range []string{"short", "long", "plain"} {
				w.put("acme", app(name), line(now.Add(-time.Duration(age)*d), fmt.Sprint("age ", age)))
				ages[name] = append(ages[name], age)
			}
			w.put("beta", app("plain"), line(now.Add(-time.Duration(age)*d), fmt.Sprint("age ", age)))
		}
		// A chunk across the boundary is kept until its last entry has expired.
		w.put("acme", app("wide"), line(now.Add(-11*d), "old"), line(now.Add(-9*d), "new"))
		w.flush()
		w.settle()
		count := map[string]int{}
		for _, l := range w.lines("acme") {
			count[l[6:10]]++
		}
		require.Equal(t, map[string]int{`shor`: 2, `long`: 6, `plai`: 4, `wide`: 2}, count)
		require.Len(t, w.lines("beta"), 8)
		w.check()

		// Two days later the next chunks expire.
		time.Sleep(2 * d)
		w.settle()
		count = map[string]int{}
		for _, l := range w.lines("acme") {
			count[l[6:10]]++
		}
		require.Equal(t, map[string]int{`shor`: 1, `long`: 5, `plai`: 3}, count)
		w.check()

		// Overrides are read in each pass.
		beta.RetentionPeriod = 24 * time.Hour
		require.NoError(t, w.limits.Set("beta", beta))
		w.settle()
		require.Empty(t, w.lines("beta"))
		w.check()
	})
}

// TestSharedNames checks that the label names row of a stream is kept while another tenant has the same stream.
func TestSharedNames(t *testing.T) { inBothStores(t, testSharedNames) }

func testSharedNames(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) { cfg.RetentionEnabled = true })
		at := time.Now().Add(-3 * 24 * time.Hour)
		w.put("acme", app("a"), line(at, "x"))
		w.put("beta", app("a"), line(at, "x"))
		w.flush()
		short := limits.DefaultLimits()
		short.RetentionPeriod = 24 * time.Hour
		require.NoError(t, w.limits.Set("beta", short))
		w.settle()
		require.Empty(t, w.lines("beta"))
		require.Len(t, w.lines("acme"), 1)
		names := 0
		for _, r := range w.rows(day(at)) {
			if strings.Contains(r, `["app","job"]`) || strings.Contains(r, `[\"app\",\"job\"]`) {
				names++
			}
		}
		require.Equal(t, 1, names)
		w.check()
		require.NoError(t, w.limits.Set("acme", short))
		w.settle()
		require.Empty(t, w.keys("index/index_"), "an empty table has no file")
		require.Empty(t, w.chunkKeys())
	})
}

func (w *world) delete(id, query string, start, end time.Time) string {
	w.t.Helper()
	request, err := w.deletes.Add(w.t.Context(), id, deletes.Params{Query: query, Start: start.UnixNano(), End: end.UnixNano()})
	require.NoError(w.t, err)
	return request
}

func (w *world) status(id string) string {
	w.t.Helper()
	require.NoError(w.t, w.deletes.Refresh(w.t.Context()))
	var out []string
	for _, r := range w.deletes.Requests(id) {
		out = append(out, r.Status())
	}
	return strings.Join(out, ",")
}

// TestDelete processes requests for whole streams and for some of their lines, across midnight.
func TestDelete(t *testing.T) { inBothStores(t, testDelete) }

func testDelete(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) { cfg.RetentionEnabled = true })
		time.Sleep(time.Until(time.Now().Truncate(24 * time.Hour).Add(30 * time.Hour)))
		midnight := time.Now().Truncate(24 * time.Hour)
		var entries []model.Entry
		for i := -120; i < 120; i++ {
			level := []string{"info", "warn"}[(i+120)%2]
			entries = append(entries, line(midnight.Add(time.Duration(i)*time.Minute), fmt.Sprintf("level=%s n=%d", level, i)))
		}
		w.put("acme", app("wide"), entries...)
		w.put("acme", app("early"), entries[:100]...)
		w.put("acme", app("gone"), entries...)
		w.put("beta", app("wide"), entries...)
		w.flush()
		w.delete("acme", `{app="gone"}`, midnight.Add(-24*time.Hour), midnight.Add(4*time.Hour))
		w.delete("acme", `{app=~"wide|early"} |= "warn"`, midnight.Add(-time.Hour), midnight.Add(time.Hour))
		kept := func() int {
			n := 0
			for _, e := range entries {
				at := time.Unix(0, e.Timestamp)
				inside := !at.Before(midnight.Add(-time.Hour)) && !at.After(midnight.Add(time.Hour))
				if !(inside && strings.Contains(e.Line, "warn")) {
					n++
				}
			}
			return n
		}()
		want := w.lines("acme")
		early := 80 + 20
		early -= (100 - 60) / 2
		require.Len(t, want, kept+early, "hidden at once")
		require.Len(t, w.lines("beta"), 240)
		w.settle()
		require.Equal(t, "received,received", w.status("acme"), "the cancel period is a day")
		require.Len(t, linesOf(t, w.store, "acme"), 580)

		time.Sleep(25 * time.Hour)
		w.run()
		require.Equal(t, want, w.lines("acme"))
		require.Equal(t, "processed,processed", w.status("acme"), "though readers may still see the old files")
		require.Zero(t, w.deletes.Filters("acme").Len())
		superseded, err := Superseded(t.Context(), w.bucket)
		require.NoError(t, err)
		require.NotEmpty(t, superseded, "who reads these files gets the lines back")
		for range 40 {
			require.Equal(t, want, w.lines("acme"))
			time.Sleep(time.Minute)
			w.run()
		}
		w.settle()
		time.Sleep(time.Hour)
		require.Zero(t, w.deletes.Filters("acme").Len(), "the filters are lifted")
		require.Equal(t, want, linesOf(t, w.store, "acme"))
		require.Len(t, w.lines("beta"), 240)
		w.check()
		w.openReaders()
		require.Equal(t, want, linesOf(t, w.store, "acme"))
	})
}

// TestRequestsAtStop checks that a request is in the table, where Loki looks for it, when the process has ended.
func TestRequestsAtStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, l *limits.Limits) { cfg.RetentionEnabled = true })
		w.delete("acme", `{app="gone"}`, time.Now().Add(-time.Hour), time.Now())
		require.True(t, w.deletes.UnmergedEvents(t.Context()))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		require.NoError(t, w.comp.Run(ctx))
		require.False(t, w.deletes.UnmergedEvents(t.Context()))
		require.Equal(t, "received", w.status("acme"))
	})
}

// TestMergeChunks merges small chunks into full ones, while readers continue with an old listing.
func TestMergeChunks(t *testing.T) { inBothStores(t, testMergeChunks) }

func testMergeChunks(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) { cfg.MergeAfter = 48 * time.Hour })
		time.Sleep(time.Until(time.Now().Truncate(24 * time.Hour).Add(36 * time.Hour)))
		old, young := time.Now().Add(-4*24*time.Hour), time.Now().Add(-2*24*time.Hour)
		w.fill("acme", "a", old, 20)
		w.fill("acme", "b", young, 20)
		// The same lines in chunks with other boundaries, as replicas have them.
		w.put("acme", app("a"), line(old, "acme line 0 of a"), line(old.Add(time.Minute), "acme line 1 of a"), line(old.Add(time.Minute), "another"))
		w.flush()
		want := w.lines("acme")
		require.Len(t, want, 41)
		require.Len(t, w.chunkKeys(), 41)
		w.run()
		require.Equal(t, want, w.lines("acme"))
		for range 30 {
			time.Sleep(time.Minute)
			w.run()
			require.Equal(t, want, w.lines("acme"))
		}
		w.settle()
		require.Equal(t, want, w.lines("acme"))
		require.Len(t, w.chunkKeys(), 21)
		w.check()
		w.restart()
		written := w.keys("index/")
		w.settle()
		require.Equal(t, written, w.keys("index/"), "it is not done again")
	})
}

// TestSize removes the oldest days, and checks that no more are removed while their chunks wait for their removal.
func TestSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, l *limits.Limits) { cfg.DeleteDelay = time.Hour })
		time.Sleep(12 * time.Hour)
		for age := range 10 {
			w.fill("acme", "a", time.Now().Add(-time.Duration(age)*24*time.Hour-2*time.Hour), 3)
		}
		total := int64(0)
		require.NoError(t, w.store.EachChunk(t.Context(), func(_ schema.ChunkName, size int64) error {
			total += size
			return nil
		}))
		w.comp.cfg.MaxBytes = total * 45 / 100
		for range 5 {
			w.run()
			time.Sleep(time.Minute)
		}
		w.settle()
		require.Len(t, w.lines("acme"), 12)
		w.check()
		w.comp.cfg.MaxBytes = 1
		w.settle()
		require.NotEmpty(t, w.lines("acme"), "the current day stays")
		require.Less(t, len(w.lines("acme")), 7)
	})
}

// TestTwoCompactors checks that only one of two members compacts, and that the other takes over when the lock has expired.
func TestTwoCompactors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.fill("acme", "a", time.Now().Add(-time.Hour), 5)
		cfg := w.cfg
		cfg.ID, cfg.Directory = "another", t.TempDir()
		other, err := New(cfg, w.deps)
		require.NoError(t, err)
		w.run()
		require.NoError(t, other.RunOnce(t.Context()))
		require.False(t, other.Status().Owner)
		require.True(t, w.comp.Status().Owner)
		require.Len(t, w.keys(lockPrefix), 1)
		// The first one stops; its lock expires.
		time.Sleep(cfg.LockTTL)
		require.False(t, w.comp.Status().Owner)
		require.NoError(t, other.RunOnce(t.Context()))
		require.False(t, other.Status().Owner, "not before the clocks may differ by half of it")
		time.Sleep(cfg.LockTTL)
		require.NoError(t, other.RunOnce(t.Context()))
		require.True(t, other.Status().Owner)
		require.Greater(t, other.Status().Fence, w.comp.Status().Fence)
		w.run()
		require.False(t, w.comp.Status().Owner)
		require.ErrorIs(t, w.comp.lock.CheckHeld(), leader.ErrLost)
		require.NoError(t, other.lock.Release(t.Context()))
		w.run()
		require.True(t, w.comp.Status().Owner)
	})
}
