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

// BenchmarkSelectMany looks up all of many streams that were indexed in small batches, as flushes do.
func BenchmarkSelectMany(b *testing.B) {
	for _, n := range []int{40_000, 240_000, 600_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := benchShipper(b, schema.StoreBoltDB, objstoretest.NewMemory())
			entries := make([]schema.IndexEntry, 0, 1000)
			for i := range n {
				entries = append(entries, chunkOf("acme", i%80000, labels.FromStrings("app", "x", "namespace", "default", "pod", fmt.Sprintf("pod-%d-abcdef", i))))
				if len(entries) == cap(entries) {
					require.NoError(b, s.Put(b.Context(), entries))
					entries = entries[:0]
				}
			}
			sel := logql.Selection{Interval: wholeDay, Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "app", "x")}}
			look := func() {
				found, err := s.Select(b.Context(), "acme", sel, s.periods.DayRangesOf(wholeDay))
				require.NoError(b, err)
				require.Len(b, found, n)
			}
			look()
			b.ReportAllocs()
			start := time.Now()
			processorTime(b, func() {
				for b.Loop() {
					look()
				}
			})
			b.ReportMetric(float64(time.Since(start).Nanoseconds())/float64(b.N*n), "ns/stream")
		})
	}
}
