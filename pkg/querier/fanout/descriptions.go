package fanout

import (
	"sync"

	"logstore/internal/background"
	"logstore/internal/lru"
	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
)

const (
	// describedBytes bounds the memory of descriptions, and describedBlock is the size of one without its columns.
	describedBytes = 64 << 20
	describedBlock = 400
	// maxUndescribed is how many blocks may wait to be described. Blocks beyond are queued again by the next query that
	// reads them.
	maxUndescribed = 256
)

// DescribeBlock builds the skip-index entry of a block with the given compressed size.
type DescribeBlock func(b *chunk.Batch, size int) skipindex.Block

// descriptions caches skip-index entries of head and sealed blocks in memory that queries of this member have read and
// the ingester had not described: blocks of other members, and of streams that another member describes. They are built
// in the background, so that the next query need not read the block. A nil one is empty.
type descriptions struct {
	describe DescribeBlock
	queue    *background.Queue

	mu    sync.Mutex
	known *lru.Cache[chunk.BlockID, skipindex.Block]
}

func newDescriptions(describe DescribeBlock) *descriptions {
	if describe == nil {
		return nil
	}
	return &descriptions{
		describe: describe,
		queue:    background.NewQueue(maxUndescribed),
		known:    lru.New[chunk.BlockID, skipindex.Block](membudget.Scaled(describedBytes)),
	}
}

// of returns the description of a block, if there is one.
func (d *descriptions) of(id chunk.BlockID) (skipindex.Block, bool) {
	if d == nil {
		return skipindex.Block{}, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.known.Get(id)
}

// later queues a block to be described, unless the queue is full.
func (d *descriptions) later(id chunk.BlockID, block *chunk.Block) {
	if d == nil {
		return
	}
	held := *block
	d.queue.Add(func() {
		if _, ok := d.of(id); ok {
			return
		}
		batch := chunk.GetBatch()
		defer chunk.PutBatch(batch)
		if batch.Decompress(&held) != nil || batch.Decode() != nil {
			return // the query that reads the block reports it
		}
		b := d.describe(batch, id.Length)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.known.Put(id, b, int64(describedBlock+b.Memory()))
	})
}
