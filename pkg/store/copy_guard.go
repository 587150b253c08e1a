package store

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// DeleteHistory has the processed delete requests of a tenant. pkg/deletes/history.go says why copies need it.
type DeleteHistory interface {
	// Spares reports whether it is certain that no request matches an entry of a chunk. stream may be empty.
	Spares(stream labels.Labels, ref model.ChunkRef, c *chunk.Chunk) bool
	// Version identifies the requests.
	Version() string
}

// copyGuard keeps the deleted lines of a stream from being read from copies.
type copyGuard struct {
	history DeleteHistory
	version string
	stream  labels.Labels
}

// newCopyGuard returns the guard of a stream, or nil if the tenant needs none.
func (s *Store) newCopyGuard(tenant string, stream labels.Labels) *copyGuard {
	if s.deps.DeleteHistory == nil {
		return nil
	}
	history := s.deps.DeleteHistory(tenant)
	if history == nil {
		return nil
	}
	return &copyGuard{history: history, version: history.Version(), stream: stream}
}

// guardCopies gives the chunks in a result of Select their guards.
func (s *Store) guardCopies(streams []logql.Stream) {
	if len(streams) == 0 {
		return
	}
	ofTenant := s.newCopyGuard(streams[0].Chunks[0].(*chunkRef).name.Tenant, labels.EmptyLabels())
	if ofTenant == nil {
		return
	}
	guards := make([]copyGuard, len(streams))
	for i := range streams {
		guards[i] = *ofTenant
		guards[i].stream = streams[i].Labels
		for _, c := range streams[i].Chunks {
			c.(*chunkRef).guard = &guards[i]
		}
	}
}

// mayUseCopy reports whether a copy, which may be nil, can replace the chunk's object.
func (p *chunkRef) mayUseCopy(c *chunk.Chunk) bool {
	return c != nil && (p.guard == nil || p.guard.history.Spares(p.guard.stream, p.name.ChunkRef, c))
}
