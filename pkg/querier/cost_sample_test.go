package querier_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// storedSource gives the chunks of a source the references that chunks in a bucket have.
type storedSource struct{ logql.Queryable }

type storedChunk struct{ logql.LazyChunk }

func (c storedChunk) Identity() logql.Identity {
	first, last := c.Bounds()
	return logql.StoredIdentity(&model.ChunkRef{From: first / 1e6, Through: last / 1e6}, "")
}

func (s storedSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for _, stream := range streams {
		for i, c := range stream.Chunks {
			stream.Chunks[i] = storedChunk{c}
		}
	}
	return streams, err
}

// TestOnlyLinesAreShared checks that other members get parts of a query if it has many bytes of lines to read, and not
// because it has many chunks.
func TestOnlyLinesAreShared(t *testing.T) {
	const streams, large = 500, 1 << 20
	line := []byte("level=info hay")
	block := skipindex.Build(
		skipindex.Input{Buf: line, Ts: []int64{0}, Start: []uint32{0}, End: []uint32{uint32(len(line))}},
		skipindex.Options{BitsPerKey: 32, MaxBytes: 1 << 10},
	)
	for name, c := range map[string]struct {
		stages    string
		blockSize int // Zero: the chunks have no skip indexes.
		shared    bool
	}{
		"large chunks":      {`|= "hay"`, large, true},
		"small chunks":      {`|= "hay"`, 100, false},
		"ruled out":         {`|= "quetzalcoatlus"`, large, false},
		"counted":           {``, large, false},
		"no skip indexes":   {``, 0, true},
		"nothing ruled out": {`!= "quetzalcoatlus"`, large, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFront(t, nil)
			members := newCrew(t, 2, f.src)
			block := block
			block.MinTime, block.MaxTime = f.now.UnixNano()-1e9, f.now.UnixNano()-1e9
			sampled := 0
			f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
				d.Peers = members.peers(storedSource{f.src})
				d.Peers.SkipIndexes = func(
					_ context.Context, _ *mapped.Pins, refs []model.ChunkRef, _ skipindex.Parts,
				) []*skipindex.ChunkIndex {
					sampled += len(refs)
					out := make([]*skipindex.ChunkIndex, len(refs))
					for i := 0; i < len(out) && c.blockSize > 0; i++ {
						metas := []skipindex.BlockMeta{{Size: c.blockSize}}
						out[i] = &skipindex.ChunkIndex{Blocks: []skipindex.Block{block}, Metas: metas}
					}
					return out
				}
			}, f.src)
			for i := range streams {
				entry := model.Entry{Timestamp: block.MinTime, Line: string(line)}
				f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i)), entry)
			}

			e, err := syntax.Parse(`sum(count_over_time({app=~".+"} ` + c.stages + ` [1h]))`)
			require.NoError(t, err)
			start := f.now.AddDate(0, 0, -7)
			p := difftest.Params{Expr: e, Step: time.Hour}
			p.Start, p.End = start.UnixNano(), f.now.Add(time.Hour).UnixNano()
			res := f.query(t, p)
			require.Empty(t, sameValue(f.plain(t, p), res.Value))
			require.Equal(t, c.shared, members.total() > 0)
			require.Less(t, sampled, streams)
			if !c.shared {
				require.EqualValues(t, 1, res.Stats.Subqueries)
			}
		})
	}
}

// meetingSource answers lookups of label values only when some number of them wait together.
type meetingSource struct {
	logql.Queryable
	arrived sync.WaitGroup
}

func (s *meetingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	s.arrived.Done()
	all := make(chan struct{})
	go func() { s.arrived.Wait(); close(all) }()
	select {
	case <-all:
		return s.Queryable.LabelValues(ctx, name, sel)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// TestDaysOfLabelsAreReadTogether checks that no day of a request for label values waits for another one.
func TestDaysOfLabelsAreReadTogether(t *testing.T) {
	const days = 30
	f := newFront(t, nil)
	src := &meetingSource{Queryable: f.src}
	src.arrived.Add(days)
	f.use(t, nil, src)
	end := f.now.UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	for d := range days {
		f.add(fmt.Sprint("a", d), end.AddDate(0, 0, -d).UnixNano()-1, "x")
	}

	ctx, cancel := context.WithTimeout(ofTenant(t), time.Minute)
	defer cancel()
	month := model.Interval{Start: end.AddDate(0, 0, -days).UnixNano(), End: end.UnixNano()}
	values, err := f.q.LabelValues(ctx, "app", querier.LabelRequest{Interval: month})
	require.NoError(t, err)
	require.Len(t, values, days)
}
