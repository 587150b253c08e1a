package admin

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/tools/backup"
	"logstore/pkg/tools/cli"
)

func (r *rig) restoreFixture(name, dir string, flags ...string) (result backup.Restored) {
	r.t.Helper()
	args := []string{"restore", "-json", "-config.file=" + r.config(name), dir}
	output := r.run(cli.ExitOK, append(args, flags...)...)
	require.NoError(r.t, json.Unmarshal([]byte(output), &result))
	return result
}

// TestRestoreFixture keeps the promise that the snapshots of version 1 stay readable. Never write the fixture again.
func TestRestoreFixture(t *testing.T) {
	r := newRig(t)
	dir := r.fixture()
	newest := r.restoreFixture("newest", dir)
	require.Equal(t, secondSnapshot, newest.Name)
	require.Equal(t, secondLines, r.lines(r.config("newest")))
	require.Len(t, newest.Pending, 1)
	require.Equal(t, `{app="a"} |= "cid"`, newest.Pending[0].Query)
	require.Empty(t, newest.Later)
	require.Len(t, r.keys("newest", "__logstore__/receipts/"), 1)

	kinds := map[string]int{}
	for key := range r.state(r.config("newest")) {
		kinds[strings.Fields(key)[0]]++
	}
	require.Equal(t, map[string]int{"deletes": 3, "rules": 1, "alerts": 1, "saved-queries": 1}, kinds)
	requests, err := deletesOf(t.Context(), r.open(r.config("newest")))
	require.NoError(t, err)
	require.Equal(t, deletes.Processed, requests.Requests("fake")[0].Status())
	require.Equal(t, deletes.Received, requests.Requests("fake")[1].Status())

	first := r.restoreFixture("first", dir, "-snapshot="+firstSnapshot)
	require.Equal(t, firstLines, r.lines(r.config("first")))
	require.Empty(t, first.Pending)
	require.Len(t, first.Later, 2)
}

// TestRestoreToDefaultDirectories has rules and alerts in local directories, apart from the chunks.
func TestRestoreToDefaultDirectories(t *testing.T) {
	r := newRig(t)
	file, dir := filepath.Join(r.dir, "local.yaml"), filepath.Join(r.dir, "nightly")
	text := "common: {path_prefix: " + filepath.Join(r.dir, "data") + "}\ncompactor: {retention_enabled: true}\n"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	r.run(cli.ExitOK, "restore", "-config.file="+file, r.fixture())
	for path, mode := range tree(t, filepath.Join(r.dir, "data")) {
		require.Zero(t, mode&0o077, path)
	}
	r.run(cli.ExitOK, "backup", "-config.file="+file, dir)
	r.run(cli.ExitOK, "restore", "-config.file="+r.config("new"), dir)
	require.Equal(t, r.state(r.small("original")), r.state(r.config("new")))
}

func TestRestoreInterruptedAtEachWrite(t *testing.T) {
	testshort.Skip(t)
	t.Parallel()
	for n, hasFailed := int64(1), true; hasFailed; n++ {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			dir, file := r.fixture(), r.config("new")
			end := r.failFrom("new", n)
			r.try("restore", "-config.file="+file, dir)
			hasFailed = end()
			if len(r.lines(file)) > 0 {
				require.Contains(t, r.state(file), "deletes fake:567a509c", "lines came before their request")
			}
			if chunks := r.keys("new", "fake/"); hasFailed && len(chunks) > 0 {
				require.NoError(t, r.bucket("new").Put(t.Context(), chunks[0], nil)) // The machine has crashed, too.
			}
			require.Equal(t, !hasFailed, r.restoreFixture("new", dir).AlreadyRestored)
			require.Equal(t, secondLines, r.lines(file))
			require.Len(t, r.state(file), 6)
		})
	}
}

func TestRestoreRefuses(t *testing.T) {
	r := newRig(t)
	dir := r.fixture()
	refuses := func(want, name string, args ...string) {
		t.Helper()
		before := r.keys(name, "")
		output := r.run(cli.ExitUsage, append([]string{"restore", "-config.file=" + r.config(name)}, args...)...)
		require.Contains(t, output, want)
		require.Equal(t, before, r.keys(name, ""))
	}
	refuses("has no complete snapshot", "empty", t.TempDir())
	refuses("available snapshots: "+firstSnapshot, "empty", dir, "-snapshot=yesterday")

	r.small("used")
	refuses("logstore migrate", "used", dir, "-snapshot="+firstSnapshot)
	require.NoError(t, r.bucket("used").Put(t.Context(), "fake/1/2:3:4", nil))
	refuses("already contains other logs", "used", dir)

	// Only the delete requests have survived. One reads "processed", and the first snapshot has its lines.
	for _, key := range append(r.keys("used", "fake/"), r.keys("used", "index/index_")...) {
		require.NoError(t, r.bucket("used").Delete(t.Context(), key))
	}
	refuses("has the delete request", "used", dir, "-snapshot="+firstSnapshot)
}
