package compactor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
)

// An expired chunk normally stays on its disk until no reader can find it, and for Config.DeleteDelay. That is too long
// when pushes are refused for lack of room. The oldest days that a size bound has expired are then removed in the
// opposite order: first the chunks, which takes no free byte, and then their rows (findSwept). Until the rows are gone,
// queries of those days warn of missing chunks.

// measure returns the usage of the disks, or an empty one if no policy has a size bound.
func (c *Compactor) measure(ctx context.Context, policies []retention.Policy, now time.Time) (*retention.Usage, error) {
	usage := retention.NewUsage(c.periods, now)
	if !slices.ContainsFunc(policies, retention.Policy.IsSet) {
		return usage, nil
	}
	err := c.deps.Chunks.EachChunk(ctx, func(name schema.ChunkName, size int64) error {
		usage.Add(name, size)
		return nil
	})
	if err != nil {
		return nil, err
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
func (c *Compactor) logSize(r *ruleset) {
	switch {
	case r.usage == nil:
	case r.sizeCutoff() != retention.Never:
		c.logger.Warn("store exceeds its size limit, deleting the oldest days", "bytes", r.usage.Bytes(),
			"before", dayText(schema.Day(r.sizeCutoff())))
	case r.usage.Exceeds(c.cfg.bounds()) && c.latestSizeCutoff(r.schedule.Outlook(r.now, r.usage)) == retention.Never:
		c.logger.Warn("store exceeds its size limit, nothing is deleted: other files or today's logs take the room",
			"bytes", r.usage.Bytes())
	}
}

// urgent returns the chunks that must be removed at once, or nil. Their rows will be looked for from now on.
func (c *Compactor) urgent(r *ruleset) *retention.Decision {
	if r.usage == nil {
		return nil
	}
	urgent := r.usage.Urgent(r.expiry)
	if urgent != nil {
		c.freedUntil = max(c.freedUntil, c.latestSizeCutoff(urgent))
	}
	return urgent
}

// freeRoom removes the objects of the urgent chunks.
func (c *Compactor) freeRoom(ctx context.Context, urgent *retention.Decision) error {
	var names []schema.ChunkName
	var bytes int64
	err := c.deps.Chunks.EachChunk(ctx, func(name schema.ChunkName, size int64) error {
		if urgent.ExpiresBySize(name) {
			names, bytes = append(names, name), bytes+size
		}
		return nil
	})
	if err != nil {
		return err
	}

	c.logger.Warn("disk nearly full, deleting the oldest days at once; this cannot be undone",
		"before", dayText(schema.Day(c.latestSizeCutoff(urgent))), "chunks", len(names), "bytes", bytes)
	for _, name := range names {
		if err := c.deps.Chunks.DeleteChunk(ctx, name); err != nil {
			return err
		}
		c.metrics.chunksDeleted.Inc()
		c.status.deleted(dayText(schema.Day(name.Through)), 1)
	}
	return nil
}

// freeRoomWithoutLock frees room when the disk is too full for the writes that begin a pass, and reports whether it
// did. No other member can take or renew the lock on that disk either, and any leader would remove the same chunks.
func (c *Compactor) freeRoomWithoutLock(ctx context.Context) bool {
	var err error
	if c.notices, err = readNotices(ctx, c.buckets(), c.notices); err != nil {
		return false
	}
	r, _ := c.decide(ctx) // With an error nothing is urgent, and the error of the pass is reported.
	urgent := c.urgent(r)
	if urgent == nil {
		return false
	}
	if err := c.freeRoom(ctx, urgent); err != nil {
		c.logger.Error("cannot free room on the disk", "err", err)
		return false
	}
	return true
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
