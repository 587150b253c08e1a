package compactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

var errRead = errors.New("the read has failed")

// readFaults numbers the reads of a process in all its buckets. The read with the number at fails. With lasting, so do
// all later reads of the same kind and key.
type readFaults struct {
	at      int
	lasting bool

	mu    sync.Mutex
	reads []string
}

func (f *readFaults) check(verb string, b int, key string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reads = append(f.reads, fmt.Sprint(verb, " ", b, " ", key))
	n := len(f.reads) - 1
	repeated := f.lasting && f.at >= 0 && n > f.at && f.reads[n] == f.reads[f.at]
	if n == f.at || repeated {
		return errRead
	}
	return nil
}

// gatedReads is a bucket whose reads fail if check does.
type gatedReads struct {
	objstore.Bucket
	check func(verb, key string) error
}

func (g *gatedReads) Get(ctx context.Context, key string) ([]byte, error) {
	if err := g.check("get", key); err != nil {
		return nil, err
	}
	return g.Bucket.Get(ctx, key)
}

func (g *gatedReads) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if err := g.check("get", key); err != nil {
		return nil, err
	}
	return g.Bucket.GetRange(ctx, key, offset, length)
}

func (g *gatedReads) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if err := g.check("stat", key); err != nil {
		return objstore.ObjectInfo{}, err
	}
	return g.Bucket.Stat(ctx, key)
}

func (g *gatedReads) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	if err := g.check("list", prefix); err != nil {
		return err
	}
	return g.Bucket.List(ctx, prefix, fn, opts...)
}

func (g *gatedReads) ListDirs(ctx context.Context, prefix string, fn func(string) error) error {
	if err := g.check("dirs", prefix); err != nil {
		return err
	}
	return g.Bucket.ListDirs(ctx, prefix, fn)
}

// TestNoFailedReadRemovesKeptChunks corrects a mistyped retention, and fails each read of the next pass in turn. The
// pass also has a merge, a delete request and an expiry to finish, in two buckets.
func TestNoFailedReadRemovesKeptChunks(t *testing.T) {
	for name, s := range map[string]doubtScene{
		"in time":                  {stop: time.Minute},
		"in time, size limit":      {stop: time.Minute, maxBytes: 1 << 30},
		"after a stop":             {stop: 3 * time.Hour},
		"after a stop, size limit": {stop: 3 * time.Hour, maxBytes: 1 << 30},
	} {
		t.Run(name, func(t *testing.T) {
			if s.stop < time.Hour || s.maxBytes == 0 {
				testshort.Skip(t)
			}
			t.Parallel()
			var before *doubtWorld
			synctest.Test(t, func(t *testing.T) { before = s.mistype(t) })
			sound := &readFaults{at: -1}
			synctest.Test(t, func(t *testing.T) { s.correct(t, before, sound) })
			seen := map[string]bool{}
			for n, read := range sound.reads {
				// The first of several equal reads fails for the whole pass, and each later one fails alone.
				faults := &readFaults{at: n, lasting: !seen[read]}
				seen[read] = true
				if testing.Short() && n%20 != 0 {
					continue // No skip: names differ between runs, so the summary would miss the test in the whole run.
				}
				t.Run(fmt.Sprint(n, " ", read), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { s.correct(t, before, faults) })
				})
			}
		})
	}
}

type doubtScene struct {
	// stop is how long the store is down before the correction.
	stop     time.Duration
	maxBytes int64
}

// doubtWorld is a store with two periods in two buckets.
type doubtWorld struct {
	buckets [2]objstore.Bucket
	periods schema.Periods
	// kept are the chunks that must never be removed, and stopped is when the store was stopped.
	kept    []model.ChunkRef
	stopped time.Time
}

