package blockplan

import (
	"cmp"
	"context"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// targetChunkBytes is the default size of a full chunk.
const targetChunkBytes = 1500 << 10

// FetchBytes estimates the memory that Fetch takes for a chunk. It is 0 only if there is nothing to fetch.
func (p *Planner) FetchBytes(c *Chunk, plan *Plan) int64 {
	if plan.Index != nil {
		return FetchBytes(plan.Steps)
	}
	if sizes := c.Sizes(logql.IndexSize); sizes.Known() { // The index has the size before compression.
		return min(sizes.Bytes+1<<10, targetChunkBytes)
	}
	return max(p.openedBytes.Load(), 1)
}

// learnSize updates the average size. An update that is lost to a concurrent one does no harm.
func (p *Planner) learnSize(c *chunk.Chunk) {
	size := int64(0)
	for i := range c.Blocks {
		size += int64(c.Blocks[i].Bytes())
	}
	average := p.openedBytes.Load()
	p.openedBytes.Store(average + (size-average)/8)
}

// Fetch reads the blocks that a plan needs, and removes the steps of blocks that turn out to be empty. If the plan has
// no block index, it opens the chunk and makes the steps.
func (p *Planner) Fetch(ctx context.Context, stream labels.Labels, c *Chunk, plan *Plan) (err error) {
	if plan.Index != nil {
		plan.Steps, err = p.Read(ctx, stream, plan.Steps)
		return err
	}
	if plan.Opened, err = c.Open(ctx); err != nil {
		return err
	}
	p.learnSize(plan.Opened)

	blocks := plan.Opened.Blocks
	plan.Steps = make([]Step, 0, len(blocks))
	for i := range blocks {
		b := &blocks[i]
		if b.Entries == 0 || !p.wants(stream, i, b.MinTime, b.MaxTime) {
			continue
		}
		s := Step{Access: Lines, Reason: p.whyOpened(c, b), First: b.MinTime, Last: b.MaxTime, Number: i, Block: b}
		s.Sequence = plan.Opened.Sequence
		if p.needs.Detail == Samples && !s.narrow(c) {
			continue
		}
		p.useHeader(stream, &s)
		plan.Steps = append(plan.Steps, s)
	}
	if p.needs.Detail == Sizes {
		plan.shareTexts()
	}
	return nil
}

// whyOpened returns the reason for a block of a chunk that was opened without a block index.
func (p *Planner) whyOpened(c *Chunk, b *chunk.Block) Reason {
	switch {
	case p.alwaysLines != NoReason:
		return p.alwaysLines
	case !b.Compressed():
		return Undescribed
	case !p.wantsIndex(c), p.needs.Columns != nil && p.fields == 0:
		return ColumnMissing
	}
	return NoSkipIndex
}

// narrow reduces a block of a growing chunk to the entries that the chunk had when it was selected. Later entries may
// also be in another chunk, which was selected later, and blocks of which are counted already because nothing seemed to
// share their time. It reports whether anything is left.
func (s *Step) narrow(c *Chunk) bool {
	if s.First < c.First || s.Last > c.Last {
		s.First, s.Last, s.Narrowed = max(s.First, c.First), min(s.Last, c.Last), true
	}
	return s.First <= s.Last
}

// Read reads the blocks of the steps that are Unread, with one call for each chunk. It removes the steps of blocks that
// turn out to be empty: all their entries are hidden, or they are lost and the result has a warning.
func (p *Planner) Read(ctx context.Context, stream labels.Labels, steps []Step) ([]Step, error) {
	return p.read(ctx, stream, steps, logql.ReadOptions{})
}

// ReadWithSequence is Read, and also sets Step.Sequence. That may cost another request for the header of each chunk.
func (p *Planner) ReadWithSequence(ctx context.Context, stream labels.Labels, steps []Step) ([]Step, error) {
	return p.read(ctx, stream, steps, logql.ReadOptions{Sequence: true})
}

func (p *Planner) read(
	ctx context.Context, stream labels.Labels, steps []Step, opts logql.ReadOptions,
) ([]Step, error) {
	for i := range steps {
		if steps[i].Unread() {
			if err := p.readChunk(ctx, stream, steps[i:], opts); err != nil {
				return nil, err
			}
		}
	}
	return slices.DeleteFunc(steps, func(s Step) bool { return s.Block != nil && s.Block.Entries == 0 }), nil
}

// readChunk reads the unread blocks that belong to the chunk of the first step.
func (p *Planner) readChunk(ctx context.Context, stream labels.Labels, steps []Step, opts logql.ReadOptions) error {
	index := steps[0].Index
	unread := make([]*Step, 0, 8)
	for i := range steps {
		if s := &steps[i]; s.Index == index && s.Unread() {
			unread = append(unread, s)
		}
	}
	slices.SortFunc(unread, func(a, b *Step) int { return cmp.Compare(a.Number, b.Number) })
	numbers := make([]int, len(unread))
	for k, s := range unread {
		numbers[k] = s.Number
	}

	if test := p.testFor(stream, unread); test != nil {
		opts.Test = &logql.EntryTest{TextTest: test, First: p.needs.First, Last: p.needs.Last}
		for _, s := range unread {
			// Columns refer to entries by their places, which change if the test leaves some out.
			if s.Access == Columns && !isSealed(index, s.Number) {
				s.FallBack(s.Reason)
			}
		}
	}
	c, err := index.Read(ctx, numbers, opts)
	if err != nil {
		return err
	}
	for k, s := range unread {
		if s.Block = &c.Blocks[k]; s.Block.Entries == 0 {
			continue
		}
		if s.Sequence = c.Sequence; !s.Narrowed {
			s.First, s.Last = p.firstAfterRead(s, opts.Test), s.Block.MaxTime
		}
		if s.Access == Columns && !s.Block.Compressed() && isSealed(index, s.Number) {
			s.FallBack(UnusableColumn) // The block was rebuilt from other replicas, so its entries may have moved.
		}
		if p.needs.Detail == Sizes && s.Reason == Masked && s.Block.Entries < s.Described.Entries {
			s.useOwnTexts()
		}
		p.useHeader(stream, s)
	}
	return nil
}

// firstAfterRead returns Step.First for a block that was read. A test may have left out its first entries, but a merge
// relies on the order that its steps had. That order also decides ties, so it must not depend on the time range.
func (p *Planner) firstAfterRead(s *Step, test *logql.EntryTest) int64 {
	cutByTime := test != nil && test.TextTest == anyText && !s.Block.Compressed()
	if s.Access == Merge || (cutByTime && p.needs.Detail == Samples) {
		return min(s.First, s.Block.MinTime)
	}
	return s.Block.MinTime
}

var readWithinRange = shortcut.New("block: read only within the time range")

// anyText is the test of a query that rules out entries only by their time.
var anyText = &skipindex.TextTest{Holds: func([]byte) bool { return true }}

// testFor returns the test by which a source may leave out entries of some blocks, or nil if it must read them whole.
func (p *Planner) testFor(stream labels.Labels, unread []*Step) *skipindex.TextTest {
	if test := p.textTest(stream); test != nil || p.needs.Pipeline == nil {
		return test
	}
	var test *skipindex.TextTest
	for _, s := range unread {
		switch {
		case isSealed(s.Index, s.Number):
		case s.Access == Columns:
			return nil // Its columns save more, and need all entries in their places.
		case s.First < p.needs.First || s.Last > p.needs.Last:
			test = anyText
		}
	}
	if test != nil {
		readWithinRange.Taken(1)
	}
	return test
}

// Read reads the block of a step that has fallen back to its lines. The block may be empty.
func (s *Step) Read(ctx context.Context) error {
	c, err := s.Index.Read(ctx, []int{s.Number}, logql.ReadOptions{})
	if err != nil {
		return err
	}
	s.Block = &c.Blocks[0]
	return nil
}
