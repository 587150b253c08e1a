package migrate

import (
	"context"
	"slices"

	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
)

// verify reads the destination back, and compares it with the source's index and with the source's objects.
func (r *run) verify(ctx context.Context) error {
	progress, end := r.Begin("verifying")
	defer end()
	chunks, err := r.To.Indexed(ctx, r.Days, progress)
	if err != nil {
		return err
	}
	chunks = slices.DeleteFunc(chunks, func(name schema.ChunkName) bool { return !r.isSelected(name) })
	reader := fsck.Copy{From: r.To.Bucket, Parallel: r.Parallel, Progress: progress}
	found, err := reader.Run(ctx, chunks)
	if err != nil {
		return err
	}
	there := fsck.ChunkSet{Bucket: r.To.Bucket, Chunks: chunks}
	if r.result.Differences, err = r.differences(ctx, there, found); err != nil {
		return err
	}
	r.result.IsTrial = !r.SourceRunsSince.IsZero()
	r.result.Audited, err = r.leftBehind(ctx, there, found.Skipped)
	return err
}

// leftBehind returns the source's objects with lines that neither index has. The lines of the source's index need no
// second look: each one is in the destination, is left out on purpose, or makes a difference. The destination's index
// explains the chunks that the new store has written to a bucket which it shares with the source.
func (r *run) leftBehind(ctx context.Context, there fsck.ChunkSet, unread []fsck.Skipped) (fsck.Audited, error) {
	isUnread := map[string]bool{}
	for _, s := range unread {
		isUnread[s.Key] = true
	}
	source := fsck.ChunkSet{Bucket: r.From.Bucket, Chunks: r.chunks.source.Chunks}
	audit := fsck.Audit{
		From:      r.From,
		Others:    r.Others,
		Days:      r.Days,
		RunsSince: r.SourceRunsSince,
		Parallel:  r.Parallel,
		IsSettled: func(name schema.ChunkName) bool {
			if _, isIndexed := source.Find(name.ChunkRef); isIndexed || !r.isSelected(name) {
				return true
			}
			i, isThere := there.Find(name.ChunkRef)
			return isThere && !isUnread[there.Chunks[i].Key()]
		},
		Copies: func(fsck.ChunkSet) []fsck.ChunkSet { return []fsck.ChunkSet{source, there} },
	}
	return audit.Run(ctx)
}

// differences returns the days on which the indexes of both sides differ. A day with other counts is no difference if
// both sides have the same lines in other chunks.
func (r *run) differences(ctx context.Context, there fsck.ChunkSet, found *fsck.Indexed) ([]fsck.Difference, error) {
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
	source := r.chunks.source
	if err := source.Without(there).Subtract(ctx, there, nil, r.Parallel, note); err != nil {
		return nil, err
	}
	err := there.Without(source).Subtract(ctx, source, nil, r.Parallel, note)
	return slices.DeleteFunc(differences, func(d fsck.Difference) bool {
		return !unequal[fsck.TenantDay{Tenant: d.Tenant, Day: d.Day}]
	}), err
}
