package cluster

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/pkg/analysis/usage"
	"logstore/pkg/format/schema"
	"logstore/pkg/push/wire"
	"logstore/pkg/store/inventory"
)

func usageReport(t require.TestingT, p *harness.Process, query string) (report usage.Report) {
	_, body, err := p.Get("/logstore/api/v1/usage?" + query)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal([]byte(body), &report), body)
	return report
}

// pushNoise pushes 10 MB of random lines, which fill chunks quickly.
func pushNoise(t *testing.T, p *harness.Process, service string, from time.Time) {
	for k := range 100 {
		stream := wire.PushStream{Labels: fmt.Sprintf(`{service_name=%q}`, service)}
		for i := range 100 {
			noise := make([]byte, 500)
			_, _ = rand.Read(noise)
			at := from.Add(time.Duration(100*k+i) * 200 * time.Millisecond).UnixNano()
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: fmt.Appendf(nil, "%x", noise)})
		}
		require.NoError(t, harness.PushAs(t, p, "fake", []wire.PushStream{stream}))
	}
}

var tableInKey = regexp.MustCompile(`^(index|logstore/sidecar-packs/fake)/index_(\d+)/`)

// sizesInBucket adds up the files of the S3 server by day.
func sizesInBucket(t require.TestingT, c *harness.Cluster) map[string]inventory.Sizes {
	days := map[string]inventory.Sizes{}
	err := fs.WalkDir(os.DirFS(c.S3.Directory("loki-chunks")), ".", func(key string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		add := func(millis int64, kind string) {
			day := time.UnixMilli(millis).UTC().Format(time.DateOnly)
			sizes := days[day]
			switch sizes.Total += info.Size(); kind {
			case "chunk":
				sizes.Chunks += info.Size()
			case "index":
				sizes.Index += info.Size()
			default:
				sizes.SkipIndexes += info.Size()
			}
			days[day] = sizes
		}
		if m := tableInKey.FindStringSubmatch(key); m != nil {
			day, _ := strconv.ParseInt(m[2], 10, 64)
			add(day*schema.MillisPerDay, m[1])
		} else if name, err := schema.ParseChunkKey(key); err == nil {
			add(name.From, "chunk")
		}
		return nil
	})
	require.NoError(t, err)
	return days
}

