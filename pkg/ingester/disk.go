package ingester

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/background"
	"logstore/internal/diskbudget"
	"logstore/internal/monotime"
	"logstore/pkg/wal"
)

// diskCheck is the time between two checks of the disk of the logs.
const diskCheck = time.Second

// Pushes check the disk as well, when they have logged 1/checkShare of the room that the last check found, or at least
// leastCheck bytes. So a fast writer cannot fill a small disk between two checks.
const (
	checkShare = 8
	leastCheck = 64 << 10
)

// diskCheckFull is the minimum time between two checks while the disk is full: pushes then trigger checks, so that they
// are accepted soon after there is space again.
const diskCheckFull = 50 * time.Millisecond

// disk has the usage of the disk of the logs. Pushes are rejected before it is full, since a flush needs some space:
// for checkpoints, index files, and the bucket if it is a directory.
type disk struct {
	used atomic.Uint64 // the share in use, as the bits of a float64
	free atomic.Int64  // bytes
	full atomic.Bool   // pushes are rejected
	at   atomic.Int64  // time of the last check, in nanoseconds
	// unchecked is the number of bytes that pushes may log before the next check.
	unchecked atomic.Int64

	reading sync.Mutex // held during a check, including the system call
}

func (d *disk) usedShare() float64 { return math.Float64frombits(d.used.Load()) }

// isFull reports whether pushes are rejected at this disk usage. There is hysteresis: usage has to fall by some
// percent, so that the state does not change with every segment.
func (c *Config) isFull(was bool, used float64, free int64) bool {
	limit, spare := c.DiskFull, c.DiskSpare
	if was {
		limit, spare = limit*0.98, spare+spare/8
	}
	return c.DiskFull > 0 && used > limit && (c.DiskSpare == 0 || free < spare)
}

// DiskLimit returns the usage of the disk of the logs at which pushes are rejected.
func (c *Config) DiskLimit() diskbudget.Limit {
	return diskbudget.Limit{Share: c.DiskFull, Spare: c.DiskSpare}
}

// hasDiskBudget reports whether there are logs whose disk can be checked.
func (l *logs) hasDiskBudget() bool { return l.enabled() && l.budget != nil }

// evacuateCaches makes the caches on the disk of the logs give up their space.
func (l *logs) evacuateCaches() {
	if l.enabled() {
		l.budget.Evacuate(l.cfg.WALDir)
	}
}

// runDisk checks the disk and the files of the logs periodically until ctx ends.
func (l *logs) runDisk(ctx context.Context) {
	ticker := time.NewTicker(diskCheck)
	defer ticker.Stop()
	for tick := 1; ; tick++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		l.readDiskUsage()
		if tick%verifyTicks == 0 {
			l.verify()
		}
		if l.draining.Load() || l.drainWanted.Load() || l.lostSegments() > l.lostSeen.Load() {
			background.Wake(l.signal)
		}
	}
}

// logged counts the bytes of a push, and checks the disk if that is due.
func (l *logs) logged(bytes int) {
	if left := l.disk.unchecked.Add(-int64(bytes)); left < 0 && left+int64(bytes) >= 0 {
		l.readDiskUsage()
	}
}

// readDiskUsage updates the disk usage, and asks for a drain if the logs are short of room. Caches are no reason to
// reject a push: they are asked for their space, and do not count. It returns false if the system reports no usage.
func (l *logs) readDiskUsage() bool {
	l.disk.reading.Lock()
	defer l.disk.reading.Unlock()
	l.disk.at.Store(monotime.Now())
	used, cached, size, err := l.budget.Space(l.cfg.WALDir)
	if err != nil {
		l.disk.full.Store(false)
		l.disk.unchecked.Store(math.MaxInt64)
		return false
	}
	limit := l.cfg.DiskLimit().Bytes(size)
	room := limit - (used - cached)
	l.disk.unchecked.Store(max(room/checkShare, leastCheck))
	if cached > 0 && limit-used < room/checkShare+leastCheck {
		l.budget.Trim()
	}
	l.disk.used.Store(math.Float64bits(float64(used) / float64(size)))
	share, free := float64(used-cached)/float64(size), size-used+cached
	l.disk.free.Store(free)
	was := l.disk.full.Load()
	full := l.cfg.isFull(was, share, free)
	l.disk.full.Store(full)
	if logged := l.size(); (full && logged > 0) || logged > max(room, size/leastDrainShare) {
		l.wantDrain()
	}
	switch {
	case full && !was:
		l.log.Error("WAL disk nearly full, rejecting pushes",
			"dir", l.cfg.WALDir, "used", percent(share), "free_mb", free>>20, "disk_full_threshold", l.cfg.DiskFull)
	case was && !full:
		l.flushes.now() // Flushes that failed for lack of space need not wait for the end of their backoff.
		l.log.Info("WAL disk has space again, accepting pushes", "dir", l.cfg.WALDir,
			"used", percent(share), "free_mb", free>>20)
	}
	return true
}

func percent(share float64) string { return fmt.Sprintf("%.1f %%", 100*share) }

// checkDisk rejects a push while the disk is nearly full.
func (l *logs) checkDisk() error {
	if !l.disk.full.Load() {
		return nil
	}
	if last := l.disk.at.Load(); monotime.Now()-last > int64(diskCheckFull) && l.disk.at.CompareAndSwap(last, monotime.Now()) {
		l.readDiskUsage()
		if !l.disk.full.Load() {
			return nil
		}
	}
	l.metrics.diskFull.Inc()
	return fmt.Errorf("%w: %w: %s of the disk is used and %d MB are free; pushes are refused before there is no "+
		"space left on device (ingester.wal.disk_full_threshold is %g)",
		ErrLog, wal.ErrNoSpace, percent(l.disk.usedShare()), l.disk.free.Load()>>20, l.cfg.DiskFull)
}
