package querier

import (
	"cmp"
	"context"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Members share a query to share the work on lines. Skip indexes are no reason: they are bundled by time, so each
// member that runs a shard reads all of them. The estimate therefore counts the bytes of the blocks that skip indexes
// neither answer nor rule out, in a sample of the chunks. The sample consists of a few groups of chunks that begin at
// about the same time, because those are in the same bundle.

const (
	// sampleGroups is the number of groups, and sampleGroupSize the number of chunks in each.
	sampleGroups    = 3
	sampleGroupSize = 128
	// maxCandidates bounds the chunks among which the groups are chosen.
	maxCandidates = 4096
	// chunkOverhead is the work on a chunk whose lines are not read, in bytes of lines.
	chunkOverhead = 256
)

// reading is what a query does with the lines of a selection.
type reading struct {
	query *syntax.LogQuery
	// agg is nil for a log query.
	agg *syntax.RangeAggregation
}

// plain reports whether the query counts all lines or their bytes.
func (r reading) plain() bool {
	return r.agg != nil && len(pipeline.Effective(r.query.Stages)) == 0 && r.agg.Unwrap == nil
}

// String is equal for readings that cost the same.
func (r reading) String() string {
	if r.agg != nil {
		return r.agg.String()
	}
	return r.query.String()
}

func (r reading) pipeline() (*pipeline.Pipeline, error) {
	if r.agg != nil {
		return pipeline.BuildSample(r.agg, &syntax.Grouping{})
	}
	return pipeline.Build(r.query.Stages)
}

// sampledChunk is a chunk in the bucket with the labels of its stream.
type sampledChunk struct {
	chunk  logql.LazyChunk
	labels labels.Labels
	// from is the first millisecond of the chunk.
	from int64
}

func chunksIn(streams []logql.Stream) (total int) {
	for i := range streams {
		total += len(streams[i].Chunks)
	}
	return total
}

// sampleChunks returns the groups of a sample of the chunks in the bucket. With oneDay, a group has only chunks that
// begin on the same day, and so are in one bundle.
func sampleChunks(streams []logql.Stream, oneDay bool) []sampledChunk {
	total := chunksIn(streams)
	stride, seen := total/maxCandidates+1, 0
	candidates := make([]sampledChunk, 0, total/stride+1)
	for i := range streams {
		for _, c := range streams[i].Chunks {
			if seen++; seen%stride != 0 {
				continue
			}
			if ref, ok := c.Identity().Ref(); ok {
				candidates = append(candidates, sampledChunk{chunk: c, labels: streams[i].Labels, from: ref.From})
			}
		}
	}
	if len(candidates) == 0 {
		return nil
	}

	slices.SortFunc(candidates, func(a, b sampledChunk) int { return cmp.Compare(a.from, b.from) })
	sample := make([]sampledChunk, 0, min(len(candidates), sampleGroups*sampleGroupSize))
	for g := range sampleGroups {
		third := candidates[g*len(candidates)/sampleGroups : (g+1)*len(candidates)/sampleGroups]
		group := third[max(len(third)-sampleGroupSize, 0)/2:][:min(len(third), sampleGroupSize)]
		for _, c := range group {
			if !oneDay || schema.Day(c.from) == schema.Day(group[len(group)/2].from) {
				sample = append(sample, c)
			}
		}
	}
	return sample
}

// sampleBytes returns the bytes that a query reads of the average chunk within an interval. A chunk without a skip
// index counts as guess bytes. The result is zero if no sample can be taken.
func (r *request) sampleBytes(
	ctx context.Context, streams []logql.Stream, span model.Interval, read reading, guess float64,
) float64 {
	load := r.q.deps.Peers.SkipIndexes
	if load == nil {
		return 0
	}
	// Each sample is a round trip. That of an earlier run of a log query will do if it is far from suggesting parts.
	if each := r.spread.bytesEach; read.agg == nil && each > 0 {
		most := float64(smaller(int(payingBytes), r.lim.TSDBMaxBytesPerShard)) / 4
		if each*float64(chunksIn(streams)) < most {
			return each
		}
	}
	// A log query reads the filters of all its chunks anyway. A metric query may get by with other parts.
	sample := sampleChunks(streams, read.agg != nil)
	if len(sample) == 0 {
		return 0
	}
	pipe, err := read.pipeline()
	if err != nil {
		return 0 // The query reports the error.
	}
	pipe = pipe.WithLevels(r.query.Levels.Within(span))
	planner := blockplan.New(blockplan.Needs{First: span.Start, Last: span.End - 1, Pipeline: pipe})
	var bytes, chunks float64
	for i := range sample {
		first, last := sample[i].chunk.Bounds()
		chunks += share(first, last, span)
	}

	// A search for an ID reads the filters of hardly any chunk, and neither must its sample.
	sample = slices.DeleteFunc(sample, func(c sampledChunk) bool {
		return planner.ReadsNoLines(c.labels, c.chunk) || planner.LacksIDs(ctx, c.labels, c.chunk)
	})
	refs := make([]model.ChunkRef, len(sample))
	for i := range sample {
		refs[i], _ = sample[i].chunk.Identity().Ref()
	}
	var pins mapped.Pins
	defer pins.Release()
	for i, index := range load(ctx, &pins, refs, pipe.Filters()) {
		first, last := refs[i].Bounds()
		part := share(first, last, span)
		switch {
		case pipe.Refuses(sample[i].labels):
		case index == nil:
			bytes += part * guess
		case !pipe.MetadataOnly():
			bytes += float64(planner.BytesToRead(sample[i].labels, index))
		}
	}
	if chunks == 0 {
		return 0
	}
	each := chunkOverhead + bytes/chunks
	if read.agg == nil {
		r.spread.bytesEach = each
	}
	return each
}
