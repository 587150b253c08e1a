package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/pkg/cluster/completeness"
)

// patience bounds each wait. After an outage, Promtail's backoff may take as long as the outage.
const patience = 3 * time.Minute

// linesOfPhase is the number of lines that have to be written and to arrive before the test goes on.
const linesOfPhase = 250

// scene is the cluster with its clients.
type scene struct {
	*cluster
	programs programs
	promtail *harness.Process
	lines    *numberedLines
	// arrived is the number of lines that an answer has had, and that no later answer may lack.
	arrived int
}

func TestClients(t *testing.T) {
	found := findPrograms(t)
	if !harness.OnLoopbackAlone(t) {
		return
	}
	s := &scene{cluster: newCluster(t), programs: found}
	s.startAll(found.loki)
	s.promtail = startPromtail(t, found.promtail, s.gateway)
	s.lines = writeNumberedLines(t, s.promtail.Dir)
	s.awaitLines("three Lokis")

	s.besideLokis()
	s.moveToLogstore()

	canary := startCanary(t, found.canary, s.gateway, s.promtail.Dir)
	s.rollingRestart()
	s.crash()
	s.redisOutage()
	s.bucketOutage()
	s.checkCanary(canary)

	s.moveBack()
	s.lines.stop()
	s.await("the end", int(s.lines.written.Load()))
	answer, err := s.query(s.gateway, `{job="numbered"}`)
	require.NoError(t, err)
	require.Len(t, answer, s.arrived)
	require.Zero(t, s.promtail.Metric("promtail_dropped_entries_total"))
}

// query returns all lines of a selector, as logcli prints them.
func (s *scene) query(address, selector string) ([]string, error) {
	return logcli(s.t, s.programs.logcli, address, "query", "--limit=0", "--batch=5000", "--output=raw", selector)
}

// awaitLines waits for all lines that were written so far, and for those of one more phase.
func (s *scene) awaitLines(after string) {
	s.t.Helper()
	s.await(after, int(s.lines.written.Load())+linesOfPhase)
}

// await waits until logcli prints so many lines, each exactly once. Meanwhile logcli may fail, but it may not succeed
// without a line that it has printed before.
func (s *scene) await(after string, written int) {
	s.t.Helper()
	harness.Eventually(s.t, patience, "all lines arrive: "+after, func() bool {
		time.Sleep(time.Second)
		answer, err := s.query(s.gateway, `{job="numbered"}`)
		if err != nil {
			s.t.Logf("%s: %v", after, err)
			return false
		}
		require.Zero(s.t, missingOf(s.t, answer, s.arrived), "%s: logcli has printed a short answer", after)
		return missingOf(s.t, answer, written) == 0
	})
	s.arrived = written
	s.t.Logf("%s %s: %d lines, %.0f retries of Promtail so far", time.Now().Format(time.TimeOnly), after, written,
		s.promtail.Metric("promtail_batch_retries_total"))
}

