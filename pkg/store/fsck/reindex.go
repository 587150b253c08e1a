package fsck

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Index writes the index rows of chunks. Put may be called for a chunk more than once.
type Index interface {
	Put(ctx context.Context, entries []schema.IndexEntry) error
}

// batchSize is how many chunks are indexed in one call.
const batchSize = 4096

// Skipped is a chunk that could not be indexed, or only in part, and the error.
type Skipped struct {
	Key   string `json:"key"`
	Error string `json:"error"`
	Fault Fault  `json:"-"`
}

// Indexed is the result of Copy.Run.
type Indexed struct {
	Chunks int64 `json:"chunks"`
	Bytes  int64 `json:"bytes"`
	// Cleaned counts chunks that had lines of processed delete requests, and are indexed without these.
	Cleaned int64 `json:"cleaned,omitempty"`
	// Copied counts chunks whose objects were written to another bucket.
	Copied int64 `json:"copied"`
	// Repaired counts chunks whose objects in the other bucket could not be read. A copy replaces them.
	Repaired int64     `json:"repaired,omitempty"`
	Skipped  []Skipped `json:"skipped"`
	// Counts are the chunks and entries by tenant and day.
	Counts Counts `json:"-"`
}

// Copy indexes chunks, and can copy their objects to another bucket.
type Copy struct {
	From *Bucket
	// To is the bucket to which the objects are copied, unless it has them intact; nil copies none.
	To *Bucket
	// IsNew reports whether To is known to lack a chunk, which spares a request. It may be nil.
	IsNew func(schema.ChunkName) bool
	Index Index
	// Deletions are applied to their chunks: the remaining entries are written to a new chunk in From.
	Deletions Deletions
	// Write is set to write; otherwise everything is read and nothing is written.
	Write    bool
	Parallel int
	Progress Progress
}

// Run indexes chunks. A chunk with a Fault is skipped and listed in the result: no query could read it. A chunk that can
// be read in part is listed, too, but indexed.
func (c *Copy) Run(ctx context.Context, chunks []schema.ChunkName) (*Indexed, error) {
	r := &copying{Copy: c, out: &Indexed{Counts: Counts{}, Skipped: []Skipped{}}}
	c.Progress.Add(len(chunks), 0)
	for batch := range slices.Chunk(chunks, batchSize) {
		r.entries = nil
		if err := InParallel(ctx, c.Parallel, batch, r.copyChunk); err != nil {
			return r.out, err
		}
		if c.Write && len(r.entries) > 0 {
			if err := c.index(ctx, r.entries); err != nil {
				return r.out, fmt.Errorf("cannot index chunks (%d in the batch): %w", len(r.entries), err)
			}
		}
	}
	return r.out, r.faults.Err()
}

// index makes the chunks that were written durable, and then indexes them.
func (c *Copy) index(ctx context.Context, entries []schema.IndexEntry) error {
	for _, objects := range cmp.Or(c.To, c.From).Chunks {
		if err := objstore.Sync(ctx, objects.Bucket); err != nil {
			return err
		}
	}
	return c.Index.Put(ctx, entries)
}

// Upload is Run with an index of its own, whose tables it uploads to a bucket. Before the upload it calls check, which
// may be nil. Unless Write is set, it is only Run.
func (c Copy) Upload(
	ctx context.Context, chunks []schema.ChunkName, to *Bucket, uploader string, check func(*Indexed) error,
) (out *Indexed, err error) {
	if !c.Write {
		return c.Run(ctx, chunks)
	}
	err = to.WithIndex(ctx, uploader, func(ix Index) error {
		c.Index = ix
		if out, err = c.Run(ctx, chunks); err != nil || check == nil {
			return err
		}
		return check(out)
	})
	return out, err
}

// copying is a run of a Copy.
type copying struct {
	*Copy
	faults Faults

	mu  sync.Mutex
	out *Indexed
	// entries are the index entries of the current batch.
	entries []schema.IndexEntry
}

// copyChunk opens a chunk, copies its object if To is set, and adds its index entry.
func (r *copying) copyChunk(ctx context.Context, name schema.ChunkName) error {
	defer r.Progress.Add(0, 1)
	fetched, err := r.From.Fetch(ctx, name)
	if err != nil {
		return err
	}
	r.faults.Add(fetched)
	if fetched.Fault != NoFault {
		r.skip(name, fetched)
	}
	if fetched.Chunk == nil {
		return nil
	}

	rest, as, object, isCleaned, err := r.rewrite(ctx, name, fetched.Chunk)
	if err != nil {
		return err
	}
	if isCleaned {
		r.mu.Lock()
		r.out.Cleaned++
		r.mu.Unlock()
		if rest == nil {
			return nil
		}
		name, fetched = as, Fetched{Chunk: rest, Body: object}
	}

	there, err := r.faultOfCopy(ctx, name, fetched.Body, isCleaned)
	if err != nil {
		return err
	}
	// A damaged original must not replace a copy of which more may be left.
	isRepaired := fetched.Fault == NoFault && (there == Corrupt || there == Withheld)
	isCopied := r.Write && (there == Missing || isRepaired)
	if isCopied {
		copied := r.To.NameOf(name.ChunkRef)
		o := r.To.StoreOf(copied)
		if err := o.Bucket.Put(ctx, o.ChunkKey(copied), fetched.Body, objstore.Batched); err != nil {
			return fmt.Errorf("cannot copy chunk %s: %w", name.Key(), err)
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.out.Chunks++
	r.out.Bytes += int64(len(fetched.Body))
	if isCopied {
		r.out.Copied++
	}
	if isRepaired {
		r.out.Repaired++
	}
	r.out.Counts.add(name, fetched.Chunk)
	kb, lines := fetched.Chunk.IndexSize()
	r.entries = append(r.entries, schema.IndexEntry{Ref: name.ChunkRef, Labels: fetched.Chunk.Labels, KB: kb, Entries: lines})
	return nil
}

// faultOfCopy compares the object that To has under the key of a chunk with the original.
func (r *copying) faultOfCopy(ctx context.Context, name schema.ChunkName, original []byte, isRewritten bool) (Fault, error) {
	if r.To == nil {
		return NoFault, nil
	}
	copied := r.To.NameOf(name.ChunkRef)
	from, to := r.From.StoreOf(name), r.To.StoreOf(copied)
	if !isRewritten && from.Bucket.Name() == to.Bucket.Name() && from.ChunkKey(name) == to.ChunkKey(copied) {
		return NoFault, nil // It is the same object.
	}
	if r.IsNew != nil && r.IsNew(name) {
		return Missing, nil
	}
	body, err := r.To.Get(ctx, copied)
	switch fault := FaultOf(err); {
	case err != nil && fault == NoFault:
		return NoFault, fmt.Errorf("cannot read chunk %s in %s: %w", name.Key(), to.Bucket.Name(), err)
	case err == nil && !bytes.Equal(body, original):
		return Corrupt, nil
	default:
		return fault, nil
	}
}

// skip lists a chunk that has a fault.
func (r *copying) skip(name schema.ChunkName, fetched Fetched) {
	skipped := Skipped{Key: name.Key(), Error: fetched.Err.Error(), Fault: fetched.Fault}
	if fetched.Chunk != nil {
		skipped.Error += "; the parts that can be read are indexed"
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.out.Skipped = append(r.out.Skipped, skipped)
}
