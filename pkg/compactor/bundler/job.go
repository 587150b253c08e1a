package bundler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// job is the work on the bundles of one tenant and one day.
type job struct {
	*pass
	t      *pastTable
	tenant string
	// ratio is tierRatio, or openTierRatio.
	ratio int64
	// files are the tenant's own index files, and common are its chunks in the common files.
	files  []fsck.File
	common []model.ChunkRef
	// changed is when the newest of these files was written.
	changed time.Time
	// bundles have skip indexes, and copies the entries of tiny chunks.
	bundles []skipstore.ListedBundle
	copies  []skipstore.ListedBundle
	// unbuilt is set by run.
	unbuilt int
}

func (j *job) add(b *skipstore.ListedBundle) {
	if b.HasCopies() && j.Copies != nil {
		j.copies = append(j.copies, *b)
	} else {
		j.bundles = append(j.bundles, *b)
	}
}

// outcome is the result of a job that has left nothing to build or to merge.
type outcome struct {
	// state is a hash of the tenant's index and of the bundles that stay.
	state uint64
	// replaced has the time from which each other bundle may be removed, by its ID.
	replaced map[string]time.Time
	// onlyIndexed has the IDs of the bundles whose chunks are all in the index.
	onlyIndexed map[string]bool
	// purgeAt is when the skip indexes or copies of removed chunks are due to go. It is zero if there are none.
	purgeAt time.Time
	// lacksCopies is set if tiny chunks wait to be copied.
	lacksCopies bool
	// noted is set if the note on the tenants has the state.
	noted bool
}

// tidy reports whether nothing waits to be removed.
func (o *outcome) tidy() bool { return len(o.replaced) == 0 && o.purgeAt.IsZero() }

func (o *outcome) finished() bool { return o.tidy() && !o.lacksCopies }

// holdsFor reports whether a job need not run, because its outcome would be the same. It forgets the replaced bundles
// that are gone.
func (o *outcome) holdsFor(j *job, now time.Time) bool {
	listed := make(map[string]bool, len(j.bundles))
	for i := range j.bundles {
		listed[j.bundles[i].ID()] = true
	}
	maps.DeleteFunc(o.replaced, func(id string, _ time.Time) bool { return !listed[id] })
	return o.state == j.stateOf(j.bundles, o.replaced) && (o.purgeAt.IsZero() || !now.After(o.purgeAt))
}

// stateOf returns a hash of the tenant's index and of the bundles that are not replaced. Their order does not matter.
func (j *job) stateOf(bundles []skipstore.ListedBundle, replaced map[string]time.Time) uint64 {
	state := xxhash.Sum64String(skipstore.BundleVersions)
	for i := range j.files {
		state += xxhash.Sum64String(j.files[i].Key)
	}
	for _, ref := range j.common {
		state += xxhash.Sum64String(schema.ContentKey(ref))
	}
	for i := range bundles {
		if id := bundles[i].ID(); replaced[id].IsZero() {
			state += xxhash.Sum64String(id)
		}
	}
	for i := range j.copies {
		state += xxhash.Sum64String(j.copies[i].ID())
	}
	return state
}

// run counts the chunks that need a skip index, and merges bundles of copies. If no chunk needs one, it also merges
// bundles of skip indexes. The outcome is nil if work is left.
func (j *job) run(ctx context.Context) (*outcome, error) {
	plan, err := j.readPlan(ctx)
	if err != nil {
		return nil, err
	}
	j.unbuilt = len(plan.unbuilt)
	copied, err := j.readCopied(ctx, plan.refs)
	if err != nil {
		return nil, err
	}
	purgeCopiesAt, err := j.mergeCopies(ctx, copied)
	if err != nil || j.unbuilt > 0 || copied.damaged {
		return nil, err
	}
	written, all, err := j.merge(ctx, plan.tasks)
	if !plan.erases {
		err = j.optional(err)
	}
	if !all || err != nil {
		return nil, err
	}
	for i := range plan.tasks {
		for k := range plan.tasks[i].Sources {
			plan.replaced[plan.tasks[i].Sources[k].ID()] = j.Now().Add(skipstore.BundleGrace)
		}
	}
	// A bundle that was found damaged may have been written again under its key.
	bundles := slices.Clone(j.bundles)
	for i := range written {
		if _, listed := plan.replaced[written[i].ID()]; !listed {
			bundles = append(bundles, written[i])
		}
		delete(plan.replaced, written[i].ID())
	}
	return &outcome{
		state:       j.stateOf(bundles, plan.replaced),
		replaced:    plan.replaced,
		onlyIndexed: plan.onlyIndexed,
		purgeAt:     earlier(plan.purgeAt, purgeCopiesAt),
		lacksCopies: len(j.findUncopied(copied, plan.surveyed)) > 0,
	}, nil
}

// readRefs returns the chunks in the tenant's index, sorted.
func (j *job) readRefs(ctx context.Context) ([]model.ChunkRef, error) {
	refs := slices.Clone(j.common)
	err := j.scan(ctx, j.t, j.files, func(ref model.ChunkRef) { refs = append(refs, ref) })
	return sortRefs(refs), err
}

// readPlan reads the tenant's index and the directories of its bundles, and returns what there is to do.
func (j *job) readPlan(ctx context.Context) (*plan, error) {
	refs, err := j.readRefs(ctx)
	if err != nil {
		return nil, err
	}
	surveyed, err := skipstore.Survey(ctx, j.t.chunks, j.bundles)
	if err != nil {
		return nil, err
	}
	return j.newPlan(refs, surveyed), nil
}

// merge runs tasks until the pass is out of time. It returns the new bundles, and reports whether all tasks have
// succeeded. A damaged source is removed, so that the next pass builds its skip indexes again.
func (j *job) merge(ctx context.Context, tasks []Task) (written []skipstore.ListedBundle, all bool, err error) {
	results := make([]Result, len(tasks))
	var group errgroup.Group
	for i := range tasks {
		helper := j.workers.Acquire()
		if j.outOfTime() || ctx.Err() != nil {
			j.workers.Release(helper)
			break
		}
		group.Go(func() (err error) {
			results[i], err = j.workers.Run(ctx, helper, &tasks[i])
			if at := results[i].Damaged; err == nil && at != nil && *at >= 0 && *at < len(tasks[i].Sources) {
				key := tasks[i].Sources[*at].ObjectKey()
				j.Logger.Warn("skip index bundle damaged, building it again", "key", key)
				return j.t.chunks.Delete(ctx, key)
			}
			return err
		})
	}
	err, all = group.Wait(), true
	for _, r := range results {
		written, all = append(written, r.Written...), all && r.Damaged == nil && len(r.Written) > 0
	}
	return written, all, err
}

// sortRefs sorts chunks in the order of bundles, and removes duplicates.
func sortRefs(refs []model.ChunkRef) []model.ChunkRef {
	slices.SortFunc(refs, skipindex.CompareBundled)
	return slices.Compact(refs)
}
