package memberdir

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"logstore/internal/atomicfile"
	"logstore/pkg/deletes"
	"logstore/pkg/wal"
)

// The compactor does not wait for a member for ever. A member that returns later has deleted lines in its write-ahead
// log, its hints, and the chunks of its index files. It removes them before it serves. So does a single store whose
// disk was set back to an old copy.
//
// The bucket does not say when a request was processed, and lines that were pushed after that time must stay. So each
// member notes on its disk up to which time of creation it has kept up with the requests. The time rises when the
// member has flushed for a barrier, and when it sees a request processed. A later request that is processed at the
// start was processed without the member, and so after all lines on the disk were pushed.
//
// An outdated note would cost lines that were pushed later. So a run that takes pushes either keeps the note up to
// date, or removes it. No file time decides that, because a copy of the disk may have other times.

// DeletesNote is that note. It is safe for concurrent use, and the methods that a store calls do nothing on nil.
type DeletesNote struct {
	path     string
	requests *deletes.Store
	isFrozen bool
	// lastWrite is when the previous run last wrote its write-ahead log. It is a file time, so a copy may make it
	// later. Then a disk without a note keeps more lines, and a start waits less often for the bucket.
	lastWrite time.Time

	mu   sync.Mutex
	upTo time.Time
}

// NoteConfig configures a DeletesNote.
type NoteConfig struct {
	Requests *deletes.Store
	// Frozen is deletes.Config.Frozen. The note is then kept only in memory.
	Frozen bool
	Logger *slog.Logger
}

// OpenDeletesNote reads the note. A store calls it with the lock, and before the write-ahead log is opened. It returns
// nil without such a log.
func (d Dir) OpenDeletesNote(cfg NoteConfig) *DeletesNote {
	if d.WAL == "" {
		return nil
	}
	n := &DeletesNote{
		path:      filepath.Join(d.WAL, deletesNote),
		requests:  cfg.Requests,
		isFrozen:  cfg.Frozen,
		lastWrite: time.Now(),
	}
	if info, err := os.Stat(filepath.Join(d.WAL, wal.IdentityFile)); err == nil {
		n.lastWrite = info.ModTime()
	}
	atomicfile.Load(n.path, cfg.Logger, n.upTo.UnmarshalText)
	if n.isFrozen {
		n.Remove()
	}
	return n
}

// begin writes the first note. In doubt lines stay, so of the requests that are processed by now, only those count as
// missed that were created after the last write. Pending requests can still be missed.
func (n *DeletesNote) begin() {
	if processed := n.requests.LastProcessed(); n.requests.IsRecent() && processed.Before(n.lastWrite) {
		n.Raise(processed)
		n.Advance(n.lastWrite)
	} else {
		n.Raise(n.lastWrite)
	}
}

// Advance raises the note to a time, but past no known request. One that appears later with an earlier time
// was migrated, and is not meant for the lines on this disk.
func (n *DeletesNote) Advance(upTo time.Time) {
	if n == nil {
		return
	}
	n.mu.Lock()
	noted := n.upTo
	n.mu.Unlock()
	for _, r := range n.requests.Requests("") {
		if created := time.UnixMilli(r.Created); created.After(noted) && !created.After(upTo) {
			upTo = created.Add(-time.Millisecond)
		}
	}
	n.Raise(upTo)
}

// BeforeMigration advances the note, so that the requests which a migration brings cost the store no line, even if it
// is killed before it has seen them. A running store without a note would let one go stale, and gets none.
func (n *DeletesNote) BeforeMigration(isRunning bool) {
	if n.upTo.IsZero() {
		if isRunning {
			return
		}
		n.begin()
	}
	n.Advance(time.Now())
}

// Raise raises the time of the note.
func (n *DeletesNote) Raise(upTo time.Time) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !upTo.After(n.upTo) {
		return
	}
	n.upTo = upTo
	if !n.isFrozen && atomicfile.Replace(n.path, upTo.UTC().AppendFormat(nil, time.RFC3339Nano), 0o644) != nil {
		n.Remove()
	}
}

// Remove removes the file of the note.
func (n *DeletesNote) Remove() {
	if n != nil {
		_ = os.Remove(n.path) // There may be no file. The store cannot run in a directory that takes no change.
	}
}

// BarrierFlushed implements watermark.Deps.AfterFlush. The clock of a request's creator may be ahead.
func (n *DeletesNote) BarrierFlushed(began time.Time) {
	if n == nil {
		return
	}
	n.Raise(began)
	if all := n.requests.Requests(""); len(all) > 0 {
		n.Raise(time.UnixMilli(all[len(all)-1].Created))
	}
}
