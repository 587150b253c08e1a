package fanout

import (
	"context"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
)

// The index cannot select the streams of a search such as service:web, which also finds a field of that name in any
// other stream. So a search must not be measured by its lookup. If the lookup exceeds a limit, the chunks that labels
// or skip indexes rule out are removed, and the rest is counted. Within the limits the engine does the same later, and
// only for the chunks that it gets to.

// siftedAtOnce is the number of streams whose skip indexes are requested at a time.
const siftedAtOnce = 32

// sifter removes what cannot match a search from the result of a lookup.
type sifter struct {
	filter  *pipeline.BlockFilter
	planner *blockplan.Planner
	// check returns an error if so many streams and chunks exceed a limit.
	check func(streams, chunks int) error

	// streams and chunks count what may match.
	streams atomic.Int64
	chunks  atomic.Int64
}

// sift returns the streams with the chunks that may match. It stops as soon as they exceed a limit.
func (s *sifter) sift(ctx context.Context, streams []logql.Stream) ([]logql.Stream, error) {
	var next atomic.Int64
	eg, ctx := errgroup.WithContext(ctx)
	for range min(siftedAtOnce, len(streams)) {
		eg.Go(func() error {
			for i := next.Add(1) - 1; i < int64(len(streams)); i = next.Add(1) - 1 {
				if err := s.siftStream(ctx, &streams[i]); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := eg.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(streams, func(st logql.Stream) bool { return len(st.Chunks) == 0 }), nil
}

func (s *sifter) siftStream(ctx context.Context, st *logql.Stream) error {
	matches, decided := s.filter.Labels(st.Labels)
	var kept []logql.LazyChunk
	for _, c := range st.Chunks {
		if !decided {
			var err error
			if matches, err = s.planner.MayMatch(ctx, st.Labels, c, s.filter); err != nil {
				return err
			}
		}
		if !matches {
			continue
		}

		if kept = append(kept, c); len(kept) == 1 {
			s.streams.Add(1)
		}
		if err := s.check(int(s.streams.Load()), int(s.chunks.Add(1))); err != nil {
			return err
		}
	}
	st.Chunks = kept
	return ctx.Err()
}
