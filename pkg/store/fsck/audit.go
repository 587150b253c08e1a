package fsck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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
	// Keys has the keys of all the chunks.
	Keys []string `json:"-"`
	// Store is set if the chunks are in one of Audit.Others.
	Store string `json:"store,omitempty"`
}

// Examined is an object store that an audit has listed.
type Examined struct {
	Store string `json:"store"`
	// From and Through are the first and the last of the audit's days on which the store has chunks, if it has any.
	From    string `json:"from,omitempty"`
	Through string `json:"through,omitempty"`
	// Oldest is the first of all days on which it has chunks, if it has any.
	Oldest string `json:"-"`
	// Err is set if the store is one of Audit.Others, and has failed.
	Err error `json:"-"`
}

// Audited is the result of an Audit.
type Audited struct {
	// LeftBehind is sorted by day.
	LeftBehind []LeftBehind
	// Expired counts the chunks that the copy lacks, and that are accounted for with the help of expiry.
	Expired int
	// Unchecked counts the chunks beyond Audit.MaxReads.
	Unchecked int
	Examined  []Examined
}

// Audit finds the chunk objects that a copy of a store has left behind. A copy follows the index, so only a listing
// shows the chunks that the index lacks, such as after a crash or with a wrong index prefix.
//
// An object is accounted for if the copy has it, if it has a deletion mark, or if each of its lines is in the copy,
// deleted, expired or of another day. The listing is a stream. Beyond one batch, an audit holds only 8 bytes for each
// deletion mark, and the keys of the chunks that are left behind.
type Audit struct {
	From *Store
	// Others are object stores that no period uses. The configuration may lack the period that did.
	Others []store.ObjectStore
	Days   Days
	// IsSettled reports whether the copy has a chunk, or was not meant to have it. Such a chunk is not read.
	IsSettled func(schema.ChunkName) bool
	// Copies returns the copy's chunks of the streams of a batch, and may return others. One of the sets must have all
	// lines of an object.
	Copies func(batch ChunkSet) []ChunkSet
	// RunsSince is the start of a store that writes the index of From, or zero. An older chunk is never too new to
	// judge: that store may lack the disk with the index rows that a crash has left.
	RunsSince time.Time
	// SkipTooNew leaves out the chunks that are too new to judge.
	SkipTooNew bool
	// MaxReads, unless it is 0, bounds the objects of each store whose lines are compared. Those that are too new to
	// judge have that bound for themselves, so that a busy store hides no loss.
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
	result      Audited
}

// Run lists the object stores. The caller has refreshed From.Requests.
func (a *Audit) Run(ctx context.Context) (Audited, error) {
	r := &auditing{
		Audit: a,
		began: time.Now(),
		// A chunk that the compactor was about to publish is judged by its lines: it may be their only copy.
		marked: deletionMarks{removedOnly: true},
	}
	// Marks are read before the objects are listed, because they are removed after their chunks.
	if err := r.marked.read(ctx, a.From.Bucket); err != nil {
		return Audited{}, err
	}
	var stores []store.ObjectStore
	for i := range a.From.Periods {
		stores = append(stores, a.From.Chunks[a.From.Periods[i].ObjectStore])
	}
	for i, in := range append(stores, a.Others...) {
		name, isOther := in.Bucket.Name(), i >= len(stores)
		if slices.ContainsFunc(r.result.Examined, func(e Examined) bool { return e.Store == name }) {
			continue
		}
		examined := r.list(ctx, in, isOther)
		if examined.Err != nil && (!isOther || ctx.Err() != nil) {
			return Audited{}, fmt.Errorf("cannot account for the chunks in %s: %w", name, examined.Err)
		}
		r.result.Examined = append(r.result.Examined, examined)
	}
	slices.SortStableFunc(r.result.LeftBehind, func(x, y LeftBehind) int {
		return cmp.Or(cmp.Compare(x.Day, y.Day), cmp.Compare(x.Tenant, y.Tenant))
	})
	return r.result, nil
}

