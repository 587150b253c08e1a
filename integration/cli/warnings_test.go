package cli

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logcli"
	"logstore/pkg/tools/pushtool"
)

const (
	allApps     = `{app=~".+"}`
	countOfApps = `count_over_time(` + allApps + `[1h])`
	lostLines   = "may be missing"
)

// readers has the arguments for each way in which a command reads logs.
var readers = map[string][]string{
	"query": {
		allApps, "-q " + allApps, countOfApps, "-C=1 done", "-part-path-prefix=out " + allApps,
		"-parallel-max-workers=2 -parallel-duration=10m " + allApps,
	},
	"search":          {"done", "absent", "done | fields done", "done | stats count()"},
	"instant-query":   {countOfApps},
	"tail":            {allApps},
	"labels":          {"", "app"},
	"series":          {allApps},
	"stats":           {allApps, "app:*"},
	"volume":          {allApps},
	"volume-range":    {allApps},
	"detected-fields": {allApps, allApps + " done"},
	"patterns":        {allApps},
	"changed":         {allApps, "-json " + allApps},
	"services":        {"", "-json " + allApps},
	"usage":           {""},
	"delete create":   {"-dry-run -from=1h " + allApps},
}

func TestEveryReaderIsListed(t *testing.T) {
	t.Parallel()
	readNoLogs := []string{"push", "delete list", "delete cancel"}
	var check func(prefix string, commands []*cli.Command)
	check = func(prefix string, commands []*cli.Command) {
		for _, c := range commands {
			name, flags := prefix+c.Name, new(flag.FlagSet)
			if c.Flags != nil {
				c.Flags(flags)
			}
			if flags.Lookup("addr") != nil && !slices.Contains(readNoLogs, name) {
				require.NotEmpty(t, readers[name], "add the command %q to readers", name)
			}
			check(name+" ", c.Sub)
		}
	}
	check("", append(logcli.Commands(), pushtool.Command()))
}

// forEachReader runs a subtest for each entry of readers.
func forEachReader(t *testing.T, test func(t *testing.T, args []string)) {
	for command, ways := range readers {
		for _, way := range ways {
			line := command + " " + way
			t.Run(line, func(t *testing.T) { test(t, strings.Fields(line)) })
		}
	}
}

// startWithTwoChunks returns a store with the lines of two apps in its bucket, and the files of their chunks.
func startWithTwoChunks(t *testing.T) (*harness.Process, []string) {
	const config = "auth_enabled: false\ncommon: {path_prefix: data}\ncompactor: {retention_enabled: true}\n" +
		"logstore: {skip_index: {enabled: false}}"
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "config.yaml", config))
	p.Start()
	for _, app := range []string{"shop", "mail"} {
		newShell(t, "LOKI_ADDR="+p.URL).pushAt(time.Now().Add(-10*time.Minute), app, "done=true", "done=false")
	}
	harness.PostFlush(p.URL)
	harness.WaitFlushed(t, p, time.Minute)

	chunks := harness.FilesBelow(t, filepath.Join(dir, "data", "chunks", "fake"), "")
	require.Len(t, chunks, 2)
	return p, chunks
}

func TestReadersWarnOfALostChunk(t *testing.T) {
	t.Parallel()
	p, chunks := startWithTwoChunks(t)
	require.NoError(t, p.Stop())
	require.NoError(t, os.Remove(chunks[0]))
	p.Start()

	forEachReader(t, func(t *testing.T, args []string) {
		sh := newShell(t, "LOKI_ADDR="+p.URL)
		switch args[0] {
		case "tail":
			sh.until(lostLines, args...)
		case "usage": // It opens no chunk, not even one without a skip index.
			r := sh.run(args...)
			require.Contains(t, r.stderr, "chunks that have no skip index (2)")
			require.Equal(t, cli.ExitFindings, r.code, r.stderr)
			require.Contains(t, sh.ok(append(args, "-query-tags=incomplete=ok")...), "Stored")
		case "labels", "series": // The index still has both streams.
			require.Regexp(t, `(?s)mail.*shop|^app\n`, sh.ok(args...))
		default:
			r := sh.run(args...)
			require.Equal(t, cli.ExitFindings, r.code, r.stderr)
			require.Regexp(t, "(?m)^Warning: .*"+lostLines, r.stderr)
			require.Equal(t, 1, strings.Count(r.stderr, lostLines), r.stderr)

			r = sh.run(append(args, "-query-tags=incomplete=ok")...)
			require.Zero(t, r.code, r.stderr)
			require.Contains(t, r.stderr, lostLines)
		}
	})

	t.Run("fail-if-empty", func(t *testing.T) {
		sh := newShell(t, "LOKI_ADDR="+p.URL)
		require.Equal(t, cli.ExitFailure, sh.run("search", "-fail-if-empty", "done").code)
		require.Equal(t, cli.ExitFailure, sh.run("search", "-fail-if-empty", "absent").code)
		accepted := sh.run("search", "-fail-if-empty", "-query-tags=incomplete=ok", "absent")
		require.Equal(t, cli.ExitFindings, accepted.code)
	})
	t.Run("only a note meets the lost chunk", func(t *testing.T) {
		r := newShell(t, "LOKI_ADDR="+p.URL).run("query", "-since=1m", allApps+` |= "absent"`)
		require.Contains(t, r.stderr, lostLines)
		require.Zero(t, r.code, r.stderr)
	})

	agent, err := client.New(client.Config{Address: p.URL})
	require.NoError(t, err)
	for _, tool := range []string{"overview", "changed", "patterns", "search", "metric", "fields"} {
		t.Run("tool "+tool, func(t *testing.T) {
			text, _, err := agent.CallTool(t.Context(), tool, []byte("{}"))
			require.NoError(t, err)
			require.Contains(t, text, lostLines)
		})
	}
}

