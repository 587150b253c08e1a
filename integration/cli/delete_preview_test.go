package cli

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestDeleteDryRunShowsWhatIsDeleted previews a request, and then creates it in each possible way.
func TestDeleteDryRunShowsWhatIsDeleted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const config = "auth_enabled: false\ncompactor: {retention_enabled: true, delete_request_store: filesystem}\n"
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "config.yaml", config))
	p.Start()
	sh := newShell(t)

	first := time.Now().Add(-time.Hour).Truncate(time.Second).Add(250 * time.Microsecond).UTC()
	from, to := first.Format(time.RFC3339Nano), first.Add(4).Format(time.RFC3339Nano)
	lines := []string{
		`{"customer":42,"at":"before"}`,
		`{"customer":42,"at":"first"}`, `{"customer":43}`, `{"customer":"guest"}`, `no JSON`,
		`{"customer":42,"at":"last"}`,
		`{"customer":42,"at":"after"}`,
	}
	for _, way := range []string{"command", "/loki/api/v1/delete", "/compactor/ui/api/v1/deletes"} {
		selector := fmt.Sprintf("{way=%q}", way)
		stream := wire.PushStream{Labels: selector}
		for i, line := range lines {
			at := first.UnixNano() + int64(i-1)
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
		visible := func() []string { return harness.QueryAll(t, p.URL, selector, first.Add(-time.Hour), time.Now()) }
		list := func() string { return sh.ok("delete", "list", "-addr="+p.URL) }
		query := selector + " | json | customer=42"
		create := func(flags ...string) string {
			args := append([]string{"delete", "create", "-addr=" + p.URL, "-from=" + from, "-to=" + to}, flags...)
			return sh.ok(append(args, query)...)
		}

		before, preview := list(), create("-dry-run")
		require.Contains(t, preview, "Would delete 2 lines.")
		require.Contains(t, preview, "Would keep 1 line on which")
		require.Contains(t, preview, "query: "+query+` | __error__=""`+"\n")
		require.Equal(t, 2, strings.Count(preview, `"at"`), preview)
		require.Contains(t, preview, lines[1])
		require.Contains(t, preview, lines[5])
		require.Equal(t, before, list())
		require.ElementsMatch(t, lines, visible())

		if way == "command" {
			create()
		} else {
			params := url.Values{"query": {query}, "start": {from}, "end": {to}}
			require.Equal(t, http.StatusNoContent, harness.Post(t, p, way+"?"+params.Encode()))
		}
		require.ElementsMatch(t, []string{lines[0], lines[2], lines[3], lines[4], lines[6]}, visible(), way)
		require.Contains(t, list(), query+` | __error__=""`)
		require.Contains(t, create("-dry-run"), "Would delete 0 lines.")
	}
	require.Equal(t, 3, strings.Count(harness.Request(t, p, "GET", "/loki/api/v1/delete", "", 200), `"hidden_lines":2`))

	refused := sh.run("delete", "create", "-dry-run", "-addr="+p.URL, "-since=1h", `{way="command"} | jsno`)
	require.Equal(t, 1, refused.code)
	require.Contains(t, refused.stderr, "invalid query expression")
}

// TestDeleteUpToNow deletes lines of the current second by their text, behind a parser that fails on some of them.
func TestDeleteUpToNow(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const config = "auth_enabled: false\ncompactor: {retention_enabled: true, delete_request_store: filesystem}\n"
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "config.yaml", config))
	p.Start()
	sh := newShell(t)

	for i, stages := range []string{`| json |= "ann"`, `| json | app!="other" |= "ann"`, `| json | logfmt |= "ann"`} {
		selector := fmt.Sprintf(`{app="%d"}`, i)
		stream := wire.PushStream{Labels: selector}
		for _, line := range []string{`{"user":"ann"}`, "mail to ann", "mail to bob"} {
			now := time.Now().UnixNano()
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: now, Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))

		preview := sh.ok("delete", "create", "-dry-run", "-addr="+p.URL, "-since=1h", selector+stages)
		require.Contains(t, preview, "Would delete 2 lines.")
		require.NotContains(t, preview, "Would keep")
		sh.ok("delete", "create", "-addr="+p.URL, "-since=1h", selector+stages)
		visible := harness.QueryAll(t, p.URL, selector, time.Now().Add(-time.Hour), time.Now())
		require.Equal(t, []string{"mail to bob"}, visible)
	}
	require.Equal(t, 3, strings.Count(harness.Request(t, p, "GET", "/loki/api/v1/delete", "", 200), `"hidden_lines":2`))
}
