package shipper

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestStopThatLosesRowsFails removes a file of an earlier run, which cannot be written again from memory.
func TestStopThatLosesRowsFails(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		cfg := w.config()
		s := w.open(cfg)
		put(t, s, chunkOf("acme", 1, stream(1)))
		w.bucket.failPut.Store(true)
		require.NoError(t, s.shutdown(t.Context()))

		s = w.open(cfg)
		require.NoError(t, os.Remove((*s.local.files[0].segments.Load())[0].path))
		put(t, s, chunkOf("acme", 2, stream(2)))
		require.ErrorContains(t, s.shutdown(t.Context()), "rebuild-index")
	})
}
