package watermark

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
)

// Memory has the lines of a member that are not in flushed chunks. *ingester.Ingester implements it.
type Memory interface {
	// Replayed returns an error while the write-ahead log has lines that are not in memory yet.
	Replayed() error
	// FlushedBefore returns a time before which the chunks of all lines that were received are flushed, or the zero
	// time if that is not known.
	FlushedBefore() time.Time
	// FlushBefore flushes all lines that were received by a time, or fails. It does not wait for later lines.
	FlushBefore(ctx context.Context, cutoff time.Time) error
	// Drain flushes all lines that were received before the call, and removes them from the write-ahead log.
	Drain(ctx context.Context) error
	// HasUnflushed reports whether a line may be in no flushed chunk.
	HasUnflushed() bool
}

// Index has the index rows of a member that are not uploaded. *shipper.Shipper implements it.
type Index interface {
	// UploadBarrier returns a function that reports whether all rows that are written by now have been uploaded.
	UploadBarrier() (uploaded func() bool)
	// Flush uploads all rows, and FlushBefore those that were written before a time.
	Flush(ctx context.Context) error
	FlushBefore(ctx context.Context, before time.Time) error
}

// Copies has copies of acknowledged lines that are on their way to other members. *distributor.Distributor implements
// it.
type Copies interface {
	// EndCopies returns nil when none of the copies that existed at the call can be stored by a member any more.
	EndCopies(ctx context.Context) error
}

// Deps are the dependencies of a Tracker.
type Deps struct {
	// Self is the ID of this member, and Members are the others.
	Self    string
	Members *cluster.Members
	// Awaited returns the IDs of the members outside the ring that may have lines.
	Awaited func(ctx context.Context) ([]string, error)
	// Passed returns a time after which a barrier is known to have begun and succeeded, or the zero time.
	Passed func() time.Time
	// BeforeFlush is called before this member flushes for a barrier.
	BeforeFlush func()
	// AfterFlush is called when that flush has succeeded, with the time at which it began.
	AfterFlush func(began time.Time)
	// PeerHandedOver is called when a peer has called AnnounceHandOver.
	PeerHandedOver func()
}

// Tracker knows where the acknowledged lines of a member are on their way into the bucket, and asks the trackers of the
// other members. It is safe for concurrent use.
type Tracker struct {
	deps Deps
	// These are nil on a member that takes no pushes.
	memory Memory
	index  Index
	copies Copies
	// handedOver is set once lines or index rows may have gone to a peer in place of the bucket.
	handedOver atomic.Bool

	mu sync.Mutex
	// mark is the watermark of this member. next replaces it as soon as uploaded returns true.
	mark     time.Time
	next     time.Time
	uploaded func() bool
}

// New returns the tracker of a member without lines.
func New(deps Deps) *Tracker { return &Tracker{deps: deps} }

// Track registers the places that hold the lines of this member, and the handlers for the calls of other members. It
// must be called before the server runs.
func (t *Tracker) Track(s *rpc.Server, memory Memory, index Index, copies Copies) {
	t.memory, t.index, t.copies = memory, index, copies
	callAge.Serve(s, t.age)
	callFlush.Serve(s, t.takeStep)
	callUpload.Serve(s, t.upload)
}

// HandOver registers that lines or index rows are about to go to a peer in place of the bucket. The member then counts
// them as flushed or uploaded, so its tracker vouches for nothing any more. Only a member that stops does this.
func (t *Tracker) HandOver() { t.handedOver.Store(true) }

// announceTimeout bounds AnnounceHandOver.
const announceTimeout = time.Second

// AnnounceHandOver asks the peers to flush if this member has handed anything over, since the receiver may be its only
// holder now. A peer that misses the call flushes when this member has left the ring.
func (t *Tracker) AnnounceHandOver(ctx context.Context) {
	if !t.handedOver.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	callFlush.Ask(ctx, t.deps.Members, cluster.Answering, []byte(stepHandedOver))
}

var errHandedOver = fmt.Errorf("%w: this member is shutting down and has handed lines over to peers, "+
	"so it cannot confirm that they are flushed",
	writeapi.ErrUnavailable)

