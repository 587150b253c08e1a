package watermark

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/ring"
)

// ErrMemberMissing is wrapped if another member may have lines, and does not put them into the bucket.
var ErrMemberMissing = errors.New("a member may have lines that are not in the object store")

// step is a step of a barrier.
type step string

// The steps of a barrier, in their order. A member that does not know a step flushes.
const (
	// stepCheck changes nothing. It keeps a barrier that is bound to fail from ending copies, which a member that is
	// down or starting still needs.
	stepCheck     step = "check"
	stepEndCopies step = "end-copies"
	stepFlush     step = ""
)

// stepHandedOver belongs to no barrier. It asks for a flush that the caller does not wait for.
const stepHandedOver step = "handed-over"

var (
	// callFlush makes a member take a step of a barrier.
	callFlush = cluster.Call[[]byte, cluster.None]{Name: "flush", Question: cluster.Bytes, Answer: cluster.Nothing}
	// callUpload makes a member upload the index rows that are older than an age.
	callUpload = cluster.Call[time.Duration, cluster.None]{
		Name:     "index-upload",
		Question: cluster.JSON[time.Duration](),
		Answer:   cluster.Nothing,
		Timeout:  time.Minute,
	}
)

func (t *Tracker) takeStep(ctx context.Context, s []byte) (_ cluster.None, err error) {
	switch {
	case t.memory == nil:
	case step(s) == stepCheck:
		err = t.memory.Replayed()
	case step(s) == stepEndCopies:
		err = t.copies.EndCopies(ctx)
	case step(s) == stepHandedOver:
		t.deps.PeerHandedOver()
	default:
		t.deps.BeforeFlush()
		began := time.Now()
		if err = errors.Join(t.memory.Drain(ctx), t.uploadFlushed(ctx)); err == nil {
			t.deps.AfterFlush(began)
		}
	}
	return cluster.None{}, err
}

// Barrier returns nil when all lines that were acknowledged before the call are in the bucket with their index rows,
// no write-ahead log has them, and no copy of them can get into the memory of a member any more.
func (t *Tracker) Barrier(ctx context.Context) error {
	members := t.deps.Members.List(cluster.Everybody)
	if err := t.noneAwaited(ctx); err != nil {
		return err
	}
	for _, s := range []step{stepCheck, stepEndCopies, stepFlush} {
		if err := cluster.Failed(callFlush.Ask(ctx, t.deps.Members, cluster.Everybody, []byte(s))); err != nil {
			return fmt.Errorf("%w: %w", ErrMemberMissing, err)
		}
		if _, err := t.takeStep(ctx, []byte(s)); err != nil {
			return err
		}
	}
	// A process that has started meanwhile may have replayed hints, and one that was removed has not flushed.
	for _, m := range t.deps.Members.List(cluster.Everybody) {
		if !slices.ContainsFunc(members, func(before ring.Member) bool { return before.Incarnation == m.Incarnation }) {
			return fmt.Errorf("%w: %s has just started", ErrMemberMissing, m.ID)
		}
	}
	return t.noneAwaited(ctx)
}

func (t *Tracker) upload(ctx context.Context, age time.Duration) (_ cluster.None, err error) {
	if t.index != nil {
		err = errors.Join(t.index.FlushBefore(ctx, time.Now().Add(-age)), t.HandedOver())
	}
	return cluster.None{}, err
}

// IndexBarrier returns nil when all index rows that members have written more than an age ago are in the bucket. It
// flushes no chunk.
func (t *Tracker) IndexBarrier(ctx context.Context, age time.Duration) error {
	if err := t.noneAwaited(ctx); err != nil {
		return err
	}
	failed := cluster.Failed(callUpload.Ask(ctx, t.deps.Members, cluster.Everybody, age))
	_, err := t.upload(ctx, age)
	return errors.Join(err, failed)
}

// noneAwaited returns an error that names the members outside the ring that may have lines.
func (t *Tracker) noneAwaited(ctx context.Context) error {
	ids, err := t.deps.Awaited(ctx)
	if len(ids) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s may come back after being removed from the ring; if a member is gone for good, "+
		"send POST /ring?forget=%s",
		ErrMemberMissing, strings.Join(ids, ", "), ids[0])
}
