package compactor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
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
