package fsck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
	"logstore/pkg/store"
)

// UploadGrace is the age up to which a running store may not have uploaded the index rows of a chunk.
const UploadGrace = 30 * time.Minute

// auditBatch is the number of unexplained objects that an audit holds at a time.
const auditBatch = 8192

// LeftBehind counts the chunks of a tenant's day that have lines which a copy lacks, or that cannot be read.
type LeftBehind struct {
	Day    string `json:"day"`
	Tenant string `json:"tenant"`
	Chunks int    `json:"chunks"`
	// TooNew counts those of the chunks that are younger than UploadGrace.
	TooNew int `json:"too_new"`
	// Example is the key of one of the chunks.
	Example string `json:"example"`
}

// Audit finds the chunk objects that a copy of a store has left behind. A copy follows the index, so only a listing
// shows the chunks that the index lacks, such as after a crash or with a wrong index prefix.
//
// An object is accounted for if the copy has it, if it has a deletion mark, or if each of its lines is in the copy,
// deleted, expired or of another day. The listing is a stream. Beyond one batch, an audit holds only 8 bytes for each
// deletion mark.
type Audit struct {
	From *Store
	Days Days
	// IsSettled reports whether the copy has a chunk, or was not meant to have it. Such a chunk is not read.
	IsSettled func(schema.ChunkName) bool
	// Copies returns the copy's chunks of the streams of a batch, and may return others. One of the sets must have all
	// lines of an object.
	Copies func(batch ChunkSet) []ChunkSet
	// RunsSince is the start of a store that runs in the place of From, or zero. An older chunk is never too new to
	// judge: that store may be the new one, which will not index what a crash has left.
	RunsSince time.Time
	// MaxReads, unless it is 0, bounds the objects whose lines are compared. The others count as left behind.
	MaxReads int
	Parallel int
}

// auditing is a run of an Audit.
type auditing struct {
	*Audit
	began  time.Time
	marked deletionMarks
	// expiry is nil until the first batch needs it.
	expiry      *retention.Decision
	sizeHorizon int64
	reads       int
	found       map[TenantDay]LeftBehind
}

// Run returns the days with chunks that are left behind, oldest first. The caller has refreshed From.Requests.
func (a *Audit) Run(ctx context.Context) ([]LeftBehind, error) {
	r := &auditing{
		Audit: a,
		began: time.Now(),
		// A chunk that the compactor was about to publish is judged by its lines: it may be their only copy.
		marked: deletionMarks{removedOnly: true},
		found:  map[TenantDay]LeftBehind{},
	}
	// Marks are read before the objects are listed, because they are removed after their chunks.
	if err := r.marked.read(ctx, a.From.Bucket); err != nil {
		return nil, err
	}
	listed := map[string]bool{}
	for _, in := range a.From.Chunks {
		if listed[in.Bucket.Name()] {
			continue
		}
		listed[in.Bucket.Name()] = true
		if err := r.list(ctx, in); err != nil {
			return nil, fmt.Errorf("cannot account for the chunks in %s: %w", in.Bucket.Name(), err)
		}
	}
	return slices.SortedFunc(maps.Values(r.found), func(x, y LeftBehind) int {
		return cmp.Or(cmp.Compare(x.Day, y.Day), cmp.Compare(x.Tenant, y.Tenant))
	}), nil
}

// list judges all chunks of an object store, even those whose period names another one: the period may be wrong.
func (r *auditing) list(ctx context.Context, in store.ObjectStore) error {
	b := *r.From.Bucket
	b.Deleted = r.From.Requests.Applied
	b.Chunks = maps.Clone(b.Chunks)
	for name := range b.Chunks {
		b.Chunks[name] = in
	}

	var batch []Object
	err := in.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
		name, err := in.ParseChunkKey(info.Key)
		isChunk := err == nil && !strings.HasPrefix(info.Key, ownPrefix)
		if !isChunk || !r.Days.Touch(name.ChunkRef) || r.IsSettled(name) || r.marked.has(name) {
			return nil
		}
		batch = append(batch, Object{ChunkName: name, Size: info.Size, ModTime: info.ModTime})
		if len(batch) < auditBatch {
			return nil
		}
		err = r.judge(ctx, &b, batch)
		batch = batch[:0]
		return err
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return r.judge(ctx, &b, batch)
}

// judge compares the lines of some objects with the copy, and counts the objects that are left behind.
func (r *auditing) judge(ctx context.Context, b *Bucket, objects []Object) error {
	names := make([]schema.ChunkName, len(objects))
	isTooNew := map[model.ChunkRef]bool{}
	for i, o := range objects {
		names[i] = o.ChunkName
		isTooNew[o.ChunkRef] = r.isTooNew(o.ModTime)
	}
	var unread []schema.ChunkName
	if r.MaxReads > 0 {
		n := min(len(names), r.MaxReads-r.reads)
		r.reads += n
		unread = names[n:]
		names = names[:n:n]
	}
	left := NewChunkSet(b, names)
	left.Days = &r.Days
	left.Deletions = b.MissedDeletes(objects)
	var err error
	if left.Cutoff, err = r.cutoffs(ctx, left); err != nil {
		return err
	}

	for _, copied := range r.Copies(left) {
		var lacking []schema.ChunkName
		err := left.Subtract(ctx, copied, nil, r.Parallel, func(name schema.ChunkName, lines Lines) error {
			isRemovedSince := lines.Fault == Missing
			if !isRemovedSince && (lines.Fault != NoFault || len(lines.Hashes) > 0) {
				lacking = append(lacking, name)
			}
			return nil
		})
		if err != nil {
			return err
		}
		left.Chunks = sortChunks(lacking)
	}

	for _, name := range slices.Concat(left.Chunks, unread) {
		key := TenantDay{Tenant: name.Tenant, Day: max(schema.Day(name.From), r.Days.From)}
		day, ok := r.found[key]
		if !ok {
			day = LeftBehind{Day: Date(key.Day), Tenant: key.Tenant, Example: name.Key()}
		}
		day.Chunks++
		if isTooNew[name.ChunkRef] {
			day.TooNew++
		}
		r.found[key] = day
	}
	return nil
}

// isTooNew reports whether a running store may still upload the index rows of an object.
func (r *auditing) isTooNew(written time.Time) bool {
	since := r.RunsSince
	if written.Nanosecond() == 0 { // Object stores keep only seconds.
		since = since.Truncate(time.Second)
	}
	return r.began.Sub(written) < UploadGrace && !written.Before(since)
}

// cutoffs returns the ChunkSet.Cutoff of a set, which leaves out the expired lines. Loki has its deletion marks on a
// disk, and a chunk that never was in the index gets none.
func (r *auditing) cutoffs(ctx context.Context, s ChunkSet) (func(schema.ChunkName, labels.Labels) int64, error) {
	if r.expiry == nil {
		policies, sizeHorizon, err := r.From.Retention(ctx)
		if err != nil {
			return nil, err
		}
		r.expiry = retention.Schedule{Current: policies}.Decide(r.began, retention.NewUsage(r.From.Periods, r.began))
		r.sizeHorizon = sizeHorizon
	}
	tenants := map[string]*retention.Tenant{}
	for _, name := range s.Chunks {
		if tenants[name.Tenant] == nil {
			tenants[name.Tenant] = r.expiry.Tenant(name.Tenant)
		}
	}
	return func(name schema.ChunkName, stream labels.Labels) int64 {
		cutoff := tenants[name.Tenant].Stream(stream).For(name)
		if s.Bucket.StoreOf(name).Filesystem {
			return max(cutoff, r.sizeHorizon)
		}
		return cutoff
	}, nil
}
