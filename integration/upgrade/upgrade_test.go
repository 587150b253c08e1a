package upgrade

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// errorLine matches the message of an error in a log.
var errorLine = regexp.MustCompile(`level=error.*? msg=("(?:[^"\\]|\\.)*"|\S+)`)

// repeated returns the errors that a log has more than twice, as from a periodic task that fails.
func repeated(log string) []string {
	count := map[string]int{}
	var out []string
	for _, m := range errorLine.FindAllStringSubmatch(log, -1) {
		if count[m[1]]++; count[m[1]] == 3 {
			out = append(out, m[0])
		}
	}
	return out
}

// TestRollingUpgrade replaces the binaries of three members one by one under load, runs the mixed cluster for a while,
// completes the upgrade, and then goes back to the old version. $LOGSTORE_OLD is the old binary
// (scripts/rolling-upgrade.sh builds one). No result may be incomplete without a warning, no push may be rejected,
// deleted lines must stay deleted, and no error may be logged repeatedly. A dashboard is refreshed at each step. The
// rules that the web page of the old version wrote must keep their states.
func TestRollingUpgrade(t *testing.T) {
	old := os.Getenv("LOGSTORE_OLD")
	if old == "" {
		t.Skip("make soak runs it: LOGSTORE_OLD must name the program of an older version")
	}
	c := &harness.Cluster{T: t, Size: 3, File: harness.ClusterFile, Net: harness.LoopbackNet(), Bin: old, Args: append(harness.QuickCompaction,
		"-compactor.retention-enabled=true", "-compactor.delete-request-cancel-period=1s")}
	// The bytes of gzip change with its library, so the replicas of two releases may write different objects.
	c.Args = append(c.Args, "-ingester.chunk-encoding=gzip")
	c.Args = append(c.Args, "-querier.tsdb-max-bytes-per-shard=50KB") // Peers run parts, as for a large query.
	rules := newStoredRules(t, c)
	c.InBucket()
	refresh := newDashboard(t, c).refresh
	j := harness.StartJudge(c, 2) // few enough for all lines to fit into one result
	replace := func(i int, bin string) {
		t.Helper()
		p := c.Members[i]
		j.Off[i].Store(true)
		require.NoError(t, p.Stop())
		require.Empty(t, repeated(p.Log()), "loki-%d", i+1)
		p.Bin = bin
		j.Revive(i)
		time.Sleep(harness.Pick(5*time.Second, 30*time.Second))
		when := fmt.Sprintf("loki-%d runs %s", i+1, cmp.Or(bin, "this version"))
		refresh(when)
		rules.requireUnchanged(when)
	}
	time.Sleep(5 * time.Second)
	refresh("before")
	rules.copyFrom(pageDef376f6)
	secret := func(p *harness.Process) string {
		_, body, err := p.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{job=~"secret.*"}`))
		require.NoError(t, err)
		return body
	}
	// remove pushes a line and deletes it.
	remove := func(job string) {
		t.Helper()
		require.NoError(t, harness.PushProto(t.Context(), j.Client, c.Members[0].URL, []wire.PushStream{{
			Labels: `{job="` + job + `"}`, Entries: []wire.PushEntry{{Timestamp: time.Now().UnixNano(), Line: []byte("hidden treasure")}},
		}}))
		require.Contains(t, secret(c.Members[1]), "treasure")
		query := url.Values{"query": {`{job="` + job + `"}`}, "start": {strconv.FormatInt(time.Now().Add(-time.Hour).Unix(), 10)}}
		require.Equal(t, http.StatusNoContent, harness.Post(t, c.Members[2], "/loki/api/v1/delete?"+query.Encode()))
		for _, p := range c.Members {
			require.Eventually(t, func() bool { return !strings.Contains(secret(p), "treasure") }, time.Minute, 200*time.Millisecond)
		}
	}

	replace(2, "")
	for _, p := range c.Members {
		require.Equal(t, http.StatusNoContent, harness.Post(t, p, "/flush"))
	}
	j.Verdict(t, "one new member", false)
	requireWholeSearches(t, c.Members[2], c.Members[0])
	remove("secret-1")
	replace(1, "")
	replace(0, "")
	j.Verdict(t, "upgraded", false)
	for i := range c.Members {
		replace(i, old)
		require.NotContains(t, secret(c.Members[i]), "treasure")
		if i == 0 {
			remove("secret-2")
			time.Sleep(harness.Pick(5*time.Second, 30*time.Second))
		}
	}
	j.Verdict(t, "back", false)
	j.Stop()
	for _, p := range c.Members {
		require.Empty(t, repeated(p.Log()))
	}
}

// requireWholeSearches requires that a new member and an old one find the line of a search.
// Each selector sends the parts of its queries to another member.
func requireWholeSearches(t *testing.T, upgraded, old *harness.Process) {
	t.Helper()
	for i := range 12 {
		selector := `{job="search-` + strconv.Itoa(i) + `"}`
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, old.URL, []wire.PushStream{{
			Labels: selector, Entries: []wire.PushEntry{{Timestamp: time.Now().UnixNano(), Line: []byte("GET /found 502")}},
		}}))

		for _, stages := range []string{`| __search__=~"? status:5xx"`, `| label_format s="{{field \"status\"}}" | s="502"`} {
			for _, p := range []*harness.Process{upgraded, old} {
				_, body, err := p.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(selector+stages))
				require.NoError(t, err)
				require.Contains(t, body, "/found")
			}
		}
	}
}
