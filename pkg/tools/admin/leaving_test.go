package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/failpoint"
	"logstore/internal/testshort"
	"logstore/pkg/compactor"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// open opens the bucket as the commands do.
func (b *bench) open() *opened {
	b.t.Helper()
	env := map[string]string{"DATA_DIR": filepath.Dir(b.c.Config), "HTTP_PORT": "1", "GRPC_PORT": "2"}
	t := target{file: b.config, expandEnv: true}
	o, err := t.open(&cli.IO{LookupEnv: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	require.NoError(b.t, err)
	b.t.Cleanup(o.Close)
	return o
}

// compactor returns a compactor for the bucket. Its next run removes index files that were replaced; replaced chunks
// are removed after an hour.
func (b *bench) compactor(o *opened) (*compactor.Compactor, *deletes.Store) {
	b.t.Helper()
	index := func(i int) objstore.Bucket { return o.Index[i] }
	sc := shipper.DefaultConfig
	sc.ActiveIndexDirectory, sc.CacheLocation, sc.TSDB.CacheLocation = b.t.TempDir(), b.t.TempDir(), b.t.TempDir()
	sc.TSDBActiveDirectory = sc.ActiveIndexDirectory
	ship, err := shipper.New(sc, shipper.Deps{Periods: o.Periods, Bucket: index, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(b.t, err)
	chunks, err := store.New(store.Deps{Periods: o.Periods, Stores: o.Chunks, Index: ship})
	require.NoError(b.t, err)
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(b.t, err)
	dc := deletes.DefaultConfig
	dc.Directory, dc.CancelPeriod = b.t.TempDir(), 0
	requests, err := deletes.New(dc, deletes.Deps{Bucket: o.Index[0], Limits: overrides})
	require.NoError(b.t, err)
	cfg := compactor.DefaultConfig
	cfg.Directory, cfg.RetentionEnabled, cfg.MergeAfter = b.t.TempDir(), true, b.mergeAfter
	cfg.Grace, cfg.Staleness, cfg.DeleteDelay = 0, 0, time.Hour
	c, err := compactor.New(cfg, compactor.Deps{
		Periods: o.Periods, Bucket: index, Chunks: chunks, Limits: overrides, Deletes: requests, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(b.t, err)
	return c, requests
}

// delete processes a delete request for lines with a 1. The old index files remain.
func (b *bench) delete() *compactor.Compactor {
	b.t.Helper()
	comp, requests := b.compactor(b.open())
	_, err := requests.Add(b.t.Context(), "acme", deletes.Params{
		Query: `{app="api"} |= "1"`, Start: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano(), End: time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).UnixNano(),
	})
	require.NoError(b.t, err)
	require.NoError(b.t, comp.RunOnce(b.t.Context()))
	require.Equal(b.t, deletes.Processed, requests.Requests("acme")[0].Status())
	return comp
}

// lines returns the number of lines with and without a 1 in the stream that delete affects, each counted once.
func (b *bench) lines() (with, without int) {
	b.t.Helper()
	o := b.open()
	chunks, err := o.Indexed(b.t.Context(), fsck.AllDays, func(int64, int64) {})
	require.NoError(b.t, err)
	seen := map[string]bool{}
	for _, name := range chunks {
		c, _, err := o.Open(b.t.Context(), name)
		require.NoError(b.t, err)
		if name.Tenant != "acme" || c.Labels.Get("app") != "api" {
			continue
		}
		it := chunk.Iterate(c)
		for it.Next() {
			key := fmt.Sprint(c.Labels, it.Timestamp(), string(it.Line()), it.Metadata())
			switch {
			case seen[key]:
			case bytes.Contains(it.Line(), []byte("1")):
				with++
			default:
				without++
			}
			seen[key] = true
		}
		require.NoError(b.t, it.Err())
		it.Close()
	}
	return with, without
}

// TestDeletedWithoutMarks processes a delete request without deletion marks for the replaced chunks, as Loki does. A
// crash leaves such chunks, too.
func TestDeletedWithoutMarks(t *testing.T) {
	for _, name := range testshort.Cases([]string{"l37-tsdb-raw", "l29-v11-raw"}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, name)
			config, err := os.ReadFile(b.config)
			require.NoError(t, err)
			config = bytes.Replace(config, []byte("\ncompactor:\n"), []byte("\ncompactor:\n  retention_enabled: true\n  delete_request_store: filesystem\n  delete_request_cancel_period: 0s\n"), 1)
			require.NoError(t, os.WriteFile(b.config, config, 0o600))
			with, without := b.lines()
			require.Positive(t, with)
			require.Positive(t, without)
			require.NoError(t, b.delete().RunOnce(t.Context()))
			require.NoError(t, os.RemoveAll(filepath.Join(b.c.Bucket, "__logstore__", "compactor", "marks")))
			here := func(when string) {
				with, kept := b.lines()
				require.Zero(t, with, when)
				require.Equal(t, without, kept, when)
			}
			here("after the request")
			require.Positive(t, b.check(cli.ExitOK).Redundant, "what these chunks have more than others was deleted")
			require.Contains(t, b.on(cli.ExitOK, "rebuild-index", "-write"), "without the lines that delete requests had removed")
			here("beside the old index")
			require.NoError(t, os.RemoveAll(filepath.Join(b.c.Bucket, "index", "index_20463")))
			b.on(cli.ExitOK, "rebuild-index", "-write")
			here("without an index")

			// Lines that are pushed again after the request are kept.
			later := time.Now().Add(time.Hour)
			require.NoError(t, filepath.WalkDir(b.c.Bucket, func(path string, _ fs.DirEntry, err error) error {
				return errors.Join(err, os.Chtimes(path, later, later))
			}))
			b.on(cli.ExitOK, "rebuild-index", "-write")
			again, _ := b.lines()
			require.Equal(t, with, again)
		})
	}
}

// TestDeletedStaysDeleted processes a delete request, and checks that, until the old chunks are removed, no command
// treats them as lost or restores their lines.
func TestDeletedStaysDeleted(t *testing.T) {
	for _, name := range testshort.Cases([]string{"l37-tsdb-raw", "l29-v11-raw"}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, name)
			before := b.check(cli.ExitOK)
			comp := b.delete()

			// The index still has the old files, too.
			to := b.writeConfig(t.TempDir(), "{from: 2026-01-01, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: fresh_, period: 24h}}")
			b.on(cli.ExitOK, "migrate", "-to.config.file="+to, "-write", "-verify")
			require.Contains(t, b.on(cli.ExitOK, "rebuild-index", "-write"), "left out")
			require.NoError(t, comp.RunOnce(t.Context()))
			require.NoError(t, comp.RunOnce(t.Context()))
			after := b.check(cli.ExitOK)
			require.Positive(t, after.Leaving)
			require.Less(t, after.Entries, before.Entries)
			require.Contains(t, b.on(cli.ExitOK, "check", "-quick", "-grace=0"), "about to be removed")

			b.on(cli.ExitOK, "rebuild-index", "-write", "-replace")
			again := b.check(cli.ExitOK)
			require.Equal(t, []int64{int64(after.Leaving), after.Entries}, []int64{int64(again.Leaving), again.Entries})
			b.config = to
			there := b.check(cli.ExitOK)
			require.Equal(t, []int64{int64(after.Chunks - after.Leaving), after.Entries}, []int64{int64(there.Chunks), there.Entries})
		})
	}
}

