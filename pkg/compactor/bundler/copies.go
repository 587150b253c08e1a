package bundler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

const (
	// minCopied is the number of tiny chunks without a row in a bundle of copies from which a job copies them.
	minCopied = 16
	// maxCopiedAtOnce bounds the chunk objects that a job holds in memory.
	maxCopiedAtOnce = 4 << 20
)

// copiedChunks is what a job knows about its bundles of copies.
type copiedChunks struct {
	// refs are the tenant's chunks, sorted. owners has the bundle that keeps the row of each, or nil.
	refs    []model.ChunkRef
	owners  []*candidate
	bundles []*candidate
	// damaged is set if a merge could not read all rows.
	damaged bool
}

// ownerOf returns the bundle that keeps the row of a chunk, or nil.
func (c *copiedChunks) ownerOf(ref model.ChunkRef) *candidate {
	if i, live := slices.BinarySearchFunc(c.refs, ref, skipindex.CompareBundled); live {
		return c.owners[i]
	}
	return nil
}

// readCopied gives each of the sorted chunks to the largest bundle of copies that has its row.
func (j *job) readCopied(ctx context.Context, refs []model.ChunkRef) (*copiedChunks, error) {
	slices.SortStableFunc(j.copies, func(x, y skipstore.ListedBundle) int { return cmp.Compare(y.Size, x.Size) })
	directories, err := skipstore.ReadCopyDirectories(ctx, j.t.chunks, j.copies)
	if err != nil {
		return nil, err
	}
	copied := &copiedChunks{refs: refs, owners: make([]*candidate, len(refs))}
	for k, directory := range directories {
		b := &candidate{Source: Source{ListedBundle: j.copies[k]}}
		copied.bundles = append(copied.bundles, b)
		for _, row := range cmp.Or(directory, &copies.Directory{}).Rows {
			switch i, live := slices.BinarySearchFunc(refs, row.ChunkRef, skipindex.CompareBundled); {
			case !live:
				b.dead++
			case copied.owners[i] != nil:
				b.shadowed++
			default:
				copied.owners[i] = b
				b.owned++
			}
		}
	}
	return copied, nil
}

// mergeCopies merges the small bundles of copies by size tiers, and drops the rows of removed chunks. Unlike skip
// indexes these do not wait for a quiet index, so retention erases them within about an hour. purgeAt is when the first
// bundle that still has such rows is old enough; zero if there is none.
func (j *job) mergeCopies(ctx context.Context, copied *copiedChunks) (purgeAt time.Time, err error) {
	var rewritten, small []*candidate
	for _, b := range copied.bundles {
		// A member uploads its index file after its bundle. A bundle of the compactor had only known chunks.
		due := b.ModTime.Add(unnamed)
		switch {
		case b.dead > 0 && b.Generation() == 0 && !j.began.After(due):
			purgeAt = earlier(purgeAt, due)
		case b.owned == 0 || b.dead > 0 || b.shadowed > 0:
			rewritten = append(rewritten, b)
		case b.Size < skipstore.FullCopies*3/4:
			small = append(small, b)
		}
	}
	sources := j.addTiers(slices.Clone(rewritten), small)
	slices.SortStableFunc(sources, func(x, y *candidate) int { return cmp.Compare(x.Last, y.Last) })
	for len(sources) > 0 && err == nil {
		n := 1
		for size := sources[0].Size; n < len(sources) && size+sources[n].Size <= skipstore.FullCopies; n++ {
			size += sources[n].Size
		}
		// The tiers must hold for each new bundle, or a large one would be written again with each small one.
		var must, may []*candidate
		for _, b := range sources[:n] {
			if slices.Contains(rewritten, b) {
				must = append(must, b)
			} else {
				may = append(may, b)
			}
		}
		if merged := j.addTiers(must, may); len(merged) > 0 {
			err = j.replaceCopies(ctx, copied, merged)
		}
		sources = sources[n:]
	}
	return purgeAt, err
}