// list judges all chunks of an object store, even those whose period names another one: the period may be wrong.
func (r *auditing) list(ctx context.Context, in store.ObjectStore, isOther bool) Examined {
	b := *r.From.Bucket
	b.Deleted = r.From.Requests.Applied
	b.Chunks = maps.Clone(b.Chunks)
	for name := range b.Chunks {
		b.Chunks[name] = in
	}

	var batch []Object
	all, days := NoDays, NoDays
	found := map[TenantDay]LeftBehind{}
	out := Examined{Store: in.Bucket.Name()}
	out.Err = in.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
		name, err := in.ParseChunkKey(info.Key)
		isChunk := err == nil && !strings.HasPrefix(info.Key, ownPrefix)
		if isChunk {
			all = all.With(name.ChunkRef)
		}
		if !isChunk || !r.Days.Touch(name.ChunkRef) {
			return nil
		}
		days = days.With(name.ChunkRef)
		if r.IsSettled(name) || r.marked.has(name) || (r.SkipTooNew && r.isTooNew(info.ModTime)) {
			return nil
		}
		batch = append(batch, Object{ChunkName: name, Size: info.Size, ModTime: info.ModTime})
		if len(batch) < auditBatch {
			return nil
		}
		if batch = r.withinMaxReads(batch); len(batch) < auditBatch {
			return nil
		}
		err = r.judge(ctx, &b, batch, found)
		batch = batch[:0]
		return err
	})
	if out.Err == nil && len(batch) > 0 {
		out.Err = r.judge(ctx, &b, r.withinMaxReads(batch), found)
	}
	if all != NoDays {
		out.Oldest = Date(all.From)
	}
	if days != NoDays {
		out.From = Date(max(days.From, r.Days.From))
		out.Through = Date(min(days.Through, r.Days.Through))
	}
	for _, day := range found {
		if isOther {
			day.Store, day.TooNew = out.Store, 0 // The source is not going to index these chunks.
		}
		r.result.LeftBehind = append(r.result.LeftBehind, day)
	}
	return out
}

// withinMaxReads returns the newest objects, and counts the others as unchecked. Copies and expired chunks stay for
// ever, and must not keep the chunks of the last crash from being read.
func (r *auditing) withinMaxReads(objects []Object) []Object {
	if r.MaxReads == 0 {
		return objects
	}
	slices.SortStableFunc(objects, func(x, y Object) int { return y.ModTime.Compare(x.ModTime) })
	seen := map[bool]int{}
	r.result.Unchecked += len(objects)
	objects = slices.DeleteFunc(objects, func(o Object) bool {
		isTooNew := r.isTooNew(o.ModTime)
		seen[isTooNew]++
		return seen[isTooNew] > r.MaxReads
	})
	r.result.Unchecked -= len(objects)
	return objects
}

// judge compares the lines of some objects with the copy, and adds the objects that are left behind to found.
func (r *auditing) judge(ctx context.Context, b *Bucket, objects []Object, found map[TenantDay]LeftBehind) error {
	names := make([]schema.ChunkName, len(objects))
	isTooNew := map[model.ChunkRef]bool{}
	for i, o := range objects {
		names[i] = o.ChunkName
		isTooNew[o.ChunkRef] = r.isTooNew(o.ModTime)
	}
	suspects := NewChunkSet(b, names)
	suspects.Days = &r.Days
	suspects.Deletions = b.MissedDeletes(objects)
	cutoffOf, err := r.cutoffs(ctx, suspects)
	if err != nil {
		return err
	}
	var expired sync.Map
	suspects.Cutoff = func(name schema.ChunkName, stream labels.Labels) int64 {
		cutoff := cutoffOf(name, stream)
		if name.From < cutoff {
			expired.Store(name.ChunkRef, true)
		}
		return cutoff
	}
	left, err := r.lacking(ctx, suspects)
	if err != nil {
		return err
	}
	for _, name := range suspects.Without(left).Chunks {
		if _, ok := expired.Load(name.ChunkRef); ok {
			r.result.Expired++
		}
	}

	for _, name := range left.Chunks {
		key := TenantDay{Tenant: name.Tenant, Day: max(schema.Day(name.From), r.Days.From)}
		day, ok := found[key]
		if !ok {
			day = LeftBehind{Day: Date(key.Day), Tenant: key.Tenant, Example: name.Key()}
		}
		day.Chunks++
		day.Keys = append(day.Keys, name.Key())
		if isTooNew[name.ChunkRef] {
			day.TooNew++
		}
		found[key] = day
	}
	return nil
}

// lacking returns the chunks of a set that have lines which the copy lacks, or that cannot be read.
func (r *auditing) lacking(ctx context.Context, left ChunkSet) (ChunkSet, error) {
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
			return left, err
		}
		left.Chunks = sortChunks(lacking)
	}
	return left, nil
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
