package integration

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang/snappy"
	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// unlimited raises the limits that a load at full speed would exceed.
var unlimited = []string{
	"-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000",
	"-ingester.per-stream-rate-limit=1GB", "-ingester.per-stream-rate-limit-burst=1GB",
}

// shape is the number of streams and lines of a push.
type shape struct{ streams, lines int }

// bodies returns pushes of one shape for several clients, with so many lines in total. Each client has its own streams.
func bodies(clients, lines int, s shape) [][][]byte {
	out := make([][][]byte, clients)
	rnd := rand.New(rand.NewPCG(1, 2))
	base := time.Now().Add(-10 * time.Minute).UnixNano()
	seq := 0
	for turn := 0; seq < lines; turn++ {
		client := turn % clients
		streams := make([]wire.PushStream, s.streams)
		for i := range streams {
			streams[i].Labels = fmt.Sprintf(`{app="load", client="%d", stream="%d"}`, client, i)
			for range s.lines / s.streams {
				line := fmt.Sprintf(`ts=%d level=info caller=handler.go:%d msg="request done" method=GET path=/api/v1/items/%d status=%d duration=%dus bytes=%d trace=%016x`,
					seq, rnd.IntN(500), rnd.IntN(100000), 200+rnd.IntN(5), rnd.IntN(1000000), rnd.IntN(100000), rnd.Uint64())
				streams[i].Entries = append(streams[i].Entries, wire.PushEntry{Timestamp: base + int64(seq)*1000, Line: []byte(line)})
				seq++
			}
		}
		out[client] = append(out[client], snappy.Encode(nil, wire.AppendProto(nil, streams)))
	}
	return out
}

// pushAll sends the bodies of each client sequentially, with pauses, to the members in turn.
func (c *Cluster) pushAll(bodies [][][]byte, pause time.Duration) {
	c.t.Helper()
	urls := c.URLs()
	var wg sync.WaitGroup
	var failed atomic.Pointer[string]
	for n := range bodies {
		wg.Go(func() {
			client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 4}}
			defer client.CloseIdleConnections()
			for turn, body := range bodies[n] {
				resp, err := client.Post(urls[(turn+n)%len(urls)]+"/loki/api/v1/push", "application/x-protobuf", bytes.NewReader(body))
				text := ""
				if err != nil {
					text = err.Error()
				} else if resp.Body.Close(); resp.StatusCode != http.StatusNoContent {
					text = resp.Status
				}
				if text != "" {
					failed.Store(&text)
					return
				}
				time.Sleep(pause)
			}
		})
	}
	wg.Wait()
	if text := failed.Load(); text != nil {
		c.t.Fatal("push failed: ", *text)
	}
}

// CPU returns the CPU time of all members after they have become idle.
func (c *Cluster) CPU() time.Duration {
	sum := func() (d time.Duration) {
		for _, p := range c.Members {
			d += p.CPU()
		}
		return d
	}
	const look = 500 * time.Millisecond
	was := sum()
	for range 60 {
		time.Sleep(look)
		now := sum()
		if now-was < look/10 {
			return now
		}
		was = now
	}
	return was
}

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
	shape
	lines, rounds int
	most          float64
}{
	{shape{streams: 12, lines: 3000}, 2_400_000, 6, mostOverhead},
	{shape{streams: 3, lines: 60}, 600_000, 6, mostOverheadSmall},
}

// TestReplicationOverhead compares the CPU time per line of three members with two replicas of each line with that of
// one member, in alternating rounds, and checks the ratio of the sums. On a machine with other load the values mean
// little, so the test only runs with LOGSTORE_SOAK.
func TestReplicationOverhead(t *testing.T) {
	if !soak() {
		t.Skip("needs a machine of its own: see make overhead")
	}
	for _, s := range overheadShapes {
		t.Run(fmt.Sprintf("pushes of %d lines", s.shape.lines), func(t *testing.T) {
			clusters := []*Cluster{NewCluster(t, 1, unlimited...), NewCluster(t, 3, unlimited...)}
			var perLine, stored, copies [2]float64
			var ratios []float64
			for round := range s.rounds + 1 {
				load := bodies(faultClients, s.lines, s.shape)
				var used [2]float64
				for _, k := range []int{round % 2, 1 - round%2} {
					c := clusters[k]
					cpu, chunks, entries := c.CPU(), c.metric("loki_ingester_chunks_flushed_total"), c.metric("logstore_ingester_entries_appended_total")
					c.pushAll(load, 0)
					time.Sleep(secondStores) // otherwise it would store them in the other cluster's turn, where they are not measured
					used[k] = float64((c.CPU() - cpu).Nanoseconds()) / float64(s.lines)
					if round > 0 {
						stored[k] += c.metric("loki_ingester_chunks_flushed_total") - chunks
						copies[k] += (c.metric("logstore_ingester_entries_appended_total") - entries) / float64(s.lines*s.rounds)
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
				s.rounds, s.lines, s.shape.lines, perLine[0], perLine[1], perLine[1]/perLine[0], ratios, copies[0], copies[1], stored[0], stored[1])
			require.Greater(t, stored[0], float64(faultClients*s.streams), "chunks of most streams are stored in these rounds")
			require.LessOrEqual(t, perLine[1]/perLine[0], s.most)
			// If many are missing, not all work of the three members was measured, and the ratio is too low.
			require.Greater(t, stored[1], 1.5*stored[0], "chunks of both copies are stored in these rounds")
		})
	}
}
