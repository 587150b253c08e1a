package shipper

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

const benchStreams = 100_000

func benchEntries() []schema.IndexEntry {
	streams := make([]schema.Series, benchStreams)
	for i := range streams {
		l := labels.FromStrings("cluster", "prod", "namespace", fmt.Sprintf("ns-%d", i%40), "app", fmt.Sprintf("app-%d", i%200),
			"pod", fmt.Sprintf("app-%d-%x", i%200, i*7919), "container", "main", "level", "info", "region", "eu")
		streams[i] = schema.Series{ID: schema.SeriesIDOf(l), Labels: l}
	}
	slices.SortFunc(streams, func(a, b schema.Series) int { return a.ID.Compare(&b.ID) })
	entries := make([]schema.IndexEntry, len(streams))
	for i := range streams {
		entries[i] = chunkOf("acme", i%80000, streams[i].Labels)
	}
	return entries
}

func benchShipper(b *testing.B, store string, bucket objstore.Bucket) *Shipper {
	cfg := DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation, cfg.TSDB.CacheLocation = b.TempDir(), b.TempDir(), b.TempDir()
	p := schema.DefaultPeriod
	p.Store = store
	s, err := New(cfg, Deps{Periods: schema.Periods{p}, Bucket: func(int) objstore.Bucket { return bucket }})
	require.NoError(b, err)
	b.Cleanup(func() { _ = errors.Join(s.pool.close(), s.remote.tsdb.pool.close()) })
	return s
}

// processorTime reports the CPU time of an operation, which does not depend on other processes as elapsed time does.
func processorTime(b *testing.B, loop func()) {
	spent := func() time.Duration {
		var u syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	began := spent()
	loop()
	b.ReportMetric(float64((spent()-began).Microseconds())/1e3/float64(b.N), "cpu-ms/op")
}

var bothStores = []string{schema.StoreBoltDB, schema.StoreTSDB}

// BenchmarkPut indexes 100,000 chunks of 7 labels, each of its own stream, in batches of several sizes, and uploads them.
func BenchmarkPut(b *testing.B) {
	entries := benchEntries()
	for _, store := range bothStores {
		for _, batch := range []int{1000, 10_000, benchStreams} {
			b.Run(fmt.Sprint(store, "/", batch), func(b *testing.B) {
				b.ReportAllocs()
				processorTime(b, func() {
					for b.Loop() {
						bucket := objstoretest.NewMemory()
						s := benchShipper(b, store, bucket)
						for i := 0; i < len(entries); i += batch {
							require.NoError(b, s.Put(b.Context(), entries[i:i+batch]))
						}
						require.NoError(b, s.Flush(b.Context()))
						size := int64(0)
						require.NoError(b, bucket.List(b.Context(), "", func(o objstore.ObjectInfo) error {
							size += o.Size
							return nil
						}))
						b.ReportMetric(float64(size)/1e6, "MB-uploaded")
					}
				})
			})
		}
	}
}

// BenchmarkSelect runs lookups in a table of 100,000 streams: in the writer's own, in one that was downloaded, and in one that
// is downloaded for the lookup.
func BenchmarkSelect(b *testing.B) {
	all := labels.MustNewMatcher(labels.MatchRegexp, "cluster", ".+")
	one := labels.MustNewMatcher(labels.MatchEqual, "pod", fmt.Sprintf("app-7-%x", 207*7919))
	some := labels.MustNewMatcher(labels.MatchRegexp, "pod", "app-7-.*")
	for _, store := range bothStores {
		bucket := objstoretest.NewMemory()
		writer := benchShipper(b, store, bucket)
		require.NoError(b, writer.Put(b.Context(), benchEntries()))
		require.NoError(b, writer.Flush(b.Context()))
		reader := benchShipper(b, store, bucket)
		look := func(b *testing.B, s *Shipper, m *labels.Matcher, want int) {
			sel := logql.Selection{Interval: wholeDay, Matchers: []*labels.Matcher{m}}
			series, err := s.Select(b.Context(), "acme", sel, s.periods.DayRangesOf(wholeDay))
			require.NoError(b, err)
			require.Len(b, series, want)
		}
		run := func(name string, s *Shipper, m *labels.Matcher, want int) {
			b.Run(store+"/"+name, func(b *testing.B) {
				b.ReportAllocs()
				processorTime(b, func() {
					for b.Loop() {
						look(b, s, m, want)
					}
				})
			})
		}
		for name, s := range map[string]*Shipper{"own": writer, "fetched": reader} {
			run(name+"/all", s, all, benchStreams)
			run(name+"/regex", s, some, benchStreams/200)
			run(name+"/one", s, one, 1)
		}
		b.Run(store+"/first", func(b *testing.B) {
			b.ReportAllocs()
			processorTime(b, func() {
				for b.Loop() {
					look(b, benchShipper(b, store, bucket), one, 1)
				}
			})
		})
	}
}
