package compactor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

func TestMergeRequestsBetweenPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.RetentionEnabled = true })
		w.delete("acme", `{app="gone"}`, time.Now().Add(-time.Hour), time.Now())
		w.comp.MergeRequests(t.Context())
		require.Empty(t, w.keys("index/delete_requests/"), "the compactor does not run")

		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go func() { assert.NoError(t, w.comp.Run(ctx)) }()
		synctest.Wait()
		w.comp.MergeRequests(ctx)
		require.Len(t, w.keys("index/delete_requests/"), 1)
		require.Equal(t, "received", w.status("acme"))
	})
}
