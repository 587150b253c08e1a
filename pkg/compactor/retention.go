package compactor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// retentionState decides for each pass what expires. It keeps the schedule (retention_schedule.go) and the last
// forecast (preview.go). Only readStatus may be called during a pass.
type retentionState struct {
	cfg      *Config
	periods  schema.Periods
	limits   *limits.Overrides
	mayLabel retention.MayLabel
	// bucket and unsettled are Deps.Retention and Deps.Unsettled.
	bucket    objstore.Bucket
	unsettled func() error
	chunks    Chunks
	tables    *tableStore
	next      *nextPass
	logger    *slog.Logger
	metrics   *metrics
	status    *status
	now       func() time.Time

	claims *clusterClaims
	room   *diskRoom
	// stored is the retention in force, and lastForecast says what its next change will delete.
	stored       storedRetention
	lastForecast cachedForecast
	// lastApplied is when the last pass began that applied the retention periods without an error.
	lastApplied time.Time
}

// policy returns the retention that this member is configured with.
func (r *retentionState) policy() retention.Policy { return r.cfg.Policy(r.limits) }

// exchangeClaims publishes the current policy to other clusters, and reads theirs.
func (r *retentionState) exchangeClaims(ctx context.Context) otherClaims {
	return r.claims.exchange(ctx, r.policy(), r.now())
}

// follow resets what only the leader knows.
func (r *retentionState) follow() {
	r.room.follow()
	r.lastForecast = cachedForecast{}
	r.metrics.showForecast(nil)
}

// prepare reaches the verdict of a pass, frees room if pushes are in danger, and stores the schedule. The pass can go
// on after an error: the verdict may be nil then, but the expiry never is.
func (r *retentionState) prepare(
	ctx context.Context, term *leader.Term, began time.Time, others otherClaims,
) (*verdict, *tableExpiry, error) {
	expiry := &tableExpiry{
		periods:  r.periods,
		chunks:   r.chunks,
		at:       began,
		byAge:    r.cfg.RetentionEnabled && began.Sub(r.lastApplied) >= r.cfg.RetentionInterval,
		decision: retention.KeepAll(r.periods),
	}
	defer func() { expiry.sizeHorizon = max(term.SizeHorizon(), r.room.freedUntil) }()

	schedule, err := r.advanceSchedule(ctx, term, began, others)
	if err != nil {
		return nil, expiry, errors.Join(err, r.announceFreed(ctx, term))
	}
	v, err := r.decide(ctx, schedule, began)
	if err == nil {
		expiry.adopt(v)
		err = r.freeUrgent(ctx, term, v)
	}
	return v, expiry, errors.Join(err, r.announceFreed(ctx, term), r.saveSchedule(ctx, term))
}

// freeUrgent removes the chunks that cannot wait until their rows have left the tables.
func (r *retentionState) freeUrgent(ctx context.Context, term *leader.Term, v *verdict) error {
	r.room.logSize(v)
	urgent := r.room.urgent(v)
	if urgent == nil {
		return nil
	}
	// A full disk may have no room for the horizon. It is then announced after the chunks are gone.
	_ = r.announceFreed(ctx, term)
	_, err := r.room.freeBySize(ctx, urgent)
	return err
}

// announceFreed raises the horizon past the chunks that this process has removed before their rows.
func (r *retentionState) announceFreed(ctx context.Context, term *leader.Term) error {
	return term.AnnounceHorizon(ctx, &leader.Horizon{Size: r.room.freedUntil})
}

// freeRoom removes expired chunks from a full disk, and writes nothing. Without a verdict it removes nothing.
func (r *retentionState) freeRoom(ctx context.Context, term *leader.Term, others otherClaims) (freed bool) {
	now := r.now()
	schedule, err := r.advanceSchedule(ctx, term, now, others)
	if err != nil {
		return false
	}
	v, err := r.decide(ctx, schedule, now)
	if err != nil {
		return false
	}
	if urgent := r.room.urgent(v); urgent != nil {
		freed, err = r.room.freeBySize(ctx, urgent)
	} else {
		freed, err = r.room.freeByAge(ctx, v)
	}
	if err != nil {
		r.logger.Error("cannot free disk space by deleting old logs", "err", err)
	}
	return freed
}

// countPass records the result of a pass that has reached the tables.
func (r *retentionState) countPass(expiry *tableExpiry, err error) {
	if !expiry.byAge {
		return
	}
	r.metrics.retentionRuns.WithLabelValues(statusOf(err)).Inc()
	if err != nil {
		return
	}
	r.lastApplied = expiry.at
	r.metrics.retentionLast.Set(float64(expiry.at.Unix()))
	r.metrics.retentionEnded.Set(float64(expiry.at.Unix()))
	r.metrics.retentionTook.Set(r.now().Sub(expiry.at).Seconds())
}

// countFailure counts a pass that failed before it could apply retention, and returns its error.
func (r *retentionState) countFailure(ctx context.Context, err error) error {
	if r.cfg.RetentionEnabled && ctx.Err() == nil {
		r.metrics.retentionRuns.WithLabelValues(statusOf(err)).Inc()
	}
	return err
}
