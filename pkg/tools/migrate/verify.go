package migrate

import (
	"context"
	"slices"

	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
)

// verify reads the destination back, and returns the days on which it differs from the source. A day with other counts
// is no difference if both sides have the same lines in other chunks.
func (r *run) verify(ctx context.Context) ([]fsck.Difference, error) {
	progress, end := r.Begin("verifying")
	defer end()
	chunks, err := r.To.Indexed(ctx, r.Days, progress)
	if err != nil {
		return nil, err
	}
	chunks = slices.DeleteFunc(chunks, func(name schema.ChunkName) bool { return !r.isSelected(name) })
	reader := fsck.Copy{From: r.To.Bucket, Parallel: r.Parallel, Progress: progress}
	found, err := reader.Run(ctx, chunks)
	if err != nil {
		return nil, err
	}
	differences := fsck.Compare(r.result.Indexed.Counts, found.Counts)
	if len(differences) == 0 || len(r.result.Indexed.Skipped)+len(found.Skipped) > 0 {
		return differences, nil // Equal keys do not mean equal lines if a chunk cannot be read.
	}
	unequal := map[fsck.TenantDay]bool{}
	note := func(name schema.ChunkName, lacking fsck.Lines) error {
		if lacking.Fault != fsck.NoFault || len(lacking.Hashes) > 0 {
			for day := schema.Day(name.From); day <= schema.Day(name.Through); day++ {
				unequal[fsck.TenantDay{Tenant: name.Tenant, Day: day}] = true
			}
		}
		return nil
	}
	source, there := r.chunks.source, fsck.ChunkSet{Bucket: r.To.Bucket, Chunks: chunks}
	if err := source.Without(there).Subtract(ctx, there, nil, r.Parallel, note); err != nil {
		return nil, err
	}
	err = there.Without(source).Subtract(ctx, source, nil, r.Parallel, note)
	return slices.DeleteFunc(differences, func(d fsck.Difference) bool {
		return !unequal[fsck.TenantDay{Tenant: d.Tenant, Day: d.Day}]
	}), err
}
