package faults

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// clusterFault is a fault of a cluster of three members.
type clusterFault struct {
	name string
	// strike causes the fault, and heal ends it after the duration lasts.
	strike, heal func(c *harness.Cluster, l *harness.Load)
	lasts        time.Duration
	// refused is true if clients may get errors, after which they retry. partial is true if queries may return
	// incomplete results meanwhile, because no member has everything.
	refused, partial bool
}

// without removes a member from the clients' targets, as a load balancer does that has detected the failure.
func without(c *harness.Cluster, l *harness.Load, gone int) {
	var urls []string
	for i, p := range c.Members {
		if i != gone {
			urls = append(urls, p.URL)
		}
	}
	l.Targets.Store(&urls)
}

func everybody(c *harness.Cluster, l *harness.Load) {
	urls := c.URLs()
	l.Targets.Store(&urls)
}

func clusterFaults() []clusterFault {
	nothing := func(*harness.Cluster, *harness.Load) {}
	return []clusterFault{
		{name: "nothing", strike: nothing, heal: nothing, lasts: harness.Pick(time.Second, 30*time.Second)},
		{
			name: "kill -9 of one", lasts: harness.Pick(4*time.Second, 90*time.Second),
			strike: func(c *harness.Cluster, l *harness.Load) { c.Members[1].Kill(); without(c, l, 1) },
			heal:   func(c *harness.Cluster, l *harness.Load) { c.Members[1].Start(); c.WaitRing(3); everybody(c, l) },
		},
		{
			// Clients continue to push to the paused member. Their own time-outs are not counted.
			name: "one is paused", lasts: harness.Pick(8*time.Second, 2*time.Minute),
			strike: func(c *harness.Cluster, l *harness.Load) { c.Members[2].Pause() },
			heal:   func(c *harness.Cluster, l *harness.Load) { c.Members[2].Resume(); c.WaitRing(3) },
		},
		{
			name: "two of three are killed", lasts: harness.Pick(2*time.Second, time.Minute), partial: true,
			strike: func(c *harness.Cluster, l *harness.Load) {
				before := c.Members[0].Metric("logstore_distributor_degraded_writes_total")
				l.PushTo(c.Members[0])
				c.Members[1].Kill()
				c.Members[2].Kill()
				require.Eventually(c.T, func() bool {
					return c.Members[0].Metric("logstore_distributor_degraded_writes_total") > before
				}, time.Minute, 50*time.Millisecond, "there is one copy, and it is said")
				require.Eventually(c.T, func() bool {
					_, body, _ := c.Members[0].Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{app="faults"}`))
					return strings.Contains(body, `"warnings":["more members are down than there are spare replicas`)
				}, time.Minute, 50*time.Millisecond, "queries say that they may lack something")
			},
			heal: func(c *harness.Cluster, l *harness.Load) {
				c.Members[1].Launch()
				c.Members[2].Start()
				c.WaitRing(3)
				everybody(c, l)
			},
		},
		{
			name: "one's disk is full", lasts: harness.Pick(2*time.Second, time.Minute),
			strike: func(c *harness.Cluster, l *harness.Load) {
				before := c.Members[2].Metric("loki_ingester_wal_disk_full_failures_total")
				fillDisk(c, 2)
				c.Flush() // the others upload index files, which this one cannot download
				require.Eventually(c.T, func() bool {
					return c.Members[2].Metric("loki_ingester_wal_disk_full_failures_total") > before
				}, time.Minute, 50*time.Millisecond, "it says so")
				// The counter rises before the line is logged.
				complaint := regexp.MustCompile("cannot write WAL|WAL disk nearly full")
				require.Eventually(c.T, func() bool { return complaint.MatchString(c.Members[2].Log()) },
					time.Minute, 50*time.Millisecond, "it logs the cause")
			},
			heal: func(c *harness.Cluster, _ *harness.Load) { require.NoError(c.T, os.Remove(ballast(c, 2))) },
		},
		{
			name: "restart of all, one by one", lasts: time.Second, refused: true,
			strike: func(c *harness.Cluster, l *harness.Load) {
				for i, p := range c.Members {
					without(c, l, i)
					require.NoError(c.T, p.Stop(), p.Log())
					p.Start()
					c.WaitRing(3)
					everybody(c, l)
				}
			},
			heal: nothing,
		},
		{
			name: "slow S3", lasts: harness.Pick(3*time.Second, time.Minute),
			strike: func(c *harness.Cluster, l *harness.Load) {
				c.Way.Break(faultproxy.Rule{Fault: faultproxy.Latency(700 * time.Millisecond)})
				c.Flush()
			},
			heal: func(c *harness.Cluster, _ *harness.Load) { c.Way.Heal() },
		},
		{
			name: "S3 away", lasts: harness.Pick(4*time.Second, 5*time.Minute),
			strike: func(c *harness.Cluster, _ *harness.Load) {
				c.Way.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
				c.Flush()
			},
			heal: func(c *harness.Cluster, _ *harness.Load) { c.Way.Heal() },
		},
		{
			name: "Redis away", lasts: harness.Pick(3*time.Second, time.Minute),
			strike: func(c *harness.Cluster, _ *harness.Load) { c.Redis.Kill() },
			heal:   func(c *harness.Cluster, _ *harness.Load) { c.Redis.Restart(c.T) },
		},
	}
}

// diskSize is the size of the disk of the member whose disk is filled.
const diskSize = 512 << 20

// ballast returns the path of the file that fills a member's disk.
func ballast(c *harness.Cluster, n int) string { return filepath.Join(c.Members[n].Dir, "ballast") }

// fillDisk fills the disk of a member.
func fillDisk(c *harness.Cluster, n int) {
	c.T.Helper()
	fill(c.T, ballast(c, n))
}

// fill extends a file until its disk is full.
func fill(t testing.TB, path string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer f.Close()
	block := make([]byte, 1<<20)
	for size := len(block); size > 0; {
		if _, err := f.Write(block[:size]); err != nil {
			require.ErrorIs(t, err, syscall.ENOSPC)
			size /= 2
		}
	}
}

// TestClusterFaults causes one fault after the other in a cluster under load, and checks that no push is lost, no query
// fails, and every acknowledged line is found once, during and after the fault.
// It runs alone, because a slow member would be a second fault.
func TestClusterFaults(t *testing.T) {
	c := harness.NewCluster(t, 2)
	c.Size = 3
	mountErr := harness.MountDisk(t, c.Add().Dir, fmt.Sprint(diskSize))
	c.Members[2].Launch()
	c.WaitRing(3)
	l := harness.StartLoad("crash", harness.FaultClients, c.URLs())
	time.Sleep(2 * time.Second)
	for _, f := range clusterFaults() {
		if strings.Contains(f.name, "disk") && mountErr != nil {
			t.Run(f.name, func(t *testing.T) { t.Skipf("needs permission to mount a small disk: %v", mountErr) })
			continue
		}
		t.Logf("load before: %s", l.Figures())
		begin := time.Now()
		l.Partial.Store(f.partial)
		f.strike(c, l)
		time.Sleep(f.lasts)
		f.heal(c, l)
		l.Partial.Store(false)
		time.Sleep(time.Second)
		l.Quiet(t, f.name, begin, f.refused)
	}
	l.Everywhere(t, c.Members)
}
