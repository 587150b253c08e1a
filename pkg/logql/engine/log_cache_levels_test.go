package engine_test

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/compress"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// A cached block lacks the entries that a filter on their level has dropped. A query that sees other levels needs them.
func TestBlockCacheKeepsRulesOfLevelsApart(t *testing.T) {
	const entries = 100
	src := enginetest.New(enginetest.Options{BlockEntries: entries, Encoding: compress.Snappy})
	for i := range int64(entries) {
		// Entries with few pairs are cached without a look at their metadata.
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: i, Line: "line", Metadata: []model.Pair{
			{Name: "a", Value: "1"},
			{Name: "b", Value: "1"},
			{Name: "c", Value: "1"},
			{Name: "detected_level", Value: []string{"info", "error"}[i%2]},
		}})
	}
	e := &engine.Engine{Blocks: blockcache.New(mapped.Config{MemoryBytes: 64 << 20})}
	defer e.Blocks.Clear()

	firstPage := func(asked bool) (found int) {
		req := engine.LogRequest{
			Query:     engine.Query{Text: `{app="a"} | detected_level!="info"`, End: entries / 2},
			Direction: model.Forward,
			Export:    model.Interval{End: entries},
		}
		require.NoError(t, req.Parse())
		req.Levels = pipeline.Levels{Asked: asked, Tenants: map[string]pipeline.TenantLevels{"t": {Disallowed: true}}}
		res, err := e.Run(t.Context(), src, req, engine.Limits{})
		require.NoError(t, err)
		for _, s := range res.Value.(engine.Streams) {
			found += len(s.Entries)
		}
		return found
	}
	require.Equal(t, entries/4, firstPage(true))
	require.False(t, e.Blocks.Empty())
	require.Equal(t, entries/2, firstPage(false), "no entry has a level, so the filter drops none")
}
