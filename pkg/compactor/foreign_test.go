package compactor

import (
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

// litter puts foreign files into each directory of the index and of the compactor, and copies of each object beside it.
// It adds their keys to placed.
func (w *world) litter(placed map[string]bool) {
	for _, key := range append(w.keys("index/"), w.keys("__logstore__/")...) {
		if placed[key] {
			continue
		}
		body, err := w.bucket.Get(w.t.Context(), key)
		require.NoError(w.t, err)
		dir, name := path.Split(key)
		ext := path.Ext(name)
		stem := strings.TrimSuffix(name, ext)
		files := map[string][]byte{}
		for _, other := range []string{
			".DS_Store", "Thumbs.db", "._" + name, "@eaDir/" + name, "sub_$folder$", "README",
		} {
			files[dir+other] = []byte("\x00\x00\x00\x01Bud1")
		}
		for _, other := range []string{
			name + "~", name + ".bak", stem + " (1)" + ext, stem + " copy" + ext,
			stem + ".sync-conflict-20260102-030405-ABCDEFG" + ext,
		} {
			files[dir+other] = body
		}
		for other, content := range files {
			require.NoError(w.t, w.bucket.Put(w.t.Context(), other, content))
			placed[other] = true
		}
	}
}

// TestForeignFiles has foreign files beside all objects, before each pass. Compaction, retention and a delete request
// go on as without them, and none of them is removed.
func TestForeignFiles(t *testing.T) {
	inBothStores(t, func(t *testing.T, index string) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorldIn(t, index, func(cfg *Config, l *limits.Limits) {
				cfg.RetentionEnabled, cfg.MergeAfter, cfg.DeleteDelay = true, 24*time.Hour, time.Minute
				l.RetentionPeriod = 20 * 24 * time.Hour
			})
			at := time.Now().Add(-3*24*time.Hour + time.Hour)
			w.put("acme", app("a"), line(at, "secret"), line(at.Add(time.Second), "plain"))
			w.put("acme", app("old"), line(at.Add(-30*24*time.Hour), "expired"))
			w.flush()
			w.delete("acme", `{app="a"} |= "secret"`, at.Add(-time.Hour), at.Add(time.Hour))
			time.Sleep(25 * time.Hour)
			placed := map[string]bool{}
			for range 8 {
				w.litter(placed)
				w.run()
				require.Equal(t, "processed", w.status("acme"))
				time.Sleep(w.cfg.Staleness)
			}
			require.Equal(t, []string{"plain"}, w.textsIn(w.bucket, nil))
			require.Len(t, w.chunkKeys(), 1)
			require.Empty(t, w.comp.Status().Damaged)
			require.Empty(t, w.keys(damagedPrefix))
			left := w.keys("")
			for key := range placed {
				require.Contains(t, left, key)
			}
		})
	})
}
