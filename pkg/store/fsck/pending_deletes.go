package fsck

import (
	"context"
	"fmt"
	"maps"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// missed returns the delete requests that were processed after a chunk was written and that overlap it.
func missed(all []deletes.Applied, o *Object) []*deletes.Filter {
	var out []*deletes.Filter
	first, last := o.Bounds()
	for _, d := range all {
		if o.ModTime.Before(d.Since) && d.Overlaps(first, last) {
			out = append(out, d.Filter)
		}
	}
	return out
}

// Deletions are the delete requests that were not applied to chunks, by the chunks' keys.
type Deletions map[string][]*deletes.Filter

// UnappliedDeletes returns the processed delete requests that were not applied to a chunk, because no table referenced
// it. Such chunks are left by a crash, or by a Loki that stopped before it removed them.
func (b *Bucket) UnappliedDeletes(ctx context.Context, objects []Object) (Deletions, error) {
	if b.Deleted == nil {
		return nil, nil
	}
	out := b.MissedDeletes(objects)
	var chunks []schema.ChunkName
	for i := range objects {
		if out[objects[i].Key()] != nil {
			chunks = append(chunks, objects[i].ChunkName)
		}
	}
	unnamed, err := b.unnamed(ctx, chunks)
	maps.DeleteFunc(out, func(key string, _ []*deletes.Filter) bool { return !unnamed[key] })
	return out, err
}

// MissedDeletes returns the processed delete requests that are newer than chunks, whichever bucket these are in.
func (b *Bucket) MissedDeletes(objects []Object) Deletions {
	out := Deletions{}
	if b.Deleted == nil {
		return out
	}
	byTenant := map[string][]deletes.Applied{}
	for i := range objects {
		o := &objects[i]
		if _, ok := byTenant[o.Tenant]; !ok {
			byTenant[o.Tenant] = b.Deleted(o.Tenant)
		}
		if filters := missed(byTenant[o.Tenant], o); len(filters) > 0 {
			out[o.Key()] = filters
		}
	}
	return out
}

// matcherOf returns a matcher for the entries of a chunk that are to be removed; nil if no request selects its stream.
func matcherOf(filters []*deletes.Filter, c *chunk.Chunk) *deletes.Matcher {
	var about []*deletes.Filter
	for _, f := range filters {
		if f.MatchStream(c.Labels) {
			about = append(about, f)
		}
	}
	if len(about) == 0 {
		return nil
	}
	return deletes.NewMatcher(about, c.Labels)
}

// applyDeletes returns a chunk without the entries that match delete requests, and its object; ok is false if no entry
// matches. The chunk is nil if no entry is left.
func applyDeletes(filters []*deletes.Filter, c *chunk.Chunk) (rest *chunk.Chunk, ref model.ChunkRef, object []byte, ok bool, err error) {
	m := matcherOf(filters, c)
	if m == nil {
		return nil, ref, nil, false, nil
	}
	b, err := chunk.Merge(chunk.MergeOptions{Keep: func(ts int64, line []byte, metadata []model.Pair) bool {
		gone := m.Match(ts, line, metadata)
		ok = ok || gone
		return !gone
	}}, c)
	if err != nil || !ok || b.Entries() == 0 {
		return nil, ref, nil, ok, err
	}
	n := b.Replacing(c)
	object, ref, err = chunk.Marshal(n, chunk.Options{Encoding: c.Encoding, Version4: c.Version >= chunk.Version4})
	if err == nil {
		rest, err = chunk.OpenRef(object, ref)
	}
	return rest, ref, object, true, err
}

// rewrite applies delete requests to a chunk, and writes the rest as a new chunk. left is nil if nothing is left.
func (c *Copy) rewrite(ctx context.Context, name schema.ChunkName, opened *chunk.Chunk) (left *chunk.Chunk, as schema.ChunkName, object []byte, changed bool, err error) {
	rest, ref, object, changed, err := applyDeletes(c.Deletions[name.Key()], opened)
	if err != nil {
		return nil, name, nil, changed, fmt.Errorf("cannot remove deleted lines from chunk %s: %w", name.Key(), err)
	}
	if !changed || rest == nil {
		return nil, name, nil, changed, nil
	}
	as = c.From.NameOf(ref)
	if c.To != nil {
		return rest, as, object, true, nil // copyChunk writes it, and From stays as it is.
	}
	if ok, err := c.From.has(ctx, as); err != nil || ok || !c.Write {
		return rest, as, object, true, err
	}
	o := c.From.StoreOf(as)
	if err := o.Bucket.Put(ctx, o.ChunkKey(as), object, objstore.Batched); err != nil {
		return nil, as, nil, true, fmt.Errorf("cannot store a chunk that was rewritten for a delete request: %w", err)
	}
	return rest, as, object, true, nil
}
