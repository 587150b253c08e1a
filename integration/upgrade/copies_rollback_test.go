package upgrade

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/copies"
	"logstore/pkg/push/wire"
	"logstore/pkg/store/skipstore"
)

const copiesConfig = `
auth_enabled: false
common: {path_prefix: data, storage: {filesystem: {chunks_directory: bucket, rules_directory: rules}}}
storage_config:
  boltdb_shipper: {resync_interval: 200ms}
logstore: {shorten_retention_after: 0s}
limits_config: {retention_stream: [%s]}
compactor:
  retention_enabled: true
  delete_request_store: filesystem
  compaction_interval: 300ms
  retention_delete_delay: %s
  delete_request_cancel_period: 1ms
`

// jobRuns is the number of tiny chunks. One of them has the secret.
const jobRuns, jobSecret = 64, "secret of alice"

// copiedJobs is a stopped process whose bucket has copies of tiny chunks.
type copiedJobs struct {
	*harness.Process
	t     *testing.T
	dir   string
	begin time.Time
}

func newCopiedJobs(t *testing.T) *copiedJobs {
	t.Parallel()
	j := &copiedJobs{t: t, dir: t.TempDir(), begin: time.Now().Add(-72 * time.Hour).Truncate(24 * time.Hour)}
	j.Process = harness.NewProcess(t, j.dir, "-config.file=config.yaml")
	j.start("", "", "1s")
	streams := make([]wire.PushStream, jobRuns)
	for run := range streams {
		at := j.begin.Add(time.Duration(run+1) * time.Minute).UnixNano()
		streams[run] = wire.PushStream{
			Labels: fmt.Sprintf(`{app="job", run="%d"}`, run),
			Entries: []wire.PushEntry{
				{Timestamp: at, Line: []byte("started")},
				{Timestamp: at + 1, Line: []byte("done")},
			},
		}
	}
	streams[jobRuns/2].Entries[1].Line = []byte(jobSecret)
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, j.URL, streams))
	harness.PostFlush(j.URL)
	harness.WaitFlushed(t, j.Process, time.Minute)
	harness.Eventually(t, time.Minute, "a chunk and its copy have the secret", func() bool {
		return len(j.holders(jobSecret)) >= 2
	})
	require.NoError(t, j.Stop())
	return j
}

func (j *copiedJobs) start(bin, retention, deleteDelay string) {
	harness.WriteFile(j.t, j.dir, "config.yaml", fmt.Sprintf(copiesConfig, retention, deleteDelay))
	j.Bin = bin
	j.Start()
}

