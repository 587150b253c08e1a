package querier_test

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestGuard checks that queries are refused by their text and by their selectors.
func TestGuard(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a", "env", "b"), model.Entry{Timestamp: 1, Line: "x"})
	ctx := tenant.Inject(t.Context(), "x")
	f := func(query, want string, set func(*limits.Limits)) {
		t.Helper()
		q := newQuerier(t, set, src)
		_, err := q.Query(ctx, params(t, query, 0, 100).Request())
		if want == "" {
			require.NoError(t, err)
			return
		}
		require.ErrorIs(t, err, querier.ErrLimit)
		require.ErrorContains(t, err, want)
	}
	rule := func(b limits.BlockedQuery) func(*limits.Limits) {
		return func(l *limits.Limits) { l.BlockedQueries = []limits.BlockedQuery{{}, b} }
	}
	const blocked = "query blocked by policy"
	f(`{app="a"}`, blocked, rule(limits.BlockedQuery{Pattern: ` {app="a"} `}))
	f(`{app="a"} |= "x"`, "", rule(limits.BlockedQuery{Pattern: `{app="a"}`}))
	f(`{app="a"} |= "x"`, blocked, rule(limits.BlockedQuery{Pattern: `app="a"`, Regex: true}))
	f(`{app="a"} |= "x"`, blocked, rule(limits.BlockedQuery{Types: []string{"limited", "filter"}}))
	f(`{app="a"} |= "x"`, "", rule(limits.BlockedQuery{Types: []string{"limited", "metric"}}))
	f(`{app="a"}`, blocked, rule(limits.BlockedQuery{Types: []string{"limited"}}))
	f(`sum(rate({app="a"}[1m]))`, blocked, rule(limits.BlockedQuery{Types: []string{"metric"}, Pattern: "rate", Regex: true}))
	f(`sum(rate({app="a"}[1m]))`, "", rule(limits.BlockedQuery{Types: []string{"metric"}, Pattern: "count", Regex: true}))
	const hash = 2943214005 // from Loki's documentation
	f(`{stream="stdout",pod="loki-canary-9w49x"}`, blocked, rule(limits.BlockedQuery{Hash: hash}))
	f(`{app="b"}`, "", rule(limits.BlockedQuery{Hash: hash}))

	tagged := func(tags, want string, b limits.BlockedQuery) {
		t.Helper()
		untagged := ctx
		ctx = querier.WithTags(ctx, tags)
		f(`{app="a"}`, want, rule(b))
		ctx = untagged
	}
	reports := limits.BlockedQuery{QueryTags: map[string]string{"source": "reports", "Feature": "beta"}}
	f(`{app="a"}`, "", rule(reports))
	tagged("feature=BETA,odd, Source=reports,x=y", blocked, reports)
	tagged("source=reports", "", reports)
	tagged("source=reports-2,feature=beta", "", reports)
	tagged("source=beta,feature=reports", "", reports)
	tagged("source", "", limits.BlockedQuery{QueryTags: map[string]string{"source": ""}})
	tagged("source=reports", blocked, limits.BlockedQuery{Pattern: `{app="a"}`})
	tagged("source=reports", "", limits.BlockedQuery{QueryTags: map[string]string{}})
	reports.Pattern = `{app="b"}`
	tagged("source=reports,feature=beta", "", reports)

	required := func(l *limits.Limits) { l.RequiredLabels = []string{"app", "env"} }
	f(`{app="a", env="b"}`, "", required)
	f(`{app="a", x!="b"}`, "missing required matchers [env], labels present in the query were [app, x]", required)
	f(`vector(1) + rate({env="a"}[1m])`, "missing required matchers [app]", required)
	f(`{app="a"}`, "less label matchers than required: (present: [app], number_present: 1, required_number_label_matchers: 2)",
		func(l *limits.Limits) { l.MinimumLabelsNumber = 2 })
	f(`{app="a", env="b"}`, "matchers-count > limit (2 > 1)", func(l *limits.Limits) { l.MaxStreamsMatchersPerQuery = 1 })

	q := newQuerier(t, func(l *limits.Limits) { l.VolumeMaxSeries = 1 }, src)
	volumes, err := q.Volume(ctx, querier.VolumeRequest{Interval: model.Interval{End: 100}, Limit: 100, ByLabel: true})
	require.NoError(t, err)
	require.Len(t, volumes, 1)
}
