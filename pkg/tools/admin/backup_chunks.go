package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
)

// chunkState is what a backup knows about a chunk. The zero value is a chunk that the destination lacks.
type chunkState struct {
	// size is that of the object in the destination, if isStored is set.
	size     int64
	isStored bool
	// isSound is set if the object was checked by this run or by that of the newest snapshot. Other objects may be left
	// from an interrupted run, and a crash of the machine may have emptied them.
	isSound bool
	// isWithheld is set if the source cannot give the chunk, and a copy may have deleted lines (backup_deletes.go).
	isWithheld bool
	// isTaken is set if the new snapshot has the chunk, or names it as lost.
	isTaken bool
}

// chunkCopier copies the chunks of a backupRun, and adds them to its snapshot.
type chunkCopier struct {
	*backupRun
	processed processedParts
	progress  func(more, done int64)

	mu     sync.Mutex
	chunks map[model.ChunkRef]chunkState
	// unread has the errors of the chunks that the source lacks, or has in a damaged form.
	unread map[model.ChunkRef]error
}

// newChunkCopier lists the chunks of the destination, and compares them with the newest of its snapshots.
func (r *backupRun) newChunkCopier(ctx context.Context, snapshots []string) (*chunkCopier, error) {
	c := &chunkCopier{backupRun: r, chunks: map[model.ChunkRef]chunkState{}, unread: map[model.ChunkRef]error{}}
	var err error
	if c.processed, err = processedIn(&r.snap); err != nil {
		return nil, err
	}
	objects := r.to.objects()
	err = objects.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
		if name, err := objects.ParseChunkKey(info.Key); err == nil {
			c.chunks[name.ChunkRef] = chunkState{size: info.Size, isStored: true}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the chunks in %s: %w", r.to.Name(), err)
	}
	if len(snapshots) == 0 {
		return c, nil
	}
	newest, err := r.to.read(ctx, snapshots[len(snapshots)-1])
	if errors.Is(err, snapshot.ErrDamaged) {
		return c, nil // All chunks are checked again.
	}
	if err != nil {
		return nil, err
	}
	processedBefore, err := processedIn(newest)
	if err != nil {
		return nil, err
	}
	processedSince, damaged := c.processed.since(processedBefore), map[string]bool{}
	for _, p := range newest.Problems {
		damaged[p.Key] = true
	}
	for _, old := range newest.Chunks {
		state := c.chunks[old.ChunkRef]
		isIntact := state.isStored && state.size == old.Size && !damaged[old.Name().Key()]
		if isIntact && !processedSince.mayConcern(old.ChunkRef, nil) {
			state.isSound = true
			c.chunks[old.ChunkRef] = state
		}
	}
	return c, nil
}

