package shipper

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
)

// Lookups of overlapping sets of streams of two tenants in one TSDB file answer as they do without a cache.
func TestCachedTSDBStreamsAnswerTheSame(t *testing.T) {
	w := newWorldIn(t, schema.StoreTSDB)
	writer := w.open(w.config())
	var entries []schema.IndexEntry
	for n := range 1000 {
		entries = append(entries, chunkOf([]string{"acme", "other"}[n%2], n, stream(n/2+n%2*250)))
	}
	put(t, writer, entries...)
	require.NoError(t, writer.Flush(t.Context()))

	matching := func(pattern string) logql.Selection {
		return logql.Selection{Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, "n", pattern)}}
	}
	selections := []logql.Selection{
		matching("307"), matching("3.*"), matching(".*[0-4]"), {ShardIndex: 1, ShardCount: 2}, {}, matching("307"),
	}
	lookUp := func(s *Shipper) (found [][]schema.Series) {
		for _, sel := range selections {
			for _, tenant := range []string{"acme", "other"} {
				sel.Interval = wholeDay
				series, err := s.Select(t.Context(), tenant, sel, s.periods.DayRangesOf(wholeDay))
				require.NoError(t, err)
				require.NotEmpty(t, series)
				found = append(found, series)
			}
		}
		return found
	}
	cfg := w.config()
	cfg.SeriesCacheBytes = 0
	plain := w.open(cfg)
	want := lookUp(plain)
	require.Zero(t, plain.decoded.sets.values.Len())

	s := w.open(w.config())
	require.Equal(t, want, lookUp(s))
	decodes := testutil.ToFloat64(s.metrics.decodes)
	require.Positive(t, decodes)
	require.Equal(t, want, lookUp(s))
	require.InDelta(t, decodes, testutil.ToFloat64(s.metrics.decodes), 0, "cached streams are not decoded again")
}
