package ingester

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func TestLaterChunksNeitherProlongNorFailAFlush(t *testing.T) {
	for name, wait := range map[string]func(*Ingester, context.Context) error{
		"flush": (*Ingester).FlushWait,
		"drain": (*Ingester).Drain,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := newMemStore()
				store.putObject = func(ctx context.Context, ref model.ChunkRef) error {
					if ref.Tenant == "later" {
						return bucketIsDown(ctx, ref)
					}
					time.Sleep(3 * time.Second)
					return nil
				}
				n := start(t, testConfig(t.TempDir()), store, nil)
				defer n.end()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()

				n.push("earlier", app("a", at(1, "line")))
				first, done := time.Now(), make(chan error, 1)
				go func() { done <- wait(n.Ingester, ctx) }()
				time.Sleep(time.Second)
				n.push("later", app("a", at(2, "line")))
				second := time.Now()
				n.Flush()
				time.Sleep(time.Second)

				require.NoError(t, n.FlushFailedSince(first))
				require.Error(t, n.FlushFailedSince(second))
				require.NoError(t, <-done)
				require.Equal(t, 1, store.count())
			})
		})
	}
}

func TestFlushBeforeTakesReplayedChunksAndNoLaterOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), newMemStore()
		replayed := app("a", at(1, "line"))
		n := start(t, testConfig(dir), store, nil)
		n.push("t", replayed)
		n.end()
		cutoff := time.Now()
		time.Sleep(time.Second)

		n = start(t, testConfig(dir), store, nil)
		defer n.end()
		time.Sleep(time.Second)
		n.push("t", app("b", at(2, "line")))
		require.NoError(t, n.FlushBefore(t.Context(), cutoff))
		require.Equal(t, expect("t", replayed), store.all(t))
	})
}
