package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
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
	// staying has the filters of its pending requests that are not known to be cancelled, by the keys of the requests.
	staying map[string][]*deletes.Filter
}

// prove reports whether a later snapshot has most of the lines that a request selects in the restored one. A request
// that was carried out leaves none, although a repeated push may bring a few back. One that was cancelled leaves all,
// except those that retention or another request has taken. Lines that another request goes on hiding do not count.
func (c *cancellations) prove(ctx context.Context, key, later string) (bool, error) {
	own := c.staying[key]
	before, err := c.chunksOf(ctx, c.restored, own)
	after, errLater := c.chunksOf(ctx, later, own)
	if err := errors.Join(err, errLater); err != nil {
		return false, err
	}
	visible := before
	visible.Deletions = before.Overlapping(func(tenant string) (others []*deletes.Filter) {
		for other, filters := range c.staying {
			if other != key && strings.HasPrefix(other, tenant+":") {
				others = append(others, filters...)
			}
		}
		return others
	})
	gone := before.Without(after)
	gone.Deletions = visible.Deletions

	missing, err := c.countLines(ctx, own, gone, after)
	if err != nil {
		return false, err
	}
	counted := []fsck.ChunkSet{visible}
	if missing == 0 { // One line is enough then, also if another request hides it: both may have been cancelled.
		counted = []fsck.ChunkSet{before, after}
	}
	for _, chunks := range counted {
		if all, err := c.countLines(ctx, own, chunks, fsck.ChunkSet{}); err != nil || all <= 2*missing {
			return false, err
		}
	}
	delete(c.staying, key)
	return true, nil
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
