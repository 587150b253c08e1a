package wal

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// syncDelay is how long a delayed sync waits for more commits. It leaves the disk the other half of a second.
const syncDelay = 500 * time.Millisecond

// mayDelaySync reports whether the leader may acknowledge its group before the sync. After a delayed sync has failed it
// may not, so that appenders get the errors of the disk.
func (l *Log) mayDelaySync() bool {
	return !l.sealed && l.cfg.MayDelaySync != nil && !l.syncFailed.Load() && l.cfg.MayDelaySync()
}

// syncLater notes that a segment has records that are not synced, and has them synced after syncDelay.
func (l *Log) syncLater(seg uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unsynced) == 0 && !l.closed {
		l.syncTimer = time.AfterFunc(syncDelay, func() { _ = l.Sync() }) // syncFailed passes the error on.
	}
	if !slices.Contains(l.unsynced, seg) {
		l.unsynced = append(l.unsynced, seg)
	}
}

// Sync returns when the records whose sync was delayed are on the disk. It holds up no Append.
func (l *Log) Sync() error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.mu.Lock()
	segments := l.unsynced
	l.unsynced = nil
	if l.syncTimer != nil {
		l.syncTimer.Stop()
	}
	l.mu.Unlock()

	for i, seg := range segments {
		name := segmentName(l.cfg.Dir, seg)
		// An absent segment was truncated meanwhile.
		if err := l.fs.SyncFile(name); err != nil && !isAbsent(err) {
			l.syncFailed.Store(true)
			for _, left := range segments[i:] {
				l.syncLater(left)
			}
			return fmt.Errorf("cannot sync %s: %w", name, err)
		}
	}
	l.syncFailed.Store(false)
	return nil
}

// syncInherited syncs what the log has found at its start: its directory may be new, and the last process may have been
// killed before its delayed sync.
func (l *Log) syncInherited() {
	for dir, last := l.cfg.Dir, ""; dir != last; dir, last = filepath.Dir(dir), dir {
		_ = l.fs.SyncDir(dir) // A directory that cannot be synced was not made by this process.
	}
	for _, s := range l.segments {
		l.syncLater(s.number)
	}
}
