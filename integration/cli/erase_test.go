package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// twoSchemas has schema v11, and v13 from the day that is filled in.
const twoSchemas = `
auth_enabled: false
common: {path_prefix: "{{DIR}}/data"}
storage_config: {filesystem: {directory: "{{DIR}}/bucket"}}
schema_config:
  configs:
    - {from: 2020-01-01, store: boltdb-shipper, object_store: filesystem, schema: v11, index: {prefix: a_, period: 24h}}
    - {from: %s, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: b_, period: 24h}}
compactor: {retention_enabled: true, delete_request_store: filesystem}
limits_config: {reject_old_samples: false}
`

// pushPeople pushes seeded lines in several formats, a millisecond apart, and returns them. Each has a unique mark.
func pushPeople(t *testing.T, p *harness.Process, r *rand.Rand, from time.Time, count int) (lines []string) {
	forms := []string{
		`{"level":"%s","user":%s,"mark":"%s"}`, `level=%s user=%s mark=%s`, `%s login [user=%s] %s`,
		`%s slow cart {"user":"%s"} %s`, `{"level":"%s","msg":"user=%s was mentioned","mark":"%s"}`,
		`level=%s order=%s method=GET path=/%s status=502`, `%s Ann@Example.com has %s tries %s`,
	}
	selectors := []string{
		`{app="shop", env="a"}`, `{app="web", env="a"}`, `{app="crm", env="b", user="7"}`,
		`{__aggregated_metric__="shop", env="a"}`,
	}
	var streams []wire.PushStream
	for i := range count {
		at := from.Add(time.Duration(i) * time.Millisecond)
		level, user := []string{"DEBUG", "INFO", "ERROR"}[r.IntN(3)], []string{"42", "42", "420", "7"}[r.IntN(4)]
		line := fmt.Sprintf(forms[r.IntN(len(forms))], level, user, fmt.Sprint("m", at.UnixMilli()))
		entry := wire.PushEntry{Timestamp: at.UnixNano(), Line: []byte(line)}
		if r.IntN(8) == 0 {
			entry.Metadata = []model.Pair{{Name: "user", Value: "42"}}
		}
		stream := wire.PushStream{Labels: selectors[r.IntN(len(selectors))], Entries: []wire.PushEntry{entry}}
		lines, streams = append(lines, line), append(streams, stream)
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, streams))
	return lines
}

// TestDeletionEqualsItsSearch checks a law on schemas v11 and v13: the dry run's count, the hidden lines and the erased
// lines are those that the search finds, and no other line changes. Each selection has a second of lines for itself.
func TestDeletionEqualsItsSearch(t *testing.T) {
	t.Parallel()
	const day, perSecond = 24 * time.Hour, 120
	dir, v13From := t.TempDir(), time.Now().UTC().Truncate(day).Add(-2*day)
	config := harness.WriteConfig(t, dir, fmt.Sprintf(twoSchemas, v13From.Format(time.DateOnly)))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	sh, r := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+dir), rand.New(rand.NewPCG(1, 2))
	selections := []string{
		`user:42`, `user:42 OR order:42`, `ann@example.com`, `level<=debug`, `-level>=error app:shop`, `status:5xx`,
		`{env="a"} user:42* -login`, `user_extracted:42`, `{env="a"} | detected_level="debug"`,
	}

	var left []string
	var starts []time.Time
	for _, begin := range []time.Time{v13From.Add(-time.Hour), v13From.Add(time.Hour)} {
		for i := range selections {
			start := begin.Add(time.Duration(i) * time.Second)
			starts, left = append(starts, start), append(left, pushPeople(t, p, r, start, perSecond)...)
			if i == len(selections)/2 { // The later lines stay in memory.
				harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusNoContent)
			}
		}
	}
	visible := func() []string { return harness.QueryAll(t, p.URL, `{env=~".+"}`, starts[0], v13From.Add(day)) }
	require.ElementsMatch(t, left, visible())

	var hidden []int
	for i, start := range starts {
		text, command, isSearch := selections[i%len(selections)], "search", "-search"
		// Lines lie on both edges of the range, and beyond them.
		from, to := start.Add(10*time.Millisecond), start.Add(110*time.Millisecond)
		if strings.Contains(text, "|") { // A request in LogQL includes its end, which a query does not.
			command, isSearch, to = "query", "-search=false", to.Add(time.Microsecond)
		}
		run := func(args ...string) string {
			span := []string{"-from=" + from.Format(time.RFC3339Nano), "-to=" + to.Format(time.RFC3339Nano)}
			return sh.ok(slices.Concat(args, span, []string{"--", text})...)
		}
		found := harness.LinesOf(run(command, "-o=raw", "-limit=1000"))
		require.Greater(t, len(found), 1, text)
		preview := run("delete", "create", isSearch, "-dry-run")
		require.Contains(t, preview, fmt.Sprintf("Would delete %d lines.", len(found)), text)
		run("delete", "create", isSearch)
		hidden = append(hidden, len(found))
		left = slices.DeleteFunc(left, func(line string) bool { return slices.Contains(found, line) })
	}
	require.ElementsMatch(t, left, visible())

	var requests []struct {
		Hidden int `json:"hidden_lines"`
	}
	// The store counts for a limited time, and remembers its counts.
	var counted []int
	harness.Eventually(t, time.Minute, "all requests are counted", func() bool {
		requests, counted = nil, nil
		list := harness.Request(t, p, http.MethodGet, "/loki/api/v1/delete", "", http.StatusOK)
		require.NoError(t, json.Unmarshal([]byte(list), &requests))
		for _, request := range requests {
			counted = append(counted, request.Hidden)
		}
		return !slices.Contains(counted, 0)
	})
	require.ElementsMatch(t, hidden, counted)

	require.NoError(t, p.Stop())
	p.Args = slices.Concat(p.Args, harness.QuickCompaction, []string{"-compactor.delete-request-cancel-period=1ms"})
	p.Start()
	harness.Eventually(t, 2*time.Minute, "all requests are processed", func() bool {
		return strings.Count(sh.ok("delete", "list"), "processed") == len(starts)
	})
	require.Contains(t, sh.ok("delete", "list"), "user:42 OR order:42")
	require.NoError(t, p.Stop())

	// Without the requests and their records, nothing can hide a line that was not erased.
	for _, state := range []string{"bucket/index/delete_requests", "bucket/__logstore__/deletes", "data"} {
		require.DirExists(t, filepath.Join(dir, state))
		require.NoError(t, os.RemoveAll(filepath.Join(dir, state)))
	}
	p.Start()
	require.NotContains(t, sh.ok("delete", "list"), "processed")
	require.ElementsMatch(t, left, visible())
}

