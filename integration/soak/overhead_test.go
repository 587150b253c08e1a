package soak

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// The maximum ratio between the CPU time per line of three members and that of one. Storing a line is done twice, for
// its two replicas, and reading a request once, and the transport between members is added. The target is 2.3, which
// large pushes must meet. The cost of a small push is mostly per request, also between members, so that small pushes do
// not meet it yet.
const (
	mostOverhead      = 2.3
	mostOverheadSmall = 3.0
)

// secondStores is longer than the time for which the second replica waits for the first one to store their chunk.
const secondStores = 7 * time.Second

// overheadShapes are the measured pushes, with an even number of rounds: in two rounds each stream gets enough lines
// for a chunk, which both clusters cut and store. With shorter rounds, work that a cluster postpones would not be
// measured. The number of replicas is logged: third ones, which the distributor writes when a member is slow, cost more
// and make the chunks of replicas differ.
var overheadShapes = []struct {
	harness.Shape
	lines, rounds int
	most          float64
}{
	{harness.Shape{Streams: 12, Lines: 3000}, 2_400_000, 6, mostOverhead},
	{harness.Shape{Streams: 3, Lines: 60}, 600_000, 6, mostOverheadSmall},
}

// TestReplicationOverhead compares the CPU time per line of three members with two replicas of each line with that of
// one member, in alternating rounds, and checks the ratio of the sums. On a machine with other load the values mean
// little, so the test only runs with LOGSTORE_SOAK.
func TestReplicationOverhead(t *testing.T) {
	harness.OnlyInSoak(t, "needs a machine of its own")
	for _, s := range overheadShapes {
		t.Run(fmt.Sprintf("pushes of %d lines", s.Shape.Lines), func(t *testing.T) {
			clusters := []*harness.Cluster{harness.NewCluster(t, 1, harness.Unlimited...), harness.NewCluster(t, 3, harness.Unlimited...)}
			var perLine, stored, copies [2]float64
			var ratios []float64
			for round := range s.rounds + 1 {
				load := harness.Bodies(harness.FaultClients, s.lines, s.Shape)
				var used [2]float64
				for _, k := range []int{round % 2, 1 - round%2} {
					c := clusters[k]
					cpu, chunks, entries := c.CPU(), c.Metric("loki_ingester_chunks_flushed_total"), c.Metric("logstore_ingester_entries_appended_total")
					c.PushAll(load, 0)
					time.Sleep(secondStores) // otherwise it would store them in the other cluster's turn, where they are not measured
					used[k] = float64((c.CPU() - cpu).Nanoseconds()) / float64(s.lines)
					if round > 0 {
						stored[k] += c.Metric("loki_ingester_chunks_flushed_total") - chunks
						copies[k] += (c.Metric("logstore_ingester_entries_appended_total") - entries) / float64(s.lines*s.rounds)
					}
				}
				if round == 0 {
					continue // the first round opens connections and creates streams
				}
				ratios = append(ratios, used[1]/used[0])
				for k := range used {
					perLine[k] += used[k] / float64(s.rounds)
				}
			}
			t.Logf("%d rounds of %d lines in pushes of %d: %.0f ns of one member, %.0f ns of three for a line: %.2f times (rounds %.2f); %.3f and %.3f copies of each line, %.0f and %.0f chunks",
				s.rounds, s.lines, s.Shape.Lines, perLine[0], perLine[1], perLine[1]/perLine[0], ratios, copies[0], copies[1], stored[0], stored[1])
			require.Greater(t, stored[0], float64(harness.FaultClients*s.Streams), "chunks of most streams are stored in these rounds")
			require.LessOrEqual(t, perLine[1]/perLine[0], s.most)
			// If many are missing, not all work of the three members was measured, and the ratio is too low.
			require.Greater(t, stored[1], 1.5*stored[0], "chunks of both copies are stored in these rounds")
		})
	}
}
