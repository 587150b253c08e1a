package bundler

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

const (
	// jobsAtOnce bounds the tenants that are processed at a time.
	jobsAtOnce = 8
	// scansAtOnce bounds the index files that one job, or one table, reads at a time.
	scansAtOnce = 4
)

// table runs the jobs of a table's tenants that have changed, releases the bundles that are replaced, and writes the
// notes.
func (p *pass) table(ctx context.Context, t *pastTable) (err error) {
	if t.unread != nil {
		return t.unread
	}
	known := p.outcomes[t.Name]
	if known == nil {
		if known, err = t.readTenants(ctx); err != nil {
			return err
		}
	}
	jobs, err := p.jobsOf(ctx, t)
	if err != nil {
		return err
	}
	results, errs := make([]*outcome, len(jobs)), make([]error, len(jobs))
	var group errgroup.Group
	group.SetLimit(jobsAtOnce)
	for i, j := range jobs {
		if o := known[j.tenant]; o != nil && o.holdsFor(j, p.began) {
			results[i] = o
			continue
		}
		group.Go(func() error {
			if !p.outOfTime() && ctx.Err() == nil {
				results[i], errs[i] = j.run(ctx)
			}
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
	outcomes := map[string]*outcome{}
	unbuilt := 0
	for i, j := range jobs {
		unbuilt += j.unbuilt
		if results[i] != nil {
			outcomes[j.tenant] = results[i]
		}
	}
	p.outcomes[t.Name] = outcomes
	p.left.set(t, unbuilt)
	finished := p.release(t, jobs, outcomes)
	err = errors.Join(append(errs, t.noteTenants(ctx, outcomes))...)
	if err == nil && finished && p.lacksCopies(t) {
		p.awaitsCopies[t.Name] = t.noteKey(t.hash)
	} else if err == nil && finished {
		if err = unlessRefused(t.index.Put(ctx, t.noteKey(t.hash), []byte(noteBody))); err != nil {
			err = fmt.Errorf("cannot record that the table's skip indexes are complete: %w", err)
		}
	}
	if err == nil && len(outcomes) == len(jobs) {
		p.backlog.Done(t.Name)
	}
	return err
}

// release gives up the table's claim on each object whose bundles were all replaced long enough ago. It reports whether
// the table needs no further work, apart from copies.
func (p *pass) release(t *pastTable, jobs []*job, outcomes map[string]*outcome) (finished bool) {
	finished = len(outcomes) == len(jobs)
	needed, onlyIndexed := map[string]bool{}, map[string]bool{}
	for _, j := range jobs {
		o := outcomes[j.tenant]
		if o == nil {
			o = &outcome{} // The job is not finished, and needs all of its bundles.
		}
		finished = finished && o.tidy()
		p.wake(o.purgeAt)
		for i := range j.copies {
			needed[j.copies[i].Key()] = true
		}
		for i := range j.bundles {
			key := j.bundles[i].ObjectKey()
			if soFar, seen := onlyIndexed[key]; soFar || !seen { // A shared object has several bundles.
				onlyIndexed[key] = o.onlyIndexed[j.bundles[i].ID()]
			}
			due, replaced := o.replaced[j.bundles[i].ID()]
			if !replaced || !p.began.After(due) {
				needed[key] = true
				p.wake(due)
			}
		}
	}
	for i := range t.bundles {
		if key := t.bundles[i].Key(); !needed[key] {
			finished = false
			removedByJob := t.bundles[i].HasCopies() && p.Copies != nil
			if removedByJob {
				p.wake(p.began) // The next pass can write the note on the table.
			} else if o := p.objects[objectID{t.chunks, key}]; o != nil {
				o.claims--
				o.redundant = onlyIndexed[key]
			}
		}
	}
	return finished
}

// jobsOf returns a job for each tenant that has chunks or bundles in a table. It reads the common index files.
func (p *pass) jobsOf(ctx context.Context, t *pastTable) ([]*job, error) {
	byTenant := map[string]*job{}
	jobOf := func(tenant string) *job {
		if byTenant[tenant] == nil {
			byTenant[tenant] = &job{pass: p, t: t, tenant: tenant, ratio: tierRatio}
		}
		return byTenant[tenant]
	}
	var common []fsck.File
	for _, f := range t.Files {
		if f.Tenant == "" {
			common = append(common, f)
		} else {
			j := jobOf(f.Tenant)
			j.files = append(j.files, f)
		}
	}
	err := p.scan(ctx, t, common, func(ref model.ChunkRef) {
		j := jobOf(ref.Tenant)
		j.common = append(j.common, ref)
	})
	if err != nil {
		return nil, err
	}
	bundles, err := skipstore.ExpandShared(ctx, t.chunks, t.bundles)
	if err != nil {
		return nil, err
	}
	for i := range bundles {
		jobOf(bundles[i].Tenant).add(&bundles[i])
	}
	jobs := make([]*job, 0, len(byTenant))
	for _, tenant := range slices.Sorted(maps.Keys(byTenant)) {
		j := byTenant[tenant]
		j.common = sortRefs(j.common)
		j.changed = later(lastChange(common), lastChange(j.files))
		jobs = append(jobs, j)
	}
	return jobs, nil
}

// scan calls fn, one call at a time, with the chunks of some index files that begin on the day of their table.
func (p *pass) scan(ctx context.Context, t *pastTable, files []fsck.File, fn func(model.ChunkRef)) error {
	var mu sync.Mutex
	visitor := fsck.Visitor{Chunk: func(n fsck.Referenced) error {
		if n.From >= 0 && p.Bucket.OwnTable(n.ChunkRef) == t.TableDay() {
			mu.Lock()
			defer mu.Unlock()
			fn(n.ChunkRef)
		}
		return nil
	}}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(scansAtOnce)
	for i := range files {
		group.Go(func() error { return p.Bucket.Scan(ctx, &t.Table, &files[i], visitor) })
	}
	return group.Wait()
}

// lastChange returns when the newest of the files was written.
func lastChange(files []fsck.File) (newest time.Time) {
	for i := range files {
		newest = later(newest, files[i].ModTime)
	}
	return newest
}

func later(x, y time.Time) time.Time {
	if x.After(y) {
		return x
	}
	return y
}
