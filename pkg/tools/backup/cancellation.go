package backup

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/store/fsck"
)

// cancellations finds out which pending requests of a snapshot were cancelled. A request also leaves the list if it is
// removed after it was carried out, or is lost with the store. So only its lines can prove a cancellation.
type cancellations struct {
	*restoreRun
	// restored is the name of the snapshot.
	restored string
	// filters has the filters of its pending requests, by the keys of the requests.
	filters map[string][]*deletes.Filter
}

// prove reports whether a later snapshot has a line that a request selects in the restored one. A request that was
// carried out leaves none, while retention and other requests may take any number from one that was cancelled.
// A store that has lost lines may have lost the request with them, so with hasLost it must have all of the lines.
func (c *cancellations) prove(ctx context.Context, key, later string, hasLost bool) (bool, error) {
	own := c.filters[key]
	before, err := c.chunksOf(ctx, c.restored, own)
	after, errLater := c.chunksOf(ctx, later, own)
	if err := errors.Join(err, errLater); err != nil {
		return false, err
	}
	missing, err := c.countLines(ctx, own, before.Without(after), after)
	if err != nil || hasLost && missing > 0 {
		return false, err
	}
	all, err := c.countLines(ctx, own, before, fsck.ChunkSet{})
	return err == nil && all > missing, err
}

// chunksOf returns the chunks of a snapshot that have the tenant and the time of some filters.
func (c *cancellations) chunksOf(ctx context.Context, name string, filters []*deletes.Filter) (fsck.ChunkSet, error) {
	var names []schema.ChunkName
	_, err := c.From.read(ctx, name, func(chunk snapshot.Chunk) {
		concerns := func(f *deletes.Filter) bool { return f.Part.Tenant == chunk.Tenant && f.Overlaps(chunk.Bounds()) }
		if slices.ContainsFunc(filters, concerns) {
			chunk.Tenant = c.present.intern(chunk.Tenant)
			names = append(names, chunk.Name())
		}
	})
	return fsck.NewChunkSet(c.From.chunks, names), err
}

// countLines counts the lines that some filters select, which the chunks have and the excepted chunks lack.
func (c *cancellations) countLines(
	ctx context.Context, filters []*deletes.Filter, chunks, excepted fsck.ChunkSet,
) (int64, error) {
	var count atomic.Int64
	overlapping := chunks.Overlapping(func(string) []*deletes.Filter { return filters })
	err := chunks.Subtract(ctx, excepted, overlapping, c.Parallel, func(_ schema.ChunkName, lines fsck.Lines) error {
		count.Add(int64(lines.Matching()))
		return nil
	})
	return count.Load(), err
}
