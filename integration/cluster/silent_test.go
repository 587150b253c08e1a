package cluster

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/pkg/push/wire"
)

// TestSilentMember freezes one of three members with three replicas, which looks like a dead machine to the others.
// They accept pushes, answer without a warning and cache their results. Only a new placement needs the bucket.
func TestSilentMember(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, "-distributor.replication-factor=3")
	first, second := c.Members[0], c.Members[1]
	hour, pushed := time.Now().Add(-5*time.Hour).Truncate(time.Hour), 0
	// push offers the next line, and reports whether it was acknowledged.
	push := func() bool {
		err := harness.PushProto(t.Context(), http.DefaultClient, first.URL, []wire.PushStream{{
			Labels:  fmt.Sprintf(`{app="past", n="%d"}`, pushed),
			Entries: []wire.PushEntry{{Timestamp: hour.Add(time.Minute).UnixNano(), Line: []byte("level=info")}},
		}})
		if err != nil {
			require.ErrorContains(t, err, "logstore.accept_unrecorded_writes")
			return false
		}
		pushed++
		return true
	}
	// cached waits for an answer from the cache. No answer without a warning may lack a line.
	cached := func(p *harness.Process) {
		t.Helper()
		harness.Eventually(t, time.Minute, "a cached result", func() bool {
			lines, read, warnings := pastCount(t, p, hour, "none")
			if len(warnings) == 0 {
				require.Equal(t, pushed, lines)
			}
			return len(warnings) == 0 && read == 0
		})
	}
	require.True(t, push())
	c.Members[2].Pause()
	require.True(t, push())
	cached(first)
	require.True(t, push())
	cached(second)

	c.Way.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
	harness.Eventually(t, time.Minute, "a push with the recorded placement", push)
	second.Kill()
	require.False(t, push(), "the member reaches neither a peer nor the bucket")
	c.Way.Heal()
	harness.Eventually(t, time.Minute, "a push with a new placement", push)

	first.Kill()
	second.Start()
	_, _, warnings := pastCount(t, second, hour, "none")
	require.NotEmpty(t, warnings, "the only holder of a line is down")
}

// TestAllTenantsOfDeadMember kills a member that has the only replica of some tenants' lines. Queries of all tenants
// have a warning, even if they select no tenant that is still known.
func TestAllTenantsOfDeadMember(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2, "-distributor.replication-factor=1", "-auth.enabled=true",
		"-logstore.all-tenants-queries=true")
	send := func(method, path, tenant, body string) string {
		target := c.Members[0].URL + "/loki/api/v1/" + path
		req, err := http.NewRequestWithContext(t.Context(), method, target, strings.NewReader(body))
		require.NoError(t, err)
		req.Header.Set("X-Scope-OrgID", tenant)
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		answer, err := io.ReadAll(resp.Body)
		require.NoError(t, errors.Join(err, resp.Body.Close()))
		require.Less(t, resp.StatusCode, http.StatusMultipleChoices, string(answer))
		return string(answer)
	}
	const tenants = 16
	for n := range tenants {
		push := fmt.Sprintf(`{"streams":[{"stream":{"app":"a"},"values":[["%d","line"]]}]}`, time.Now().UnixNano())
		send(http.MethodPost, "push", fmt.Sprint("t", n), push)
	}
	c.Members[1].Kill()
	for n := range tenants {
		selector := url.QueryEscape(fmt.Sprintf(`{app="a", __tenant_id__="t%d"}`, n))
		for _, path := range []string{"query_range?query=", "labels?query=", "series?match[]="} {
			answer := send(http.MethodGet, path+selector, "*", "")
			require.Contains(t, answer, `"warnings":["more members are down`, path)
		}
	}
}
