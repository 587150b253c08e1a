package compactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// An undo must not bring back lines of a delete request. Three rules see to that:
//
//   - A request is applied to the expired chunks before it is marked as processed. The rest of such a chunk is expired
//     in its place. So the undo is safe even if the request is removed later, or delete requests are turned off.
//   - An expired chunk that was replaced or deleted never comes back, whatever expiry records say.
//   - An earlier release passes over expired chunks. So the undo applies the processed requests once more to the chunks
//     that are older than these requests.

// replacedChunks are the chunks whose marks say that they are gone for good. It reads the marks on first use.
//
// Only the marks of chunks outside the index count, and only for an earlier expiry (mark_dues.go).
type replacedChunks struct {
	c    *Compactor
	dues *markDues
}

func (r *replacedChunks) load(ctx context.Context) (err error) {
	if r.dues == nil {
		r.dues, err = readMarkDues(ctx, func(name marksName) bool { return name.ofOrphans }, r.c.buckets()...)
	}
	return err
}

// rescue takes deleted lines out of expired chunks.
type rescue struct {
	writer *chunkWriter
	gone   *replacedChunks
	// due is the due time of the expiry record that has the chunks.
	due int64
	// marks get the chunks that are replaced.
	marks *removals
}

func (c *Compactor) newRescue(record expiryRecord, gone *replacedChunks) *rescue {
	b := record.bucket
	name, _ := parseMarksKey(marksKeyOfRecord(record.key))
	return &rescue{
		writer: c.newChunkWriter(orphansTable, b, c.notices, c.lock.checkHeld),
		gone:   gone,
		due:    name.due,
		// The marks must count as later than the record, even if the delay was lowered meanwhile.
		marks: newRemovals(b, orphansTable, max(c.newDue(), name.due)),
	}
}

// restorable returns the chunks that can take the place of expired chunks in the index.
func (r *rescue) restorable(ctx context.Context, chunks []expiredChunk) ([]expiredChunk, error) {
	unchanged, replacements, err := r.clean(ctx, chunks, nil)
	return append(unchanged, replacements...), err
}

// clean applies delete requests, by tenant, to the chunks that may still come back, and stores the replacements.
func (r *rescue) clean(
	ctx context.Context, chunks []expiredChunk, due map[string][]*deletes.Filter,
) (unchanged, replacements []expiredChunk, err error) {
	if err := r.gone.load(ctx); err != nil {
		return nil, nil, err
	}
	c := r.writer.c
	var mu sync.Mutex
	err = r.writer.each(ctx, len(chunks), func(ctx context.Context, i int) error {
		e := chunks[i]
		if r.gone.dues.latest(e.name) >= r.due {
			return nil
		}
		object, err := c.deps.Chunks.StatChunk(ctx, e.name)
		if errors.Is(err, objstore.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		rest, err := r.replace(ctx, e, slices.Concat(due[e.name.Tenant], c.missedRequests(e.name, object)))
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		if rest == nil {
			unchanged = append(unchanged, e)
			return nil
		}
		if !rest.empty {
			replacements = append(replacements, expiredChunk{mark{e.series, rest.name}, e.labels})
		}
		return r.marks.replaced.add(e.series, []byte(e.name.Key()))
	})
	if err == nil {
		err = r.writer.flush(ctx)
	}
	return unchanged, replacements, err
}

// replace returns what takes the place of a chunk, or nil if the chunk stays as it is.
func (r *rescue) replace(ctx context.Context, e expiredChunk, filters []*deletes.Filter) (*substitute, error) {
	filters = slices.DeleteFunc(filters, func(f *deletes.Filter) bool { return !e.concerns(f) })
	if slices.ContainsFunc(filters, func(f *deletes.Filter) bool { return f.Covers(e.name.Bounds()) }) {
		return &substitute{empty: true}, nil
	}
	// A frozen leader may yet remove a condemned chunk, so its lines need another key.
	condemned := r.writer.notices.condemned(schema.ContentKey(e.name.ChunkRef))
	if len(filters) == 0 && !condemned {
		return nil, nil
	}
	return r.writer.replace(ctx, rewriteRequest{name: e.name, filters: filters, newKey: condemned})
}

func (c *expiredChunk) concerns(f *deletes.Filter) bool {
	return f.Overlaps(c.name.Bounds()) && f.MatchStream(c.labels)
}

// commit stores the marks. The replacements must be in the index or among the expired marks by now.
func (r *rescue) commit(ctx context.Context) error {
	if err := r.marks.finish(ctx); err != nil {
		return err
	}
	return withdrawMarks(ctx, r.writer.bucket, r.writer.marksKeys)
}

// deleteFromExpired applies delete requests, by tenant, to the expired chunks.
func (c *Compactor) deleteFromExpired(ctx context.Context, filters map[string][]*deletes.Filter) error {
	records, err := c.listRecords(ctx)
	if err != nil {
		return err
	}
	gone := &replacedChunks{c: c}
	for _, record := range records {
		if err := c.deleteFromRecord(ctx, record, filters, gone); err != nil {
			return fmt.Errorf("cannot apply delete requests to expired chunks: %w", err)
		}
	}
	return nil
}

func (c *Compactor) deleteFromRecord(
	ctx context.Context, record expiryRecord, filters map[string][]*deletes.Filter, gone *replacedChunks,
) error {
	chunks, err := c.readRecord(ctx, record)
	chunks = slices.DeleteFunc(chunks, func(e expiredChunk) bool {
		return !slices.ContainsFunc(filters[e.name.Tenant], e.concerns)
	})
	if err != nil || len(chunks) == 0 {
		return err
	}

	r := c.newRescue(record, gone)
	_, replacements, err := r.clean(ctx, chunks, filters)
	if err != nil {
		return err
	}
	for _, e := range replacements {
		if err := r.marks.expired.addExpired(e); err != nil {
			return err
		}
	}
	c.undone = "" // The undo has not seen the new record.
	return r.commit(ctx)
}