// replaceCopies merges some bundles of copies into one, and updates j.copies.
func (j *job) replaceCopies(ctx context.Context, copied *copiedChunks, sources []*candidate) error {
	if err := j.memory.Acquire(ctx, maxBundle); err != nil {
		return err
	}
	defer j.memory.Release(maxBundle)
	listed, unread := make([]skipstore.ListedBundle, len(sources)), 0
	for i, b := range sources {
		listed[i] = b.ListedBundle
		unread += b.owned + b.shadowed + b.dead
	}
	written, err := j.Copies.MergeCopies(ctx, j.t.chunks, listed, func(source int, ref model.ChunkRef) bool {
		unread--
		return copied.ownerOf(ref) == sources[source]
	})
	if err != nil {
		if erases := slices.ContainsFunc(sources, func(b *candidate) bool { return b.dead > 0 }); erases {
			return err
		}
		return j.optional(err)
	}
	copied.damaged = copied.damaged || unread > 0
	j.copies = slices.DeleteFunc(j.copies, func(b skipstore.ListedBundle) bool { return slices.Contains(listed, b) })
	j.copies = append(j.copies, written...)
	return nil
}

// purgeCopies drops the copies of removed chunks from tables in which the pass builds nothing. Unless PerPass is 0, it
// also erases their skip indexes.
func (p *pass) purgeCopies(ctx context.Context, tables []*pastTable) error {
	var errs []error
	before := p.purged
	p.purged = map[string]bool{}
	for _, t := range tables {
		switch note := t.noteKey(t.hash); {
		case before[note] || len(t.bundles) == 0,
			p.PerPass == 0 && !slices.ContainsFunc(t.bundles, skipstore.ListedBundle.HasCopies):
			p.purged[note] = true
		case p.outOfTime():
			p.wake(p.began)
		default:
			again, err := p.purgeTable(ctx, t)
			if err != nil {
				errs = append(errs, fmt.Errorf("cannot erase the skip indexes and copies of deleted chunks in "+
					"table %s: %w", t.Name, err))
			}
			p.purged[note] = err == nil && again.IsZero()
			p.wake(again)
		}
	}
	return errors.Join(errs...)
}

// purgeTable is purgeCopies for one table.
func (p *pass) purgeTable(ctx context.Context, t *pastTable) (purgeAt time.Time, err error) {
	if err := cmp.Or(t.unread, os.MkdirAll(p.Bucket.Dir, 0o777)); err != nil {
		return purgeAt, err
	}
	jobs, err := p.jobsOf(ctx, t)
	for _, j := range jobs {
		if len(j.copies) > 0 || p.PerPass > 0 {
			at, failure := j.purge(ctx)
			purgeAt, err = earlier(purgeAt, at), errors.Join(err, failure)
		}
	}
	return purgeAt, err
}

func (j *job) purge(ctx context.Context) (purgeAt time.Time, err error) {
	refs, err := j.readRefs(ctx)
	if err != nil {
		return purgeAt, err
	}
	copied, err := j.readCopied(ctx, refs)
	if err != nil {
		return purgeAt, err
	}
	if purgeAt, err = j.mergeCopies(ctx, copied); err != nil || j.PerPass == 0 {
		return purgeAt, err
	}
	again, err := j.eraseSkipIndexes(ctx, refs)
	return earlier(purgeAt, again), err
}

// uncopied is a tiny chunk without a row in a bundle of copies.
type uncopied struct {
	ref  model.ChunkRef
	size int
}

// findUncopied returns the tiny chunks that lack a row, unless they are few.
func (j *job) findUncopied(copied *copiedChunks, bundles []skipstore.Surveyed) (missing []uncopied) {
	sizes := make([]int, len(copied.refs))
	for _, b := range bundles {
		if b.Directory == nil {
			continue
		}
		for row, ref := range b.Directory.Refs() {
			if i, live := slices.BinarySearchFunc(copied.refs, ref, skipindex.CompareBundled); live {
				sizes[i] = b.TinySizes[row]
			}
		}
	}
	for i, size := range sizes {
		if size > 0 && copied.owners[i] == nil {
			missing = append(missing, uncopied{copied.refs[i], size})
		}
	}
	if len(missing) < minCopied || j.Copies == nil {
		return nil
	}
	return missing
}

// lacksCopies reports whether the last job of a tenant of the table has found tiny chunks to copy.
func (p *pass) lacksCopies(t *pastTable) bool {
	for _, o := range p.outcomes[t.Name] {
		if o.lacksCopies {
			return true
		}
	}
	return false
}

