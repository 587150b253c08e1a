package cluster

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// objectsWith returns the files below a directory that contain a text, as they are or after gunzip.
func objectsWith(dir, text string) (found []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path)
		if r, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, _ = io.ReadAll(r)
		}
		if bytes.Contains(content, []byte(text)) {
			found = append(found, path)
		}
		return nil
	})
	return found
}

// TestOnePersonIsErasedByASearch erases the lines of one person from three members with two replicas on schema v11 and
// an S3 server, under pushes. One member is killed with some of these lines on its disk, and returns. Then the days of
// an earlier backup are copied into the cluster.
func TestOnePersonIsErasedByASearch(t *testing.T) {
	t.Parallel()
	file, backups := clusterFileWithoutRedis(t), t.TempDir()
	c := &harness.Cluster{T: t, Size: 3, File: file, Net: harness.LoopbackNet(), WithoutRedis: true}
	c.Args = slices.Concat(hastyDeletes, harness.QuickCompaction, []string{"-ingester.chunk-encoding=none"})
	c.InBucket()
	first, absent, begin := c.Members[0], c.Members[2], time.Now().Add(-time.Hour)
	// The list of requests keeps the ID. The name is only in the person's lines and in the labels of one stream.
	const id, name = "u4711x", "Zq7Kx41Wm9"
	var kept []string
	pushed := int64(0)
	push := func() {
		forms := []string{`{"user":"%s","name":"%s"}`, `user=%s name=%s`, `INFO login [user=%s] as %s`}
		var streams []wire.PushStream
		add := func(stream, line string) {
			pushed++
			entry := wire.PushEntry{Timestamp: begin.UnixNano() + pushed, Line: []byte(line)}
			streams = append(streams, wire.PushStream{Labels: stream, Entries: []wire.PushEntry{entry}})
		}
		for n := range 24 {
			stream, form := fmt.Sprintf(`{app="shop", pod="%d"}`, n), forms[n%len(forms)]
			kept = append(kept, fmt.Sprintf(form, id+"0", fmt.Sprint("other", pushed)))
			add(stream, kept[len(kept)-1])
			add(stream, fmt.Sprintf(form, id, name))
		}
		add(`{app="shop", session="`+name+`"}`, "user="+id)
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, first.URL, streams))
	}
	isLeft := func() {
		t.Helper()
		for _, p := range c.Members {
			require.ElementsMatch(t, kept, harness.QueryAll(t, p.URL, `{app="shop"}`, begin, time.Now()))
		}
	}

	push()
	runBackupCommand(t, first, file, "backup", "-addr="+first.URL, backups)
	require.NotEmpty(t, objectsWith(c.S3.Directory("loki-chunks"), name))
	push()
	request := []string{"delete", "create", "-addr=" + first.URL, "-since=2h", "-search", "user:" + id}
	require.Contains(t, harness.Output(t, append(request, "-dry-run")...), "Would delete 50 lines.")
	require.Contains(t, filesOnDisksWith(c, name), absent.Dir)

	load := harness.StartLoad("busy", 2, c.URLs()[:2])
	defer load.End()
	absent.Kill()
	require.Regexp(t, `^[0-9a-f]{8}\n$`, harness.Output(t, request...))
	absent.Start()
	(&orders{t: t}).awaitProcessed(first)
	traces := func() []string {
		return append(objectsWith(c.S3.Directory("loki-chunks"), name), strings.Fields(filesOnDisksWith(c, name))...)
	}
	defer func() { t.Log("files with the name:", traces()) }()
	harness.Eventually(t, 3*time.Minute, "no file has the name", func() bool { return len(traces()) == 0 })
	load.End()
	c.WaitRing(3)
	isLeft()

	dir := t.TempDir()
	spare := harness.WriteConfig(t, dir, "common: {path_prefix: '{{DIR}}'}\ncompactor: {retention_enabled: true}")
	runBackupCommand(t, first, spare, "restore", backups)
	require.NotEmpty(t, objectsWith(dir, name))
	migrate := exec.CommandContext(t.Context(), harness.Binary(t), "migrate", "-config.file="+spare,
		"-to.config.file="+file, "-config.expand-env", "-write")
	migrate.Dir, migrate.Env = t.TempDir(), append(os.Environ(), first.Env...)
	out, err := migrate.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Empty(t, traces(), "%s", out)
	isLeft()

	for _, p := range c.Members {
		require.NotContains(t, p.Log(), name)
		require.NotContains(t, p.Log(), id)
	}
}
