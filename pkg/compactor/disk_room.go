package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// An expired chunk normally stays on its disk until no reader can find it, and for Config.DeleteDelay. That is too long
// when pushes are refused for lack of room. The oldest days that a size bound has expired are then removed in the
// opposite order: first the chunks, which takes no free byte, and then their rows (findSwept). Until the rows are gone,
// queries of those days warn of missing chunks.
//
// Retention periods never shorten the delay, because they may be mistyped. But on a disk without a free byte no row can
// leave the index, so that the delay would never begin. There it is counted in memory (freeByAge).

// diskRoom measures the disks for the size bounds, and removes chunks ahead of their rows when a disk is full.
type diskRoom struct {
	cfg     *Config
	periods schema.Periods
	chunks  Chunks
	// listDisks is Deps.Disks, and may be nil.
	listDisks func() ([]retention.Disk, error)
	logger    *slog.Logger
	metrics   *metrics
	status    *status

	// meter has the history of the disks.
	meter retention.Meter
	// steady says how long the retention in force has lasted.
	steady steadyPolicies
	// unmeasured are the unreadable directories that the log has last named.
	unmeasured []string
	// freedUntil is the end of the days that this process has removed from a disk while their rows were in the index.
	freedUntil int64
}

// follow forgets the history, which only a leader keeps up to date.
func (r *diskRoom) follow() { r.meter, r.steady = retention.Meter{}, steadyPolicies{} }

// measure returns the usage of the disks, or an empty one if no policy has a size bound.
func (r *diskRoom) measure(ctx context.Context, policies []retention.Policy, now time.Time) (*retention.Usage, error) {
	usage := retention.NewUsage(r.periods, now)
	if !slices.ContainsFunc(policies, retention.Policy.IsSet) {
		return usage, nil
	}
	// The chunks of an unreadable directory cannot be removed, so they count like the files of other programs.
	skip, skipped := objstore.SkipUnreadable()
	err := r.chunks.EachChunk(ctx, func(name schema.ChunkName, size int64) error {
		usage.Add(name, size)
		return nil
	}, skip)
	if err != nil {
		return nil, err
	}
	if dirs := skipped.Dirs(); len(dirs) > 0 && !slices.Equal(dirs, r.unmeasured) {
		r.logger.Warn("directories unreadable, not counted towards the size limit",
			"count", len(dirs), "first", dirs[0])
		r.unmeasured = dirs
	}
	r.metrics.storeBytes.Set(float64(usage.Bytes()))

	disks, err := r.disks()
	// max_bytes needs the disks only to see whether pushes are in danger.
	if err != nil && slices.ContainsFunc(policies, func(p retention.Policy) bool { return p.MaxDiskPercent > 0 }) {
		return nil, fmt.Errorf("cannot determine disk usage: %w", err)
	}
	r.meter.Measure(usage, disks, now, r.cfg.ShortenAfter)
	return usage, nil
}

func (r *diskRoom) disks() ([]retention.Disk, error) {
	if r.listDisks == nil {
		return nil, nil
	}
	return r.listDisks()
}

// latestSizeCutoff returns the end of the latest day that a size bound expires, or retention.Never.
func latestSizeCutoff(periods schema.Periods, d *retention.Decision) int64 {
	latest := int64(retention.Never)
	for period := range periods {
		latest = max(latest, d.SizeCutoff(period))
	}
	return latest
}

// logSize warns while the store is above a size bound.
func (r *diskRoom) logSize(v *verdict) {
	switch cutoff := latestSizeCutoff(r.periods, v.inForce.Decision); {
	case cutoff != retention.Never:
		r.logger.Warn("store exceeds its size limit, deleting the oldest days", "bytes", v.usage.Bytes(),
			"before", dayText(schema.Day(cutoff)))
	case v.usage.Exceeds(r.cfg.bounds()) && latestSizeCutoff(r.periods, v.outlook.Decision) == retention.Never:
		r.logger.Warn("store exceeds its size limit, but no old days are deleted: the space is used by "+
			"today's logs or by files other than chunks", "bytes", v.usage.Bytes())
	}
}

// urgent returns the chunks that must be removed at once, or nil. Their rows will be looked for from now on.
func (r *diskRoom) urgent(v *verdict) *retention.Decision {
	urgent := v.usage.Urgent(v.inForce.Decision)
	if urgent != nil {
		r.freedUntil = max(r.freedUntil, latestSizeCutoff(r.periods, urgent))
	}
	return urgent
}

// freeBySize removes the objects of the urgent chunks.
func (r *diskRoom) freeBySize(ctx context.Context, urgent *retention.Decision) (freed bool, err error) {
	return r.removeSelected(ctx, "disk nearly full, deleting the oldest days at once; this cannot be undone",
		urgent.ExpiresBySize)
}

// steadyPolicies are the policies in force, and since when this process has seen them unchanged.
type steadyPolicies struct {
	policies []retention.Policy
	since    time.Time
}