// HandedOver returns an error after HandOver. A flush or a read that has succeeded is void if that is the case
// afterwards.
func (t *Tracker) HandedOver() error {
	if t.handedOver.Load() {
		return errHandedOver
	}
	return nil
}

// Empty reports whether all lines of this member are in the bucket or were handed over.
func (t *Tracker) Empty() bool {
	return t.memory != nil && !t.memory.HasUnflushed() && t.index.UploadBarrier()()
}

// Flush puts all lines that this member has received into the bucket.
func (t *Tracker) Flush(ctx context.Context) error { return t.FlushBefore(ctx, time.Now()) }

// FlushBefore puts the lines that this member had received by a time into the bucket.
func (t *Tracker) FlushBefore(ctx context.Context, cutoff time.Time) error {
	if t.memory == nil {
		return nil
	}
	return errors.Join(t.memory.FlushBefore(ctx, cutoff), t.uploadFlushed(ctx))
}

// uploadFlushed uploads the index rows of the chunks that are flushed by now, and raises the watermark accordingly. Own
// cannot do that on a busy member: it would wait for the rows of later chunks, too.
func (t *Tracker) uploadFlushed(ctx context.Context) error {
	flushed := t.memory.FlushedBefore()
	if err := errors.Join(t.index.Flush(ctx), t.HandedOver()); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if flushed.After(t.mark) {
		t.mark = flushed
	}
	return nil
}

// callAge asks a member for its watermark. The answer is an age, because the clocks of members differ. It is null if
// the member cannot tell.
var callAge = cluster.Call[cluster.None, *time.Duration]{
	Name:     "stored.age",
	Question: cluster.Nothing,
	Answer:   cluster.JSON[*time.Duration](),
	Timeout:  2 * time.Second,
}

func (t *Tracker) age(context.Context, cluster.None) (age *time.Duration, _ error) {
	if mark := t.Own(); !mark.IsZero() {
		age = new(time.Since(mark))
	}
	return age, nil
}

// Own returns the watermark of this member. A flushed chunk does not raise it: until the index file is uploaded, only
// the member itself finds the chunk.
func (t *Tracker) Own() time.Time {
	if t.memory == nil {
		return time.Time{}
	}
	flushed := t.memory.FlushedBefore() // before the barrier, which must cover the rows of these chunks
	uploaded := t.index.UploadBarrier()
	t.mu.Lock()
	defer t.mu.Unlock()
	if uploaded() {
		t.next, t.uploaded = flushed, uploaded
	}
	if t.uploaded == nil || t.uploaded() {
		if t.next.After(t.mark) && !t.handedOver.Load() {
			t.mark = t.next
		}
		t.next, t.uploaded = flushed, uploaded
	}
	return t.mark
}

// Marks are watermarks by the clock of this member.
type Marks struct {
	// Members has the watermarks of the members that have answered, by ID.
	Members map[string]time.Time
	// Cluster is the watermark of all members, also of those that do not answer or are gone.
	Cluster time.Time
}

// Stored reports whether lines that their holders stored until a time are in the bucket, with their index rows. One
// holder that has flushed and uploaded is enough.
func (m Marks) Stored(holders []string, until time.Time) bool {
	return m.Cluster.After(until) ||
		slices.ContainsFunc(holders, func(id string) bool { return m.Members[id].After(until) })
}

// Marks asks the members that answer in time for their watermarks. It makes no member flush.
func (t *Tracker) Marks(ctx context.Context) Marks {
	marks := Marks{Members: map[string]time.Time{t.deps.Self: t.Own()}, Cluster: t.deps.Passed()}
	asked := time.Now()
	for _, a := range callAge.Ask(ctx, t.deps.Members, cluster.Quick, cluster.None{}) {
		if a.Err == nil && a.Value != nil {
			marks.Members[a.Member.ID] = asked.Add(-*a.Value)
		}
	}
	return marks
}

// Answering calls all peers that hold lines, and returns the IDs of those that answer in time.
func (t *Tracker) Answering(ctx context.Context) (ids []string) {
	for _, a := range callAge.Ask(ctx, t.deps.Members, cluster.Everybody, cluster.None{}) {
		if a.Err == nil {
			ids = append(ids, a.Member.ID)
		}
	}
	return ids
}
