package querier_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/deletes"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/querier"
)

// TestMaskedVolumesAgainstPlain hides lines by random delete requests. Volumes and statistics must be those of a store
// that never had these lines, although the index has the sizes of the stored chunks.
func TestMaskedVolumesAgainstPlain(t *testing.T) {
	const lines = 400
	r := rand.New(rand.NewPCG(testseed.Of(t), 1))
	ctx, app := tenant.Inject(t.Context(), "x"), labels.FromStrings("app", "a")
	volumes := func(l *limits.Limits) { l.VolumeEnabled = true }
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)

	for round := range 12 {
		cfg := deletes.DefaultConfig
		cfg.Directory = t.TempDir()
		deps := deletes.Deps{Bucket: objstoretest.NewMemory(), Limits: overrides, Now: time.Now}
		requests, err := deletes.New(cfg, deps)
		require.NoError(t, err)

		// One request deletes the lines with a word, and one a time range.
		word, from := r.Int64N(lines), 1+r.Int64N(lines)
		to := from + 1 + r.Int64N(60)
		for _, p := range []deletes.Params{
			{Query: `{app="a"} |= "secret"`, Start: second, End: (lines + 1) * second},
			{Query: `{app="a"}`, Start: from * second, End: to * second},
		} {
			_, err := requests.Add(ctx, "x", p)
			require.NoError(t, err)
		}

		described := &skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20}
		stored := enginetest.New(enginetest.Options{BlockEntries: 20, ChunkEntries: 100, Described: described})
		left := enginetest.New(enginetest.Options{})
		for i := int64(1); i <= lines; i++ {
			e := model.Entry{Timestamp: i * second, Line: fmt.Sprintf("%0*d", 200+r.IntN(50), i)}
			secret := i >= word && i < word+5
			if secret {
				e.Line += " secret"
			}
			stored.Add(app, e)
			if !secret && (i < from || i > to) {
				left.Add(app, e)
			}
		}
		want := newQuerier(t, volumes, left)
		got := newQuerier(t, volumes, deletes.QueryFilter(sizedSource{stored}, requests.Filters))

		v := querier.VolumeRequest{
			Matchers: selector(t, `{app="a"}`),
			Interval: model.Interval{End: 600 * second},
			Step:     []int64{0, 30 * second, 600 * second}[round%3],
		}
		a, err := want.Volume(ctx, v)
		require.NoError(t, err)
		b, err := got.Volume(ctx, v)
		require.NoError(t, err)
		require.Equal(t, a, b, "round %d", round)
		require.LessOrEqual(t, stored.Read.Load(), int64(4), "two blocks with the word, two at the ends of the range")

		s, err := want.IndexStats(ctx, v.Matchers, v.Interval)
		require.NoError(t, err)
		u, err := got.IndexStats(ctx, v.Matchers, v.Interval)
		require.NoError(t, err)
		require.Equal(t, s.Entries, u.Entries, "round %d", round)
	}
}