// copyAll copies one day after the other. It reads the index of a day right before its chunks, so that few of them are
// replaced in between, however long the backup takes.
func (c *chunkCopier) copyAll(ctx context.Context) error {
	tables, err := c.from.Tables(ctx, fsck.AllDays)
	if err != nil {
		return err
	}
	for i, table := range tables {
		var end func()
		what := fmt.Sprintf("backing up %s (day %d of %d)", dateOf(table.Day), i+1, len(tables))
		c.progress, end = progress(c.o, what)
		err := c.copyDay(ctx, table)
		end()
		if errors.Is(err, fsck.ErrDamaged) {
			return fmt.Errorf("%w; repair it with logstore rebuild-index -from %[2]s -to %[2]s", err, dateOf(table.Day))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyDay copies the chunks of a table. If one has gone, the compactor has probably replaced it, so the table is read
// again. A chunk is lost only if the table still names it after it was missed.
func (c *chunkCopier) copyDay(ctx context.Context, table fsck.Table) error {
	for {
		contents, err := c.from.ChunksOf(ctx, table)
		if err != nil {
			return err
		}
		names := contents.Chunks
		missedBefore := len(c.unread)
		// A chunk that was missed is tried once more, since the store may have written the same chunk again.
		wanted := slices.DeleteFunc(slices.Clone(names), func(name schema.ChunkName) bool {
			return c.chunks[name.ChunkRef].isSound || c.chunks[name.ChunkRef].isTaken
		})
		c.progress(int64(len(wanted)), 0)
		if err := inParallel(ctx, c.parallel, wanted, c.copyChunk); err != nil {
			return err
		}
		if len(c.unread) == missedBefore {
			c.take(names)
			return nil
		}
	}
}

// inParallel calls fn for the chunks, until a call fails.
func inParallel(
	ctx context.Context, limit int, names []schema.ChunkName, fn func(context.Context, schema.ChunkName) error,
) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for _, name := range names {
		if groupCtx.Err() != nil {
			break
		}
		group.Go(func() error { return fn(groupCtx, name) })
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// isLostOrDamaged reports whether the error of opening a chunk will not go away by a retry.
func isLostOrDamaged(err error) bool {
	return errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) || errors.Is(err, chunk.ErrForeign)
}

// copyChunk makes sure that the destination has a chunk, or else notes why the source does not give it.
func (c *chunkCopier) copyChunk(ctx context.Context, name schema.ChunkName) error {
	defer c.progress(0, 1)
	if err := c.lease.check(); err != nil {
		return err
	}
	c.mu.Lock()
	state := c.chunks[name.ChunkRef]
	c.mu.Unlock()

	there := c.to.chunks.NameOf(name.ChunkRef)
	var stored *chunk.Chunk
	if state.isStored {
		var err error
		if stored, _, err = c.to.chunks.Open(ctx, there); err != nil && !isLostOrDamaged(err) {
			return fmt.Errorf("cannot read chunk %s in %s: %w", there.Key(), c.to.Name(), err)
		}
	}
	mayHaveDeletedLines := c.processed.mayConcern(name.ChunkRef, stored)
	var body []byte
	var unread error
	if stored == nil || mayHaveDeletedLines {
		if _, body, unread = c.from.Open(ctx, name); unread != nil && !isLostOrDamaged(unread) {
			return fmt.Errorf("cannot read chunk %s: %w", name.Key(), unread)
		}
	}
	state.isSound, state.isWithheld = unread == nil, unread != nil && mayHaveDeletedLines

	needsCopy := state.isSound && stored == nil
	if !state.isSound && !state.isStored && !state.isWithheld {
		needsCopy = chunk.Recover(body, name.ChunkRef) != nil // Queries read the intact blocks of a damaged chunk.
	}
	if needsCopy {
		objects := c.to.objects()
		if err := objects.Bucket.Put(ctx, objects.ChunkKey(there), body); err != nil {
			return fmt.Errorf("cannot copy a chunk to %s: %w", c.to.Name(), err)
		}
		state.size, state.isStored = int64(len(body)), true
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.chunks[name.ChunkRef] = state
	if unread != nil {
		c.unread[name.ChunkRef] = unread
	}
	if needsCopy {
		c.result.Copied++
		c.result.CopiedBytes += state.size
	}
	return nil
}

// take adds the chunks of a table to the snapshot.
func (c *chunkCopier) take(names []schema.ChunkName) {
	for _, name := range names {
		state := c.chunks[name.ChunkRef]
		if state.isTaken {
			continue // It began on an earlier day.
		}
		state.isTaken = true
		c.chunks[name.ChunkRef] = state
		taken := snapshot.Chunk{ChunkRef: name.ChunkRef, Size: state.size}
		if state.isStored && !state.isWithheld {
			c.snap.Chunks = append(c.snap.Chunks, taken)
		}
		if !state.isSound {
			reason := c.unread[name.ChunkRef].Error()
			if name.Layout != schema.Nested {
				reason = name.Key() + " in the store: " + reason
			}
			c.snap.Problems = append(c.snap.Problems, snapshot.Problem{Key: taken.Name().Key(), Error: reason})
		}
	}
}

// unneeded returns the chunks of the destination that the new snapshot does not have.
func (c *chunkCopier) unneeded() map[model.ChunkRef]bool {
	refs := map[model.ChunkRef]bool{}
	for ref, state := range c.chunks {
		if state.isStored && (!state.isTaken || state.isWithheld) {
			refs[ref] = true
		}
	}
	return refs
}
