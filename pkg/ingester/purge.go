package ingester

import (
	"context"

	"logstore/pkg/format/chunk"
)

// Purge removes entries from the logs of earlier runs. All replayed chunks are flushed without these entries, and the
// logs are drained, before the ingester serves. So a purge never meets a new push, and one that a crash has interrupted
// can be repeated.
type Purge struct {
	// Filter returns the entries of a chunk that stay. It is called concurrently.
	Filter func(*chunk.Chunk) (*chunk.Chunk, error)
	// Done is called after the drain, and before the first push is accepted.
	Done func()
}

// PurgeAtStart makes Run begin with a purge. It must be called before Run.
func (i *Ingester) PurgeAtStart(p Purge) { i.flusher.purge.Store(&p) }

// finishPurge drains the replayed logs if there is a purge.
func (i *Ingester) finishPurge(ctx context.Context) error {
	p := i.flusher.purge.Load()
	if p == nil {
		return nil
	}
	if err := i.Drain(ctx); err != nil {
		return context.Cause(ctx) // A drain retries until the ingester stops.
	}
	i.flusher.purge.Store(nil)
	p.Done()
	return nil
}
