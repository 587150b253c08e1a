package memberdir

import (
	"context"
	"log/slog"
	"sync/atomic"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/model"
	"logstore/pkg/retention"
	"logstore/pkg/shipper"
	"logstore/pkg/store/fsck"
)

// Store has the methods of store.Store that a Recovery needs. PutObject also stores the chunk's skip index.
type Store interface {
	OpenChunk(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error)
	PutObject(ctx context.Context, ref model.ChunkRef, object []byte) (bool, error)
	PutIndex(ctx context.Context, entries []schema.IndexEntry) error
}

// Recovery wraps the ingester of a member, and adds what a start must do with the other lines on the disk.
type Recovery struct {
	*ingester.Ingester
	// Config is the ingester's.
	Config ingester.Config
	// Member is the member's ID.
	Member   string
	Bucket   fsck.Bucket
	Store    Store
	Shipper  *shipper.Shipper
	Requests *deletes.Store
	// Frozen is deletes.Config.Frozen.
	Frozen bool
	// Policy returns the retention policy of the configuration.
	Policy func() retention.Policy
	Logger *slog.Logger

	// unread has the logs of Loki that are damaged, or not yet replayed.
	unread atomic.Pointer[[]unreadLokiWAL]
}

// HasLocalLines reports whether the last run may have left lines on the disk that are not in the bucket.
func (r *Recovery) HasLocalLines() bool {
	uploaded := r.Shipper.UploadBarrier()
	return r.HasLogged() || !uploaded()
}
