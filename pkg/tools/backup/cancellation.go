package backup

import (
	"context"
	"errors"
	"slices"
	"strings"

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

// errMatch ends the reading of chunks at the first line that a request selects.
var errMatch = errors.New("the request selects a line")

// prove reports whether a later snapshot has every line that a request selects in the restored one, and at least one.
// A line may be missing if another request goes on hiding it.
func (c *cancellations) prove(ctx context.Context, key, later string) (bool, error) {
	own := c.staying[key]
	before, err := c.chunksOf(ctx, c.restored, own)
	after, errLater := c.chunksOf(ctx, later, own)
	if err := errors.Join(err, errLater); err != nil {
		return false, err
	}
	gone := before.Without(after)
	gone.Deletions = gone.Overlapping(func(tenant string) (others []*deletes.Filter) {
		for other, filters := range c.staying {
			if other != key && strings.HasPrefix(other, tenant+":") {
				others = append(others, filters...)
			}
		}
		return others
	})

	if isMissing, err := c.selectsLine(ctx, own, gone, after); isMissing || err != nil {
		return false, err
	}
	for _, chunks := range []fsck.ChunkSet{after, before} {
		if hasLine, err := c.selectsLine(ctx, own, chunks, fsck.ChunkSet{}); !hasLine {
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

// selectsLine reports whether some filters select a line that the chunks have, and the excepted chunks lack.
func (c *cancellations) selectsLine(
	ctx context.Context, filters []*deletes.Filter, chunks, excepted fsck.ChunkSet,
) (bool, error) {
	overlapping := chunks.Overlapping(func(string) []*deletes.Filter { return filters })
	err := chunks.Subtract(ctx, excepted, overlapping, c.Parallel, func(_ schema.ChunkName, lines fsck.Lines) error {
		if lines.Matching() > 0 {
			return errMatch
		}
		return nil
	})
	if errors.Is(err, errMatch) {
		return true, nil
	}
	return false, err
}
