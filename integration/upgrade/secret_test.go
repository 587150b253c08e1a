package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestUpgradeWithSecret upgrades three members and a reader one by one under load, and rolls them back. Meanwhile a
// store without the secret, with a bucket of its own, tries to join. The ring must stay whole, and no member of either
// release may admit that store, and each warns of it.
func TestUpgradeWithSecret(t *testing.T) {
	old := os.Getenv("LOGSTORE_OLD")
	if old == "" {
		t.Skip("make soak runs it: LOGSTORE_OLD must name the program of an older version")
	}
	c := harness.NewCluster(t, 0, "-memberlist.cluster-label=logs", "-logstore.auth.cluster-secret=s3cret",
		"-querier.tsdb-max-bytes-per-shard=50KB") // Peers run parts, as for a large query.
	c.Size, c.Bin = 3, old
	for range 3 {
		c.Add().Launch()
	}
	c.WaitRing(3)
	reader, stranger := c.Add(), c.Add()
	processes := slices.Clone(c.Members[:4])
	c.Members = c.Members[:3]
	reader.Args = append(reader.Args, "-target=read")
	reader.Start()
	harness.SetFlags(stranger, "-logstore.auth.cluster-secret")
	stranger.Env = slices.Concat(stranger.Env, []string{"S3_BUCKET=loki-rules"})
	stranger.Start()

	load := harness.StartLoad("upgrade", 2, c.URLs())
	t.Cleanup(load.End)
	moreLoad := func() {
		acks := load.W.Acks()
		harness.Eventually(t, time.Minute, "more pushes", func() bool { return load.W.Acks() > acks+2000 })
	}
	members := []string{"loki-1", "loki-2", "loki-3", "loki-4"}
	requireWholeRing := func() {
		for _, p := range append(slices.Clone(processes), stranger) {
			var ids []string
			harness.Eventually(t, time.Minute, "all members at "+p.URL, func() bool {
				ids = activeReaders(t, p)
				return len(ids) >= len(members) && slices.Equal(ids[:len(members)], members)
			})
			if p != stranger {
				require.Equal(t, members, ids)
			}
		}
	}
	requireWarning := func(p *harness.Process, times int) {
		harness.Eventually(t, time.Minute, "the warning of the stranger at "+p.URL, func() bool {
			return strings.Count(p.Log(), "peer has not proved the cluster secret") >= times
		})
	}
	replace := func(p *harness.Process, bin string) {
		load.PushTo(slices.DeleteFunc(slices.Clone(c.Members), func(m *harness.Process) bool { return m == p })...)
		require.NoError(t, p.Stop())
		p.Bin = bin
		p.Start()
		requireWarning(p, 1)
		load.PushTo(c.Members...)
		requireWholeRing()
		moreLoad()
		load.Quiet(t, fmt.Sprintf("%s runs %q", p.URL, bin), time.Now(), false)
		for _, m := range processes {
			require.NotContains(t, m.Log(), "unknown version", "a refused part of a query is no failure")
		}
	}

	for _, p := range processes {
		replace(p, "")
	}
	for i, bin := range []string{old, ""} {
		stranger.Kill()
		stranger.Bin, stranger.Dir = bin, t.TempDir()
		stranger.Start()
		moreLoad()
		requireWholeRing()
		requireWarning(reader, 2+i)
		require.Zero(t, stranger.Metric("loki_ingester_memory_streams"))
	}
	harness.Eventually(t, time.Minute, "a result without a warning", func() bool {
		query := url.Values{"query": {`count_over_time({app="upgrade"}[1h])`}}
		return len(harness.GetJSONOnce(t, reader.URL, "/loki/api/v1/query", query, &struct{}{})) == 0
	})
	for _, p := range slices.Backward(processes) {
		replace(p, old)
	}
	load.End()
	load.Everywhere(t, processes)
}

// activeReaders returns the sorted IDs of the active members that run queries, as a process sees them.
func activeReaders(t *testing.T, p *harness.Process) (ids []string) {
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.URL+"/scheduler/ring", http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Accept", "application/json")
	_, body := harness.Do(t, http.DefaultClient, req)
	var ring struct{ Shards []struct{ ID, State string } }
	require.NoError(t, json.Unmarshal([]byte(body), &ring))
	for _, m := range ring.Shards {
		if m.State == "ACTIVE" {
			ids = append(ids, m.ID)
		}
	}
	slices.Sort(ids)
	return ids
}
