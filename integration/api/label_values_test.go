package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// TestLabelValuesSurviveAFlush asks for the same lists in memory, in local index files and in the bucket. The name pod
// is a label until noon, and structured metadata afterwards.
func TestLabelValuesSurviveAFlush(t *testing.T) {
	t.Parallel()
	for store, schema := range map[string]string{"boltdb-shipper": "v11", "tsdb": "v13"} {
		t.Run(store, func(t *testing.T) {
			dir := t.TempDir()
			harness.WriteFile(t, dir, "logstore.yaml", fmt.Sprintf(`auth_enabled: false
common: {path_prefix: data, storage: {filesystem: {chunks_directory: data/chunks}}}
schema_config:
  configs:
    - {from: 2020-01-01, store: %s, schema: %s, object_store: filesystem, index: {prefix: index_, period: 24h}}
`, store, schema))
			p := harness.NewProcess(t, dir, "-config.file=logstore.yaml")
			p.Start()
			checkValuesAcrossAFlush(t, []*harness.Process{p}, store == "tsdb")
		})
	}
	t.Run("cluster", func(t *testing.T) { checkValuesAcrossAFlush(t, harness.NewCluster(t, 3).Members, false) })
}

func checkValuesAcrossAFlush(t *testing.T, members []*harness.Process, isTSDB bool) {
	t.Helper()
	yesterday := time.Now().Truncate(24 * time.Hour).Add(-24 * time.Hour)
	hour := func(n int) int64 { return yesterday.Add(time.Duration(n) * time.Hour).UnixNano() }
	stream := func(labels string, at int, metadata ...model.Pair) wire.PushStream {
		entry := wire.PushEntry{Timestamp: hour(at), Line: []byte("order placed"), Metadata: metadata}
		return wire.PushStream{Labels: labels, Entries: []wire.PushEntry{entry}}
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, members[0].URL, []wire.PushStream{
		stream(`{app="shop", pod="early", zone="a"}`, 4),
		stream(`{app="shop", pod="morning"}`, 8),
		stream(`{app="shop"}`, 15, model.Pair{Name: "pod", Value: "afternoon"}),
	}))

	byHours := map[[2]int]string{
		{3, 9}:   "early morning",
		{7, 9}:   "early morning",
		{10, 11}: "early morning",
		{14, 16}: "afternoon",
		{14, 25}: "afternoon",
		{3, 25}:  "early morning",
	}
	if isTSDB {
		byHours[[2]int{7, 9}], byHours[[2]int{10, 11}] = "morning", ""
	}
	asked := int64(0)
	check := func(state string) {
		for hours, want := range byHours {
			for _, selector := range []string{"", `{app="shop"}`, `{app="shop", zone!="test"}`} {
				for _, p := range members {
					asked++ // No cache has seen this range.
					path := fmt.Sprintf("/loki/api/v1/label/pod/values?query=%s&start=%d&end=%d",
						url.QueryEscape(selector), hour(hours[0])+asked*1e9, hour(hours[1]))
					var answer struct {
						Data     []string
						Warnings []string
					}
					text := harness.Request(t, p, http.MethodGet, path, "", http.StatusOK)
					require.NoError(t, json.Unmarshal([]byte(text), &answer))
					require.Equal(t, want, strings.Join(answer.Data, " "), "%s: %s in %v", state, selector, hours)
					require.Empty(t, answer.Warnings)
				}
			}
		}
	}

	check("in memory")
	for _, p := range members {
		harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusNoContent)
	}
	check("flushed")
	if len(members) == 1 {
		require.NoError(t, members[0].Stop())
		members[0].Start()
		check("restarted")
	}
}
