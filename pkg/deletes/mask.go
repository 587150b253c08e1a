package deletes

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// mask is the logql.Mask of some filters on the entries of one stream.
type mask struct {
	stream  labels.Labels
	filters []*Filter
}

// Parts implements logql.Mask.
func (m *mask) Parts() (parts skipindex.Parts) {
	for _, f := range m.filters {
		if f.pipe != nil {
			parts |= f.pipe.Filters()
		}
	}
	return parts
}

// predicates returns what a block must contain for a filter to match one of its entries. A filter hides the entries
// that its query returns, so the predicates are those of that query.
func (m *mask) predicates(f *Filter) []skipindex.Predicate {
	if f.pipe == nil {
		return nil
	}
	return f.pipe.Predicates(m.stream)
}

// Touches implements logql.Mask.
func (m *mask) Touches(b *skipindex.Block) bool {
	return slices.ContainsFunc(m.filters, func(f *Filter) bool {
		return b.Touches(f.First, f.Last) && b.MayContain(m.predicates(f))
	})
}

// Covers implements logql.Mask.
func (m *mask) Covers(first, last int64) bool {
	return slices.ContainsFunc(m.filters, func(f *Filter) bool { return f.Covers(first, last) })
}

// Key implements logql.Mask.
func (m *mask) Key() string {
	var key []byte
	for _, f := range m.filters {
		key = binary.AppendVarint(binary.AppendVarint(key, f.First), f.Last)
		key = binary.AppendUvarint(key, f.pipeID)
	}
	return string(key)
}

// apply returns a chunk without the hidden entries of the blocks that touches accepts. Each block keeps its place, also
// if no entry is left.
func (m *mask) apply(ctx context.Context, c *chunk.Chunk, touches func(block int) bool) (*chunk.Chunk, error) {
	out := *c
	out.Blocks = slices.Clone(c.Blocks)
	var matcher *Matcher
	slot := cpupool.NewSlot(ctx)
	defer slot.Release()

	for i := range out.Blocks {
		if out.Blocks[i].Entries == 0 || !touches(i) {
			continue
		}
		if matcher == nil {
			matcher = NewMatcher(m.filters, m.stream)
			matcher.cpu = slot
		}
		if err := slot.Acquire(); err != nil {
			return nil, err
		}
		err := removeMatches(matcher, &out.Blocks[i])
		if err := errors.Join(err, slot.Err()); err != nil {
			return nil, err
		}
	}
	return &out, nil
}

// removeMatches replaces a block by its entries that do not match. A block without a match stays compressed. The block
// keeps its MinTime, so that it keeps its place where blocks are sorted by time.
func removeMatches(m *Matcher, b *chunk.Block) error {
	stored := &chunk.Chunk{Blocks: []chunk.Block{*b}}
	if found, err := hasMatch(m, stored); !found || err != nil {
		return err
	}

	opts := chunk.MergeOptions{
		BlockSize: math.MaxInt,
		Keep:      func(ts int64, line []byte, metadata []model.Pair) bool { return !m.Match(ts, line, metadata) },
	}
	if b.Symbols != nil {
		opts.Version = chunk.Version4
	}
	builder, err := chunk.Merge(opts, stored)
	if err != nil {
		return err
	}

	left := builder.Chunk().Blocks
	if len(left) == 0 {
		left = chunk.Placeholder(1).Blocks
		left[0].MaxTime = b.MinTime
	}
	left[0].MinTime = b.MinTime
	*b = left[0]
	return nil
}

func hasMatch(m *Matcher, c *chunk.Chunk) (bool, error) {
	it := chunk.Iterate(c)
	defer it.Close()
	for it.Next() {
		if m.Match(it.Timestamp(), it.Line(), it.Metadata()) {
			return true, nil
		}
	}
	return false, it.Err()
}
