package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestSearchWithPipes asks through a proxy that refuses long addresses, as nginx does.
func TestSearchWithPipes(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-compactor.retention-enabled")
	p.Start()
	target, err := url.Parse(p.URL)
	require.NoError(t, err)
	proxy := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(target))
	proxy.Config.MaxHeaderBytes = http.DefaultMaxHeaderBytes / 256
	proxy.Start()
	defer proxy.Close()

	var lines strings.Builder
	for i := range 1500 {
		fmt.Fprintf(&lines, `{"id":"request-%08d","n":%[1]d,"who":%q}`+"\n", i, []string{"=1+1", "007", "a,\"b"}[i%3])
	}
	sh := newShell(t, "LOKI_ADDR="+proxy.URL, "HOME="+t.TempDir())
	require.Zero(t, sh.runIn(lines.String(), "push", "-label", "service_name=api").code)

	require.Equal(t, "who,min(n)\n007,1\n'=1+1,0\n\"a,\"\"b\",2\n",
		sh.ok("search", "-o=csv", "* | stats min(n) by who"))
	require.Equal(t, `{"who":"007","n":500,"avg(x)":null}`+"\n",
		sh.ok("search", "-json", "-limit=1", "* | stats count as n, avg(x) by who"))
	for text, want := range map[string]int{
		"* | stats count() by id":                 1500,
		"* | sort n":                              30,
		"* | sort n | limit 50":                   50,
		"id:in(n<1400 | fields id) | limit 10000": 1400,
	} {
		require.Equal(t, want, strings.Count(sh.ok("search", "-o=raw", text), "\n"), text)
	}
	require.Contains(t, sh.run("search", "* | sort n").stderr, "stopped at -limit=30")

	require.Equal(t, "n,who\n1499,\"a,\"\"b\"\n1498,007\n",
		sh.ok("search", "-o=csv", `{service_name="api"} | json | sort n desc | head 2 | fields n, who`))
	require.Equal(t, "  n  who\n500  007\n", sh.ok("search", "* | stats count() n by who | head 1 | fields n, who"))
	require.Equal(t, "x\n\"\"\n\"\"\n", sh.ok("search", "-o=csv", "* | head 2 | fields x"))
	require.Contains(t, sh.run("search", "-limit=5", "* | fields n").stderr, "stopped at -limit=5")
	require.Contains(t, sh.ok("search", "-json", "-z=Asia/Kolkata", "* | top _time:1d"), `T00:00:00+05:30"`)

	const subsearch = "id:in(n:1 | fields id)"
	refusals := [][]string{{"search", "-follow", subsearch}, {"tail", subsearch}}
	for _, text := range []string{subsearch, `id:[found "a"]`} {
		query := "{service_name=\"api\"} | __search__=~`? " + text + "`"
		file := filepath.Join(t.TempDir(), "rules.yaml")
		rules := fmt.Sprintf("groups: [{name: g, rules: [{alert: A, expr: %q}]}]", "rate("+query+" [1m])")
		require.NoError(t, os.WriteFile(file, []byte(rules), 0o600))
		refusals = append(refusals,
			[]string{"tail", query}, []string{"delete", "create", "-since=1h", query}, []string{"rules", "check", file})
	}
	for _, args := range refusals {
		r := sh.run(args...)
		require.NotZero(t, r.code, args)
		require.Contains(t, r.stdout+r.stderr, "takes its values from one time range", args)
	}
}
