package backup

import (
	"context"

	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
)

// maxAuditReads keeps each backup from downloading all chunks of another store that shares the bucket.
const maxAuditReads = 50

// leftBehind returns the store's chunks with lines that the new snapshot lacks, because the index lacks them.
func (r *run) leftBehind(ctx context.Context) (fsck.Audited, error) {
	if err := r.From.Requests.Refresh(ctx); err != nil {
		return fsck.Audited{}, err
	}
	audit := fsck.Audit{
		From:       r.From,
		Days:       fsck.AllDays,
		SkipTooNew: r.StoreRuns,
		MaxReads:   maxAuditReads,
		Parallel:   r.Parallel,
		IsSettled: func(name schema.ChunkName) bool {
			e := r.chunks.find(name.ChunkRef)
			return e != nil && e.has(taken)
		},
		Copies: func(batch fsck.ChunkSet) []fsck.ChunkSet {
			streams := batch.ByStream()
			var copied []schema.ChunkName
			for e := range r.chunks.all() {
				if e.isInSnapshot() && streams[fsck.StreamOf(e.ChunkRef)] != nil {
					copied = append(copied, r.To.chunks.NameOf(e.ChunkRef))
				}
			}
			return []fsck.ChunkSet{fsck.NewChunkSet(r.To.chunks, copied)}
		},
	}
	return audit.Run(ctx)
}
