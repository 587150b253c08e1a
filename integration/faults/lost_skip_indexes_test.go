package faults

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestSkipIndexesSurviveKill kills a store that has flushed chunks, and has uploaded neither their index file nor their
// skip indexes. The next run must put the skip indexes into the bucket, where a third run finds them.
func TestSkipIndexesSurviveKill(t *testing.T) {
	t.Parallel()
	const streams = 20
	p := harness.NewProcess(t, t.TempDir(), "-ingester.chunks-idle-period=200ms", "-ingester.flush-check-period=100ms")
	p.Start()
	for k := range streams {
		entry := wire.PushEntry{Timestamp: time.Now().UnixNano(), Line: []byte("request served")}
		s := wire.PushStream{Labels: fmt.Sprintf(`{app="a%d"}`, k), Entries: []wire.PushEntry{entry}}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{s}))
	}
	isZero := func(metric string) func() bool { return func() bool { return p.Metric(metric) == 0 } }
	require.Eventually(t, isZero("loki_ingester_memory_chunks"), time.Minute, 50*time.Millisecond)

	p.Kill()
	p.Start()
	require.Eventually(t, isZero("logstore_index_files_not_uploaded"), time.Minute, 50*time.Millisecond)
	require.NoError(t, p.Stop())

	p.Start()
	status, body, err := p.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{app=~".+"} |= "refused"`))
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, body)
	const misses = "logstore_store_skipindex_cache_misses_total"
	require.Zero(t, p.Metric(misses, `result="missing"`))
	require.Positive(t, p.Metric(misses, `result="packed"`))
}