func TestDeletionBySearchExplainsItself(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-compactor.retention-enabled=true",
		"-compactor.delete-request-store=filesystem")
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	require.Zero(t, sh.runIn("host=shop.example\n", "push", "-label", "host=web-1").code)

	preview := sh.run("delete", "create", "-since=1h", "-dry-run", "-search", "host:shop.example")
	require.Contains(t, preview.stdout, "Would delete 0 lines.")
	require.Contains(t, preview.stderr, "did you mean: -search 'host_extracted:shop.example'")

	for want, args := range map[string][]string{
		"delete create -search":            {"host:web-1"},
		"remove the space after the colon": {"-search", "host: web-1"},
		"has no terms":                     {"-search", ""},
	} {
		refused := sh.run(append([]string{"delete", "create", "-since=1h"}, args...)...)
		require.NotZero(t, refused.code)
		require.Contains(t, refused.stderr, want)
	}
	for _, params := range []string{`search=a&search=b`, `search=a&query={a="b"}`, `search=&query={a="b"}`} {
		path := "/loki/api/v1/delete?start=1700000000&" + params
		require.Contains(t, harness.Request(t, p, http.MethodPost, path, "", http.StatusBadRequest), "either one")
	}
	require.JSONEq(t, "[]", harness.Request(t, p, http.MethodGet, "/loki/api/v1/delete", "", http.StatusOK))

	const lines = `{"level":"info","mdc":{"user_id":42}}` + "\nuser_id=42\n"
	require.Zero(t, sh.runIn(lines, "push", "-label", "app=shop").code)
	const wider = "(user_id:42 OR mdc.user_id:42)"
	for _, dryRun := range []string{"-dry-run=true", "-dry-run=false"} {
		left := sh.run("delete", "create", "-since=365d", dryRun, "-search", "user_id:42")
		require.Equal(t, 3, left.code, left.stderr)
		require.Regexp(t, `Would delete 1 line|^[0-9a-f]{8}\n$`, left.stdout)
		require.Contains(t, left.stderr, "(mdc.user_id) are left: 1.")
		require.Contains(t, left.stderr, wider)
		require.NotContains(t, left.stderr, "value alone")
	}
	sh.ok("delete", "create", "-since=365d", "-search", wider)
	require.Empty(t, harness.QueryAll(t, p.URL, `{app="shop"}`, time.Now().Add(-time.Hour), time.Now()))
}

func TestContextOfAStreamWithOnlyTheLabelRetention(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := harness.WriteConfig(t, dir, "auth_enabled: false\nlimits_config: {discover_service_name: []}\n")
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	var streams []wire.PushStream
	begin := time.Now().Add(-time.Minute).UnixNano()
	for i, value := range []string{"a", "b", "a"} {
		entry := wire.PushEntry{Timestamp: begin + int64(i), Line: fmt.Append(nil, "step", i)}
		stream := wire.PushStream{Labels: `{retention="` + value + `"}`, Entries: []wire.PushEntry{entry}}
		streams = append(streams, stream)
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, streams))
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+dir)
	found := sh.ok("query", "-o=raw", "-C=2", `{retention="a"} |= "step2"`)
	require.ElementsMatch(t, []string{"step0", "step2"}, harness.LinesOf(found))
}
