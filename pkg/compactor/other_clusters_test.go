package compactor

import (
	"bytes"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/retention"
)

// testCluster is the elected member of a cluster on the world's bucket.
type testCluster struct {
	*Compactor
	log bytes.Buffer
}

func (w *world) cluster(label, member string, period time.Duration) *testCluster {
	l := limits.DefaultLimits()
	l.RetentionPeriod = period
	c := &testCluster{}
	cfg, deps := w.cfg, w.deps
	cfg.Cluster, cfg.Member, cfg.ID, cfg.Directory = label, member, member, w.t.TempDir()
	cfg.RetentionEnabled, cfg.ShortenAfter = true, 10*time.Minute
	deps.Logger = slog.New(slog.NewTextHandler(&c.log, nil))
	var err error
	deps.Limits, err = limits.New(l)
	require.NoError(w.t, err)
	c.Compactor, err = New(cfg, deps)
	require.NoError(w.t, err)
	return c
}

func (c *testCluster) restart(t *testing.T) {
	var err error
	c.Compactor, err = New(*c.cfg, c.deps)
	require.NoError(t, err)
}

func runClusters(t *testing.T, d, interval time.Duration, clusters ...*testCluster) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(interval) {
		for _, c := range clusters {
			require.NoError(t, c.RunOnce(t.Context()))
		}
	}
}

func TestLongerRetentionOfTwoClustersHolds(t *testing.T) {
	const warning = "another cluster uses this bucket"
	for name, names := range map[string][4]string{
		"with labels":          {"prod", "member-0", "staging", "member-1"},
		"without labels":       {"", "prod", "", "staging"},
		"equal names of hosts": {"prod", "member-0", "staging", "member-0"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, nil)
				w.put("acme", app("a"), line(daysAgo(5), "old"))
				w.flush()
				prod, staging := w.cluster(names[0], names[1], 0), w.cluster(names[2], names[3], 2*oneDay)
				runClusters(t, 10*time.Minute, time.Minute, prod)
				runClusters(t, 30*time.Minute, time.Minute, prod, staging)
				require.Contains(t, prod.log.String(), warning)
				require.Contains(t, staging.log.String(), warning)

				// Both restart, and only the one with the shorter retention comes back.
				staging.restart(t)
				runClusters(t, retention.ClaimTTL-2*time.Hour, time.Hour, staging)
				require.Empty(t, staging.Status().Marked)
				require.Len(t, staging.Report(t.Context()).Retention.Others, 1)

				runClusters(t, 3*time.Hour, 5*time.Minute, staging)
				require.Contains(t, staging.log.String(), "logs are about to expire")
				require.Empty(t, w.stored())
			})
		})
	}
}

// The cluster with the shorter retention has got a period in another bucket, where it holds a lock of its own.
func TestClustersThatShareOnlyAnOlderBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		prod, staging := w.cluster("prod", "a", 0), w.cluster("staging", "b", 2*oneDay)
		first, second := w.periods[0], w.periods[0]
		first.From, second.From = daysAgo(100), daysAgo(1)
		buckets := []objstore.Bucket{w.bucket, objstoretest.NewMemory()}
		staging.deps.Periods = schema.Periods{first, second}
		staging.deps.Bucket = func(period int) objstore.Bucket { return buckets[period] }
		staging.restart(t)

		runClusters(t, time.Hour, time.Minute, prod, staging)
		require.Empty(t, staging.Status().Marked)
		require.Contains(t, prod.log.String(), "cluster=staging")
	})
}

func TestFormerNamesHoldNothing(t *testing.T) {
	for name, successor := range map[string]func(w *world, former *testCluster) *testCluster{
		"renamed cluster": func(w *world, former *testCluster) *testCluster {
			renamed := w.cluster("new", "member-0", 2*oneDay)
			renamed.cfg.Directory = former.cfg.Directory
			return renamed
		},
		"new member with an empty disk": func(w *world, _ *testCluster) *testCluster {
			return w.cluster("old", "member-1", 2*oneDay)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, nil)
				w.put("acme", app("a"), line(daysAgo(5), "old"))
				w.flush()
				former := w.cluster("old", "member-0", 0)
				runClusters(t, 10*time.Minute, time.Minute, former)

				next := successor(w, former)
				next.restart(t)
				runClusters(t, 30*time.Minute, time.Minute, next)
				require.Empty(t, w.stored())
				require.NotContains(t, next.log.String(), "another cluster")
				require.Len(t, w.keys("__logstore__/compactor/claims/"), 1)
			})
		})
	}
}

// During a rolling restart that sets the label, the member that restarts last was elected under the old label.
func TestFollowerRemovesItsFormerClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		last := w.cluster("", "member-1", 0)
		runClusters(t, time.Minute, time.Minute, last)
		last.cfg.Cluster, last.deps.Owner = "prod", func() bool { return false }
		last.restart(t)
		runClusters(t, time.Minute, time.Minute, last)
		require.Len(t, w.keys("__logstore__/compactor/claims/"), 1, "no other claim speaks for the cluster yet")

		runClusters(t, 30*time.Minute, time.Minute, w.cluster("prod", "member-0", 2*oneDay), last)
		require.Empty(t, w.stored())
	})
}
