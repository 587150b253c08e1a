package blockplan_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// TestRareIDLoadsNoColumn counts the lines of a session, which one block has, and of an account, which all have.
func TestRareIDLoadsNoColumn(t *testing.T) {
	const account = "8c4c053204a77652"
	src := enginetest.New(enginetest.Options{BlockEntries: 10, Described: withFields})
	for i := range int64(30) {
		line := fmt.Sprintf(`{"account":%q,"session":"53bd3324061fd6%02x"}`, account, i)
		src.Add(stream, model.Entry{Timestamp: i * second, Line: line})
	}
	streams, err := src.Select(t.Context(), logql.Selection{Interval: model.Interval{End: math.MaxInt64}})
	require.NoError(t, err)

	for filter, loads := range map[string]bool{`session="53bd3324061fd60f"`: false, `account="` + account + `"`: true} {
		stored := &watchedChunk{LazyChunk: streams[0].Chunks[0]}
		chunk := blockplan.NewChunk(stored)
		needs := needsOf(t, `sum by (app) (count_over_time({app="a"} | json | `+filter+` [1m]))`, 60*second)
		_, err := blockplan.New(needs).Plan(t.Context(), stream, &chunk, nil)
		require.NoError(t, err)
		require.Equal(t, loads, stored.asked.Has(skipindex.FieldCatalogue), filter)
	}
}
