package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// spreadQueries are queries of which each member executes parts.
var spreadQueries = []string{
	`sum(count_over_time({app="crash"} |= "7" [10m]))`, `sum by (writer) (rate({app="crash"} |~ "seq=.*3" [5m]))`, `topk(3, rate({app="crash"}[5m]))`,
	`avg by (writer) (count_over_time({app="crash"} != "11" [5m]))`, `sum(rate({app="crash"} |= "9" [5m])) / sum(rate({app="crash"}[5m]))`,
	`max by (stream) (max_over_time({app="crash"} | logfmt | unwrap seq [5m]))`, `quantile_over_time(0.9, {app="crash"} | logfmt | unwrap seq [5m]) by (writer)`,
	`{app="crash"} |= "seq=1"`, `{app="crash"} | logfmt | seq > 500`,
}

// spreadAnswer returns the result of a query, and into how many shards it was split.
func spreadAnswer(t *testing.T, base, query string, start, end time.Time) (result string, shards int) {
	t.Helper()
	var answer struct {
		Data struct {
			Result json.RawMessage
			Stats  struct{ Summary struct{ Shards int } }
		}
	}
	harness.GetJSONOnce(t, base, "/loki/api/v1/query_range", url.Values{
		"query": {query}, "start": {strconv.FormatInt(start.UnixNano(), 10)}, "end": {strconv.FormatInt(end.UnixNano(), 10)}, "step": {"30s"}, "limit": {"300"},
	}, &answer)
	return string(answer.Data.Result), answer.Data.Stats.Summary.Shards
}

// TestQueriesAreSpread queries a member that distributes parts of its queries over all three, and compares the results
// with those of one that executes them alone: from memory and after a member was killed, and also while it is killed.
// It runs alone, because it expects parts on each member, and queries avoid a slow member.
func TestQueriesAreSpread(t *testing.T) {
	c := harness.NewCluster(t, 3, "-querier.tsdb-max-bytes-per-shard=256KB", "-querier.cache-results=false")
	w := harness.NewWorkload(8)
	push := func(lines int) {
		t.Helper()
		enough := w.Acks() + lines
		require.Eventually(t, func() bool {
			harness.PushFor(w, c.Members[0].URL, 100*time.Millisecond)
			return w.Acks() > enough
		}, time.Minute, time.Millisecond)
	}
	push(1_000)
	alone := c.Members[2]
	require.NoError(t, alone.Stop(), alone.Log())
	alone.Args = append(alone.Args, "-querier.max-query-parallelism=1")
	alone.Start()
	c.WaitRing(3)
	// The restart has flushed that member's lines, and parts go to the members that hold most unflushed lines of their
	// streams. So most lines come now: two megabytes, because shards follow an estimate that may be less than half.
	push(max(30_000, 2*w.Acks()))
	end := time.Now().Truncate(time.Second)
	start := end.Add(-time.Hour)
	compare := func(when string) {
		t.Helper()
		for _, query := range spreadQueries {
			want, shards := spreadAnswer(t, alone.URL, query, start, end)
			require.LessOrEqual(t, shards, 1, query)
			got, shards := spreadAnswer(t, c.Members[0].URL, query, start, end)
			require.JSONEq(t, want, got, "%s: %s", when, query)
			require.Greater(t, len(got), 10, query)
			if strings.HasPrefix(query, "sum") {
				require.Greater(t, shards, 1, "%s: %s", when, query)
			}
		}
	}
	compare("with all members")
	for _, other := range c.Members[1:] {
		require.Positive(t, other.Metric("logstore_query_parts_total", `outcome="served"`), "each member runs parts")
	}
	require.Positive(t, c.Members[0].Metric("logstore_query_parts_total", `outcome="remote"`))

	var asked atomic.Int64
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for n := 0; ; n++ {
			select {
			case <-stop:
				return
			default:
			}
			query := spreadQueries[n%3]
			want, _ := spreadAnswer(t, alone.URL, query, start, end)
			got, _ := spreadAnswer(t, c.Members[0].URL, query, start, end)
			if want != got {
				t.Errorf("%s while a member dies: %s\nand not %s", query, got, want)
			}
			asked.Add(1)
		}
	}()
	require.Eventually(t, func() bool { return asked.Load() > 5 }, time.Minute, time.Millisecond)
	c.Members[1].Kill()
	before := asked.Load()
	require.Eventually(t, func() bool { return asked.Load() > before+20 }, 60*time.Second, 10*time.Millisecond)
	close(stop)
	<-done
	compare("without a member")
}

// TestPatternsOfAllMembers checks that each member returns the patterns of all, and that each line is counted once
// although two members have it.
func TestPatternsOfAllMembers(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, "-pattern-ingester.enabled=true")
	const streams, lines = 24, 10
	for s := range streams {
		var entries []wire.PushEntry
		for n := range lines {
			entries = append(entries, wire.PushEntry{Timestamp: time.Now().UnixNano() + int64(n), Line: fmt.Appendf(nil, "user %d logged in from somewhere", n)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, c.Members[s%3].URL, []wire.PushStream{{
			Labels: fmt.Sprintf(`{app="patterns", stream="%d"}`, s), Entries: entries,
		}}))
	}
	for _, member := range c.Members {
		var answer struct {
			Data []struct {
				Pattern string
				Samples [][2]int64
			}
		}
		total := int64(0)
		require.Eventually(t, func() bool {
			harness.GetJSON(t, member.URL, "/loki/api/v1/patterns", url.Values{"query": {`{app="patterns"}`}}, &answer)
			total = 0
			for _, pattern := range answer.Data {
				for _, s := range pattern.Samples {
					total += s[1]
				}
			}
			return total == streams*lines
		}, time.Minute, 50*time.Millisecond, "%+v", answer.Data)
		require.Len(t, answer.Data, 1)
	}
}
