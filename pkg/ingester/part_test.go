package ingester

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// TestParts pushes a stream in several shards, and another one without: queries and the store get whole streams, also after
// a restart.
func TestParts(t *testing.T) {
	cfg, store := testConfig(t.TempDir()), newMemStore()
	n := start(t, cfg, store, nil)
	part := func(k int, entries ...wire.PushEntry) writeapi.Stream {
		return labelled(map[string]string{"app": "a", writeapi.ShardLabel: fmt.Sprint(k)}, entries...)
	}
	l := testLimits()
	l.MaxGlobalStreamsPerUser = 2
	require.NoError(t, n.lim.Set("t", l))
	n.push("t", app("b", at(1, "other")), app("a", at(1, "one")), part(1, at(2, "two")), part(2, at(3, "three")), part(1, at(4, "four")))
	want := sorted(expect("t", app("b", at(1, "other")), app("a", at(1, "one"), at(2, "two"), at(3, "three"), at(4, "four"))))

	look := func() {
		t.Helper()
		require.Equal(t, want, sorted(inMemory(t, n.Ingester, "t")))
		ctx := tenant.Inject(t.Context(), "t")
		all := logql.Selection{Interval: model.Interval{Start: minTime, End: -minTime}}
		streams, err := n.Select(ctx, all)
		require.NoError(t, err)
		require.Len(t, streams, 2)
		series, err := n.Series(ctx, all)
		require.NoError(t, err)
		require.ElementsMatch(t, []labels.Labels{labels.FromStrings("app", "a"), labels.FromStrings("app", "b")}, series)
		names, err := n.LabelNames(ctx, all)
		require.NoError(t, err)
		require.Equal(t, []string{"app"}, names)
		values, err := n.LabelValues(ctx, writeapi.ShardLabel, all)
		require.NoError(t, err)
		require.Empty(t, values)
		found := 0
		for k := range uint64(3) {
			some := all
			some.ShardIndex, some.ShardCount = k, 3
			some.Matchers = []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, writeapi.ShardLabel, ""), labels.MustNewMatcher(labels.MatchEqual, "app", "a")}
			streams, err := n.Select(ctx, some)
			require.NoError(t, err)
			found += len(streams)
		}
		require.Equal(t, 1, found, "a stream is in one shard with all its parts")
	}
	look()
	n.end()
	n = start(t, cfg, store, nil)
	look()
	require.NoError(t, n.FlushWait(context.Background()))
	require.Equal(t, want, sorted(store.all(t)))
	require.Equal(t, 4, store.count(), "members that hold different parts write the same chunks of those that they share")
	n.end()
}

// TestFastStreams pushes to streams above their rate limit: where shard_streams would have sharded them in time, they are
// accepted.
func TestFastStreams(t *testing.T) {
	n := start(t, testConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	for _, tc := range []struct {
		enabled bool
		desired int
		taken   bool
	}{{true, 100, true}, {false, 100, false}, {true, 101, false}, {true, 0, false}} {
		l := testLimits()
		l.PerStreamRateLimit, l.PerStreamRateLimitBurst = 100, 100
		l.ShardStreams.Enabled, l.ShardStreams.DesiredRate = tc.enabled, tc.desired
		id := fmt.Sprint(tc)
		require.NoError(t, n.lim.Set(id, l))
		err := n.Push(context.Background(), id, []writeapi.Stream{app("a", at(1, strings.Repeat("x", 150)))})
		if tc.taken {
			require.NoError(t, err)
			continue
		}
		var refused *writeapi.RejectedError
		require.ErrorAs(t, err, &refused)
		require.Equal(t, writeapi.StreamRate, refused.Rejections[0].Kind)
	}
}
