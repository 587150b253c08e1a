package compactor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// requireShortForms checks that the bucket has so many index files, and exactly their short forms.
func (w *world) requireShortForms(files int) {
	w.t.Helper()
	var want []string
	require.NoError(w.t, w.bucket.List(w.t.Context(), "index/index_", func(o objstore.ObjectInfo) error {
		want = append(want, shipper.ShortKey(o.Key, o.Size))
		return nil
	}))
	require.Len(w.t, want, files)
	require.ElementsMatch(w.t, want, w.keys(shipper.ShortPrefix), "the short forms are not those of the index files")
}

func TestShortFormsGoWithTheirFiles(t *testing.T) {
	defer func(before int64) { shipper.MinShortened = before }(shipper.MinShortened)
	shipper.MinShortened = 1
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(12 * time.Hour)
		w := newWorldIn(t, schema.StoreBoltDB, func(cfg *Config, l *limits.Limits) {
			cfg.RetentionEnabled, cfg.DeleteDelay = true, time.Minute
			l.RetentionPeriod = 10 * 24 * time.Hour
		})
		w.deletes = w.newDeletes(w.bucket)
		w.deps.Deletes = w.deletes
		w.restart()
		at := time.Now().Add(-3 * 24 * time.Hour)
		for _, name := range []string{"a", "secret"} {
			w.put("acme", app(name), line(at, name))
			w.flush()
		}
		w.requireShortForms(2)
		w.run()
		w.requireShortForms(3)
		require.NoError(t, w.comp.leave(t.Context()))
		w.requireShortForms(1)

		w.delete("acme", `{app="secret"}`, at.Add(-time.Hour), at.Add(time.Hour))
		time.Sleep(testCancelPeriod + time.Second)
		w.settle()
		require.Equal(t, "processed", w.status("acme"))
		w.requireShortForms(1)
		w.openReaders()
		require.Len(t, w.lines("acme"), 1)

		time.Sleep(10 * 24 * time.Hour)
		w.settle()
		w.requireShortForms(0)
	})
}
