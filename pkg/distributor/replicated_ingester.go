package distributor

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Ring returns the members that own a stream.
type Ring interface {
	// Replicas appends the replica set of a token: as many members that accept pushes as the replication factor, if
	// there are.
	Replicas(dst []ring.Member, token uint32) []ring.Member
	// Walk yields the members that accept pushes, each once: the replica set of a token first, then those to fail over
	// to.
	Walk(token uint32) iter.Seq[ring.Member]
}

// Peers are the other members' ingesters, by address.
type Peers interface {
	// Send stores the streams of a message of rpc.EncodePush on a member, as Ingester.Push does, and retains the
	// message. It does not wait: done is called once with the result, after the time-out at the latest, and must not
	// block.
	Send(ctx context.Context, member, tenant string, message []byte, timeout time.Duration, done func(error))
	// Health returns whether the member is healthy, slow or unavailable.
	Health(member string) rpc.Health
	// PushTimeout returns how long a push of that size to the member may take before the next member gets it as well.
	PushTimeout(member string, size int) time.Duration
	// ReportSlow reports that a push to the member has exceeded its PushTimeout.
	ReportSlow(member string)
}

// replicatedIngester writes each stream to as many members as the replication factor.
type replicatedIngester struct {
	factor  int
	timeout time.Duration
	ring    Ring
	peers   Peers
	// transfer calls the same members, which then apply no limits; nil if there are none.
	transfer Peers
	local    Ingester
	// syncLocal is Deps.SyncIngester.
	syncLocal func() error
	metrics   *metrics
	log       *slog.Logger
	// writes is a pool of replicatedWrite.
	writes *sync.Pool
	// hints is nil if hinted handoff is disabled.
	hints *hintStore
	// ledger is told of the streams that lack replicas. It is nil if nobody is told.
	ledger Ledger
	// stored is called for each stream with its holders, before the push returns. It may be nil.
	stored func(holders ...*ring.Member)
	// zoneAware is set if replicas should be in different zones.
	zoneAware bool
	// refuse is set while this member refuses pushes because it reaches no peer.
	refuse atomic.Bool
}

// ErrIsolated is the error of pushes to a member that has reached no peer for too long.
var ErrIsolated = fmt.Errorf("%w: this member has not reached any peer for longer than logstore.pushes_alone_for and "+
	"may be cut off: push to another member", writeapi.ErrUnavailable)

// Push stores the streams on their replicas. A push fails over from a member that fails, or is slow, to the next one of
// the ring. If fewer members accept it, at least one replica is stored.
func (r *replicatedIngester) Push(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	if r.refuse.Load() {
		return ErrIsolated
	}
	w := newReplicatedWrite(ctx, r, tenant, streams)
	defer w.release()
	w.advance()
	for w.pending > 0 {
		if err := w.wait(); err != nil {
			return err
		}
		w.advance()
	}
	return w.outcome()
}

// outcome returns the result of a push that waits for no replica any more, and adds its hints.
func (w *replicatedWrite) outcome() error {
	missing, degraded := 0, 0
	for i := range w.state {
		switch copies := w.state[i].stored; {
		case copies == 0:
			missing++
		case copies < w.r.factor:
			degraded++
		}
	}
	w.r.metrics.degraded.Add(float64(degraded))
	if missing > 0 {
		if w.failure == nil {
			return writeapi.ErrNoMember
		}
		return fmt.Errorf("cannot store %d of %d streams: %w", missing, len(w.state), w.failure)
	}
	// The ingester delays its sync while the ring lists a peer, which may not have stored the push after all.
	if w.r.syncLocal != nil && slices.ContainsFunc(w.state, streamWrite.isOnlyLocal) {
		if err := w.r.syncLocal(); err != nil {
			return fmt.Errorf("%w: %w", writeapi.ErrUnavailable, err)
		}
	}
	for i := 0; w.r.stored != nil && i < len(w.state); i++ {
		w.r.stored(w.state[i].holders...)
	}
	if w.r.ledger != nil {
		if err := w.reportPlacements(); err != nil {
			return err
		}
	}
	if len(w.rejections) > 0 {
		return &writeapi.RejectedError{Rejections: w.rejections}
	}
	return nil
}

// watch checks every second whether this member is isolated from its peers, until ctx ends.
func (r *replicatedIngester) watch(ctx context.Context, alone func(context.Context) (others bool, since time.Duration), bound time.Duration) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for ctx.Err() == nil {
		_, since := alone(ctx)
		refuse := bound > 0 && since > bound
		switch was := r.refuse.Swap(refuse); {
		case refuse && !was:
			r.log.Warn("no peer reachable, rejecting pushes", "alone_for", since.Round(time.Second))
		case was && !refuse:
			r.log.Info("accepting pushes again")
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
}

// localIngester writes everything to the local ingester.
type localIngester struct {
	Ingester
	id      string
	metrics *metrics
}

// Push stores the streams.
func (s *localIngester) Push(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	err := s.Ingester.Push(ctx, tenant, streams)
	var refused *writeapi.RejectedError
	s.metrics.append(s.id, err == nil || errors.As(err, &refused))
	return err
}

// TransferOut stores what the local ingester could not flush on as many peers as a push, and at least on one. The
// streams may be reused when it returns.
func (d *Distributor) TransferOut(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	r, ok := d.replicas.(*replicatedIngester)
	if !ok || r.transfer == nil {
		return writeapi.ErrNoMember
	}
	others := &replicatedIngester{
		factor: r.factor, zoneAware: r.zoneAware,
		timeout: r.timeout, ring: r.ring, peers: r.transfer, local: noIngester{}, metrics: r.metrics, log: r.log, writes: r.writes,
	}
	if r.ledger != nil {
		others.stored = r.ledger.Transferred
	}
	return others.Push(ctx, tenant, streams)
}

// noIngester is the local ingester of a member that is leaving: it refuses everything.
type noIngester struct{}

// Push fails.
func (noIngester) Push(context.Context, string, []writeapi.Stream) error {
	return fmt.Errorf("%w: this member is leaving the ring", writeapi.ErrUnavailable)
}
