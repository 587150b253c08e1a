package leader

import (
	"log/slog"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

var testConfig = Config{ID: "test", LockTTL: 2 * time.Minute, Grace: 2 * time.Minute}

// TestHorizonUnknown has a member that has not read the notices yet, and one that has not done so for a long time.
func TestHorizonUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		watch := NewWatch(testConfig, []objstore.Bucket{objstoretest.NewMemory()}, slog.New(slog.DiscardHandler))
		require.EqualValues(t, math.MaxInt64, watch.Horizon("acme"))
		_, err := watch.read(t.Context())
		require.NoError(t, err)
		require.EqualValues(t, math.MinInt64, watch.Horizon("acme"))
		time.Sleep(testConfig.Grace)
		require.EqualValues(t, math.MaxInt64, watch.Horizon("acme"))
	})
}

// A sweep has failed and left its notice. The next sweep of the same marks concerns one more chunk.
func TestWatchSeesFurtherCondemnedChunks(t *testing.T) {
	b := objstoretest.NewMemory()
	watch := NewWatch(testConfig, []objstore.Bucket{b}, slog.New(slog.DiscardHandler))
	term, err := NewLock(testConfig, Deps{Bucket: b, Now: time.Now}).Observe(t.Context(), b)
	require.NoError(t, err)
	for _, keys := range [][]string{{"a"}, {"a", "b"}} {
		_, err := term.Condemn(t.Context(), b, "marks", keys)
		require.NoError(t, err)
		view, err := watch.read(t.Context())
		require.NoError(t, err)
		require.Equal(t, len(keys) > 1, view.notices.Condemned("b"))
	}
}
