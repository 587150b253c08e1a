package ingester

import (
	"logstore/internal/bufpool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

// smallBuffers is the buffer pool of small chunks: very many streams that are spilled repeatedly need many buffers. It
// keeps buffers of up to 4 KiB. Streams grow through the larger sizes together, and would leave a buffer of each size
// behind. These, and buffers that a reader may hold, are left to the garbage collector.
var smallBuffers = bufpool.New(256, 9)

// smallChunk returns the size up to which a chunk keeps its batches as they were pushed: a quarter of a block. Beyond
// it they are moved to a builder. Tenants with very many streams have few entries in each, for which the overhead of a
// builder is too large.
func (a *appender) smallChunk() int { return a.cfg.BlockSize / 4 }

// A builder has each text of metadata once, and batches repeat it for each entry. From heavyMetadata bytes for an entry
// and leastPromoted bytes of batches on, a builder is the smaller of the two.
const (
	heavyMetadata = 256
	leastPromoted = 4 << 10
)

// staysSmall reports whether a small chunk keeps its batches at a size. metadata is the size of the metadata of its
// newest batch's first entry. Only batches can be spilled, so no chunk is promoted early while memory is short.
func (a *appender) staysSmall(size, metadata int) bool {
	if metadata >= heavyMetadata && size > leastPromoted && a.memory.used.Load() < a.memory.softLimit()/2 {
		return false
	}
	return size <= a.smallChunk()
}

// appendSmall appends a batch to a small chunk.
func (p *memChunk) appendSmall(kind byte, data []byte, entries int, oldest, newest int64) {
	need := len(data) + 1 + 5
	if cap(p.small)-len(p.small) < need {
		bigger := append(smallBuffers.Get(len(p.small)+need), p.small...)
		if !p.smallShared {
			smallBuffers.Put(p.small)
		}
		p.small, p.smallShared = bigger, false
	}
	if p.smallEntries == 0 {
		p.smallOldest, p.smallNewest = oldest, newest
	}
	p.smallMarks = p.smallMarks.with(len(p.small), p.smallNewest)
	p.small = appendSmallBatch(p.small, kind, data)
	p.smallEntries += entries
	p.smallOldest, p.smallNewest = min(p.smallOldest, oldest), max(p.smallNewest, newest)
}

// promoteLocked moves the batches of a small chunk to a builder.
func (a *appender) promoteLocked(p *memChunk, pairs *[]model.Pair) {
	p.b = chunk.NewBuilder(p.version)
	p.withMetadata = p.version >= chunk.Version4
	small, shared := p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries, p.smallMarks = nil, false, 0, nil
	admit := func(kind byte, batch []byte) []byte {
		a.beforeBatchLocked(p, kind)
		return batch
	}
	if err := appendSmallBatches(p.b, small, pairs, admit); err != nil {
		a.log.Error("BUG: cannot read back batch", "stream", p.stream.labels.String(), "err", err)
		a.metrics.lostBatches.Inc()
	}
	if !shared {
		smallBuffers.Put(small)
	}
}

// appendSmallBatches appends the encoded batches of a small chunk to a builder. admit is called before each batch, and
// returns the entries of it that are to be appended.
func appendSmallBatches(
	b *chunk.Builder, data []byte, pairs *[]model.Pair, admit func(kind byte, batch []byte) []byte,
) error {
	for len(data) > 0 {
		kind, run, rest, err := readSmallBatch(data)
		if err != nil {
			return err
		}
		if err := appendBatch(b, kind, admit(kind, run), pairs); err != nil {
			return err
		}
		data = rest
	}
	return nil
}
