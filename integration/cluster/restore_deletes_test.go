package cluster

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const restoreDeletesConfig = `
auth_enabled: false
common:
  path_prefix: {{DIR}}/disk
  storage: {filesystem: {chunks_directory: "{{DIR}}/bucket", rules_directory: "{{DIR}}/rules"}}
storage_config:
  boltdb_shipper: {resync_interval: 1s}
  tsdb_shipper: {resync_interval: 1s}
limits_config: {reject_old_samples: false}
runtime_config: {file: "{{DIR}}/runtime.yaml", period: 100ms}
compactor: {retention_enabled: true, delete_request_store: filesystem, delete_request_cancel_period: 1ms,
  compaction_interval: 1s, apply_retention_interval: 1s}
`

// restoreFiles copies the files of a backup into a bucket: either those of the index, or all others.
func restoreFiles(t *testing.T, backup, bucket string, index bool) {
	t.Helper()
	require.NoError(t, fs.WalkDir(os.DirFS(backup), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasPrefix(name, "index/") != index {
			return err
		}
		// The compactor removes empty directories.
		harness.Eventually(t, time.Minute, "restore "+name, func() bool {
			to := filepath.Join(bucket, name)
			return os.MkdirAll(filepath.Dir(to), 0o750) == nil && os.Rename(filepath.Join(backup, name), to) == nil
		})
		return nil
	}))
}

// deleteRequests returns the ID and the status of each delete request, by its query.
func deleteRequests(t require.TestingT, p *harness.Process) (ids, statuses map[string]string) {
	status, body, err := p.Get("/loki/api/v1/delete")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, body)
	var list []struct {
		ID     string `json:"request_id"`
		Query  string `json:"query"`
		Status string `json:"status"`
	}
	require.NoError(t, json.Unmarshal([]byte(body), &list))

	ids, statuses = map[string]string{}, map[string]string{}
	for _, r := range list {
		ids[r.Query], statuses[r.Query] = r.ID, r.Status
	}
	return ids, statuses
}

// TestDeleteRequestsOfABackup restores a bucket file by file, as "Backups by script" in
// docs/internals/recovery.md says, and then reviews the delete requests.
func TestDeleteRequestsOfABackup(t *testing.T) {
	t.Parallel()
	const pending, cancelled, later = `{app="pending"}`, `{app="cancelled"}`, `{app="later"}`
	dir, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup")
	bucket, at := filepath.Join(dir, "bucket"), time.Now().AddDate(0, 0, -3)
	setMode := func(mode string) {
		next := harness.WriteFile(t, dir, "next.yaml", "overrides: {fake: {deletion_mode: "+mode+"}}")
		require.NoError(t, os.Rename(next, filepath.Join(dir, "runtime.yaml")))
	}
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, restoreDeletesConfig))
	create := func(query string) {
		params := url.Values{"query": {query}, "start": {fmt.Sprint(at.Unix() - 1)}, "end": {fmt.Sprint(at.Unix() + 1)}}
		require.Equal(t, http.StatusNoContent, harness.Post(t, p, "/loki/api/v1/delete?"+params.Encode()))
	}
	cancel := func(query string, flags ...string) {
		ids, _ := deleteRequests(t, p)
		args := append([]string{"delete", "cancel", "-addr=" + p.URL}, flags...)
		harness.Output(t, append(args, ids[query])...)
	}
	waitFor := func(statuses map[string]string, lines ...string) {
		t.Helper()
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			_, got := deleteRequests(c, p)
			assert.Equal(c, statuses, got)
		}, 2*time.Minute, 100*time.Millisecond)
		harness.Eventually(t, time.Minute, fmt.Sprint("the lines ", lines), func() bool {
			var answer struct {
				Data struct {
					Result []struct{ Stream struct{ App string } }
				}
			}
			harness.GetJSONOnce(t, p.URL, "/loki/api/v1/query_range",
				url.Values{"query": {`{app=~".+"}`}, "since": {"100h"}}, &answer)
			var got []string
			for _, r := range answer.Data.Result {
				got = append(got, r.Stream.App)
			}
			slices.Sort(got)
			return slices.Equal(lines, got)
		})
	}

	setMode("filter-only")
	p.Start()
	for _, app := range []string{"pending", "cancelled", "later", "kept"} {
		pushAt(t, p, app, at)
	}
	create(pending)
	create(cancelled)
	require.NoError(t, p.Stop())
	require.NoError(t, os.CopyFS(backup, os.DirFS(bucket)))
	p.Start()
	cancel(cancelled, "-force")
	create(later)
	waitFor(map[string]string{pending: "received", later: "received"}, "cancelled", "kept")

	require.NoError(t, p.Stop()) // So no write is on its way while the bucket is lost.
	require.NoError(t, os.RemoveAll(bucket))
	p.Start()
	restoreFiles(t, backup, bucket, false)
	restoreFiles(t, backup, bucket, true)
	restored := map[string]string{pending: "received", cancelled: "received"}
	waitFor(restored, "kept", "later")

	// Both requests are overdue, so only the mode keeps the compactor from them.
	const passes = "loki_compactor_apply_retention_operation_total"
	before := p.Metric(passes)
	harness.Eventually(t, time.Minute, "three passes", func() bool { return p.Metric(passes) >= before+3 })
	cancel(cancelled)
	waitFor(restored, "kept", "later")

	cancel(cancelled, "-force")
	create(later)
	setMode("filter-and-delete")
	waitFor(map[string]string{pending: "processed", later: "processed"}, "cancelled", "kept")
}
