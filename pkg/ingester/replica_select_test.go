package ingester

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
)

func TestSelectLeavesOutWhatTheCallerHolds(t *testing.T) {
	n := startReplica(t, "")
	defer n.end()
	n.push("t", app("a", at(1, "one")))
	held := n.digest()
	n.push("t", app("b", at(1, "one")))

	streams, err := n.Select(tenant.Inject(t.Context(), "t"), logql.Selection{
		Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, "app", ".+")},
		Interval: allTime,
		Held:     func(digest logql.Digest) bool { return digest == held },
	})
	require.NoError(t, err)
	require.Len(t, streams, 1)
	require.Equal(t, "b", streams[0].Labels.Get("app"))
}

func TestSelectKeepsToAShare(t *testing.T) {
	n := startReplica(t, "")
	defer n.end()
	listed := app("a", at(1, "one"))
	n.push("t", listed, app("b", at(1, "one")))

	for want, rest := range map[string]bool{"a": false, "b": true} {
		share := &logql.Share{Hashes: []uint32{logql.StreamHash(listed.Labels)}, Rest: rest}
		streams, err := n.Select(tenant.Inject(t.Context(), "t"), logql.Selection{Interval: allTime, Share: share})
		require.NoError(t, err)
		require.Len(t, streams, 1)
		require.Equal(t, want, streams[0].Labels.Get("app"))
	}
}
