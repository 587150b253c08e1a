//go:build unix

package bundler_test

import (
	"context"
	"logstore/pkg/store/fsck"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestArchivedChunkHoldsUpOnlyItself(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	var archived atomic.Pointer[schema.ChunkName]
	w.builder.Build = func(ctx context.Context, name schema.ChunkName) ([]byte, error) {
		if archived.CompareAndSwap(nil, &name); *archived.Load() == name {
			return nil, &objstore.RequestError{Status: 409, Code: "BlobArchived"}
		}
		return w.store.RebuildSkipIndex(ctx, name)
	}
	w.finish(t)
	require.NotEmpty(t, w.bundles(t))
}

// The bundles of an unreadable table stay, and the other tables get theirs.
func TestUnreadableTableHoldsUpOnlyItself(t *testing.T) {
	var w *world
	objstoretest.DropRoot(t, func() { w = newWorld(t, "l29-v12-raw", 1000) })
	w.finish(t)
	w.ripen(t)
	all := w.bundles(t)
	tables, err := w.bucket.Tables(t.Context(), fsck.AllDays)
	require.NoError(t, err)
	require.Greater(t, len(tables), 1)
	for name := range all {
		if first, _ := name.Days(); first != tables[0].Day {
			require.NoError(t, w.Bucket.Delete(t.Context(), name.Key()))
		}
	}

	root := strings.TrimPrefix(w.Bucket.Name(), "filesystem ")
	objstoretest.Forbid(t, filepath.Join(root, w.bucket.Periods[0].TableKey(tables[0].Name)))
	w.restart(t, 1000)
	for range 3 {
		require.ErrorIs(t, w.pass(t), os.ErrPermission)
		w.now = w.now.Add(2 * time.Hour)
	}
	require.Len(t, w.bundles(t), len(all))
}