// TestReadersPassOnEveryWarning gives each answer a warning of its own, also the answers to auxiliary requests.
func TestReadersPassOnEveryWarning(t *testing.T) {
	t.Parallel()
	p, _ := startWithTwoChunks(t)
	target, err := url.Parse(p.URL)
	require.NoError(t, err)

	forEachReader(t, func(t *testing.T, args []string) {
		var answers atomic.Int64
		proxy := httputil.NewSingleHostReverseProxy(target)
		proxy.ModifyResponse = func(r *http.Response) error {
			if r.StatusCode != http.StatusOK {
				return nil
			}
			defer r.Body.Close()
			body, err := io.ReadAll(r.Body)
			body = bytes.ReplaceAll(body, []byte(`"warnings"`), []byte(`"replaced"`)) // A key must not occur twice.
			body = fmt.Appendf(nil, `{"warnings":["answer %d"],%s`, answers.Add(1), bytes.TrimPrefix(body, []byte("{")))
			r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte("],}"), []byte("]}"), 1)))
			r.Header.Del("Content-Length")
			return err
		}
		server := httptest.NewServer(proxy)
		defer server.Close()

		sh := newShell(t, "LOKI_ADDR="+server.URL)
		if args[0] == "tail" {
			require.Contains(t, sh.until("Warning: answer 2", args...), "Warning: answer 1")
			return
		}
		r := sh.run(args...)
		require.Zero(t, r.code, r.stderr)
		require.EqualValues(t, answers.Load(), strings.Count(r.stderr, "Warning: answer"), r.stderr)
	})
}

func TestIncompletePartsAreFetchedAgain(t *testing.T) {
	t.Parallel()
	p, chunks := startWithTwoChunks(t)
	now := time.Now()
	download := func(sh *shell, end time.Time, more ...string) ran {
		return sh.run(append([]string{
			"query", fmt.Sprint("-to=", end.Unix()), "-since=3h", "-output=raw", "-part-path-prefix=out", allApps,
		}, more...)...)
	}

	t.Run("after a warning", func(t *testing.T) {
		sh, aside := newShell(t, "LOKI_ADDR="+p.URL), filepath.Join(p.Dir, "aside")
		require.NoError(t, p.Stop())
		require.NoError(t, os.Rename(chunks[0], aside))
		p.Start()
		first := download(sh, now)

		require.NoError(t, p.Stop())
		require.NoError(t, os.Rename(aside, chunks[0]))
		p.Start()
		second := download(sh, now, "-merge-parts")
		require.Len(t, harness.LinesOf(second.stdout), 4)
		require.Contains(t, first.stderr, "parts may lack lines")
		require.NotRegexp(t, "Warning|skipped 0 parts", second.stderr)
		require.Empty(t, harness.FilesBelow(t, sh.dir, ""))
	})

	t.Run("before their time has ended", func(t *testing.T) {
		sh, end := newShell(t, "LOKI_ADDR="+p.URL), now.Add(time.Hour)
		require.Len(t, harness.LinesOf(download(sh, end, "-merge-parts", "-keep-parts").stdout), 4)
		sh.pushAt(time.Now().Add(time.Second), "shop", "late")
		require.Contains(t, download(sh, end, "-merge-parts").stdout, "late")
	})
}
