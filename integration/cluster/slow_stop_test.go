package cluster

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// A member cannot flush in time, gives its lines to two peers, and returns. No peer flushes for that, and the lines
// still survive the loss of a peer.
func TestSlowStopMakesNoPeerFlush(t *testing.T) {
	t.Parallel()
	// A peer that stalls does not get the lines, which rightly starts a repair.
	harness.RepeatIfStalled(t, 500*time.Millisecond, func(a *harness.Attempt) {
		const streams = 30
		c := harness.NewCluster(a, 3)
		slow, peers := c.Members[0], c.Members[1:]
		a.Watch(c.URLs()...)
		for n := range streams {
			harness.Send(t, slow.URL+"/loki/api/v1/push", "application/json", fmt.Sprintf(
				`{"streams":[{"stream":{"app":"slow","n":"%d"},"values":[["%d","a line"]]}]}`,
				n, time.Now().UnixNano()))
		}

		c.Way.Break(faultproxy.Rule{Method: http.MethodPut, PathPrefix: "/loki-chunks/fake/", Fault: faultproxy.Hang()})
		require.NoError(a, slow.Stop())
		require.Regexp(a, `transferred unflushed chunks to peers.*chunks=[1-9][0-9]* left=0`, slow.Log())
		c.Way.Heal()
		slow.Start()
		c.WaitRing(3)
		for _, p := range peers {
			require.Zero(a, p.Metric("logstore_ring_lines_exposed", `cause="handed_over"`))
			require.NotContains(a, p.Log(), "lines have lost a replica")
		}

		peers[0].Kill()
		_, body, err := slow.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{app="slow"}`))
		require.NoError(a, err)
		require.Equal(a, streams, strings.Count(body, `"a line"`), body)
	})
}

// A member is killed in the middle of a hand-over, and returns with its disk. It had the only replica of its lines.
func TestKillDuringAHandOverLosesNothing(t *testing.T) {
	t.Parallel()
	const streams = 600
	c := harness.NewCluster(t, 2, "-distributor.replication-factor=1")
	killed := c.Members[0]
	require.NoError(t, killed.Stop())
	killed.Env = append(killed.Env, "LOGSTORE_FAILPOINTS=ingester/marked=3*kill")
	killed.Start()
	c.WaitRing(2)
	var list []string
	for n := range streams {
		list = append(list,
			fmt.Sprintf(`{"stream":{"app":"slow","n":"%d"},"values":[["%d","a line"]]}`, n, time.Now().UnixNano()))
	}
	harness.Send(t, killed.URL+"/loki/api/v1/push", "application/json", `{"streams":[`+strings.Join(list, ",")+`]}`)

	c.Way.Break(faultproxy.Rule{Method: http.MethodPut, PathPrefix: "/loki-chunks/fake/", Fault: faultproxy.Hang()})
	require.Error(t, killed.Stop())
	require.Contains(t, killed.Log(), "flush on shutdown incomplete")
	require.NotContains(t, killed.Log(), "transferred unflushed chunks")
	c.Way.Heal()
	killed.Env = killed.Env[:len(killed.Env)-1]
	killed.Start()
	c.WaitRing(2)

	for _, p := range c.Members {
		harness.Eventually(t, time.Minute, "all lines without a warning", func() bool {
			_, body, err := p.Get("/loki/api/v1/query_range?limit=1000&query=" + url.QueryEscape(`{app="slow"}`))
			return err == nil && strings.Count(body, `"a line"`) == streams && !strings.Contains(body, `"warnings"`)
		})
	}
}