// copyAll copies the tiny chunks of past days, from the newest day on. It gets what is left of a pass, and its tables
// are no backlog: after an upgrade they may be all.
func (p *pass) copyAll(ctx context.Context) error {
	var errs []error
	for _, t := range slices.Backward(p.open) {
		if !p.lacksCopies(t) {
			continue
		}
		p.wake(p.began)
		if !p.mayBuild(ctx) {
			break
		}
		if err := p.copyTable(ctx, t); err != nil {
			errs = append(errs, fmt.Errorf("cannot copy the tiny chunks of table %s into bundles: %w", t.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (p *pass) copyTable(ctx context.Context, t *pastTable) error {
	jobs, err := p.jobsOf(ctx, t)
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(jobsAtOnce)
	for _, j := range jobs {
		if o := p.outcomes[t.Name][j.tenant]; o != nil && o.lacksCopies && p.mayBuild(ctx) {
			delete(p.outcomes[t.Name], j.tenant)
			delete(p.awaitsCopies, t.Name)
			group.Go(func() error { return j.copyPast(ctx) })
		}
	}
	return group.Wait()
}

// copyPast copies the tiny chunks of a past day. It lists the bundles again, because the pass may have merged them.
func (j *job) copyPast(ctx context.Context) error {
	j.bundles, j.copies = nil, nil
	err := j.t.chunks.List(ctx, skipstore.BundlePrefix+j.tenant+"/"+j.t.Name+"/", func(o objstore.ObjectInfo) error {
		if name, ok := skipstore.ParseBundleKey(o.Key); ok {
			j.add(&skipstore.ListedBundle{BundleName: name, Size: o.Size, ModTime: o.ModTime})
		}
		return nil
	})
	if err != nil {
		return err
	}
	plan, err := j.readPlan(ctx)
	if err != nil {
		return err
	}
	copied, err := j.readCopied(ctx, plan.refs)
	if err != nil {
		return err
	}
	return j.copyTiny(ctx, copied, plan.surveyed)
}

// copyTiny copies the tiny chunks that lack a row, until the pass has used up its time or its chunks.
func (j *job) copyTiny(ctx context.Context, copied *copiedChunks, bundles []skipstore.Surveyed) (err error) {
	missing, size := j.findUncopied(copied, bundles), 0
	for _, c := range missing {
		size += c.size
	}
	// Equal parts, because a few chunks alone compress badly.
	partSize := size / (size/maxCopiedAtOnce + 1)
	for len(missing) > 0 && j.mayBuild(ctx) && err == nil {
		n := 0
		for size := 0; n < len(missing) && size <= partSize; n++ {
			size += missing[n].size
		}
		if n = j.takeRoom(n); n > 0 {
			err = j.copyChunks(ctx, missing[:n])
		}
		missing = missing[n:]
	}
	return j.optional(err)
}

// copyChunks reads some chunks and writes their copies. An unreadable chunk gets a row without a copy.
func (j *job) copyChunks(ctx context.Context, missing []uncopied) error {
	if err := j.memory.Acquire(ctx, maxBundle); err != nil {
		return err
	}
	defer j.memory.Release(maxBundle)
	read := make([][]byte, len(missing))
	var warn sync.Once
	group, reading := errgroup.WithContext(ctx)
	for i, c := range missing {
		if j.builds.Acquire(reading, 1) != nil {
			break
		}
		group.Go(func() (err error) {
			defer j.builds.Release(1)
			read[i], err = j.ReadTiny(reading, j.Bucket.NameOf(c.ref))
			if isUnreadable(err) {
				warn.Do(func() {
					j.Logger.Warn("tiny chunk unreadable, run logstore check to find all damaged chunks",
						"err", err)
				})
				return nil
			}
			return err
		})
	}
	if err := cmp.Or(group.Wait(), ctx.Err()); err != nil {
		return err
	}
	objects := make(map[model.ChunkRef][]byte, len(missing))
	for i, c := range missing {
		objects[c.ref] = read[i]
	}
	return j.Copies.CopyStored(ctx, objects)
}

// earlier returns the earlier of two times, unless that is zero.
func earlier(x, y time.Time) time.Time {
	if x.IsZero() || !y.IsZero() && y.Before(x) {
		return y
	}
	return x
}