// files returns the objects of the bucket. The compactor may remove some meanwhile.
func (j *copiedJobs) files() (paths []string) {
	_ = filepath.WalkDir(filepath.Join(j.dir, "bucket"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

// holders decodes the whole bucket, and returns the files that have a text, chunks first.
func (j *copiedJobs) holders(text string) (paths []string) {
	for _, path := range j.files() {
		data, err := os.ReadFile(path)
		if os.IsNotExist(err) {
			return j.holders(text)
		}
		require.NoError(j.t, err)
		decoded := bytes.Clone(data)
		_, key, _ := strings.Cut(filepath.ToSlash(path), "/bucket/")
		if name, ok := skipstore.ParseBundleKey(key); ok && name.HasCopies() {
			directory, err := copies.Open(data[:name.Middle.To], name.Tenant)
			require.NoError(j.t, err)
			add := func(_ int, c copies.Copy) { decoded = append(decoded, c...) }
			require.NoError(j.t, directory.ReadAll(data, add))
		} else if c, err := chunk.Open(data); err == nil {
			for it := chunk.Iterate(c); it.Next(); {
				decoded = append(decoded, it.Line()...)
			}
		}
		if bytes.Contains(decoded, []byte(text)) {
			paths = append(paths, path)
		}
	}
	return paths
}

func (j *copiedJobs) lines() []string {
	return harness.QueryAll(j.t, j.URL, `{app="job"}`, j.begin, time.Now())
}

// checkSecretIsHidden queries until the lines of all other chunks have come. No answer may have the secret. The lost
// chunk causes a warning that stays, so QueryAll would only wait for its timeout, and drop the first answers.
func (j *copiedJobs) checkSecretIsHidden() {
	harness.Eventually(j.t, time.Minute, "the other chunks are read", func() bool {
		lines, _ := harness.QueryAllOnce(j.t, j.URL, `{app="job"}`, j.begin, time.Now())
		require.NotContains(j.t, lines, jobSecret)
		return len(lines) >= 2*jobRuns-2
	})
}

func (j *copiedJobs) deleteSecret() {
	params := url.Values{"query": {`{app="job"} |= "alice"`}, "start": {fmt.Sprint(j.begin.Unix())}}
	params.Set("end", fmt.Sprint(j.begin.Add(2*time.Hour).Unix()))
	require.Equal(j.t, http.StatusNoContent, harness.Post(j.t, j.Process, "/loki/api/v1/delete?"+params.Encode()))
	harness.Eventually(j.t, time.Minute, "the request is processed", func() bool {
		_, list, err := j.Get("/loki/api/v1/delete")
		return err == nil && strings.Contains(list, `"processed"`)
	})
}

func (j *copiedJobs) waitErased() {
	const wait = time.Minute
	harness.Eventually(j.t, wait, "no object has the secret", func() bool {
		time.Sleep(wait / 300) // Each look reads the whole bucket.
		return len(j.holders(jobSecret)) == 0
	})
}

// TestCopiesAcrossRollback has $LOGSTORE_OLD erase the copies that this version has written. Without that variable,
// this version erases them.
func TestCopiesAcrossRollback(t *testing.T) {
	t.Parallel()
	old := os.Getenv("LOGSTORE_OLD")
	t.Run("delete request", func(t *testing.T) {
		j := newCopiedJobs(t)
		j.start(old, "", "1s")
		j.deleteSecret()
		j.waitErased()
		require.Len(t, j.lines(), 2*jobRuns-1)
	})
	t.Run("retention", func(t *testing.T) {
		j := newCopiedJobs(t)
		written := time.Now().Add(-2 * time.Hour) // Young bundles wait for their index files.
		for _, path := range j.files() {
			require.NoError(t, os.Chtimes(path, written, written))
		}
		j.start(old, fmt.Sprintf(`{selector: '{run="%d"}', period: 24h, priority: 1}`, jobRuns/2), "1s")
		j.waitErased()
		require.Len(t, j.lines(), 2*jobRuns-2)
	})
}

func TestCopyOfLostChunkIsErased(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(string) error{
		"missing": os.Remove,
		"damaged": func(path string) error { return os.Truncate(path, 100) },
	} {
		t.Run(name, func(t *testing.T) {
			j := newCopiedJobs(t)
			require.NoError(t, lose(j.holders(jobSecret)[0]))
			j.start("", "", "1h") // No cache is purged during the test.
			harness.Eventually(t, time.Minute, "the copy is cached", func() bool { return len(j.lines()) == 2*jobRuns })
			j.deleteSecret()
			require.Empty(t, j.holders(jobSecret))
			j.checkSecretIsHidden()
		})
	}
}

// TestLateCopyOfLostChunk puts the bundles back after a delete request, as a hung member does, and changes the leader.
func TestLateCopyOfLostChunk(t *testing.T) {
	t.Parallel()
	for name, recorded := range map[string]bool{"the loss is recorded": true, "as after 0.9.0": false} {
		t.Run(name, func(t *testing.T) {
			j := newCopiedJobs(t)
			require.NoError(t, os.Remove(j.holders(jobSecret)[0]))
			bundles, late := filepath.Join(j.dir, "bucket", skipstore.BundlePrefix), filepath.Join(j.dir, "late")
			require.NoError(t, os.CopyFS(late, os.DirFS(bundles)))
			j.start("", "", "1s")
			j.deleteSecret()
			require.NoError(t, j.Stop())

			require.NoError(t, os.RemoveAll(bundles))
			require.NoError(t, os.Rename(late, bundles))
			if !recorded {
				require.NoError(t, os.RemoveAll(filepath.Join(j.dir, "bucket/__logstore__/deletes/replaced")))
			}
			j.start("", "", "1s")
			for range 3 { // From the bundle, and then from the cache.
				j.checkSecretIsHidden()
				params := url.Values{"query": {`count_over_time({app="job"} |= "alice" [5d])`}}
				_, counts, err := j.Get("/loki/api/v1/query?" + params.Encode())
				require.NoError(t, err)
				require.Contains(t, counts, `"result":[]`)
			}
			if recorded {
				j.waitErased()
				j.checkSecretIsHidden()
			}
		})
	}
}
