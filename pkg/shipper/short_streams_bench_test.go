package shipper

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore/objstoretest"
)

// BenchmarkSelectFiles looks up all streams of files with 500 each: two weeks of cron jobs, and a day on which the
// same pods were flushed four times.
func BenchmarkSelectFiles(b *testing.B) {
	for _, store := range bothStores {
		b.Run(store+"/weeks", func(b *testing.B) { benchmarkFiles(b, store, 14, 1) })
		b.Run(store+"/today", func(b *testing.B) { benchmarkFiles(b, store, 1, 4) })
	}
}

func benchmarkFiles(b *testing.B, store string, days, filesPerDay int) {
	const streams = 500
	bucket := objstoretest.NewMemory()
	writer := benchShipper(b, store, bucket)
	for file := range days * filesPerDay {
		day := file / filesPerDay
		entries := make([]schema.IndexEntry, streams)
		for i := range entries {
			lbls := labels.FromStrings("cluster", "prod", "namespace", "jobs", "container", "main",
				"app", fmt.Sprint("job", i%5), "node", fmt.Sprint("node", i%20), "pod", fmt.Sprint("run-", day, "-", i))
			entries[i] = chunkOf("acme", day*86400+file*streams+i, lbls)
		}
		require.NoError(b, writer.Put(b.Context(), entries))
		require.NoError(b, writer.Flush(b.Context()))
	}
	all := labels.MustNewMatcher(labels.MatchEqual, "cluster", "prod")
	sel := logql.Selection{Interval: wholeDay, Matchers: []*labels.Matcher{all}}
	sel.Interval.End += int64(days-1) * int64(24*time.Hour)

	run := func(name string, reader func() *Shipper) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			processorTime(b, func() {
				for b.Loop() {
					found, err := reader().Select(b.Context(), "acme", sel, writer.periods.DayRangesOf(sel.Interval))
					require.NoError(b, err)
					require.Len(b, found, days*streams)
				}
			})
		})
	}
	warm := benchShipper(b, store, bucket)
	run("cold", func() *Shipper { return benchShipper(b, store, bucket) })
	run("warm", func() *Shipper { return warm })
}
