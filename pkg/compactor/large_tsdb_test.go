package compactor

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
)

// BenchmarkLargeTSDBDay measures a pass that adds one upload to the compacted index of one tenant's day, which has a
// chunk for each stream and hour. With LOGSTORE_SOAK the day has 300,000 streams, and else a twentieth of them.
func BenchmarkLargeTSDBDay(b *testing.B) {
	streams := 15_000
	if os.Getenv("LOGSTORE_SOAK") != "" {
		streams *= 20
	}
	bucket, err := filesystem.New(filesystem.Config{Directory: b.TempDir()})
	require.NoError(b, err)
	p := schema.DefaultPeriod
	p.Store = schema.StoreTSDB
	day := schema.Day(time.Now().UnixMilli()) - 1
	upload := func(number, streams, hours int) {
		file := tsdb.NewBuilder(tsdb.VersionOf(p.Schema))
		for s := range streams {
			lbls := labels.FromStrings("app", fmt.Sprint("app", s%500), "pod", fmt.Sprint("pod", s),
				"namespace", "prod", "container", "main", "node", fmt.Sprint("node", s%900))
			chunks := make([]tsdb.Chunk, hours)
			for h := range chunks {
				from := day*schema.MillisPerDay + int64(h*3_500_000+s%1000+number)
				chunks[h] = tsdb.Chunk{From: from, Through: from + 3_400_000, KB: 1400, Entries: 5000}
				chunks[h].Checksum = uint32(s*24+h) * 2654435761
			}
			file.Add("acme", lbls, schema.Fingerprint(lbls), chunks...)
		}
		plain, err := file.Bytes()
		require.NoError(b, err)
		object, err := boltindex.CompressBytes(plain)
		require.NoError(b, err)
		name := schema.IndexFile{Name: tsdb.UploadedName(fmt.Sprint(1_700_000_000+number), "writer")}
		require.NoError(b, bucket.Put(b.Context(), name.Key(p.TableKey(p.Table(day))), object))
	}
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(b, err)
	cfg := DefaultConfig
	cfg.Directory, cfg.MergeAfter = b.TempDir(), 0
	index := func(int) objstore.Bucket { return bucket }
	c, err := New(cfg, Deps{Periods: schema.Periods{p}, Bucket: index, Limits: overrides})
	require.NoError(b, err)
	upload(0, streams, 24)
	require.NoError(b, c.RunOnce(b.Context()))

	peak := uint64(0)
	for n := 1; b.Loop(); n++ {
		b.StopTimer()
		upload(n, streams/6, 1)
		runtime.GC()
		b.StartTimer()
		peak = max(peak, peakLiveHeap(func() { require.NoError(b, c.RunOnce(b.Context())) }))
	}
	b.ReportMetric(float64(peak>>20), "live-MiB")
}

// peakLiveHeap returns the largest heap that a garbage collection has found alive while work ran.
func peakLiveHeap(work func()) uint64 {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // Each cycle is a sample, whatever GOGC is.
	done, result := make(chan struct{}), make(chan uint64)
	go func() {
		sample, peak := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}}, uint64(0)
		for {
			runtimemetrics.Read(sample)
			peak = max(peak, sample[0].Value.Uint64())
			select {
			case <-done:
				result <- peak
				return
			case <-time.After(10 * time.Millisecond):
			}
		}
	}()
	work()
	close(done)
	return <-result
}

// TestBatches checks that large index files are not encoded together, and that every file is in one batch.
func TestBatches(t *testing.T) {
	var outputs []*output
	for _, rows := range []int{1, 2, 3, 4, maxBatchRows - 4, 5, 3 * maxBatchRows, 6} {
		outputs = append(outputs, &output{rows: rows})
	}
	want := [][]*output{outputs[:3], outputs[3:5], outputs[5:6], outputs[6:7], outputs[7:]}
	require.Equal(t, want, slices.Collect(batches(outputs, 3)))
}