func (s *steadyPolicies) note(inForce []retention.Policy, now time.Time) {
	if !slices.EqualFunc(inForce, s.policies, retention.Policy.Equal) {
		s.policies, s.since = inForce, now
	}
}

// freeByAge removes the chunks on full disks that the policies in force have expired for a whole Config.DeleteDelay.
func (r *diskRoom) freeByAge(ctx context.Context, v *verdict) (freed bool, err error) {
	disks, err := r.disks()
	if err != nil {
		return false, err
	}
	var fullPeriods []int
	for _, d := range disks {
		if d.InDanger() {
			fullPeriods = append(fullPeriods, d.Periods...)
		}
	}
	then := v.at.Add(-r.cfg.DeleteDelay)
	expiry := newJudge(v.schedule.Decide(then, retention.NewUsage(r.periods, then)))
	latest := expiry.LatestCutoff()
	if len(fullPeriods) == 0 || latest == retention.Never {
		return false, nil
	}
	if from := r.steady.since.Add(r.cfg.DeleteDelay); from.After(v.at) {
		r.logger.Warn("disk full, expired logs wait for compactor.retention_delete_delay",
			"until", from.UTC().Format(time.RFC3339))
		return false, nil
	}

	// The index cannot be opened without room, so the labels come from the chunks. A fingerprint may belong to several
	// streams: it saves the reading of a chunk that stays, but never condemns one.
	streams := map[uint64]labels.Labels{}
	const warning = "disk full, deleting expired logs; this cannot be undone"
	return r.removeSelected(ctx, warning, func(name schema.ChunkName) bool {
		if !slices.Contains(fullPeriods, r.periods.At(name.From)) || name.Through >= latest {
			return false
		}
		rules := expiry.tenant(name.Tenant)
		if stream, known := streams[name.Fingerprint]; known && !rules.Stream(stream).Expires(name) {
			return false
		}
		if rules.ByStream() {
			opened, err := r.chunks.OpenChunk(ctx, name)
			if err != nil {
				return false
			}
			streams[name.Fingerprint] = opened.Labels.Copy()
		}
		return rules.Stream(streams[name.Fingerprint]).Expires(name)
	})
}

// removeSelected removes the objects of the selected chunks, whether a table references them or not.
func (r *diskRoom) removeSelected(
	ctx context.Context, warning string, selected func(schema.ChunkName) bool,
) (freed bool, err error) {
	var names []schema.ChunkName
	var bytes, end int64
	skip, _ := objstore.SkipUnreadable()
	err = r.chunks.EachChunk(ctx, func(name schema.ChunkName, size int64) error {
		if selected(name) {
			names, bytes, end = append(names, name), bytes+size, max(end, name.Through+1)
		}
		return nil
	}, skip)
	if err != nil || len(names) == 0 {
		return false, err
	}

	r.freedUntil = max(r.freedUntil, end)
	r.logger.Warn(warning, "before", dayText(schema.Day(end-1)+1), "chunks", len(names), "bytes", bytes)
	var failure error
	for _, name := range names {
		if err := r.chunks.DeleteChunk(ctx, name); err != nil {
			failure = err // The other chunks still make room.
			continue
		}
		freed = true
		r.metrics.chunksDeleted.Inc()
		r.status.deleted(dayText(schema.Day(name.Through)), 1)
	}
	return freed, errors.Join(failure, r.chunks.SyncObjects(ctx))
}

// diskWatchInterval is the time between two looks at the disks.
const diskWatchInterval = time.Second

// diskWatch looks at the disks between the passes of a store with a size bound.
type diskWatch struct {
	listDisks func() ([]retention.Disk, error)
	meter     *retention.Meter
	now       func() time.Time
	maxPause  time.Duration

	ticker *time.Ticker
	// ticks is nil without a bound.
	ticks <-chan time.Time
	// pause is the least time between two passes that the watch starts, and last is when it started one.
	pause time.Duration
	last  time.Time
}

func newDiskWatch(
	cfg *Config, listDisks func() ([]retention.Disk, error), meter *retention.Meter, now func() time.Time,
) *diskWatch {
	w := &diskWatch{listDisks: listDisks, meter: meter, now: now, maxPause: cfg.Interval}
	if cfg.bounds().IsSet() && listDisks != nil {
		w.ticker = time.NewTicker(diskWatchInterval)
		w.ticks = w.ticker.C
	}
	return w
}

func (w *diskWatch) stop() {
	if w.ticker != nil {
		w.ticker.Stop()
	}
}

// needsPass reports whether pushes are in danger, so that the next pass must not wait for its time. A pass lists all
// chunks, so the pauses grow while the danger lasts.
func (w *diskWatch) needsPass() bool {
	disks, _ := w.listDisks() // The next pass reports the error.
	w.meter.Observe(disks)
	if !slices.ContainsFunc(disks, func(d retention.Disk) bool { return d.InDanger() }) {
		w.pause = 0
		return false
	}

	now := w.now()
	if now.Sub(w.last) < w.pause {
		return false
	}
	w.last, w.pause = now, min(max(2*w.pause, 2*diskWatchInterval), w.maxPause)
	return true
}
