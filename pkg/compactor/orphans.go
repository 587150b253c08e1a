package compactor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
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
	err = c.deps.Chunks.EachChunkOf(ctx, tenant, func(name schema.ChunkName, written time.Time) error {
		first, last := name.Bounds()
		overlaps := func(f *deletes.Filter) bool { return f.Overlaps(first, last) }
		_, isKnown := slices.BinarySearch(known, xxhash.Sum64String(name.Key()))
		if isKnown || !slices.ContainsFunc(filters, overlaps) {
			return nil
		}
		// The replacement is younger than earlier requests, so rebuild-index would not apply these to it.
		all := slices.Clone(filters)
		for _, past := range c.deps.Deletes.Applied(tenant) {
			if written.Before(past.Since) {
				all = append(all, past.Filter)
			}
		}
		return w.replaceOrphan(ctx, name, all, marks)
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
) (hashes []uint64, err error) {
	add := func(name schema.ChunkName) {
		if name.Tenant == tenant {
			hashes = append(hashes, xxhash.Sum64String(name.Key()))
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
	var keys []string
	err := b.List(ctx, allMarksPrefix, func(o objstore.ObjectInfo) error {
		if _, ok := parseMarksKey(o.Key); ok {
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
		for _, m := range marks {
			fn(m.name)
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

// replaceOrphan writes an orphan again without the entries that delete requests match, and marks it if there are any.
func (w *chunkWriter) replaceOrphan(
	ctx context.Context, name schema.ChunkName, filters []*deletes.Filter, marks *marksWriter,
) error {
	c, err := w.open(ctx, name)
	if c == nil {
		return err
	}
	filters = slices.DeleteFunc(filters, func(f *deletes.Filter) bool { return !f.MatchStream(c.Labels) })
	rest, gone, err := w.without(c, filters)
	if err != nil || gone == 0 {
		return err
	}
	series := schema.SeriesIDOf(c.Labels)
	if rest.Entries() > 0 {
		opts := chunk.Options{Encoding: c.Encoding, Version4: c.Version >= chunk.Version4}
		object, replacement, err := w.encode(c, rest, opts)
		if err == nil {
			err = w.put(ctx, mark{series, replacement}, object)
		}
		if err != nil {
			return err
		}
	}
	return marks.add(series, []byte(name.Key()))
}