// TestUsage holds the report of each of three members against the pushes and the bucket.
func TestUsage(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, "-compactor.compaction-interval=2s", "-distributor.max-line-size=2000",
		"-ingester.chunk-target-size=300000", "-shard-streams.enabled=false",
		"-distributor.ingestion-burst-size-mb=20")
	now := time.Now()
	push := func(p *harness.Process, labels string, age time.Duration, lines, length int) error {
		stream := wire.PushStream{Labels: labels}
		for i := range lines {
			at := now.Add(-age + time.Duration(i)*time.Second).UnixNano()
			line := fmt.Appendf(nil, "%0*d", length, i)
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: line})
		}
		return harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream})
	}
	for i, p := range c.Members {
		web := fmt.Sprintf(`{service_name="web", pod="%d"}`, i)
		require.NoError(t, push(p, web, 47*time.Hour, 100, 1000))
		require.NoError(t, push(p, web, time.Hour, 400, 1000))
		require.Error(t, push(p, web, time.Hour, i+1, 3000))
	}
	// The start of the time range cuts this stream in half.
	require.NoError(t, push(c.Members[0], `{service_name="db"}`, 24*time.Hour+100*time.Second, 200, 1000))

	requirePushes := func(t *testing.T) {
		for _, p := range c.Members {
			report := usageReport(t, p, fmt.Sprint("end=", now.UnixNano()))
			require.Empty(t, report.Warnings)
			require.Equal(t, usage.Status{Level: "error", Text: "6 lines lost"}, report.Status)
			require.Len(t, report.Discards, 1)
			require.EqualValues(t, 6*3000, report.Discards[0].Bytes)
			require.Len(t, report.Discards[0].Senders, 3, "each member has refused one stream")
			require.Equal(t, `{pod="2", service_name="web"}`, report.Discards[0].Senders[0].Stream)
			require.Equal(t, usage.Label{Name: "pod", Values: 3, Streams: 3, Service: "web"}, report.Traffic.Labels[0])

			web, db := report.Traffic.Services[0], report.Traffic.Services[1]
			got := []int64{web.Bytes, web.BytesBefore, db.Bytes, db.BytesBefore}
			require.InEpsilonSlice(t, []int64{1200e3, 300e3, 100e3, 100e3}, got, 0.02)
			require.Equal(t, []bool{true, false}, []bool{web.Grew, db.Grew})
		}
	}
	t.Run("in memory", requirePushes)
	harness.WaitFlushed(t, c.Members[0], time.Minute)
	t.Run("one member has flushed", requirePushes)
	c.FlushWait(t)
	t.Run("in the bucket", requirePushes)

	t.Run("stored bytes", func(t *testing.T) {
		require.EventuallyWithT(t, func(t *assert.CollectT) {
			want := sizesInBucket(t, c)
			for _, p := range c.Members {
				storage, got := usageReport(t, p, "traffic=false").Storage, map[string]inventory.Sizes{}
				require.NotNil(t, storage)
				for _, d := range storage.Days {
					got[d.Day] = d.Sizes
				}
				require.Equal(t, want, got)
				require.Positive(t, min(storage.Chunks, storage.SkipIndexes, storage.Index))
				require.Equal(t, now.Add(-47*time.Hour).UTC().Format(time.DateOnly), storage.OldestDay)
			}
		}, 2*time.Minute, 200*time.Millisecond)
	})

	t.Run("no chunk is listed or read", func(t *testing.T) {
		// The compactor goes on listing. If a report listed, too, it would wait for ever.
		var held atomic.Bool
		c.Way.Break(faultproxy.Rule{Fault: faultproxy.Hang(), Match: func(r *http.Request) bool {
			prefix := r.URL.Query().Get("prefix")
			listsChunks := r.URL.Query().Has("list-type") && (prefix == "" || strings.HasPrefix(prefix, "fake"))
			held.CompareAndSwap(false, listsChunks)
			return listsChunks || strings.HasPrefix(r.URL.Path, "/loki-chunks/fake/")
		}})
		defer c.Way.Heal()
		harness.Eventually(t, time.Minute, "the rule matches a listing", held.Load)
		c.Redis.CLI(t, "flushall")
		requirePushes(t)
	})

	t.Run("a noisy stream counts before its skip indexes are uploaded", func(t *testing.T) {
		const flushed = "loki_ingester_chunks_flushed_total"
		before := c.Metric(flushed)
		pushNoise(t, c.Members[0], "noisy", now.Add(-time.Hour))
		harness.Eventually(t, time.Minute, "only open chunks are in memory", func() bool {
			hasFullChunk := func(p *harness.Process) bool { return p.Metric("loki_ingester_memory_chunks") > 1 }
			return c.Metric(flushed) > before && !slices.ContainsFunc(c.Members, hasFullChunk)
		})
		// Replicas end their chunks at different lines after a hedged write, or if one has not yet compressed the first
		// block of so small a chunk. The estimate reads no stored line, so it counts a line twice that one replica has
		// stored and the other has in its open chunk. A chunk ends with the block that reaches the target size, and hex
		// digits compress to half at best. So a chunk has at most 862 KB of lines, less than a tenth of the stream.
		for _, p := range c.Members {
			services := usageReport(t, p, "").Traffic.Services
			i := slices.IndexFunc(services, func(s usage.Service) bool { return s.Name == "noisy" })
			require.NotEqual(t, -1, i)
			t.Log("estimate:", services[i].Bytes)
			require.InEpsilon(t, 10e6, services[i].Bytes, 0.1)
		}
	})

	t.Run("a dead member is named", func(t *testing.T) {
		c.Members[2].Kill()
		report := usageReport(t, c.Members[0], "traffic=false")
		require.Equal(t, []string{"loki-3"}, report.Unreachable)
		require.Equal(t, "3 lines lost", report.Status.Text)
		require.Contains(t, harness.Output(t, "usage", "-addr="+c.Members[0].URL), "member loki-3 did not answer")
	})
}
