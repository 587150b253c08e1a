package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/shop"
	"logstore/pkg/analysis/usage"
	"logstore/pkg/push/discards"
)

// TestShopIsStoredWhole replays every recording into a store without a configuration.
func TestShopIsStoredWhole(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	exports := shop.Replay(t, p.URL, shop.Names()...)
	sent := exports.Counts()
	require.Len(t, sent, 4)
	require.Equal(t, sent, shop.Stored(t, p.URL, ""))

	shortened := 0
	for _, n := range shop.Stored(t, p.URL, `| logstore_shortened!=""`) {
		shortened += n
	}
	var report usage.Report
	harness.GetJSON(t, p.URL, "/logstore/api/v1/usage", nil, &report)
	counted := map[discards.Outcome]int{}
	for _, d := range report.Discards {
		counted[d.Outcome] += int(d.Lines)
	}
	require.Equal(t, map[discards.Outcome]int{discards.Shortened: shortened}, counted)
	require.EqualValues(t, shortened, p.Metric("loki_mutated_samples_total"))

	require.NoError(t, exports.Send(t.Context(), p.URL))
	require.Equal(t, sent, shop.Stored(t, p.URL, ""), "repeated exports add nothing")
}

func TestShopIsMasked(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rules := harness.WriteFile(t, dir, "rules.yaml", `
rules:
  - name: secrets
    match: '{service_name=~".+"}'
    action: mask
    regex: '(?:x-api-key|user\.email|process\.owner|environment\.name)=([\w@.-]+)'`)
	p := harness.NewProcess(t, dir, "-logstore.ingest-rules.file="+rules)
	p.Start()
	exports := shop.Replay(t, p.URL, shop.Calm)
	require.NoError(t, exports.Send(t.Context(), p.URL))
	require.Equal(t, exports.Counts(), shop.Stored(t, p.URL, ""))
	masked := []string{"http_request_header_x_api_key", "user_email", "process_owner", "deployment_environment_name"}
	for _, name := range masked {
		require.NotEmpty(t, shop.Stored(t, p.URL, "| "+name+`!=""`), name)
		require.Empty(t, shop.Stored(t, p.URL, "| "+name+`!="" | `+name+`!~".*masked.*"`), name)
	}
}

// TestShopMeetsAGivenLimit sets the limit of metadata to its default, in each way that an operator has.
func TestShopMeetsAGivenLimit(t *testing.T) {
	t.Parallel()
	const limit = "{max_structured_metadata_size: 64KB}"
	dir := t.TempDir()
	overrides := func(name, text string) string {
		return "-runtime-config.file=" + harness.WriteFile(t, dir, name, "overrides: "+text)
	}
	f := func(wantKept bool, args ...string) {
		t.Helper()
		p := harness.NewProcess(t, t.TempDir(), append(args, "-auth.enabled=false")...)
		p.Start()
		defer p.Kill()
		shop.Replay(t, p.URL, "overflow")
		overflows := shop.Stored(t, p.URL, `| detected_level="error" | exception_stacktrace=~"RangeError: Maximum.*"`)
		require.Equal(t, wantKept, overflows["catalog"] > 0, args)
	}
	f(false, "-config.file="+harness.WriteFile(t, dir, "store.yaml", "limits_config: "+limit))
	f(false, "-limits.max-structured-metadata-size=64KB", overrides("inherited.yaml", "{fake: {max_line_size: 1MB}}"))
	f(false, overrides("own.yaml", "{fake: "+limit+"}"))
	f(true, overrides("other.yaml", "{fake: {max_line_size: 1MB}, other: "+limit+"}"))
}
