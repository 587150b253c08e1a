package compactor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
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
// Only the marks of chunks outside the index count, and only for an earlier expiry (marks.Dues).
type replacedChunks struct {
	buckets []objstore.Bucket
	dues    *marks.Dues
}

func (r *replacedChunks) load(ctx context.Context) (err error) {
	if r.dues == nil {
		r.dues, err = marks.ReadDues(ctx, marks.Orphan, r.buckets...)
	}
	return err
}

// rescue takes deleted lines out of expired chunks.
type rescue struct {
	writer *chunkWriter
	gone   *replacedChunks
	// due is the due time of the expiry record that has the chunks.
	due time.Time
	// removed gets the chunks that are replaced.
	removed *removals
}

func newRescue(writers *writerDeps, term *leader.Term, record marks.Object, gone *replacedChunks) *rescue {
	// The marks must count as later than the record, even if the delay was lowered meanwhile.
	due := slices.MaxFunc([]time.Time{writers.newDue(), record.Due}, time.Time.Compare)
	return &rescue{
		writer:  newChunkWriter(writers, marks.OrphansTable, record.Bucket, term),
		gone:    gone,
		due:     record.Due,
		removed: newRemovals(record.Bucket, marks.OrphansTable, due),
	}
}

// cleaned sorts the chunks that may still come back.
type cleaned struct {
	unchanged    []marks.ExpiredChunk
	replacements []marks.ExpiredChunk
	// absent chunks have no object, and unread ones could not be examined.
	absent []marks.ExpiredChunk
	unread []marks.ExpiredChunk
}

// clean applies delete requests, by tenant, to the chunks that may still come back, and stores the replacements.
func (r *rescue) clean(
	ctx context.Context, chunks []marks.ExpiredChunk, due map[string][]*deletes.Filter,
) (*cleaned, error) {
	if err := r.gone.load(ctx); err != nil {
		return nil, err
	}
	deps, result := r.writer.deps, &cleaned{}
	var mu sync.Mutex
	err := r.writer.each(ctx, len(chunks), func(ctx context.Context, i int) error {
		e := chunks[i]
		if !r.gone.dues.Latest(e.Name).Before(r.due) {
			return nil
		}
		var rest *substitute
		object, err := deps.chunks.StatChunk(ctx, e.Name)
		absent := errors.Is(err, objstore.ErrNotFound)
		if err == nil {
			missed := missedRequests(deps.requests, e.Name, object)
			rest, err = r.replace(ctx, e, slices.Concat(due[e.Name.Tenant], missed))
		} else if !absent {
			err = r.writer.unread.tolerate(ctx, err)
		}

		mu.Lock()
		defer mu.Unlock()
		switch {
		case absent:
			result.absent = append(result.absent, e)
		case err != nil:
			result.unread = append(result.unread, e)
			return r.writer.unread.postpone(err, concerning(e, due[e.Name.Tenant])...)
		case rest == nil:
			result.unchanged = append(result.unchanged, e)
		default:
			r.removed.replaced.Add(e.Mark)
			if !rest.empty {
				e.Name = rest.Name
				result.replacements = append(result.replacements, e)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return result, r.writer.flush(ctx)
}

// replace returns what takes the place of a chunk, or nil if the chunk stays as it is.
func (r *rescue) replace(ctx context.Context, e marks.ExpiredChunk, filters []*deletes.Filter) (*substitute, error) {
	filters = concerning(e, filters)
	if slices.ContainsFunc(filters, func(f *deletes.Filter) bool { return f.Covers(e.Name.Bounds()) }) {
		return &substitute{empty: true}, nil
	}
	// A frozen leader may yet remove a condemned chunk, so its lines need another key.
	condemned := r.writer.term.Condemned(schema.ContentKey(e.Name.ChunkRef))
	if len(filters) == 0 && !condemned {
		return nil, nil
	}
	return r.writer.replace(ctx, rewriteRequest{name: e.Name, filters: filters, newKey: condemned})
}

// concerning returns the delete requests that may match lines of an expired chunk.
func concerning(e marks.ExpiredChunk, filters []*deletes.Filter) (found []*deletes.Filter) {
	for _, f := range filters {
		if f.Overlaps(e.Name.Bounds()) && f.MatchStream(e.Labels) {
			found = append(found, f)
		}
	}
	return found
}

// commit stores the marks. The replacements must be in the index or among the expired marks by now.
func (r *rescue) commit(ctx context.Context) error {
	if err := r.removed.finish(ctx); err != nil {
		return err
	}
	return withdrawMarks(ctx, r.writer.bucket, r.writer.marksKeys)
}

// deleteFromExpired applies delete requests, by tenant, to the expired chunks. It returns the requests that have
// reached all of these chunks, also with an error.
func (d *deleteState) deleteFromExpired(
	ctx context.Context, term *leader.Term, filters map[string][]*deletes.Filter,
) (map[string][]*deletes.Filter, error) {
	if len(filters) == 0 {
		return nil, nil
	}
	records, err := d.marks.listExpired(ctx)
	if err != nil {
		return nil, err
	}
	var errs []error
	gone, finished := &replacedChunks{buckets: d.buckets.all()}, maps.Clone(filters)
	for _, record := range records {
		r := newRescue(d.writers, term, record, gone)
		if err := r.deleteFrom(ctx, d.marks, record, filters); err != nil {
			return nil, fmt.Errorf("cannot apply delete requests to expired chunks: %w", err)
		}
		for tenant := range finished {
			finished[tenant] = slices.DeleteFunc(slices.Clone(finished[tenant]), r.writer.unread.holdsUp)
		}
		errs = append(errs, r.writer.unread.err)
	}
	return finished, errors.Join(errs...)
}

func (r *rescue) deleteFrom(
	ctx context.Context, store *markStore, record marks.Object, filters map[string][]*deletes.Filter,
) error {
	chunks, err := store.readExpired(ctx, record)
	chunks = slices.DeleteFunc(chunks, func(e marks.ExpiredChunk) bool {
		return len(concerning(e, filters[e.Name.Tenant])) == 0
	})
	if err != nil || len(chunks) == 0 {
		return err
	}
	result, err := r.clean(ctx, chunks, filters)
	if err != nil {
		return err
	}
	r.removed.expired.AddExpired(result.replacements...)
	return r.commit(ctx)
}
