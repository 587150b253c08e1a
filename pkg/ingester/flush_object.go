package ingester

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// object is an encoded chunk.
type object struct {
	chunk *chunk.Chunk
	data  []byte
	row   indexRow
}

// indexRow is the index entry of a chunk in the bucket, with the chunk's time range in nanoseconds.
type indexRow struct {
	entry schema.IndexEntry
	first int64
	last  int64
}

func newIndexRow(ref model.ChunkRef, lbls labels.Labels, stored *chunk.Chunk) indexRow {
	row := indexRow{entry: schema.IndexEntry{Ref: ref, Labels: lbls}}
	row.entry.KB, row.entry.Entries = stored.IndexSize()
	row.first, row.last, _ = stored.Bounds()
	return row
}

// objects is a pool of buffers for chunk objects.
var objects = sync.Pool{New: func() any { return new([]byte) }}

// storeObject stores the entries of a chunk that no peer has stored as an object in the bucket, and sets the index rows
// that make all of its entries findable.
func (f *flusher) storeObject(ctx context.Context, p *memChunk) error {
	s := p.stream
	c, err := p.assemble(f.cfg.BlockSize)
	if isDamage(err) && p.attempts+1 >= damagedAttempts {
		if err = f.dropDamaged(p); err == nil {
			c, err = p.assemble(f.cfg.BlockSize)
		}
	}
	if purge := f.purge.Load(); purge != nil && err == nil {
		c.Chunk, err = purge.Filter(c.Chunk)
	}
	if err != nil || len(c.Blocks) == 0 { // Without blocks, all of it was damaged or purged.
		return err
	}
	buffer := objects.Get().(*[]byte)
	c.Fingerprint = schema.Fingerprint(s.whole())
	o, err := f.encodeObject(ctx, p, c.Chunk, *buffer)
	if err != nil {
		return err
	}
	s.mu.Lock()
	p.key = schema.ContentKey(o.row.entry.Ref)
	s.mu.Unlock()

	rest, rows := f.withoutCovered(ctx, p, c.Chunk, f.coversToRead(p, o))
	p.trimmed = rest != c.Chunk
	if len(rest.Blocks) > 0 {
		if p.trimmed {
			if o, err = f.encodeObject(ctx, p, rest, o.data); err != nil {
				return err
			}
		}
		if err := f.putObject(ctx, p, o); err != nil {
			return err // The buffer is not reused, since the client may still be sending it.
		}
		rows = append(rows, o.row)
	}
	p.rows, *buffer = rows, o.data
	objects.Put(buffer)
	return nil
}

// putObject stores an object and its skip index, unless another replica has stored them.
func (f *flusher) putObject(ctx context.Context, p *memChunk, o *object) (err error) {
	if err := pointSealed.Hit(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, f.cfg.FlushTimeout)
	defer cancel()
	begin := time.Now()
	if p.written, err = f.store.PutObject(ctx, o.row.entry.Ref, o.data); err != nil {
		return err
	}
	if err := pointStored.Hit(); err != nil {
		return err
	}
	f.metrics.stored(o.chunk, len(o.data), time.Since(begin))
	if p.written {
		f.storeSkipIndex(ctx, p, o)
	}
	return nil
}

// encodeObject encodes entries of p into the buffer.
func (f *flusher) encodeObject(ctx context.Context, p *memChunk, c *chunk.Chunk, buffer []byte) (*object, error) {
	data, ref, err := f.marshal(ctx, p, c, chunk.Options{
		Encoding:  f.cfg.Encoding,
		Version4:  metadataAt(f.periods, p.first),
		BlockSize: f.cfg.BlockSize,
		Buffer:    buffer,
	})
	if err != nil {
		return nil, err
	}
	o := &object{chunk: c, data: data, row: indexRow{entry: schema.IndexEntry{Ref: ref, Labels: c.Labels}}}
	if opened, err := chunk.OpenRef(data, ref); err == nil { // Marshal may have dropped duplicates.
		o.row = newIndexRow(ref, c.Labels, opened)
	}
	return o, nil
}

// marshal encodes a chunk. If deleted lines are pushed again, the chunk could get the same key as the one that they
// were deleted from. Then it is encoded with another codec, and so gets another key. If no key is known to be free, the
// chunk gets a salt, which is the same in each attempt.
func (f *flusher) marshal(
	ctx context.Context, p *memChunk, c *chunk.Chunk, opts chunk.Options,
) (data []byte, ref model.ChunkRef, err error) {
	if f.keys == nil {
		defer f.compute()()
		return chunk.Marshal(c, opts)
	}
	ctx, cancel := context.WithTimeout(ctx, f.cfg.FlushTimeout)
	defer cancel()
	known, err := f.keys.Prepare(ctx, f.periods.At(p.first/int64(time.Millisecond)))
	if err != nil {
		return nil, ref, err
	}
	defer f.compute()()
	if known {
		taken := func(ref model.ChunkRef) bool { return f.keys.Taken(c.Tenant, schema.ContentKey(ref)) }
		if data, ref, err = chunk.MarshalAvoiding(c, opts, taken); err != nil || !taken(ref) {
			return data, ref, err
		}
	}
	opts.Salt = uint64(p.opened) | 1
	return chunk.Marshal(c, opts)
}

// compute waits until a flusher may do work that needs only a processor, and returns the function that ends it. There
// are many flushers, because they mostly wait for the bucket. If all computed at once, each other goroutine would wait
// for a time slice of each, and the member would take its peers and its caches for unavailable.
func (f *flusher) compute() (done func()) {
	f.computing <- struct{}{}
	return func() { <-f.computing }
}

// KeyCheck knows the keys that a new chunk must not get; *leader.KeyCheck implements it.
type KeyCheck interface {
	// Prepare is called before Taken, with the period of the chunk. Unless known is set, any key may be taken. After an
	// error no chunk is written.
	Prepare(ctx context.Context, period int) (known bool, err error)
	// Taken reports whether the chunk with a content key is being removed, or a delete request hides lines in it.
	Taken(tenant, contentKey string) bool
}
