package harness

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/golang/snappy"
	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// CPUSeconds returns the CPU time that the process has used.
func (p *Process) CPUSeconds() float64 {
	p.T.Helper()
	return p.CPU().Seconds()
}

// Scheduled returns how long the threads of the process ran, and how long they waited for a processor. Both are 0 if
// the kernel does not provide them.
func (p *Process) Scheduled() (ran, queued time.Duration) {
	files, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(p.PID()), "task", "*", "schedstat"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // the thread has ended
		}
		var r, q int64
		if _, err := fmt.Sscan(string(text), &r, &q); err == nil {
			ran, queued = ran+time.Duration(r), queued+time.Duration(q)
		}
	}
	return ran, queued
}

// Shape is the number of streams and lines of a push.
type Shape struct{ Streams, Lines int }

// Bodies returns pushes of one shape for several clients, with so many lines in total. Each client has its own streams.
func Bodies(clients, lines int, s Shape) [][][]byte {
	out := make([][][]byte, clients)
	rnd := rand.New(rand.NewPCG(1, 2))
	base := time.Now().Add(-10 * time.Minute).UnixNano()
	seq := 0
	for turn := 0; seq < lines; turn++ {
		client := turn % clients
		streams := make([]wire.PushStream, s.Streams)
		for i := range streams {
			streams[i].Labels = fmt.Sprintf(`{app="load", client="%d", stream="%d"}`, client, i)
			for range s.Lines / s.Streams {
				line := fmt.Sprintf(`ts=%d level=info caller=handler.go:%d msg="request done" method=GET `+
					`path=/api/v1/items/%d status=%d duration=%dus bytes=%d trace=%016x`,
					seq, rnd.IntN(500), rnd.IntN(100000), 200+rnd.IntN(5),
					rnd.IntN(1000000), rnd.IntN(100000), rnd.Uint64())
				entry := wire.PushEntry{Timestamp: base + int64(seq)*1000, Line: []byte(line)}
				streams[i].Entries = append(streams[i].Entries, entry)
				seq++
			}
		}
		out[client] = append(out[client], snappy.Encode(nil, wire.AppendProto(nil, streams)))
	}
	return out
}

// PushAll sends the bodies of each client sequentially, with pauses, to the members in turn.
func (c *Cluster) PushAll(bodies [][][]byte, pause time.Duration) {
	c.T.Helper()
	urls := c.URLs()
	var wg sync.WaitGroup
	var failed atomic.Pointer[string]
	for n := range bodies {
		wg.Go(func() {
			client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 4}}
			defer client.CloseIdleConnections()
			for turn, body := range bodies[n] {
				target := urls[(turn+n)%len(urls)] + "/loki/api/v1/push"
				resp, err := client.Post(target, "application/x-protobuf", bytes.NewReader(body))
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
		c.T.Fatal("push failed: ", *text)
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

// chunkFigures are numbers of chunks and blocks, from the metrics of the members and the bucket.
type chunkFigures struct {
	// Flushed counts chunks that members flushed, skipped those of them that were not uploaded because the object
	// existed.
	Flushed, Skipped float64
	Objects          int
	Bytes            int64
	// Hedged counts pushes that were also sent to a third member because one was slow.
	Hedged float64
	// Described counts blocks for which a member built the skip index when it sealed them, undescribed those that it
	// left to another member.
	Described, Undescribed float64
}

// Once returns the share of chunks that the bucket has once, if each is on two members.
func (f chunkFigures) Once() float64 { return 2 * (f.Flushed - float64(f.Objects)) / f.Flushed }

// ChunkFigures flushes all members and returns the numbers.
func (c *Cluster) ChunkFigures() chunkFigures {
	c.T.Helper()
	flushed := func() bool {
		c.Flush() // A slow member may store an acknowledged push after the first flush.
		return c.Metric("loki_ingester_memory_chunks") == 0
	}
	require.Eventually(c.T, flushed, time.Minute, 100*time.Millisecond)
	f := chunkFigures{
		Flushed:     c.Metric("loki_ingester_chunks_flushed_total"),
		Skipped:     c.Metric("logstore_store_duplicate_chunks_total"),
		Hedged:      c.Metric("logstore_distributor_hedged_writes_total"),
		Described:   c.Metric("logstore_ingester_skipindex_blocks_built_total"),
		Undescribed: c.Metric("logstore_ingester_skipindex_blocks_skipped_total"),
	}
	chunks := filepath.Join(c.S3.Directory("loki-chunks"), "fake")
	require.NoError(c.T, filepath.WalkDir(chunks, func(_ string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		f.Objects++
		f.Bytes += info.Size()
		return err
	}))
	return f
}
