package fanout

import (
	"context"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
)

// readElsewhere reads a block whose member has failed from another replica, or from the bucket. It reports false if
// there is no other copy.
//
// The failure of each copy must be known, because the ledger assumes that one missing member costs no line. So a member
// that fails is reported to the ledger, and a failure of the bucket is an error.
func (x *replicatedIndex) readElsewhere(
	ctx context.Context, block int, opts logql.ReadOptions, b *chunk.Block,
) (bool, error) {
	for _, at := range x.others[block] {
		r := x.replicas[at.replica]
		c, err := r.Read(ctx, []int{at.block}, opts)
		if err == nil {
			*b = c.Blocks[0]
			return true, nil
		}
		if r.member == nil || ctx.Err() != nil {
			return false, err
		}
		r.member.read.goWithout(r.member.member, err)
	}

	if x.stored == nil {
		return false, nil
	}
	c, err := x.stored.Open(ctx)
	if err != nil {
		return false, err
	}

	want := &x.blocks[block]
	sum, length, _ := x.Sum(block)
	for i := range c.Blocks {
		if s := &c.Blocks[i]; s.MinTime == want.MinTime && s.Sum() == sum && s.Bytes() == length {
			*b = *s
			return true, nil
		}
	}

	// A small chunk is cut into blocks and compressed only for its object.
	return copyRange(c, want.MinTime, want.MaxTime, b)
}

// copyRange makes a block of the entries that a chunk has in the closed range [first, last]. It reports false if there
// are none.
func copyRange(c *chunk.Chunk, first, last int64, b *chunk.Block) (bool, error) {
	builder := chunk.NewBuilder(chunk.Version4)
	it := chunk.Iterate(c)
	defer it.Close()

	for it.Next() && it.Timestamp() <= last {
		if it.Timestamp() < first {
			continue
		}
		if err := builder.Append(it.Timestamp(), it.Line(), it.Metadata()); err != nil {
			return false, err
		}
	}
	if it.Err() != nil || builder.Entries() == 0 {
		return false, it.Err()
	}

	*b = builder.Chunk().Blocks[0]
	return true, nil
}
