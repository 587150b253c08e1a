package blockplan

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
)

// MaySummarize reports whether the bounds of a field or of time may answer blocks or chunks of a stream.
func (p *Planner) MaySummarize(stream labels.Labels) bool {
	return p.needs.TimeBound != nil || (p.summarizes && p.needs.Columns.MaySummarize(stream))
}

// summarize gives a step the summary of its block, and reports whether that answers the block.
func (p *Planner) summarize(stream labels.Labels, s *Step) (ok bool) {
	if p.needs.TimeBound != nil {
		if ok = p.whyNoTimeBound(s.Described) == NoReason; ok {
			blocksByTimeBound.Taken(1)
		}
		return ok
	}
	if p.MaySummarize(stream) && p.inOneBucket(s.First, s.Last) {
		s.Summary, ok = p.needs.Columns.Summarize(stream, s.Described)
	}
	return ok
}

// SummarizeChunk returns one step with the access Bounds for all blocks of a chunk, if its skip index is in memory and
// answers it. t is the chunk's result of Count. blocks is 0 if the chunk needs a plan.
func (p *Planner) SummarizeChunk(stream labels.Labels, c *Chunk, t *Total) (s Step, blocks int) {
	if p.needs.TimeBound != nil {
		return p.timeBoundOfChunk(c)
	}
	whole := c.AsBlock(p.needs.Pins)
	if whole == nil {
		return s, 0
	}
	s = Step{Access: Bounds, First: whole.MinTime, Last: whole.MaxTime, Described: &whole.Block}
	mayRepeat := !whole.Unique || !t.alone
	if mayRepeat && !p.needs.Extreme || !p.summarize(stream, &s) {
		return s, 0
	}
	chunksSummarized.Taken(1)
	return s, whole.Blocks
}

// outOfBounds reports whether a comparison rules out a whole chunk by its skip index in memory.
func (p *Planner) outOfBounds(stream labels.Labels, c *Chunk) (blocks int, ok bool) {
	if !p.compares {
		return 0, false
	}
	if whole := c.AsBlock(p.needs.Pins); whole != nil && p.needs.Pipeline.OutOfBounds(stream, &whole.Block) {
		return whole.Blocks, true
	}
	return 0, false
}

// setAside moves the steps of a chain that need no merge to its front, and returns the other steps. An entry that is
// repeated does not change a least or greatest value.
func (p *Planner) setAside(chain []Step) (rest []Step) {
	// But its copies may differ in their levels, and only one of them may count.
	byLevel := p.needs.TimeBound != nil && p.needs.Pipeline.WantsMetadata(logline.DetectedLevel)
	if !p.needs.Extreme || byLevel {
		return chain
	}
	others := len(chain)
	for i := len(chain) - 1; i >= 0; i-- {
		if chain[i].Access != Bounds {
			others--
			chain[i], chain[others] = chain[others], chain[i]
		}
	}
	return chain[others:]
}
