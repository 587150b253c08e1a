package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// readingCommands are the commands that read a time range and end, each with a part of its result for the shop.
var readingCommands = map[string]string{
	"query":           "card refused",
	"search":          "card refused",
	"patterns":        "card refused",
	"changed":         "shop",
	"detected-fields": "detected_level",
	"labels":          "app",
	"series":          "shop",
	"services":        "shop",
	"stats":           `"streams": 1`,
	"volume":          "shop",
	"volume-range":    "shop",
}

// until runs a command that has no end until it has written a text, and returns both of its outputs.
func (s *shell) until(want string, args ...string) string {
	s.t.Helper()
	var out lockedOutput
	cmd := s.command(s.t.Context(), "", args...)
	cmd.Stdout = &out
	cmd.Stderr = &out
	require.NoError(s.t, cmd.Start())
	written := func() bool { return strings.Contains(out.String(), want) }
	require.Eventually(s.t, written, time.Minute, 10*time.Millisecond, "%v: %s", args, &out)
	require.NoError(s.t, cmd.Process.Signal(os.Interrupt))
	require.NoError(s.t, cmd.Wait())
	return out.String()
}

func startWithShell(t *testing.T) (*harness.Process, *shell) {
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	return p, newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
}

// TestEmptyRangeLeadsToTheLines runs each command again with the flags that its note suggests.
func TestEmptyRangeLeadsToTheLines(t *testing.T) {
	t.Parallel()
	_, sh := startWithShell(t)
	then := time.Date(2009, 3, 4, 10, 20, 30, 0, time.UTC)
	sh.pushAt(then, "shop", strings.Split(strings.Repeat("ERROR card refused,", 12)+"INFO basket", ",")...)
	sh.pushAt(then, "mail", "ERROR mailbox full")
	sh.pushAt(time.Now(), "mail", "ERROR mailbox full")

	followNote := func(want string, args ...string) {
		r := sh.run(append(args, "-fail-if-empty")...)
		require.Equal(t, 3, r.code, "%v: %s", args, r.stderr)
		flags := regexp.MustCompile(`line 2009-03-04 10:20 \(try (.*?)\)`).FindStringSubmatch(r.stderr)
		require.NotNil(t, flags, "%v: %s", args, r.stderr)

		out := sh.ok(append(args, strings.Fields(flags[1]+" -json")...)...)
		require.NoError(t, json.NewDecoder(strings.NewReader(out)).Decode(new(any)), args)
		require.Contains(t, out, want, args)
		require.NotRegexp(t, "mail|basket", out, args)
	}
	for command, want := range readingCommands {
		followNote(want, command, "service=shop", "level:error")
		followNote(want, command, "-to=1999-01-01", `{app="shop"} |= "card"`)
	}
	followNote("shop", "changed", "shop")
	followNote("refused", "query", "refused")
	followNote("shop", "labels", "app", "app:shop")
	followNote("shop", "series", `{app="none"}`, `{app="shop"}`)
	followNote("shop", "query", `count_over_time({app="shop"}[1m])`)
	followNote("shop", "instant-query", `count_over_time({app="shop"}[1m])`)
	sh.until("newest line 2009-03-04", "tail", "refused")

	require.Contains(t, sh.run("labels", "none").stderr, "no lines match, in this or any other time range")
	require.Empty(t, sh.run("labels", "-q", "none").stderr)
	require.Empty(t, sh.run("query", `rate({app="mail"}[1m]) > 9`).stderr, "the range has lines")
	require.Contains(t, sh.run("series", "-q", "app:mail", "full").stderr, "cannot filter by full")
	require.Equal(t, 1, sh.run("series", "full").code)
	require.Contains(t, sh.run("series", `{app="mail"}`, `{app=`).stderr, "parse error")
	require.Empty(t, sh.run("query", "vector(1) > 2").stderr)
}

// TestLiteralWords also runs the commands through a proxy that has only the routes of Loki.
func TestLiteralWords(t *testing.T) {
	t.Parallel()
	p, sh := startWithShell(t)
	sh.pushAt(time.Now(), "shop", "card refused")
	sh.pushAt(time.Now(), "mail", "cannot reach myservice:shops")
	then := time.Now().Add(-10 * day).UTC()
	sh.pushAt(then, "mail", "mailbox full")

	target, err := url.Parse(p.URL)
	require.NoError(t, err)
	routes := http.NewServeMux()
	routes.Handle("/loki/", httputil.NewSingleHostReverseProxy(target))
	loki := httptest.NewServer(routes)
	defer loki.Close()

	for _, addr := range []string{"-addr=" + p.URL, "-addr=" + loki.URL} {
		r := sh.run("query", addr, "service:shop")
		require.Regexp(t, `^.*cannot reach.*\n$`, r.stdout)
		require.Contains(t, r.stderr, "add -search")
		require.Contains(t, sh.until("add -search", "tail", addr, "cannot", "service:shop"), "cannot reach")
		require.NotContains(t, sh.run("query", addr, "card", "refused").stderr, "-search")
		require.Contains(t, sh.run("query", addr, "mailbox").stderr, "newest line "+then.Format(time.DateOnly))
		require.Contains(t, sh.run("query", addr, `|= "card"`).stderr, "parse error")
		require.Equal(t, "shop\n", sh.ok("labels", addr, "app", "service:shop"))
	}
	require.Contains(t, sh.run("query", "-addr="+loki.URL, "absent").stderr, "not searched before")
	require.Regexp(t, `^.*card refused\n$`, sh.ok("query", "-search", "service:shop"))
	require.NotContains(t, sh.until(`card refused"`, "tail", "-json", "-search", "service:shop"), "cannot reach")
}
