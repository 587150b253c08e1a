package compactor

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// clusterOn returns a cluster with a period of ten days in each bucket. All such clusters have the same ID, like copies
// of one deployment. afterPass runs while the locks are held.
func (w *world) clusterOn(label string, afterPass func(context.Context) error, stores ...objstore.Bucket) *testCluster {
	c := w.cluster(label, "member-0", 0)
	c.cfg.Interval = time.Minute
	c.deps.Periods, c.deps.Retention, c.deps.Deletes, c.deps.AfterPass = nil, nil, nil, afterPass
	var guarded []objstore.Bucket
	for i, b := range stores {
		p := w.periods[0]
		p.From = daysAgo(0).Truncate(oneDay).AddDate(0, 0, 10*(i-len(stores)))
		c.deps.Periods, guarded = append(c.deps.Periods, p), append(guarded, objstore.Guarded(b))
	}
	c.deps.Bucket = func(period int) objstore.Bucket { return guarded[period] }
	var err error
	c.Compactor, err = New(*c.cfg, c.deps)
	require.NoError(w.t, err)
	return c
}

func TestClustersTakeTurns(t *testing.T) {
	// Each word is a cluster, with a letter for the bucket of each period. All clusters use the bucket s.
	layouts := []string{"sa sb", "sa s", "s s", "sa as", "sta tsb", "sa sb sc", "ss ssa"}
	for _, layout := range testshort.Cases(layouts) {
		t.Run(layout, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { takeTurns(t, strings.Fields(layout)) })
		})
	}
}

func takeTurns(t *testing.T, layout []string) {
	w, buckets := newWorld(t, nil), map[rune]objstore.Bucket{}
	for _, name := range "stabc" {
		buckets[name] = objstoretest.NewMemory()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
	defer cancel()
	var running sync.WaitGroup
	var writers atomic.Int32
	passes := make([]int, len(layout))
	for i, names := range layout {
		var stores []objstore.Bucket
		for _, name := range names {
			stores = append(stores, buckets[name])
		}
		var c *testCluster
		c = w.clusterOn(string(rune('x'+i)), func(ctx context.Context) error {
			for _, b := range c.buckets.all() {
				if err := b.Put(ctx, "work", []byte(names)); err != nil {
					return err
				}
			}
			assert.EqualValues(t, 1, writers.Add(1))
			time.Sleep(2 * c.cfg.LockTTL) // The leases have to be renewed.
			writers.Add(-1)
			passes[i]++
			c.next.wake(time.Now()) // There is always more work.
			return nil
		}, stores...)
		running.Go(func() {
			time.Sleep(time.Duration(i) * time.Second)
			assert.NoError(t, c.Run(ctx))
		})
	}
	running.Wait()
	require.NotContains(t, passes, 0)
}

func TestPassGoesOnWithoutAnOlderBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		for _, text := range []string{"one", "two"} {
			w.put("acme", app("a"), line(daysAgo(15), text))
			w.flush()
		}
		passes := 0
		count := func(context.Context) error { passes++; return nil }
		c := w.clusterOn("prod", count, w.bucket, objstoretest.NewMemory())

		// The holder keeps the lock, and is in the middle of an upload.
		holder := w.comp.lock
		held, err := holder.Acquire(t.Context())
		require.NoError(t, err)
		require.True(t, held)
		work, stop := holder.Keep(t.Context())
		defer stop()
		term, err := holder.TakeOver(work, w.bucket)
		require.NoError(t, err)
		_, err = term.AnnounceUpload(work, w.bucket, []string{"index/index_1/compactor-1.gz"})
		require.NoError(t, err)
		files, notices := w.keys("index/"), w.keys(noticePrefix)

		require.NoError(t, c.RunOnce(t.Context()))
		require.Zero(t, passes)
		time.Sleep(c.cfg.Interval)
		require.ErrorContains(t, c.RunOnce(t.Context()), "another compactor holds the lock")
		require.Equal(t, 1, passes)
		require.Equal(t, files, w.keys("index/"))
		require.Equal(t, notices, w.keys(noticePrefix))

		stop() // The holder dies.
		time.Sleep(2 * c.cfg.LockTTL)
		require.NoError(t, c.RunOnce(t.Context()))
		require.NotEqual(t, files, w.keys("index/"))
	})
}

func TestReadOnlyOlderBucketHoldsUpNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.put("acme", app("a"), line(daysAgo(5), "new"))
		w.flush()
		c := w.clusterOn("prod", nil, objstore.ReadOnly(objstoretest.NewMemory()), w.bucket)
		require.NoError(t, c.RunOnce(t.Context()))
		require.Contains(t, c.log.String(), "index table compacted")
	})
}

func TestPassEndsWithTheLeaseOfAnOlderBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		c := w.clusterOn("prod", func(ctx context.Context) error {
			require.NoError(t, w.bucket.Put(ctx, lockPrefix+"00000000000000ff", []byte(`{"holder":"other"}`)))
			time.Sleep(w.cfg.LockTTL / 2)
			return nil
		}, w.bucket, objstoretest.NewMemory())
		require.ErrorIs(t, c.RunOnce(t.Context()), leader.ErrLost)
	})
}