// The marks that precede new chunks outlive a crash of the compactor, also if their chunks are published later. If the
// index is lost then, these chunks are the only copy of their lines.
func TestRebuildIndexesNewChunks(t *testing.T) {
	testshort.Skip(t)
	b := newBench(t, "l37-tsdb-raw")
	_, want := b.lines()
	comp, requests := b.compactor(b.open())
	_, err := requests.Add(t.Context(), "acme", deletes.Params{Query: `{app="api"} |= "1"`, Start: 1, End: time.Now().UnixNano()})
	require.NoError(t, err)
	disable, err := failpoint.Enable("compactor/chunk-written", "error")
	require.NoError(t, err)
	require.ErrorIs(t, comp.RunOnce(t.Context()), failpoint.ErrInjected)
	disable()
	require.Positive(t, b.check(cli.ExitOK).Leaving)
	require.NoError(t, comp.RunOnce(t.Context()))
	require.NoError(t, comp.RunOnce(t.Context()))

	tables, err := filepath.Glob(filepath.Join(b.c.Bucket, "index", "index_*"))
	require.NoError(t, err)
	for _, table := range tables {
		require.NoError(t, os.RemoveAll(table))
	}
	b.on(cli.ExitOK, "rebuild-index", "-write")
	with, without := b.lines()
	require.Equal(t, []int{0, want}, []int{with, without})
}

// TestMarkedMeanwhile has the store remove a chunk from the index while the index is rebuilt.
func TestMarkedMeanwhile(t *testing.T) {
	b := newBench(t, "l37-tsdb-raw")
	files := b.objects("index/*/*")
	o := b.open()
	listing, err := o.List(t.Context(), fsck.AllDays, func(int64) {})
	require.NoError(t, err)
	asked := 0
	o.Marked = func(_ context.Context, _ objstore.Bucket, fn func(schema.ChunkName, bool)) ([]string, error) {
		if asked++; asked > 1 {
			for _, path := range files {
				require.NoError(t, os.RemoveAll(path))
			}
			fn(listing.Objects[3].ChunkName, false)
		}
		return nil, nil
	}
	_, err = rebuild(t.Context(), &cli.IO{Stdout: &bytes.Buffer{}, Stderr: &bytes.Buffer{}}, o, 1, true, false)
	require.ErrorContains(t, err, "the store removed 1 chunk from the index during this run, so nothing was uploaded")
	left, err := filepath.Glob(filepath.Join(b.c.Bucket, "index/*/*"))
	require.NoError(t, err)
	require.Empty(t, left)
}

// TestDamagedMarks checks that damaged deletion marks are reported, as some chunks may then be deleted ones.
func TestDamagedMarks(t *testing.T) {
	for _, dir := range []string{"__logstore__/compactor/marks", "__logstore__/compactor/damaged/marks"} {
		b := newBench(t, "l37-tsdb-raw")
		key := filepath.Join(dir, "0000000000000001-index_20464-1.gz")
		require.NoError(t, os.MkdirAll(filepath.Join(b.c.Bucket, dir), 0o777))
		require.NoError(t, os.WriteFile(filepath.Join(b.c.Bucket, key), []byte("x"), 0o600))
		for _, args := range [][]string{{"check"}, {"rebuild-index"}} {
			code, _, stderr := b.run(append(args, "-config.file="+b.config, "-config.expand-env")...)
			require.Equal(t, cli.ExitOK, code)
			require.Contains(t, stderr, key+" is damaged")
		}
	}
}
