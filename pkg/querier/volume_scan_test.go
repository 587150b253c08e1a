package querier_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestTallyOfDescriptions checks that sizes from skip indexes equal those from the blocks, for any bounds: no chunk is
// opened, and few blocks are read if timestamps are whole milliseconds or the bounds are between entries.
func TestTallyOfDescriptions(t *testing.T) {
	testshort.Skip(t)
	const seed = 7
	rnd := rand.New(rand.NewPCG(seed, seed))
	opts := enginetest.Options{BlockEntries: 50, ChunkEntries: 400, Encoding: 9}
	plain := enginetest.New(opts)
	opts.Described = &skipindex.Options{BitsPerKey: 6, MaxBytes: 1 << 20}
	described := enginetest.New(opts)
	opts.Replicas, opts.Live = 2, true
	replicas := enginetest.New(opts)
	for i := range 3000 {
		// The second stream has nanoseconds, the third one many lines with the same timestamp.
		at := int64(i) * 1e6 * 1000
		for k, ts := range []int64{at + rnd.Int64N(900)*1e6, at + rnd.Int64N(9e8), int64(i/30) * 30 * 1e9} {
			e := model.Entry{Timestamp: ts, Line: fmt.Sprintf("%d %0*d", i, rnd.IntN(80), 0)}
			if i%3 != k {
				e.Metadata = []model.Pair{{Name: "user", Value: fmt.Sprint(rnd.IntN(20))}}
			}
			l := labels.FromStrings("app", fmt.Sprint(k))
			plain.Add(l, e)
			described.Add(l, e)
			replicas.Add(l, e)
		}
	}
	volumes := func(l *limits.Limits) { l.VolumeEnabled = true }
	want := newQuerier(t, volumes, plain)
	got := newQuerier(t, volumes, described)
	twice := newQuerier(t, volumes, replicas)
	ctx := tenant.Inject(t.Context(), "x")
	for range testshort.Rounds(40) {
		iv := model.Interval{Start: rnd.Int64N(1e12), End: 15e11 + rnd.Int64N(16e11)}
		if rnd.IntN(2) == 0 {
			iv.Start, iv.End = iv.Start/1e6*1e6, iv.End/1e6*1e6
		}
		v := querier.VolumeRequest{Matchers: selector(t, `{app=~".+"}`), Interval: iv, Step: []int64{0, 60e9, 77e9 + 5, 10e9}[rnd.IntN(4)]}
		a, err := want.Volume(ctx, v)
		require.NoError(t, err)
		s, err := want.IndexStats(ctx, v.Matchers, iv)
		require.NoError(t, err)
		b, err := got.Volume(ctx, v)
		require.NoError(t, err)
		require.Equal(t, a, b)
		u, err := got.IndexStats(ctx, v.Matchers, iv)
		require.NoError(t, err)
		require.Equal(t, s, u)
		// Replicas have other chunk boundaries, so other names and values of metadata appear once in a chunk. Each
		// entry still counts once.
		c, err := twice.Volume(ctx, v)
		require.NoError(t, err)
		requireAlike(t, a, c)
		w, err := twice.IndexStats(ctx, v.Matchers, iv)
		require.NoError(t, err)
		require.Equal(t, s.Entries, w.Entries)
	}
	require.Zero(t, described.Opened.Load())
	described.Read.Store(0)
	for k := range int64(20) {
		_, err := got.Volume(ctx, querier.VolumeRequest{
			Matchers: selector(t, `{app=~"0|1"}`), Interval: model.Interval{Start: 33e9, End: 3000e9 - k*1e6}, Step: 17e9,
		})
		require.NoError(t, err)
	}
	// A second of stream 1 has its entry within one of 900 milliseconds.
	require.Less(t, described.Read.Load(), int64(20))
}

// requireAlike requires the same series, with sizes that differ by at most one percent and one step of the rounding.
func requireAlike(t *testing.T, want, got []querier.Volume) {
	t.Helper()
	sizes := map[string][]int64{}
	for _, v := range got {
		sizes[v.Labels.String()] = v.Bytes
	}
	require.Len(t, sizes, len(want))
	for _, v := range want {
		bytes := sizes[v.Labels.String()]
		require.Len(t, bytes, len(v.Bytes))
		for i, n := range v.Bytes {
			delta := n/100 + 1
			if n >= 1000 {
				delta += 1024
			}
			require.InDelta(t, n, bytes[i], float64(delta))
		}
	}
}

// TestTallyOfIdentifiers checks the size of metadata: 8 bytes for each pair, and each distinct name and value once per
// chunk.
func TestTallyOfIdentifiers(t *testing.T) {
	for name, change := range map[string]func(o *enginetest.Options){
		"plain":     func(*enginetest.Options) {},
		"live":      func(o *enginetest.Options) { o.Live = true },
		"replicas":  func(o *enginetest.Options) { o.Replicas = 2 },
		"described": func(o *enginetest.Options) { o.Described = &skipindex.Options{BitsPerKey: 6, MaxBytes: 1 << 20} },
	} {
		t.Run(name, func(t *testing.T) {
			opts := enginetest.Options{BlockEntries: 100, ChunkEntries: 1000, Encoding: 9}
			change(&opts)
			s := enginetest.New(opts)
			const entries = 1000
			for i := range int64(entries) {
				s.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: i * second, Line: fmt.Sprintf("%040d", i), Metadata: []model.Pair{
					{Name: "region", Value: "north"}, {Name: "trace_id", Value: fmt.Sprintf("%032x", i)},
				}})
			}
			q := newQuerier(t, func(l *limits.Limits) { l.VolumeEnabled = true }, s)
			ctx := tenant.Inject(t.Context(), "x")
			const want = entries*(40+2*8+32) + len("region"+"north"+"trace_id")
			stats, err := q.IndexStats(ctx, selector(t, `{app="a"}`), model.Interval{End: entries * second})
			require.NoError(t, err)
			require.InDelta(t, want, stats.Bytes, 512)
			// A part of the interval has its share of them.
			for _, step := range []int64{500 * second, 250*second + 7} {
				v, err := q.Volume(ctx, querier.VolumeRequest{Matchers: selector(t, `{app="a"}`), Interval: model.Interval{End: 500 * second}, Step: step})
				require.NoError(t, err)
				require.InDelta(t, want/2, v[0].Total(), 1024)
			}
		})
	}
}
