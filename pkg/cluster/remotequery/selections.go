package remotequery

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
)

// selections are the open selections, whose chunks other members may still fetch.
type selections struct {
	last atomic.Uint64
	mu   sync.Mutex
	byID map[uint64][]heldChunk
}

// heldChunk is a chunk that the caller may fetch, with its block index if the caller got that.
type heldChunk struct {
	chunk logql.LazyChunk
	index logql.ReplicaIndex
}

func newSelections() *selections {
	s := &selections{byID: map[uint64][]heldChunk{}}
	// A query may outlast a restart of this member. Its ID must not name a selection of the new process.
	s.last.Store(rand.Uint64() >> 2)
	return s
}

func (s *selections) put(chunks []heldChunk) uint64 {
	id := s.last.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byID[id] = chunks
	return id
}

func (s *selections) drop(id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byID, id)
}

func (s *selections) chunk(id uint64, n int) (heldChunk, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	chunks, ok := s.byID[id]
	if !ok || n >= len(chunks) {
		return heldChunk{}, errors.New("the member has already released the data selected for this query; run " +
			"the query again")
	}
	return chunks[n], nil
}

// serveChunk answers with a whole chunk of a selection.
func (s *selections) serveChunk(ctx context.Context, req []byte) ([]byte, error) {
	d := newDecoder(req)
	id, n := d.Uvarint(), d.int()
	if err := d.end(); err != nil {
		return nil, err
	}
	p, err := s.chunk(id, n)
	if err != nil {
		return nil, err
	}
	c, err := p.chunk.Open(ctx)
	if err != nil {
		return nil, err
	}
	return chunk.AppendTransfer(nil, c)
}
