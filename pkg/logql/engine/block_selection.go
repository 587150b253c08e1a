package engine

import (
	"slices"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// blockSelection has the blocks of a chunk that matter to a range aggregation.
type blockSelection struct {
	// index is nil if the chunk has no block index.
	index logql.BlockIndex
	// answered are the blocks that their skip index answers, and wanted the blocks that must be read.
	answered []blockRead
	wanted   []blockRead
	// skipped counts the blocks that Bloom filters rule out.
	skipped int64
}

// indexSource returns the block index of a chunk with some parts, or nil.
type indexSource = func(skipindex.Parts) (logql.BlockIndex, error)

// selectBlocks selects the blocks of a chunk with as few parts of its skip index as possible. It first tries the parts
// that may answer all blocks, and gets the other parts only if some block would have to be read.
func (s *scan) selectBlocks(st *stream, p *boundedChunk, shared []closedSpan, get indexSource) (blockSelection, error) {
	predicates := s.plan.pipe.Predicates(st.labels)
	parts, fields := s.skip.parts(p), s.skip.fields

	if first, ok := s.sufficientParts(p, predicates); ok {
		index, err := get(first)
		if index == nil || err != nil {
			return blockSelection{}, err
		}
		if selection := s.choose(st, p.Mask(), index, predicates, shared); len(selection.wanted) == 0 {
			return selection, nil
		}
		parts |= first
		fields &^= first
	}

	index, err := withFields(parts, fields, predicates, get)
	if index == nil || err != nil {
		return blockSelection{}, err
	}
	return s.choose(st, p.Mask(), index, predicates, shared), nil
}

// sufficientParts returns a subset of the query's parts that is likely to answer all blocks of a chunk.
func (s *scan) sufficientParts(p *boundedChunk, predicates []skipindex.Predicate) (parts skipindex.Parts, ok bool) {
	if s.skip.columns {
		// The columns are most of a skip index, and all entries of a bucket are counted without them.
		return s.skip.filters, s.buckets.index(p.first) == s.buckets.index(p.last)
	}
	if s.skip.fields == 0 || !s.fields.allStored || len(predicates) == 0 {
		return 0, false
	}

	// The column of a field says exactly what Bloom filters say roughly. But IDs rarely have a column, and their Bloom
	// filters rule out nearly all chunks.
	return s.skip.fields, !slices.ContainsFunc(predicates, skipindex.Predicate.SeeksID)
}
