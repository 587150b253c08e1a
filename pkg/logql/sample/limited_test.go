package sample

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// withColumns makes skip indexes that count the lines of each level.
var withColumns = &skipindex.Options{BitsPerKey: 10, MaxBytes: 1 << 16}

// limitedStore has limits on the bytes and the chunks of each query. Zero means no limit.
type limitedStore struct {
	*store
	maxBytes  int64
	maxChunks int
}

func (s limitedStore) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	return new(engine.Engine).Run(ctx, s, p, engine.Limits{MaxBytesRead: s.maxBytes})
}

func (s limitedStore) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.store.Select(ctx, sel)
	chunks := 0
	for i := range streams {
		chunks += len(streams[i].Chunks)
	}
	if s.maxChunks > 0 && chunks > s.maxChunks {
		return nil, engine.ChunksError(chunks, s.maxChunks)
	}
	return streams, err
}

// sample returns the estimated lines of each kind. It checks that the sample says what it is.
func (s limitedStore) sample(t *testing.T, stages string) (map[string]int64, error) {
	query, err := syntax.ParseLog(`{pod=~".+"}` + stages)
	require.NoError(t, err)
	source := &Source{Querier: s}
	plan, err := source.Plan(t.Context(), Request{Query: query, Ranges: []model.Interval{{End: hour}}, Size: MaxLines})
	require.NoError(t, err)

	kinds := map[string]int64{}
	err = plan.Read(t.Context(), 0, func(batch []Line) error {
		for _, l := range batch {
			kinds[strings.Fields(l.Line)[0]] += l.Weight
		}
		return nil
	})
	if err == nil {
		require.True(t, plan.Sampled)
		require.InEpsilon(t, s.lines, plan.Lines, 0.2)
		require.Len(t, source.Warnings(), 1)
	}
	return kinds, err
}

func TestLimitedSample(t *testing.T) {
	for name, c := range map[string]struct {
		opts      enginetest.Options
		pods      int
		stages    string
		maxBytes  int64
		maxChunks int
	}{
		"counted by skip indexes": {opts: enginetest.Options{Described: withColumns}, pods: 1, maxBytes: 20e3},
		"not counted":             {pods: 1, maxBytes: 20e3},
		"filter":                  {pods: 1, stages: ` |~ "[0-9]"`, maxBytes: 20e3},
		"head blocks of pods":     {opts: enginetest.Options{Live: true}, pods: 80, maxBytes: 20e3},
		"chunks in a row":         {opts: enginetest.Options{ChunkEntries: 400}, pods: 1, maxChunks: 8},
		"chunks side by side":     {pods: 8, maxChunks: 7},
		"both limits":             {opts: enginetest.Options{ChunkEntries: 400}, pods: 1, maxBytes: 20e3, maxChunks: 8},
	} {
		t.Run(name, func(t *testing.T) {
			c.opts.BlockEntries = 100
			s := limitedStore{newStore(c.opts), c.maxBytes, c.maxChunks}
			for pod := range c.pods {
				s.write(Group{"web", "info"}, pod, "served", int64(8000/c.pods), 0, hour)
			}
			s.write(Group{"cron", "info"}, 0, "quiet", 30, 0, hour)

			found, err := s.sample(t, c.stages)
			require.NoError(t, err)
			require.InEpsilon(t, 8000, found["served"], 0.2)
			require.InEpsilon(t, 30, found["quiet"], 0.2)
		})
	}
}

func TestLimitIsReachedInALaterPart(t *testing.T) {
	s := limitedStore{store: newStore(enginetest.Options{BlockEntries: 100, Described: withColumns})}
	s.write(Group{"web", "info"}, 0, "short", partLines, 0, hour/2)
	s.write(Group{"web", "info"}, 0, "long"+strings.Repeat(" ", 200), partLines, hour/2, hour/2)
	s.write(Group{"web", "error"}, 0, "failed", 1, hour/4*3, 0)

	t.Run("each line counts once", func(t *testing.T) {
		s.maxBytes = 500e3
		found, err := s.sample(t, "")
		require.NoError(t, err)
		require.Equal(t, s.kinds, found)
	})
	t.Run("no block fits", func(t *testing.T) {
		s.maxBytes = 100
		_, err := s.sample(t, "")
		require.ErrorIs(t, err, engine.ErrMaxBytesRead)
	})
}
