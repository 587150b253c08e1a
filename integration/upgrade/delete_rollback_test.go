package upgrade

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

const deleteRollbackConfig = `
auth_enabled: false
common: {path_prefix: data}
storage_config:
  boltdb_shipper: {resync_interval: 200ms}
compactor:
  retention_enabled: true
  delete_request_store: filesystem
  compaction_interval: 300ms
  retention_delete_delay: 1s
  delete_request_cancel_period: %s
`

// TestDeleteRequestsAcrossRollback creates a request with the old binary $LOGSTORE_OLD, and others with this version.
// Both binaries must hide the same lines, and the old one must delete exactly these lines.
func TestDeleteRequestsAcrossRollback(t *testing.T) {
	old := os.Getenv("LOGSTORE_OLD")
	if old == "" {
		t.Skip("make soak runs it: LOGSTORE_OLD must name the program of an older version")
	}
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file=config.yaml")
	start := func(bin, cancelPeriod string) {
		harness.WriteFile(t, dir, "config.yaml", fmt.Sprintf(deleteRollbackConfig, cancelPeriod))
		p.Bin = bin
		p.Start()
	}
	begin := time.Now().Add(-time.Hour)
	create := func(query string) {
		params := url.Values{"query": {query}, "start": {fmt.Sprint(begin.Unix())}}
		require.Equal(t, http.StatusNoContent, harness.Post(t, p, "/loki/api/v1/delete?"+params.Encode()))
	}
	visible := func(app string) []string {
		return harness.QueryAll(t, p.URL, `{app="`+app+`"}`, begin, time.Now())
	}

	const meant, other, guest, text = `{"customer":42}`, `{"customer":43}`, `{"customer":"guest"}`, "no JSON"
	want := map[string][]string{
		"number":   {other, guest, text},
		"negative": {meant, text},
		"errors":   {meant, other, guest},
		"label":    {meant, other, guest},
		"second":   {meant, other, guest},
	}
	start(old, "1h")
	for _, app := range []string{"stored", "number", "negative", "errors", "label", "second"} {
		stream := wire.PushStream{Labels: `{app="` + app + `"}`}
		for i, line := range []string{meant, other, guest, text} {
			at := time.Now().Add(-time.Minute).UnixNano() + int64(i)
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}
	create(`{app="stored"} | json | customer=42`)
	want["stored"] = visible("stored")
	require.NotContains(t, want["stored"], meant)
	require.NoError(t, p.Stop())
	check := func(when string) {
		t.Helper()
		for app, lines := range want {
			require.ElementsMatch(t, lines, visible(app), "%s, %s", app, when)
		}
	}

	start("", "1h")
	create(`({app="number"} | json | customer=42) # one customer`)
	create(`{app="negative"} | json | customer!="42"`)
	create(`{app="errors"} | json | __error__!=""`)
	create(`{app="label"} | json | app!="other" |= "JSON"`)
	create(`{app="second"} | json | line_format "{{lower __line__}}" |= "json"`)
	check("hidden by this version")
	require.NoError(t, p.Stop())

	start(old, "1h")
	check("hidden after the rollback")
	require.NoError(t, p.Stop())

	start(old, "1ms")
	harness.Eventually(t, time.Minute, "the old version has processed the requests", func() bool {
		_, list, err := p.Get("/loki/api/v1/delete")
		return err == nil && strings.Count(list, `"processed"`) == len(want)
	})
	harness.Eventually(t, time.Minute, "the old version has removed the replaced chunks", func() bool {
		return p.Metric("logstore_compactor_chunks_deleted_total") >= float64(len(want))
	})
	require.NoError(t, p.Stop())

	// Without retention no request is applied, so queries show what the bucket has.
	harness.WriteFile(t, dir, "config.yaml", "auth_enabled: false\ncommon: {path_prefix: data}\n")
	p.Bin = ""
	p.Start()
	check("deleted after the rollback")
}
