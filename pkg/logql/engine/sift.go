package engine

import (
	"context"

	"logstore/internal/shortcut"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
)

var idsFirstSwitch = shortcut.NewSwitch("ids-first")

const (
	// minSiftedStreams is the number of streams from which a search asks the ID tables first. That may cost a round
	// trip which the Bloom filters in memory would have spared, so it pays only among many.
	minSiftedStreams = 2048
	// siftTrial is how many more stored chunks may be left than were ruled out, before sifting is given up.
	siftTrial = 64
)

// sift removes the chunks of many streams that the ID tables rule out. It gives up early if the query seeks no ID, or a
// common one: the first page must not wait for the tables of the whole time range.
func (q *query) sift(ctx context.Context, streams []*stream, pipe *pipeline.Pipeline, planner *blockplan.Planner) {
	if len(streams) < minSiftedStreams || pipe.Filters() == 0 || idsFirstSwitch.Off() {
		return
	}
	q.cpu.Release() // The first chunks wait for the bucket.
	removed, blocks, left := 0, 0, 0
	for _, st := range streams {
		if left > removed+siftTrial || ctx.Err() != nil {
			break
		}
		if pipe.Refuses(st.labels) {
			st.chunks = nil
			continue
		}
		rest, ruledOut := planner.Sift(ctx, st.labels, st.chunks)
		removed += len(st.chunks) - len(rest)
		blocks += ruledOut
		st.chunks = rest
		for i := range rest {
			if mayBeStored(&rest[i]) {
				left++
			}
		}
	}
	q.acct.chunks.Add(int64(removed))
	q.acct.skipped.Add(int64(blocks))
}