// besideLokis starts a logstore that has the running Lokis as its join addresses.
func (s *scene) besideLokis() {
	t, lokis := s.t, s.Members
	p := s.add()
	s.Members = lokis
	p.Start()
	require.Contains(t, p.Log(), "Loki runs in this cluster")

	_, body, err := p.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{job="numbered"}`))
	require.NoError(t, err)
	require.Contains(t, body, completeness.WarnLoki)
	_, err = s.query(p.URL, `{job="numbered"}`)
	require.Error(t, err, "logcli shows no warning, so it must fail")

	for _, loki := range lokis {
		require.Equal(t, len(lokis), s.Active(loki), "Loki's ring is as before")
		require.EqualValues(t, len(lokis), loki.Metric("loki_memberlist_client_cluster_members_count"))
	}
	require.NoError(t, p.Stop())
	s.awaitLines("a logstore beside the Lokis")
}

func (s *scene) moveToLogstore() {
	// Each Loki has its own list of delete requests, and at its end replaces the list in the bucket.
	var requests []string
	for i, p := range s.Members {
		s.requestDelete(p.URL, fmt.Sprintf(`{job="deleted at Loki %d"}`, i+1))
		requests = append(requests, s.deleteRequests(p.URL)...)
	}
	s.stopLokis()
	s.startAll(harness.Binary(s.t))

	kept := s.deleteRequests(s.gateway)
	s.t.Logf("of the delete requests %q, the bucket has %q", requests, kept)
	require.NotEmpty(s.t, kept)
	require.Subset(s.t, requests, kept)
	for _, p := range s.Members {
		harness.Eventually(s.t, patience, "the member checks Loki's log", func() bool {
			require.NotContains(s.t, p.Log(), "write-ahead log written by Loki")
			return strings.Contains(p.Log(), "Loki has flushed all its lines")
		})
	}
	s.awaitLines("the move to logstore")
}

func (s *scene) moveBack() {
	s.requestDelete(s.gateway, `{job="deleted at logstore"}`)
	requests := s.deleteRequests(s.gateway)
	s.stopAll()
	s.removeLokiState()
	s.startAll(s.programs.loki)
	s.awaitLines("the move back to Loki")
	for _, p := range s.Members {
		require.ElementsMatch(s.t, requests, s.deleteRequests(p.URL))
	}
}

func (s *scene) rollingRestart() {
	for _, p := range s.Members {
		require.NoError(s.t, p.Stop())
		p.Launch()
		s.WaitRing(s.Size)
	}
	s.awaitLines("a rolling restart")
}

func (s *scene) crash() {
	s.Members[0].Kill()
	s.awaitLines("kill -9")
	s.Members[0].Launch()
	s.WaitRing(s.Size)
	s.awaitLines("the return of the killed member")
}

func (s *scene) redisOutage() {
	s.Redis.Kill()
	s.awaitLines("without Redis")
	s.Redis.Restart(s.t)
}

func (s *scene) bucketOutage() {
	s.FlushWait(s.t)
	s.Way.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
	s.Redis.CLI(s.t, "FLUSHALL")
	answer, err := s.query(s.gateway, `{job="numbered"}`)
	require.Error(s.t, err, "without S3, logcli has printed %d of at least %d lines", len(answer), s.arrived)
	s.t.Logf("without S3: %v", err)

	s.Way.Heal()
	s.awaitLines("an outage of S3")
}

// checkCanary waits until the canary has read its lines by tails and by queries, and then stops it.
func (s *scene) checkCanary(canary *harness.Process) {
	t := s.t
	metric := func(name string) float64 { return canary.Metric("loki_canary_" + name) }
	tailed, checked := metric("response_latency_seconds_count"), metric("spot_check_entries_total")
	harness.Eventually(t, patience, "the canary reads after the faults", func() bool {
		return metric("response_latency_seconds_count") > tailed && metric("spot_check_entries_total") > checked
	})
	// A tail that connects again begins with earlier lines, so duplicate and unexpected entries say nothing.
	require.Zero(t, metric("missing_entries_total"))
	require.Zero(t, metric("spot_check_missing_entries_total"))
	t.Logf("the canary has written %.0f lines, and tailed %.0f", metric("entries_total"),
		metric("response_latency_seconds_count"))
	canary.Kill()

	// The canary has not yet judged its last lines.
	written := harness.LinesOf(readFile(t, filepath.Join(canary.Dir, "canary.log")))
	var answer []string
	harness.Eventually(t, patience, "the canary's last lines arrive", func() bool {
		answer, _ = s.query(s.gateway, `{name="loki-canary"}`)
		return len(answer) >= len(written)
	})
	require.ElementsMatch(t, written, answer)
}

// requestDelete creates a delete request, which stays pending for the rest of the test.
func (s *scene) requestDelete(address, selector string) {
	params := url.Values{"query": {selector}, "start": {strconv.FormatInt(time.Now().Add(-time.Hour).Unix(), 10)}}
	harness.Send(s.t, address+"/loki/api/v1/delete?"+params.Encode(), "", "")
}

// deleteRequests returns the queries of the delete requests that an address lists.
func (s *scene) deleteRequests(address string) (queries []string) {
	status, body := harness.Asked(s.t, http.DefaultClient, http.MethodGet, address+"/loki/api/v1/delete", "", "", "")
	require.Equal(s.t, http.StatusOK, status, body)
	var requests []struct{ Query string }
	require.NoError(s.t, json.Unmarshal([]byte(body), &requests))
	for _, r := range requests {
		queries = append(queries, r.Query)
	}
	return queries
}
