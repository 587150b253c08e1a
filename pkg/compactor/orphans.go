package compactor

import (
	"context"
	"fmt"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// An orphan is a chunk that no table references and no deletion mark lists. A flush leaves one if its process dies, or
// its disk is lost, before the index row is stored. No query reads an orphan, but its deleted lines must not stay in
// the bucket. So a delete request is processed only after a listing of the tenant's chunks.
//
// An orphan may be the only copy of its other lines, which rebuild-index can recover. So it is replaced like any other
// chunk, except that the replacement gets no row either. A chunk whose row is still on its way is taken for an orphan.
// That does no harm, because the sweep spares a marked chunk that a table references.

// orphansTable takes the place of the table in the keys of the marks of orphans.
const orphansTable = "orphans"

// deleteFromOrphans applies delete requests of one tenant to the tenant's orphans.
func (c *Compactor) deleteFromOrphans(
	ctx context.Context, tenant string, filters []*deletes.Filter, tables []*table,
) error {
	known, err := c.knownChunks(ctx, tenant, filters, tables)
	if err != nil {
		return err
	}
	b := c.deps.Bucket(len(c.periods) - 1)
	w, marks := c.newChunkWriter(orphansTable, b, c.notices, c.lock.checkHeld), c.newMarks(b, orphansTable)
	err = c.deps.Chunks.EachChunkOf(ctx, []string{tenant}, func(name schema.ChunkName, o objstore.ObjectInfo) error {
		first, last := name.Bounds()
		overlaps := func(f *deletes.Filter) bool { return f.Overlaps(first, last) }
		if known.hasKey(name) || !slices.ContainsFunc(filters, overlaps) {
			return nil
		}
		// The replacement is younger than earlier requests, so rebuild-index would not apply these to it.
		r, err := w.replace(ctx, rewriteRequest{name: name, filters: slices.Concat(filters, c.missedRequests(name, o))})
		if r == nil || err != nil {
			return err
		}
		return marks.add(r.series, []byte(name.Key()))
	})
	if err == nil {
		err = w.flush(ctx)
	}
	if err == nil {
		err = withdrawMarks(ctx, b, w.marksKeys)
	}
	if err != nil {
		return fmt.Errorf("cannot apply delete requests to the unindexed chunks of %s: %w", tenant, err)
	}
	return marks.finish(ctx)
}

// knownChunks returns the sorted hashes of the keys of a tenant's chunks that are marked, or referenced by a table that
// the delete requests concern.
func (c *Compactor) knownChunks(
	ctx context.Context, tenant string, filters []*deletes.Filter, tables []*table,
) (hashes chunkSet, err error) {
	add := func(name schema.ChunkName) {
		if name.Tenant == tenant {
			hashes.addKey(name)
		}
	}
	for _, t := range tables {
		if slices.ContainsFunc(filters, func(f *deletes.Filter) bool { return c.concerns(f, t.day) }) {
			if err := c.eachReferenced(ctx, t, []string{tenant}, func(m mark) { add(m.name) }); err != nil {
				return nil, err
			}
		}
	}
	for _, b := range c.buckets() {
		if err := eachMarked(ctx, b, add); err != nil {
			return nil, err
		}
	}
	slices.Sort(hashes)
	return hashes, nil
}

// eachMarked calls fn with the chunks that a sweep will look at. Kept marks count: the late chunk of a frozen leader
// has lines of earlier delete requests, and its replacement would escape the sweep.
func eachMarked(ctx context.Context, b objstore.Bucket, fn func(schema.ChunkName)) error {
	all := func(marksName) bool { return true }
	return eachMark(ctx, b, all, func(_ marksName, chunk schema.ChunkName) { fn(chunk) })
}

// eachMark calls fn with the chunks in the selected objects of marks, and with the name of each chunk's object.
func eachMark(
	ctx context.Context, b objstore.Bucket, selected func(marksName) bool, fn func(marksName, schema.ChunkName),
) error {
	var keys []string
	err := b.List(ctx, allMarksPrefix, func(o objstore.ObjectInfo) error {
		if name, ok := parseMarksKey(o.Key); ok && selected(name) {
			keys = append(keys, o.Key)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot list marks: %w", err)
	}
	for _, key := range keys {
		marks, err := readMarks(ctx, b, key)
		if err != nil && !isDamaged(err) {
			return err
		}
		name, _ := parseMarksKey(key)
		for _, m := range marks {
			fn(name, m.name)
		}
	}
	return nil
}

// eachReferenced calls fn with the chunks of some tenants that a table references.
func (c *Compactor) eachReferenced(ctx context.Context, t *table, tenants []string, fn func(mark)) error {
	wanted := map[string]bool{}
	for _, tenant := range tenants {
		wanted[tenant] = true
	}

	o, err := c.open(ctx, t, wanted)
	if err != nil {
		return err
	}
	defer o.close()
	for _, m := range o.moved {
		if wanted[m.name.Tenant] {
			fn(m)
		}
	}
	for _, u := range o.groups {
		err := (&plan{o: o, u: u}).eachChunk(func(id streamID, _ []byte, name schema.ChunkName) error {
			if wanted[name.Tenant] {
				fn(mark{id.series, name})
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// missedRequests returns the processed delete requests that may have passed over a chunk outside the index.
func (c *Compactor) missedRequests(name schema.ChunkName, object objstore.ObjectInfo) (missed []*deletes.Filter) {
	if c.deps.Deletes == nil {
		return nil
	}
	for _, past := range c.deps.Deletes.Applied(name.Tenant) {
		if object.ModTime.Before(past.Since) {
			missed = append(missed, past.Filter)
		}
	}
	return missed
}
