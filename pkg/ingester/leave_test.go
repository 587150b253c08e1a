package ingester

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestPeersCloseEqualChunks checks that a replica closes the chunks that a leaving member flushes, and no others.
func TestPeersCloseEqualChunks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newMemStore()
		leaving := start(t, testConfig(t.TempDir()), newMemStore(), nil)
		defer leaving.end()
		peer := start(t, testConfig(t.TempDir()), store, nil)
		defer peer.end()
		equal, ahead := app("equal", at(1, "one"), at(2, "two")), app("ahead", at(1, "one"))
		for _, n := range []*node{leaving, peer} {
			n.push("t1", equal, ahead)
		}
		peer.push("t1", app("ahead", at(2, "two")))
		peer.push("t2", equal)
		for _, message := range leaving.OpenChunks() {
			peer.CloseEqualChunks(message)
		}
		time.Sleep(secondaryDelay - time.Second)
		require.Empty(t, store.all(t), "the leaving member stores the chunk first")
		time.Sleep(2 * time.Second)
		require.Equal(t, sorted(expect("t1", equal)), sorted(store.all(t)))
	})
}
