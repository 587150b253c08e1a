package querier_test

import (
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// The preview counts the lines that the filter of the stored request matches, also at its bounds.
func TestPreviewDeleteAgainstFilter(t *testing.T) {
	r, begin := refeval.NewRandom(testseed.Of(t)), time.Now().Add(-time.Hour).UnixNano()
	entries := r.Entries(60, begin, time.Minute)
	src := enginetest.New(enginetest.Options{BlockEntries: 7, ChunkEntries: 30})
	for i := range entries {
		entries[i].Timestamp = begin + int64(i)
		src.Add(entries[i].Stream, entries[i].Entry)
	}
	q := newQuerier(t, nil, src)

	for range testshort.Rounds(300) {
		draft := deletes.Request{Tenant: "acme", Query: r.LogQuery(), First: begin + 5, Last: begin + 50}
		f, err := deletes.NewFilter(deletes.Part{Query: draft.Query})
		require.NoError(t, err)
		f.First, f.Last = draft.First, draft.Last
		want := 0
		for _, e := range entries {
			m := deletes.NewMatcher([]*deletes.Filter{f}, e.Stream)
			if f.MatchStream(e.Stream) && m.Match(e.Timestamp, []byte(e.Line), e.Metadata) {
				want++
			}
		}
		found, err := q.PreviewDelete(tenant.Inject(t.Context(), "acme"), draft, draft.Query)
		require.NoError(t, err, draft.Query)
		require.EqualValues(t, want, found.Lines, draft.Query)
		require.Len(t, found.Examples, min(want, 10), draft.Query)
	}
}

func TestPreviewDeleteAndLimits(t *testing.T) {
	now, stream := time.Now(), labels.FromStrings("app", "a")
	src := enginetest.New(enginetest.Options{})
	for _, age := range []time.Duration{100 * time.Hour, 3 * time.Hour, time.Minute} {
		src.Add(stream, model.Entry{Timestamp: now.Add(-age).UnixNano(), Line: age.String()})
	}
	short := func(l *limits.Limits) { l.MaxQueryLookback, l.MaxQueryLength = time.Hour, time.Hour }
	unread := func(string) deletes.Filters { return deletes.Filters{Unread: true} }
	q := newQuerier(t, short, deletes.QueryFilter(src, unread))

	draft := deletes.Request{Tenant: "acme", Query: `{app="a"}`, Last: now.UnixNano()}
	draft.First = now.Add(-200 * time.Hour).UnixNano()
	found, err := q.PreviewDelete(tenant.Inject(t.Context(), "acme"), draft, draft.Query)
	require.NoError(t, err)
	require.EqualValues(t, 3, found.Lines)
	shown := querier.DraftedLine{Timestamp: now.Add(-time.Minute).UnixNano(), Stream: stream, Line: "1m0s"}
	require.Equal(t, []querier.DraftedLine{shown}, found.Examples)
	require.Len(t, found.Warnings, 2)
	require.Contains(t, found.Warnings[0], "the delete requests cannot be read")
	require.Contains(t, found.Warnings[1], "max_query_lookback")
}
