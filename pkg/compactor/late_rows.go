package compactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// ReuseFor returns the age up to which a writer may add an index row for a chunk without writing its object again. A
// sweep does not wait for rows that are younger than half of the chunk delay, and spares the objects that are younger
// than all of it. So the object of such a row is spared, with a quarter of the delay left for writing the row.
func (c *Config) ReuseFor() time.Duration { return c.chunkDelay() / 4 }

// maySweep reports whether all index rows that may reference a marked chunk are in the bucket.
//
// The replicas of a stream write the same chunk, and each of them writes a row for it. A replica that is down, or
// cannot reach the bucket, uploads its row late. If the chunk were removed before that, the row would stay for good:
// queries would warn of a lost chunk, or find it in a cache with lines that are deleted. Recent rows do no harm,
// because their chunks are young and are spared.
//
// A store above its size limit asks for the rows too, but does not wait for a member that fails: a full disk would be
// worse. findSwept removes the rows that such a member uploads later.
func (g *garbageCollector) maySweep(ctx context.Context, exceedsSize bool) bool {
	if g.uploadIndexes == nil {
		return true
	}
	err := g.uploadIndexes(ctx, g.cfg.chunkDelay()/2)
	if exceedsSize {
		err = nil
	}
	if err != nil && !g.waitsForPeer && ctx.Err() == nil {
		g.logger.Warn("peer has index files to upload, delaying the removal of chunks", "err", err)
	}
	g.waitsForPeer = err != nil
	return err == nil
}

// findSwept notes the rows of chunks that retention by size has removed from the store already. It looks only at the
// days that retention by size has removed, and asks for each chunk, because lines may have been pushed anew for such a
// day. A chunk is stored before its row, so a chunk that is missing here is not on its way.
func (p *plan) findSwept(ctx context.Context, chunks Chunks) error {
	if !p.expiry.mayHaveSwept(p.o.table) {
		return nil
	}
	return p.eachChunk(func(id streamID, key []byte, name schema.ChunkName) error {
		if !p.expiry.mayBeSwept(name) || p.cutoff(id).Expires(name) {
			return nil
		}
		_, err := chunks.StatChunk(ctx, name)
		if errors.Is(err, objstore.ErrNotFound) {
			p.swept[string(key)] = true
		} else if err != nil && !objstore.IsUnreadable(err) {
			return fmt.Errorf("cannot check whether chunk %s exists: %w", key, err)
		}
		return nil
	})
}
