package blockplan_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// watchedChunk records the parts of its skip index that a query asks for.
type watchedChunk struct {
	logql.LazyChunk
	asked skipindex.Parts
}

func (c *watchedChunk) BlockIndex(
	ctx context.Context, pins *mapped.Pins, want skipindex.Parts,
) (logql.BlockIndex, error) {
	c.asked |= want
	return c.LazyChunk.BlockIndex(ctx, pins, want)
}

func TestPlansWithVocabulary(t *testing.T) {
	count := func(stages string) string {
		return fmt.Sprintf(`sum by (state) (count_over_time({app="a"} %s [1m]))`, stages)
	}
	for _, c := range []struct {
		query string
		want  string
		// loads is set if the query asks for the vocabulary.
		loads bool
	}{
		{count(`|= "eedl"`), "1 columns, 2 ruled out", true},
		{count(`|~ "(?i)NEEDLE|thread" | json`), "1 columns, 2 ruled out", true},
		{count(`!= "needle"`), "0 columns, 1 columns, 2 columns", true},
		{count(`!= "state"`), "3 ruled out", true},
		{count(`|= "needle" |= "s1"`), "1 lines (column_missing), 2 ruled out", true},
		{count(`|= "thread"`), "3 ruled out", false},
		{count(`|= "s1"`), "open", false},
		{count(`| json`), "0 columns, 1 columns, 2 columns", false},
		// Bloom filters ignore the case, and cannot tell which words are in one line.
		{`{app="a"} |= "Needle"`, "3 ruled out", true},
		{`{app="a"} |= "\"Needle\"}" or "STATE"`, "3 ruled out", true},
		{`{app="a"} |= "needle" != "state"`, "3 ruled out", true},
		{`{app="a"} |= "needle"`, "1 lines (returned), 2 ruled out", true},
	} {
		opts := *withFields
		opts.VocabularyBytes = 1 << 20
		stored := &watchedChunk{LazyChunk: threeBlocks(t, enginetest.Options{Described: &opts})}
		chunk := blockplan.NewChunk(stored)
		plan, err := blockplan.New(needsOf(t, c.query, 60*second)).Plan(t.Context(), stream, &chunk, nil)
		require.NoError(t, err)
		require.Equal(t, c.want, plan.String(), c.query)
		require.Equal(t, c.loads, stored.asked.Has(skipindex.Vocabulary), c.query)
	}
}

// Bloom filters leave hardly a block without the ID, so the vocabulary would only cost a round trip.
func TestSearchForIDLoadsNoVocabulary(t *testing.T) {
	opts := *withFields
	opts.VocabularyBytes = 1 << 20
	src := enginetest.New(enginetest.Options{Described: &opts})
	src.Add(stream, model.Entry{Timestamp: second, Line: "trace=4bf92f3577b34da6a3ce"})
	streams, err := src.Select(t.Context(), logql.Selection{Interval: model.Interval{End: 2 * second}})
	require.NoError(t, err)

	stored := &watchedChunk{LazyChunk: streams[0].Chunks[0]}
	chunk := blockplan.NewChunk(stored)
	planner := blockplan.New(needsOf(t, `{app="a"} |= "trace=4bf92f3577b34da6a3ce"`, 60*second))
	plan, err := planner.Plan(t.Context(), stream, &chunk, nil)
	require.NoError(t, err)
	require.Len(t, plan.Steps, 1)
	require.False(t, stored.asked.Has(skipindex.Vocabulary))
}

func TestChunkWithoutVocabularyIsAskedOnlyForFilters(t *testing.T) {
	stored := &watchedChunk{LazyChunk: threeBlocks(t, enginetest.Options{Described: withFields})}
	chunk := blockplan.NewChunk(stored)
	needs := needsOf(t, `sum by (app) (count_over_time({app="a"} |= "state" [1m]))`, 60*second)
	_, err := blockplan.New(needs).Plan(t.Context(), stream, &chunk, nil)
	require.NoError(t, err)
	require.Zero(t, stored.asked&^skipindex.Filters)
}
