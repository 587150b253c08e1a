package compactor

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/model"
)

// Merged chunks stay in the bucket while a member may still upload rows of them.
func TestSweepWaitsForIndexesOfMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.MergeAfter = 48 * time.Hour })
		away := ErrUnresponsive
		w.deps.UploadIndexes = func(context.Context, time.Duration) error { return away }
		w.restart()
		at := time.Now().Add(-5 * 24 * time.Hour)
		w.put("acme", app("a"), line(at, "x"))
		w.put("acme", app("a"), line(at.Add(time.Second), "y"))
		w.flush()
		for range 8 {
			w.run()
			time.Sleep(time.Hour)
		}
		require.Len(t, w.keys("acme/"), 3, "two chunks, and the one that they were merged into")
		away = nil
		w.settle()
		require.Len(t, w.keys("acme/"), 1)
		require.Len(t, w.lines("acme"), 2)
	})
}

// putWithLateRow stores a chunk as two replicas do. The row of the second is not uploaded before the next flush.
func (w *world) putWithLateRow(e model.Entry) {
	w.put("acme", app("a"), e)
	w.flush()
	w.openReaders()
	w.put("acme", app("a"), e)
}

// A store above its size limit removes chunks without a member that is away. The rows that this member uploads later
// leave the index too, and lines that are pushed anew for the same day stay.
func TestLateRowsOfChunksRemovedBySize(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorldIn(t, store, func(cfg *Config, _ *limits.Limits) { cfg.MaxBytes = 1 })
			w.deps.UploadIndexes = func(context.Context, time.Duration) error { return ErrUnresponsive }
			w.restart()
			at := time.Now().Add(-5*24*time.Hour + time.Hour)
			w.putWithLateRow(line(at, "removed"))
			w.settle()
			require.Empty(t, w.keys("acme/"))

			w.cfg.MaxBytes, w.deps.UploadIndexes = 1<<30, nil
			w.restart()
			w.put("acme", app("a"), line(at.Add(time.Second), "pushed anew"))
			w.flush()
			w.settle()
			w.check()
			w.openReaders()
			require.Len(t, w.lines("acme"), 1)
		})
	})
}

// A store above its size limit still gets the rows of the members that answer before it removes their chunks.
func TestSweepAboveSizeLimitUploadsIndexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.MaxBytes = 1 })
		w.deps.UploadIndexes = func(ctx context.Context, _ time.Duration) error {
			return errors.Join(w.ship.Flush(ctx), ErrUnresponsive)
		}
		w.restart()
		at := time.Now().Add(-5*24*time.Hour + time.Hour)
		w.putWithLateRow(line(at, "x"))
		for range 12 {
			w.run()
			time.Sleep(time.Hour)
		}
		require.Empty(t, w.keys("acme/"))
		require.Empty(t, w.lines("acme"))
	})
}
