package blockplan

import (
	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// The least or the greatest timestamp of a block is one of its bounds. That bound answers the block if
//
//  1. the block is described. Its bounds are then the exact times of two entries, which the bounds of a chunk in the
//     index and the columns of times are not;
//  2. no mask touches the block, which planBlocks and the sizes of a chunk ensure;
//  3. no other bucket wants entries of the block (Needs.TimeBound);
//  4. all entries are of one series, and all or none have a real label __timestamp__. Both hold if they agree in the
//     metadata that matters to the pipeline.

var (
	blocksByTimeBound = shortcut.New("block: answered by its first or last timestamp")
	chunksByTimeBound = shortcut.New("chunk: answered by its first or last timestamp")
)

// whyNoTimeBound returns NoReason if a bound answers a block.
func (p *Planner) whyNoTimeBound(b *skipindex.Block) Reason {
	if !b.Unique {
		return Undescribed
	}
	if _, ok := p.needs.TimeBound(b.MinTime, b.MaxTime); !ok {
		return RoundedTimes
	}
	if _, ok := p.needs.Pipeline.UniformMetadata(nil, b); !ok {
		return Shape
	}
	return NoReason
}

// timeBoundOfChunk is SummarizeChunk for a query with Needs.TimeBound.
func (p *Planner) timeBoundOfChunk(c *Chunk) (s Step, blocks int) {
	var whole skipindex.Block
	if stats := c.Sizes(logql.BlockStats); stats.Exact() && stats.MetaBytes == 0 {
		whole = skipindex.Block{MinTime: stats.First, MaxTime: stats.Last, Entries: stats.Entries, Unique: true}
		blocks = stats.Blocks
	} else if named := c.AsBlock(p.needs.Pins); named != nil {
		whole, blocks = named.Block, named.Blocks
	}
	if p.whyNoTimeBound(&whole) != NoReason {
		return s, 0
	}
	chunksByTimeBound.Taken(1)
	return Step{Access: Bounds, First: whole.MinTime, Last: whole.MaxTime, Described: &whole}, blocks
}
