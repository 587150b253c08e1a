package backup

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
)

// copier copies the chunks of a run, and marks those of its snapshot.
type copier struct {
	*run
	processed processedParts
	progress  fsck.Progress

	mu sync.Mutex
	// unread has the errors of the chunks that the source does not give intact.
	unread map[model.ChunkRef]error
}

// newCopier compares the chunks of the destination with the newest of its snapshots.
func (r *run) newCopier(ctx context.Context) (*copier, error) {
	c := &copier{run: r, unread: map[model.ChunkRef]error{}}
	var err error
	if c.processed, err = processedIn(&r.snap); err != nil {
		return nil, err
	}
	if len(r.snapshots) == 0 {
		return c, nil
	}
	newest, err := r.To.read(ctx, r.snapshots[len(r.snapshots)-1], func(old snapshot.Chunk) {
		if e := r.chunks.lookUp(old.ChunkRef); e != nil && e.has(stored) && e.Size == old.Size && !e.has(suspect) {
			e.flags |= sound
		}
	})
	if errors.Is(err, snapshot.ErrDamaged) {
		r.chunks.clear(sound) // All chunks are checked again.
		return c, nil
	}
	if err != nil {
		return nil, err
	}
	processedBefore, err := processedIn(newest)
	if err != nil {
		return nil, err
	}
	processedSince, damaged := c.processed.since(processedBefore), map[model.ChunkRef]bool{}
	for _, p := range newest.Problems {
		name, _ := schema.ParseChunkKey(p.Key) // take has formatted it.
		damaged[name.ChunkRef] = true
	}
	for e := range r.chunks.all() {
		if damaged[e.ChunkRef] || processedSince.mayConcern(e.ChunkRef, nil) {
			e.flags &^= sound
		}
	}
	return c, nil
}

// copyAll copies one day after the other. It reads the index of a day right before its chunks, so that few of them are
// replaced in between, however long the backup takes.
func (c *copier) copyAll(ctx context.Context) error {
	tables, err := c.From.Tables(ctx, fsck.AllDays)
	if err != nil {
		return err
	}
	for i, table := range tables {
		var end func()
		date := fsck.Date(table.Day)
		c.progress, end = c.Begin(fmt.Sprintf("backing up %s (day %d of %d)", date, i+1, len(tables)))
		err := c.copyDay(ctx, table)
		end()
		if errors.Is(err, fsck.ErrDamaged) {
			return fmt.Errorf("%w; repair it with logstore rebuild-index -from %[2]s -to %[2]s", err, date)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyDay copies the chunks of a table. If one has gone, the compactor has probably replaced it, so the table is read
// again. A chunk is lost only if the table still names it after it was missed.
func (c *copier) copyDay(ctx context.Context, table fsck.Table) error {
	for {
		contents, err := c.From.ChunksOf(ctx, table)
		if err != nil {
			return err
		}
		for _, name := range contents.Chunks {
			c.chunks.add(snapshot.Chunk{ChunkRef: name.ChunkRef}, 0)
		}
		c.chunks.sort()
		missedBefore := len(c.unread)
		// A chunk that was missed is tried once more, since the store may have written the same chunk again.
		var wanted []wantedChunk
		for _, name := range contents.Chunks {
			if e := c.chunks.find(name.ChunkRef); !e.has(sound | taken) {
				wanted = append(wanted, wantedChunk{name, e})
			}
		}
		c.progress.Add(len(wanted), 0)
		if err := fsck.InParallel(ctx, c.Parallel, wanted, c.copyChunk); err != nil {
			return err
		}
		if len(c.unread) == missedBefore {
			c.take(contents.Chunks)
			return nil
		}
	}
}

// wantedChunk is a chunk under its name in the source, with its entry.
type wantedChunk struct {
	name  schema.ChunkName
	entry *entry
}

// copyChunk makes sure that the destination has a chunk, or else notes why the source does not give it.
func (c *copier) copyChunk(ctx context.Context, wanted wantedChunk) error {
	defer c.progress.Add(0, 1)
	if err := c.lease.check(); err != nil {
		return err
	}
	name, e := wanted.name, wanted.entry
	var intactCopy *chunk.Chunk
	if e.has(stored) {
		there, err := c.To.chunks.Fetch(ctx, c.To.chunks.NameOf(name.ChunkRef))
		if err != nil {
			return err
		}
		if there.Fault == fsck.NoFault {
			intactCopy = there.Chunk
		}
	}
	mayHaveDeletedLines := c.processed.mayConcern(name.ChunkRef, intactCopy)
	var original fsck.Fetched
	if intactCopy == nil || mayHaveDeletedLines {
		var err error
		if original, err = c.From.Fetch(ctx, name); err != nil {
			return err
		}
	}

	e.flags &^= withheld
	var needsCopy bool
	switch {
	case original.Fault == fsck.NoFault:
		e.flags, needsCopy = e.flags|sound, intactCopy == nil
	case mayHaveDeletedLines:
		e.flags |= withheld
	default:
		needsCopy = !e.has(stored) && original.Chunk != nil // Queries read the intact blocks of a damaged chunk.
	}
	if needsCopy {
		key := c.To.keyOf(snapshot.Chunk{ChunkRef: name.ChunkRef})
		if err := c.To.bucket.Put(ctx, key, original.Body, objstore.Batched); err != nil {
			return classified{fmt.Errorf("cannot copy a chunk to %s: %w", c.To.Name(), err), errNotWritten}
		}
		e.Size, e.flags = int64(len(original.Body)), e.flags|stored
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if original.Fault != fsck.NoFault {
		c.unread[name.ChunkRef] = original.Err
	}
	if needsCopy {
		c.result.Copied++
		c.result.CopiedBytes += e.Size
	}
	return nil
}

// take adds the chunks of a table to the snapshot.
func (c *copier) take(names []schema.ChunkName) {
	for _, name := range names {
		e := c.chunks.find(name.ChunkRef)
		if e.has(taken) {
			continue // It began on an earlier day.
		}
		e.flags |= taken
		if !e.has(sound) {
			reason := c.unread[name.ChunkRef].Error()
			if name.Layout != schema.Nested {
				reason = name.Key() + " in the store: " + reason
			}
			c.snap.Problems = append(c.snap.Problems, snapshot.Problem{Key: e.Name().Key(), Error: reason})
		}
	}
}

// isInSnapshot reports whether the new snapshot has the chunk.
func (e *entry) isInSnapshot() bool { return e.has(taken) && e.has(stored) && !e.has(withheld) }
