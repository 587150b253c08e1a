package compactor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"logstore/pkg/compactor/marks"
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

// deleteFromOrphans applies delete requests of one tenant to the tenant's orphans. It returns the requests that have
// reached all orphans, also with an error.
func (p *pass) deleteFromOrphans(
	ctx context.Context, tenant string, filters []*deletes.Filter,
) ([]*deletes.Filter, error) {
	known, err := p.knownChunks(ctx, tenant, filters)
	if err != nil {
		return nil, err
	}
	b := p.lockBucket()
	w := p.newChunkWriter(marks.OrphansTable, b, p.term)
	replaced := marks.NewWriter(b, marks.Replaced, marks.OrphansTable, p.newDue())
	clean := func(name schema.ChunkName, o objstore.ObjectInfo) error {
		misses := func(f *deletes.Filter) bool { return !f.Overlaps(name.Bounds()) }
		overlapping := slices.DeleteFunc(slices.Clone(filters), misses)
		if known.hasKey(name) || len(overlapping) == 0 {
			return nil
		}
		// The replacement is younger than earlier requests, so rebuild-index would not apply these to it.
		r, err := w.replace(ctx, rewriteRequest{name: name, filters: slices.Concat(filters, p.missedRequests(name, o))})
		if r == nil || err != nil {
			return w.unread.postpone(err, overlapping...)
		}
		replaced.Add(marks.Mark{Series: r.Series, Name: name})
		return nil
	}
	listing, skipped := objstore.SkipUnreadable(ctx)
	err = p.deps.Chunks.EachChunkOf(listing, []string{tenant}, clean)
	if err == nil {
		err = w.flush(ctx)
	}
	if err == nil {
		err = withdrawMarks(ctx, b, w.marksKeys)
	}
	if err == nil {
		err = replaced.Finish(ctx)
	}
	// An unreadable directory of the tenant may have orphans of any stream and time.
	if err = cmp.Or(err, skipped.Within(tenant)); err != nil {
		return nil, fmt.Errorf("cannot apply delete requests to the unindexed chunks of %s: %w", tenant, err)
	}
	return slices.DeleteFunc(filters, w.unread.holdsUp), w.unread.err
}

// knownChunks returns the sorted hashes of the keys of a tenant's chunks that are marked, or referenced by a table that
// the delete requests concern.
func (p *pass) knownChunks(ctx context.Context, tenant string, filters []*deletes.Filter) (hashes chunkSet, err error) {
	add := func(name schema.ChunkName) {
		if name.Tenant == tenant {
			hashes.addKey(name)
		}
	}
	for _, t := range p.tables {
		if slices.ContainsFunc(filters, func(f *deletes.Filter) bool { return p.concerns(f, t.day) }) {
			if err := p.eachReferenced(ctx, t, []string{tenant}, func(m marks.Mark) { add(m.Name) }); err != nil {
				return nil, err
			}
		}
	}
	// Kept marks count: the late chunk of a frozen leader has lines of earlier delete requests, and its replacement
	// would escape the sweep.
	if err := marks.Each(ctx, p.buckets(), func(_ marks.Object, m marks.Mark) { add(m.Name) }); err != nil {
		return nil, err
	}
	slices.Sort(hashes)
	return hashes, nil
}

// eachReferenced calls fn with the chunks of some tenants that a table references.
func (c *Compactor) eachReferenced(ctx context.Context, t *table, tenants []string, fn func(marks.Mark)) error {
	if t.objects == nil {
		return fmt.Errorf("cannot tell which chunks index table %s references: it was not listed", t.name)
	}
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
		if wanted[m.Name.Tenant] {
			fn(m)
		}
	}
	for _, u := range o.groups {
		err := (&plan{o: o, u: u}).eachChunk(func(id streamID, _ []byte, name schema.ChunkName) error {
			if wanted[name.Tenant] {
				fn(marks.Mark{Series: id.series, Name: name})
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
