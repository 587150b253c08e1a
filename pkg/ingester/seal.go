package ingester

import (
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
)

// sealJob is a block that waits for compression, or a head that waits for the next of its filters.
type sealJob struct {
	p       *memChunk
	index   int
	raw     chunk.Block
	filters *headFilters
}

// runSealer compresses blocks until the queue is closed.
func (i *Ingester) runSealer() {
	for {
		j, ok := i.seals.get()
		if !ok {
			return
		}
		if j.filters != nil {
			i.filterHead(j.p, j.filters)
		} else {
			i.seal(j)
		}
	}
}

func (i *Ingester) seal(j sealJob) {
	sealed, err := chunk.Seal(j.raw, i.cfg.Encoding)
	s := j.p.stream
	var description skipindex.Block
	if err == nil && i.describer.buildsSkipIndex(s) {
		description = i.describer.describe(&j.raw, &sealed)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	j.p.sealing--
	j.p.rawBytes -= j.raw.Bytes()
	if err != nil {
		// The block stays uncompressed, and is compressed again when the chunk is stored.
		i.log.Error("cannot compress block", "stream", s.labels.String(), "err", err)
	} else {
		j.p.b.Replace(j.index, sealed)
		j.p.keepDescriptionLocked(j.index, description)
		i.metrics.blockRatio(j.raw.Bytes(), sealed.Bytes())
	}
	i.memory.accountLocked(j.p)
	if j.p.state == chunkClosed && j.p.sealing == 0 {
		i.enqueueLocked(j.p)
	}
}

// cutLocked cuts the head block of a chunk and queues it for compression.
func (i *Ingester) cutLocked(p *memChunk) {
	if p.b == nil {
		return
	}
	index, raw, ok := p.b.Cut()
	if !ok {
		return
	}
	p.sealing++
	p.rawBytes += raw.Bytes()
	i.seals.put(sealJob{p: p, index: index, raw: raw})
}

// closeChunkLocked closes an open chunk, which starts its flush.
func (i *Ingester) closeChunkLocked(p *memChunk, reason flushReason) {
	s := p.stream
	i.cutLocked(p)
	if s.open == p {
		s.open = nil
		if p.size > 0 {
			s.others = append(s.others, p)
		}
	}
	if p.size == 0 {
		i.streams.unflushedChunks.Add(-1)
		p.state = chunkIndexed // the flush loop removes it
		return
	}
	p.state, p.reason = chunkClosed, reason
	i.flushes.outstanding.Add(1)
	i.memory.accountLocked(p)
	if p.sealing == 0 {
		i.enqueueLocked(p)
	}
}
