package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
)

// TestPartlyReadBlocksCountCopiesOnce merges three overlapping fragments. The query leaves out the first line of the
// second one, which must not delay the third one: that has a copy of a line in the first.
func TestPartlyReadBlocksCountCopiesOnce(t *testing.T) {
	const second = int64(1e9)
	line := func(seconds int64, user string) wire.PushEntry {
		return wire.PushEntry{
			Timestamp: seconds * second,
			Line:      []byte(`{"name":"` + user + `"}`),
			Metadata:  []model.Pair{{Name: "user", Value: user}},
		}
	}
	n := build(t, testConfig(t.TempDir()), newMemStore(), nil)
	n.describer.skipIndexes, n.spiller.fieldShare = &memSkipIndexes{}, 4
	n.run()
	defer n.end()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	for _, fragment := range [][]wire.PushEntry{
		{line(1, "other"), line(20, "wanted")},
		{line(2, "other"), line(30, "wanted")},
		{line(3, "other"), line(20, "wanted")},
	} {
		n.push("t", app("a", fragment...))
		require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
	}

	for _, counted := range []string{`[50s]`, `| user="wanted" [1m]`, `| json | name="wanted" [1m]`} {
		t.Run(counted, func(t *testing.T) {
			text := `sum(count_over_time({app="a"} ` + counted + `))`
			req := engine.MetricRequest{Query: engine.Query{Text: text, End: 60 * second}, Instant: true}
			require.NoError(t, req.Parse())
			res, err := withColumns.Run(tenant.Inject(t.Context(), "t"), n.Ingester, req, engine.Limits{})
			require.NoError(t, err)
			require.Len(t, res.Value, 1)
			require.EqualValues(t, 2, res.Value.(engine.Vector)[0].Points[0].V)
		})
	}
}
