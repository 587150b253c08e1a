package api

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// decoded returns an object followed by the contents of its gzip stream and of all its zstd frames. It knows no format
// of the store, so it also sees the bytes that no reader returns.
func decoded(object []byte, frames *zstd.Decoder) []byte {
	text := bytes.NewBuffer(bytes.Clone(object))
	if r, err := gzip.NewReader(bytes.NewReader(object)); err == nil {
		_, _ = io.Copy(text, r)
	}
	magic := []byte("\x28\xb5\x2f\xfd")
	for at := range object {
		if bytes.HasPrefix(object[at:], magic) && frames.Reset(bytes.NewReader(object[at:])) == nil {
			_, _ = io.Copy(text, frames) // It fails behind the frame.
		}
	}
	return text.Bytes()
}

// objectsWith returns a line with the key and the match for each distinct match in each decoded object of a directory.
func objectsWith(t *testing.T, bucket, pattern string) string {
	t.Helper()
	frames, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	require.NoError(t, err)
	defer frames.Close()

	var found []string
	wanted := regexp.MustCompile(pattern)
	require.NoError(t, filepath.WalkDir(bucket, func(path string, entry fs.DirEntry, err error) error {
		var object []byte
		if err == nil && !entry.IsDir() {
			object, err = os.ReadFile(path)
		}
		for _, match := range wanted.FindAll(decoded(object, frames), -1) {
			found = append(found, fmt.Sprintf("%s %s", strings.TrimPrefix(path, bucket), match))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}))
	slices.Sort(found)
	return strings.Join(slices.Compact(found), "\n")
}

const deletedValuesConfig = `
auth_enabled: true
common: {path_prefix: data}
ingester: {wal: {flush_on_shutdown: true}}
schema_config:
  configs: [{from: 2024-01-01, store: %s, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}]
storage_config:
  filesystem: {directory: bucket}
  boltdb_shipper: {resync_interval: 200ms}
  tsdb_shipper: {resync_interval: 200ms}
compactor:
  retention_enabled: true
  compaction_interval: %s
  retention_delete_delay: 1s
  delete_request_cancel_period: 1ms
logstore: {columns: {chunk_share: 1}, skip_index: {%s}}
`

// TestNoObjectKeepsDeletedValues deletes lines of today, whose skip indexes share an object with those of other
// tenants, and lines of past days. Today's table gets new files all the time.
func TestNoObjectKeepsDeletedValues(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ index, later string }{
		{"tsdb", "enabled: true"},
		{"tsdb", "enabled: false"},
		{"boltdb-shipper", "build_per_pass: 0"},
	} {
		t.Run(c.index+" "+c.later, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			bucket := filepath.Join(dir, "bucket")
			// Tenants share an object only if their skip indexes are uploaded together, and each compaction and each
			// call of /flush starts an upload. So the first process does not compact, and flushes once, when it stops.
			file := harness.WriteFile(t, dir, "config.yaml", fmt.Sprintf(deletedValuesConfig, c.index, "1h", ""))
			p := harness.NewProcess(t, dir, "-config.file="+file)
			p.Start()

			ask := func(method, tenant, path, body string) string {
				target := p.URL + "/loki/api/v1/" + path
				status, answer := harness.Asked(t, http.DefaultClient, method, target, "", tenant, body)
				require.Less(t, status, 300, answer)
				return answer
			}
			push := func(tenant, stream string, at time.Time, word string) {
				var values []string
				for i := range int64(200) {
					line := fmt.Sprintf(`{"user":"%s_field","%[1]s_key":1,"n":"%x"}`, word, i*0x1e3779b97f4a7c15)
					value := fmt.Sprintf(`["%d",%q,{"card":"%s_metadata"}]`, at.UnixNano()+i, line, word)
					values = append(values, value)
				}
				const body = `{"streams":[{"stream":{%s},"values":[%s]}]}`
				ask(http.MethodPost, tenant, "push", fmt.Sprintf(body, stream, strings.Join(values, ",")))
			}

			now := time.Now().Add(-2 * time.Second)
			push("acme", `"app":"alone"`, now.Add(-96*time.Hour), "secret")
			for _, at := range []time.Time{now.Add(-48 * time.Hour), now} {
				push("acme", `"app":"mixed"`, at, "secret")
				push("acme", `"app":"mixed"`, at, "public")
				push("acme", `"app":"secret_value","secret_name":"x"`, at, "secret")
			}
			for i := range 10 {
				push(fmt.Sprint("other", i), `"app":"mixed"`, now, fmt.Sprint("other", i))
			}
			require.NoError(t, p.Stop())

			const secrets = `secret_(field|key|metadata|name|value)`
			before := objectsWith(t, bucket, secrets)
			for _, place := range []string{"(?m)^/acme/", "packs/acme/", "packs/~shared/"} {
				for _, kind := range []string{"field", "key", "metadata"} {
					require.Regexp(t, place+".* secret_"+kind, before)
				}
			}
			require.Regexp(t, "/index/.* secret_name", before)

			harness.WriteFile(t, dir, "config.yaml", fmt.Sprintf(deletedValuesConfig, c.index, "300ms", c.later))
			p.Start()
			start := fmt.Sprint(now.Add(-100 * time.Hour).Unix())
			request := url.Values{"query": {`{app=~".+"} |= "secret"`}, "start": {start}}
			ask(http.MethodPost, "acme", "delete?"+request.Encode(), "")
			harness.Eventually(t, time.Minute, "the request is processed", func() bool {
				return strings.Contains(ask(http.MethodGet, "acme", "delete", ""), "processed")
			})
			require.Empty(t, objectsWith(t, filepath.Join(bucket, "logstore"), secrets))

			late := 0
			harness.Eventually(t, time.Minute, "no object has a deleted value", func() bool {
				late++
				push("acme", `"app":"busy"`, now, fmt.Sprint("late", late))
				harness.WaitFlushed(t, p, time.Minute)
				return objectsWith(t, bucket, secrets) == ""
			})

			kept := objectsWith(t, filepath.Join(bucket, "logstore"), `other\d_metadata`)
			for i := range 10 {
				require.Contains(t, kept, fmt.Sprint("other", i, "_metadata"))
			}
			count := url.Values{"query": {`sum(count_over_time({app="mixed"}[100h]))`}}
			require.Contains(t, ask(http.MethodGet, "acme", "query?"+count.Encode(), ""), `"400"]`)

			// The query of the request may have a deleted value, too. It goes with the request.
			list := ask(http.MethodGet, "acme", "delete", "")
			id := regexp.MustCompile(`"request_id":"(\w+)"`).FindStringSubmatch(list)
			ask(http.MethodDelete, "acme", "delete?force=true&request_id="+id[1], "")
			harness.Eventually(t, time.Minute, "no object has the query", func() bool {
				return objectsWith(t, bucket, "secret") == ""
			})
		})
	}
}
