package ingester

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// logsWith returns the files below a directory that contain a text.
func logsWith(t *testing.T, dir, text string) (files []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if content, _ := os.ReadFile(path); err == nil && !e.IsDir() && bytes.Contains(content, []byte(text)) {
			files = append(files, filepath.Base(filepath.Dir(path)))
		}
		return nil
	}))
	return files
}

// A line arrives during the flush of a drain, so that the logs never become empty.
func TestDrainRemovesEarlierEntriesFromTheLogs(t *testing.T) {
	for name, c := range map[string]struct{ spillBefore, spillDuring, restart bool }{
		"pushes":                     {},
		"pages":                      {spillBefore: true},
		"pages of old and new lines": {spillDuring: true},
		"segments of an earlier run": {spillBefore: true, restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, store := t.TempDir(), newMemStore()
				n := start(t, testConfig(dir), store, nil)
				spill := func() { n.truncator.checkpoint(t.Context(), n.logs.data.Segment()+1) }
				early, late := app("Zq7-Kx41", at(1, "Zq7-Kx41")), app("other", at(2, "late"))
				n.push("t", early)
				require.Contains(t, logsWith(t, dir, "Zq7-Kx41"), "data")
				if c.spillBefore {
					spill()
					require.Contains(t, logsWith(t, dir, "Zq7-Kx41"), "parts")
				}
				if c.restart {
					n.end()
					n = start(t, testConfig(dir), store, nil)
				}

				flushing, proceed := make(chan struct{}), make(chan struct{})
				hold := sync.OnceFunc(func() { close(flushing); <-proceed })
				store.set(func() {
					store.putObject = func(context.Context, model.ChunkRef) error { hold(); return nil }
				})
				drained := make(chan error)
				go func() { drained <- n.Drain(t.Context()) }()
				<-flushing
				n.push("t", late)
				if c.spillDuring {
					spill()
				}
				close(proceed)
				require.NoError(t, <-drained)
				require.Empty(t, logsWith(t, dir, "Zq7-Kx41"))
				if !c.spillDuring {
					require.Equal(t, 1, store.count(), "the new chunk stays open")
				}

				n.end()
				n = start(t, testConfig(dir), store, nil)
				kept := append(inMemory(t, n.Ingester, "t"), store.all(t)...)
				require.Equal(t, sorted(expect("t", early, late)), sorted(kept))
				n.end()
			})
		})
	}
}

func TestDrainKeepsWhatItCannotFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), newMemStore()
		store.putObject = bucketIsDown
		n := start(t, testConfig(dir), store, nil)
		n.push("t", app("a", at(1, "Zq7-Kx41")))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Error(t, n.Drain(ctx))
		require.NotEmpty(t, logsWith(t, dir, "Zq7-Kx41"))

		store.set(func() { store.putObject = nil })
		require.NoError(t, n.Drain(t.Context()))
		require.Empty(t, logsWith(t, dir, "Zq7-Kx41"))
		n.end()
		require.ErrorIs(t, n.Drain(t.Context()), ErrNotReady)
	})
}
