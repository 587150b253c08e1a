package compactor

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/objstore"
)

// A chunk that the compactor writes is either published or removed, whenever its writer stops. A chunk that no index
// file references would stay for good, because retention finds chunks in the index.
//
//  1. The writer, which is the leader or a helper, stores a deletion mark for each new chunk before the chunk.
//  2. The leader withdraws these marks when it has published the table.
//  3. Marks that are not withdrawn fall due like all others. The sweep removes the chunks that no table references,
//     and keeps the marks for chunks that arrive later still.
//
// The key of a chunk is known only when the chunk is encoded. So encoded chunks wait in a batch, which shares one
// object of marks. A writer has two batches in memory at most: it fills one while it stores the other.
const (
	batchBytes  = 16 << 20
	batchChunks = 1024
)

// chunkBatch has new chunks that are neither marked nor stored. Marks and objects have the same order.
type chunkBatch struct {
	marks   []marks.Mark
	objects [][]byte
	size    int
}

// put adds a new chunk to the batch, and stores the batch if it is full. The chunk is in the bucket after flush.
func (w *chunkWriter) put(ctx context.Context, m marks.Mark, object []byte) error {
	release, err := occupy(ctx, w.filling)
	if err != nil {
		return err
	}
	defer release()
	b := &w.batch
	b.marks, b.objects, b.size = append(b.marks, m), append(b.objects, object), b.size+cap(object)
	if b.size < batchBytes && len(b.marks) < batchChunks {
		return nil
	}
	stored, err := occupy(ctx, w.storing)
	if err != nil {
		return err
	}
	defer stored()
	full := w.batch
	w.batch = chunkBatch{}
	release()
	return w.store(ctx, full)
}

// flush stores the last batch, and makes all new chunks durable. No put may be running.
func (w *chunkWriter) flush(ctx context.Context) error {
	last := w.batch
	w.batch = chunkBatch{}
	if err := w.store(ctx, last); err != nil || len(w.marksKeys) == 0 {
		return err
	}
	return w.deps.chunks.SyncObjects(ctx)
}

func (w *chunkWriter) store(ctx context.Context, b chunkBatch) error {
	return w.writeMarked(ctx, b.marks, func(ctx context.Context, i int) error {
		if _, err := w.deps.chunks.PutObject(ctx, b.marks[i].Name.ChunkRef, b.objects[i]); err != nil {
			return err
		}
		w.deps.metrics.chunksWritten.Inc()
		w.deps.metrics.bytesWritten.Add(float64(len(b.objects[i])))
		return pointChunkWritten.Hit()
	})
}

// writeMarked stores the marks of new chunks, and then calls write concurrently with the index of each chunk. It is
// the only way in which the compactor writes chunks. Calls must not overlap.
func (w *chunkWriter) writeMarked(
	ctx context.Context, chunks []marks.Mark, write func(context.Context, int) error,
) error {
	if len(chunks) == 0 {
		return nil
	}
	marked := marks.NewWriter(w.bucket, marks.New, w.table, w.deps.newDue())
	marked.Add(chunks...)
	if err := marked.Finish(ctx); err != nil {
		return err
	}
	w.marksKeys = append(w.marksKeys, marked.Keys()...)
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(rewriteWorkers)
	for i := range chunks {
		group.Go(func() error {
			if err := groupCtx.Err(); err != nil {
				return err
			}
			if w.term != nil {
				if err := w.term.CheckHeld(); err != nil {
					return err
				}
			}
			return write(groupCtx, i)
		})
	}
	return group.Wait()
}

// withdrawMarks removes the marks of new chunks that the index references now.
func withdrawMarks(ctx context.Context, b objstore.Bucket, keys []string) error {
	return objstore.EachKey(ctx, keys, func(ctx context.Context, key string) error {
		if err := b.Delete(ctx, key); err != nil {
			return fmt.Errorf("cannot cancel the scheduled cleanup of new chunks that are now indexed: %w", err)
		}
		return nil
	})
}

// keep stores swept marks of new chunks again, unless no late write is expected any more.
//
// The writer of marks that were not withdrawn may be frozen, so its chunks may arrive after their sweep. These marks
// are therefore kept for leader.FrozenDoubt, and swept again after pauses that grow with their age.
//
// Another pass has mostly published the same chunks meanwhile. Kept marks concern only the objects that were written
// since their last sweep. Otherwise they would remove published chunks if an index file were lost.
func (g *garbageCollector) keep(ctx context.Context, c *collection, o marks.Object, chunks []marks.Mark) error {
	age, delay := c.began.Sub(o.FirstDue), g.cfg.chunkDelay()
	if !precedesChunks(o) || age >= leader.FrozenDoubt {
		return nil
	}
	kept := o.Keep(c.began.Add(max(age/4, delay)), c.began.Add(-delay))
	kept.Add(chunks...)
	return kept.Finish(ctx)
}

// precedesChunks reports whether marks were written before their chunks.
func precedesChunks(o marks.Object) bool { return o.Kind == marks.New || o.Kind == marks.Kept }
