package compactor

import (
	"context"
	"fmt"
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

// measure returns the usage of the disks, or an empty one if no policy has a size bound.
func (c *Compactor) measure(ctx context.Context, policies []retention.Policy, now time.Time) (*retention.Usage, error) {
	usage := retention.NewUsage(c.periods, now)
	if !slices.ContainsFunc(policies, retention.Policy.IsSet) {
		return usage, nil
	}
	// The chunks of an unreadable directory cannot be removed, so they count like the files of other programs.
	listing, skipped := objstore.SkipUnreadable(ctx)
	err := c.deps.Chunks.EachChunk(listing, func(name schema.ChunkName, size int64) error {
		usage.Add(name, size)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if dirs := skipped.Dirs(); len(dirs) > 0 && !slices.Equal(dirs, c.unmeasured) {
		c.logger.Warn("directories unreadable, the size limit leaves them out", "count", len(dirs), "first", dirs[0])
		c.unmeasured = dirs
	}
	c.metrics.storeBytes.Set(float64(usage.Bytes()))

	disks, err := c.disks()
	// max_bytes needs the disks only to see whether pushes are in danger.
	if err != nil && slices.ContainsFunc(policies, func(p retention.Policy) bool { return p.MaxDiskPercent > 0 }) {
		return nil, fmt.Errorf("cannot see how full the disk is: %w", err)
	}
	c.meter.Measure(usage, disks, now, c.cfg.ShortenAfter)
	return usage, nil
}

func (c *Compactor) disks() ([]retention.Disk, error) {
	if c.deps.Disks == nil {
		return nil, nil
	}
	return c.deps.Disks()
}

func (c *Compactor) latestSizeCutoff(d *retention.Decision) int64 {
	latest := int64(retention.Never)
	for period := range c.periods {
		latest = max(latest, d.SizeCutoff(period))
	}
	return latest
}

// logSize warns while the store is above a size bound.
func (c *Compactor) logSize(v *verdict) {
	switch cutoff := c.latestSizeCutoff(v.inForce.Decision); {
	case cutoff != retention.Never:
		c.logger.Warn("store exceeds its size limit, deleting the oldest days", "bytes", v.usage.Bytes(),
			"before", dayText(schema.Day(cutoff)))
	case v.usage.Exceeds(c.cfg.bounds()) && c.latestSizeCutoff(v.outlook.Decision) == retention.Never:
		c.logger.Warn("store exceeds its size limit, nothing is deleted: other files or today's logs take the room",
			"bytes", v.usage.Bytes())
	}
}

// urgent returns the chunks that must be removed at once, or nil. Their rows will be looked for from now on.
func (c *Compactor) urgent(v *verdict) *retention.Decision {
	urgent := v.usage.Urgent(v.inForce.Decision)
	if urgent != nil {
		c.freedUntil = max(c.freedUntil, c.latestSizeCutoff(urgent))
	}
	return urgent
}

// freeBySize removes the objects of the urgent chunks.
func (c *Compactor) freeBySize(ctx context.Context, urgent *retention.Decision) (freed bool, err error) {
	return c.freeRoom(ctx, "disk nearly full, deleting the oldest days at once; this cannot be undone",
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
func (c *Compactor) freeByAge(ctx context.Context, v *verdict) (freed bool, err error) {
	disks, err := c.disks()
	if err != nil {
		return false, err
	}
	var fullPeriods []int
	for _, d := range disks {
		if d.InDanger() {
			fullPeriods = append(fullPeriods, d.Periods...)
		}
	}
	then := v.at.Add(-c.cfg.DeleteDelay)
	expiry := newJudge(v.schedule.Decide(then, retention.NewUsage(c.periods, then)))
	latest := expiry.LatestCutoff()
	if len(fullPeriods) == 0 || latest == retention.Never {
		return false, nil
	}
	if from := c.steady.since.Add(c.cfg.DeleteDelay); from.After(v.at) {
		c.logger.Warn("disk full, expired logs wait for compactor.retention_delete_delay",
			"until", from.UTC().Format(time.RFC3339))
		return false, nil
	}

	// The index cannot be opened without room, so the labels come from the chunks. A fingerprint may belong to several
	// streams: it saves the reading of a chunk that stays, but never condemns one.
	streams := map[uint64]labels.Labels{}
	return c.freeRoom(ctx, "disk full, deleting expired logs; this cannot be undone", func(name schema.ChunkName) bool {
		if !slices.Contains(fullPeriods, c.periods.At(name.From)) || name.Through >= latest {
			return false
		}
		rules := expiry.tenant(name.Tenant)
		if stream, known := streams[name.Fingerprint]; known && !rules.Stream(stream).Expires(name) {
			return false
		}
		if rules.ByStream() {
			opened, err := c.deps.Chunks.OpenChunk(ctx, name)
			if err != nil {
				return false
			}
			streams[name.Fingerprint] = opened.Labels.Copy()
		}
		return rules.Stream(streams[name.Fingerprint]).Expires(name)
	})
}

// freeRoom removes the objects of the selected chunks, whether a table references them or not.
func (c *Compactor) freeRoom(
	ctx context.Context, warning string, selected func(schema.ChunkName) bool,
) (freed bool, err error) {
	var names []schema.ChunkName
	var bytes, end int64
	listing, _ := objstore.SkipUnreadable(ctx)
	err = c.deps.Chunks.EachChunk(listing, func(name schema.ChunkName, size int64) error {
		if selected(name) {
			names, bytes, end = append(names, name), bytes+size, max(end, name.Through+1)
		}
		return nil
	})
	if err != nil || len(names) == 0 {
		return false, err
	}

	c.freedUntil = max(c.freedUntil, end)
	c.logger.Warn(warning, "before", dayText(schema.Day(end-1)+1), "chunks", len(names), "bytes", bytes)
	var failure error
	for _, name := range names {
		if err := c.deps.Chunks.DeleteChunk(ctx, name); err != nil {
			failure = err // The other chunks still make room.
			continue
		}
		freed = true
		c.metrics.chunksDeleted.Inc()
		c.status.deleted(dayText(schema.Day(name.Through)), 1)
	}
	return freed, failure
}

// freeRoomWithoutLock frees room when the disk is too full for the writes of a pass. No other member can take or renew
// the lock on that disk either, and any leader would remove the same chunks.
func (c *Compactor) freeRoomWithoutLock(ctx context.Context, others otherClaims) (freed bool) {
	// Without a verdict nothing is removed, and the error of the pass is reported.
	term, err := c.lock.Observe(ctx, c.buckets()...)
	if err != nil {
		return false
	}
	p := c.newPass(term)
	schedule, err := p.advanceSchedule(ctx, others)
	if err != nil {
		return false
	}
	v, err := p.decide(ctx, schedule)
	if err != nil {
		return false
	}
	if urgent := c.urgent(v); urgent != nil {
		freed, err = c.freeBySize(ctx, urgent)
	} else {
		freed, err = c.freeByAge(ctx, v)
	}
	if err != nil {
		c.logger.Error("cannot free room on the disk", "err", err)
	}
	return freed
}

// diskWatchInterval is the time between two looks at the disks.
const diskWatchInterval = time.Second

// diskWatch looks at the disks between the passes of a store with a size bound.
type diskWatch struct {
	c      *Compactor
	ticker *time.Ticker
	// ticks is nil without a bound.
	ticks <-chan time.Time
	// pause is the least time between two passes that the watch starts, and last is when it started one.
	pause time.Duration
	last  time.Time
}

func (c *Compactor) newDiskWatch() *diskWatch {
	w := &diskWatch{c: c}
	if c.cfg.bounds().IsSet() && c.deps.Disks != nil {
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
	disks, _ := w.c.disks() // The next pass reports the error.
	w.c.meter.Observe(disks)
	if !slices.ContainsFunc(disks, func(d retention.Disk) bool { return d.InDanger() }) {
		w.pause = 0
		return false
	}

	now := w.c.now()
	if now.Sub(w.last) < w.pause {
		return false
	}
	w.last, w.pause = now, min(max(2*w.pause, 2*diskWatchInterval), w.c.cfg.Interval)
	return true
}