// start starts a process that reaches the buckets through wrap.
func (s doubtScene) start(t *testing.T, d *doubtWorld, wrap func(int, objstore.Bucket) objstore.Bucket) *world {
	w := &world{t: t, periods: d.periods, bucket: wrap(1, d.buckets[1]), older: wrap(0, d.buckets[0])}
	w.start(func(cfg *Config, l *limits.Limits) {
		cfg.RetentionEnabled, cfg.MaxBytes, cfg.MergeAfter = true, s.maxBytes, oneDay
		l.RetentionPeriod = 30 * oneDay
	})
	w.deletes = w.newDeletes(w.bucket)
	w.deps.Deletes = w.deletes
	w.restart()
	return w
}

func unwrapped(_ int, b objstore.Bucket) objstore.Bucket { return b }

// mistype returns a store that was stopped after a retention of three days had expired its older chunks.
func (s doubtScene) mistype(t *testing.T) *doubtWorld {
	time.Sleep(12 * time.Hour)
	older, newer := schema.DefaultPeriod, schema.DefaultPeriod
	older.ObjectStore, older.From = olderStore, daysAgo(100).UTC().Truncate(oneDay)
	newer.Store, newer.From = schema.StoreTSDB, daysAgo(7).UTC().Truncate(oneDay)
	d := &doubtWorld{
		buckets: [2]objstore.Bucket{objstoretest.NewMemory(), objstoretest.NewMemory()},
		periods: schema.Periods{older, newer},
	}
	w := s.start(t, d, unwrapped)
	for _, age := range []int{10, 5, 0} {
		d.kept = append(d.kept, w.put("acme", app("a"), line(daysAgo(age), fmt.Sprint("day", age))))
	}
	w.put("acme", app("a"), line(daysAgo(40), "day40"))
	w.put("acme", app("b"), line(daysAgo(2), "small1"))
	w.put("acme", app("b"), line(daysAgo(2).Add(time.Second), "small2"))
	w.put("acme", app("c"), line(daysAgo(5), "secret"), line(daysAgo(5).Add(time.Second), "plain"))
	w.flush()
	w.delete("acme", `{app="c"} |= "secret"`, daysAgo(6), daysAgo(4))
	w.retain(3 * oneDay)
	w.runFor(testCancelPeriod)
	require.Equal(t, []string{"day0", "small1", "small2"}, w.stored())
	d.stopped = time.Now()
	return d
}

// correct runs a pass with faults on a copy of the stopped store, and then passes without faults.
func (s doubtScene) correct(t *testing.T, before *doubtWorld, faults *readFaults) {
	d := *before
	for i, b := range before.buckets {
		d.buckets[i] = objstoretest.NewMemory()
		copyObjects(t, b, d.buckets[i], "")
	}
	time.Sleep(time.Until(d.stopped) + s.stop)

	faulty := s.start(t, &d, func(i int, b objstore.Bucket) objstore.Bucket {
		return &gatedReads{Bucket: b, check: func(verb, key string) error { return faults.check(verb, i, key) }}
	})
	if err := faulty.comp.RunOnce(t.Context()); faults.at < 0 {
		require.NoError(t, err)
	}
	w := s.start(t, &d, unwrapped)
	for _, ref := range d.kept {
		_, err := w.store.StatChunk(t.Context(), schema.ChunkName{ChunkRef: ref, Layout: w.periods.LayoutOf(ref.From)})
		require.NoError(t, err, "a chunk that the retention keeps was removed")
	}

	for range 2 {
		w.run()
		time.Sleep(w.cfg.chunkDelay())
	}
	require.Equal(t, []string{"day0", "day10", "day5", "plain", "small1", "small2"}, w.stored())
	require.Equal(t, "processed", w.status("acme"))
}

// copyObjects copies the objects below a prefix, except for those below some other prefixes.
func copyObjects(t *testing.T, from, to objstore.Bucket, prefix string, except ...string) {
	for _, key := range objstoretest.Keys(t, from, prefix) {
		if slices.ContainsFunc(except, func(other string) bool { return strings.HasPrefix(key, other) }) {
			continue
		}
		body, err := from.Get(t.Context(), key)
		require.NoError(t, err)
		require.NoError(t, to.Put(t.Context(), key, body))
	}
}
