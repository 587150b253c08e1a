package bundler_test

import (
	"encoding/json"
	"fmt"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/store/fsck"
)

// TestSupersededFiles checks that a table is bundled once when the compactor merges its index files, and not again when it
// removes the old ones.
func TestSupersededFiles(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	tables, err := w.bucket.Tables(t.Context(), fsck.AllDays)
	require.NoError(t, err)
	old := map[string]int{}
	for i := range tables {
		table, b := &tables[i], w.bucket.Index[tables[i].Period]
		var superseded, published []string
		for _, f := range table.Files {
			body, err := b.Get(t.Context(), f.Key)
			require.NoError(t, err)
			dir, name := path.Split(f.Key)
			superseded, published, old[f.Key] = append(superseded, f.Key), append(published, dir+"merged-"+name), table.Period
			require.NoError(t, b.Put(t.Context(), dir+"merged-"+name, body))
		}
		manifest, err := json.Marshal(map[string]any{
			"path_prefix": w.bucket.Periods[table.Period].PathPrefix, "table": table.Name, "published": published, "superseded": superseded,
			"created": w.now.UnixMilli(), "due": w.now.Add(time.Minute).UnixMilli(),
		})
		require.NoError(t, err)
		require.NoError(t, b.Put(t.Context(), fmt.Sprintf("__logstore__/compactor/manifests/%016x-%s-%x.json", w.now.UnixMilli(), table.Name, i), manifest))
	}
	w.restart(t, 1000)
	w.finish(t)
	bundles := w.bundles(t)
	require.NotEmpty(t, bundles)

	for key, period := range old {
		require.NoError(t, w.bucket.Index[period].Delete(t.Context(), key))
	}
	w.restart(t, 1000)
	require.NoError(t, w.pass(t))
	require.Zero(t, w.left(t))
	require.Equal(t, names(bundles), names(w.bundles(t)))
}
