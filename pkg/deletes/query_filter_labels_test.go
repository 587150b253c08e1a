package deletes

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// TestHideLabels queries labels and series while requests hide all lines of some streams: these streams disappear with the
// labels that only they have.
func TestHideLabels(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 5, ChunkEntries: 10})
	add := func(at time.Duration, pairs ...string) {
		src.Add(labels.FromStrings(pairs...), model.Entry{Timestamp: int64(at), Line: "line"})
	}
	const noon = 12 * time.Hour
	add(noon, "app", "shop", "card", "4111")
	add(noon, "app", "shop", "user", "eve")
	add(noon, "app", "mail", "user", "eve")
	add(noon+time.Hour, "app", "mail", "user", "eve")
	within := model.Interval{Start: int64(noon) - 1, End: int64(noon) + 1}
	f := func(filters []*Filter, wantSeries int, wantNames, wantApps, wantUsers []string) {
		t.Helper()
		// Many other requests overlap the same time.
		for _, others := range []int{0, 2 * maxSelects} {
			for i := range others {
				filters = append(filters, filterOf(t, fmt.Sprintf(`{app="none-%d"}`, i), 0, noon.Milliseconds()))
			}
			hidden := QueryFilter(src, func(string) Filters { return hiding(filters...) })
			ctx, sel := tenant.Inject(t.Context(), "acme"), logql.Selection{Interval: within}
			series, err := hidden.Series(ctx, sel)
			require.NoError(t, err)
			require.Len(t, series, wantSeries)
			names, err := hidden.LabelNames(ctx, sel)
			require.NoError(t, err)
			require.Equal(t, wantNames, names)
			apps, err := hidden.LabelValues(ctx, "app", sel)
			require.NoError(t, err)
			require.Equal(t, wantApps, apps)
			sel.Matchers = []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "user", "eve")}
			users, err := hidden.LabelValues(ctx, "app", sel)
			require.NoError(t, err)
			require.Equal(t, wantUsers, users)
		}
	}
	all, apps := []string{"app", "card", "user"}, []string{"mail", "shop"}
	end := (noon + time.Minute).Milliseconds()
	f(nil, 3, all, apps, apps)
	f([]*Filter{filterOf(t, `{card="4111"}`, 0, end)}, 2, []string{"app", "user"}, apps, apps)
	f([]*Filter{filterOf(t, `{app="shop"}`, 0, end)}, 1, []string{"app", "user"}, []string{"mail"}, []string{"mail"})
	// A line remains, on this day or in this stream.
	f([]*Filter{filterOf(t, `{app="mail"}`, 0, end)}, 3, all, apps, apps)
	f([]*Filter{filterOf(t, `{app="shop"} |= "line"`, 0, end)}, 3, all, apps, apps)
	f([]*Filter{filterOf(t, `{app="shop"}`, 0, noon.Milliseconds()-1)}, 3, all, apps, apps)
	f([]*Filter{filterOf(t, `{app="mail"}`, 0, (noon + time.Hour).Milliseconds()), filterOf(t, `{user="eve"}`, 0, end)}, 1, []string{"app", "card"}, []string{"shop"}, nil)

	// If the requests could not be read, the result says so.
	fetches := &logql.FetchStats{}
	hidden := QueryFilter(src, func(string) Filters { return Filters{Unread: true} })
	_, err := hidden.LabelNames(logql.WithFetchStats(tenant.Inject(t.Context(), "acme"), fetches), logql.Selection{Interval: within})
	require.NoError(t, err)
	require.True(t, fetches.Undeleted.Load())
	_, err = hidden.Series(context.Background(), logql.Selection{Interval: within})
	require.True(t, errors.Is(err, tenant.ErrNoOrgID))
}
