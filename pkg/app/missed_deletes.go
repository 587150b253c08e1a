package app

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"logstore/internal/atomicfile"
	"logstore/internal/backoff"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/objstore"
)

// The compactor does not wait for a member for ever. A member that returns later has deleted lines in its write-ahead
// log, its hints, and the chunks of its index files. It removes them before it serves.
//
// The bucket does not say when a request was processed, and lines that were pushed after that time must stay. So each
// member notes on its disk up to which time of creation it has kept up with the requests. The time rises when the
// member has flushed for a barrier, and when it sees a request processed. A later request that is processed at the
// start was processed without the member, and so after all lines on the disk were pushed.

// deletesNote is that note. It is safe for concurrent use.
type deletesNote struct {
	path string
	// lastWrite is when the previous run last wrote its write-ahead log.
	lastWrite time.Time

	mu   sync.Mutex
	upTo time.Time
}

func deletesNotePath(dir string) string { return filepath.Join(dir, "deletes-applied") }

// mayMissRequests reports whether a request can be processed without this process. A single store processes its own.
func (a *App) mayMissRequests() bool { return a.set.Clustered && a.writes() }

// dropOutdatedDeletesNote removes a note that the last run has not kept up, as after a rollback. Each release signs the
// lock at its start, and only a run that keeps the note touches it afterwards.
func dropOutdatedDeletesNote(dir string) {
	note, noteErr := os.Stat(deletesNotePath(dir))
	lock, lockErr := os.Stat(walLockPath(dir))
	if noteErr == nil && lockErr == nil && note.ModTime().Before(lock.ModTime()) {
		_ = os.Remove(deletesNotePath(dir)) // The store cannot run in a directory that takes no change.
	}
}

// openDeletesNote reads the note before the write-ahead log is opened.
func (a *App) openDeletesNote() {
	dir := a.set.Ingester.WALDir
	if !a.mayMissRequests() || dir == "" {
		return
	}
	n := &deletesNote{path: deletesNotePath(dir), lastWrite: time.Now()}
	if info, err := os.Stat(filepath.Join(dir, "identity")); err == nil {
		n.lastWrite = info.ModTime()
	}
	a.deletesNote = n
	atomicfile.Load(n.path, a.logger, n.upTo.UnmarshalText)
}

// beginDeletesNote writes the first note. In doubt lines stay, so of the requests that are processed by now, only those
// count as missed that were created after the last write. Pending requests can still be missed.
func (a *App) beginDeletesNote() {
	lastWrite := a.deletesNote.lastWrite
	if processed := a.requests.LastProcessed(); a.requests.IsRecent() && processed.Before(lastWrite) {
		a.noteDeletes(processed)
		a.advanceDeletesNote(lastWrite)
	} else {
		a.noteDeletes(lastWrite)
	}
}

// advanceDeletesNote raises the note to a time, but past no known request. One that appears later with an earlier time
// was migrated, and is not meant for the lines on this disk.
func (a *App) advanceDeletesNote(upTo time.Time) {
	n := a.deletesNote
	if n == nil {
		return
	}
	n.mu.Lock()
	noted := n.upTo
	n.mu.Unlock()
	for _, r := range a.requests.Requests("") {
		if created := time.UnixMilli(r.Created); created.After(noted) && !created.After(upTo) {
			upTo = created.Add(-time.Millisecond)
		}
	}
	a.noteDeletes(upTo)
}

// noteDeletes raises the time of the note.
func (a *App) noteDeletes(upTo time.Time) {
	n := a.deletesNote
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !upTo.After(n.upTo) {
		return
	}
	n.upTo = upTo
	if a.deletes != nil && atomicfile.Replace(n.path, upTo.UTC().AppendFormat(nil, time.RFC3339Nano), 0o644) != nil {
		n.remove()
	}
}

// remove removes the file of the note, which may be nil. An outdated note would cost lines that are pushed later.
func (n *deletesNote) remove() {
	if n != nil {
		_ = os.Remove(n.path) // There may be no file.
	}
}

// onBarrierFlushed implements watermark.Deps.AfterFlush. The clock of a request's creator may be ahead.
func (a *App) onBarrierFlushed(began time.Time) {
	a.noteDeletes(began)
	if all := a.requests.Requests(""); len(all) > 0 {
		a.noteDeletes(time.UnixMilli(all[len(all)-1].Created))
	}
}

// onDeleteProcessed implements deletes.Deps.Processed.
func (a *App) onDeleteProcessed() {
	if a.writes() && a.ingester.State() == ingester.Running {
		a.noteDeletes(a.requests.LastProcessed())
	}
}

// applyMissedDeletes applies the requests that were processed without this member. It is called before the shipper, the
// ingester and the distributor run, and fails only if ctx ends.
func (a *App) applyMissedDeletes(ctx context.Context) error {
	n := a.deletesNote
	if n == nil {
		return nil
	}
	// After a shorter absence the compactor has waited, so the member may start during an outage of the bucket.
	mayBeForgotten := time.Since(n.lastWrite) > cmp.Or(a.cfg.Logstore.ForgetAfter, a.awaitDeadFor())
	if a.deletes != nil && mayBeForgotten && a.hasLocalLines() && !a.requests.IsRecent() {
		err := a.retryAtStart(ctx, "cannot read delete requests after a long absence", a.requests.Refresh)
		if err != nil {
			return err
		}
	}
	if n.upTo.IsZero() {
		a.beginDeletesNote()
	}
	missed, upTo := a.requests.ProcessedAfter(n.upTo), a.requests.LastProcessed()
	if len(missed) == 0 {
		return nil
	}
	a.logger.Info("applying delete requests that were processed while this member was down")
	a.ingester.PurgeAtStart(ingester.Purge{Filter: missed.Apply, Done: func() { a.noteDeletes(upTo) }})
	return a.retryAtStart(ctx, "cannot apply delete requests to the local files", func(ctx context.Context) error {
		replace := func(name schema.ChunkName) (bool, error) { return a.replaceDeleted(ctx, missed, name) }
		return errors.Join(a.distributor.DropHints(ctx), a.shipper.ReviseAdopted(replace))
	})
}

// replaceDeleted stores and indexes the rest of a chunk that has deleted lines, and reports whether it has any. The
// compactor has marked such a chunk for deletion already. A chunk that is gone or damaged is left to the queries, which
// warn of it.
func (a *App) replaceDeleted(ctx context.Context, missed deletes.Missed, name schema.ChunkName) (bool, error) {
	if !missed.Overlaps(name.ChunkRef) {
		return false, nil
	}
	var rest *chunk.Chunk
	old, err := a.store.OpenChunk(ctx, name)
	if err == nil {
		rest, err = missed.Apply(old)
	}
	if errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) || errors.Is(err, chunk.ErrForeign) {
		return false, nil
	}
	if err != nil || rest == old {
		return false, err
	}
	entries, err := a.putChunk(ctx, rest)
	if err != nil {
		return false, err
	}
	return true, a.store.PutIndex(ctx, entries)
}

// putChunk stores the object and the skip index of a chunk, unless it is empty, and returns its index entry.
func (a *App) putChunk(ctx context.Context, c *chunk.Chunk) ([]schema.IndexEntry, error) {
	if len(c.Blocks) == 0 {
		return nil, nil
	}
	object, ref, err := chunk.Marshal(c, chunk.Options{
		Encoding:  a.set.Ingester.Encoding,
		BlockSize: a.set.Ingester.BlockSize,
		Version4:  a.periods[a.periods.At(c.From)].Schema >= 13,
	})
	if err == nil {
		c, err = chunk.OpenRef(object, ref)
	}
	if err != nil {
		return nil, err
	}
	entry := schema.IndexEntry{Ref: ref, Labels: c.Labels}
	entry.KB, entry.Entries = c.IndexSize()
	_, err = skipIndexingWriter{a.store, a.logger}.PutObject(ctx, ref, object)
	return []schema.IndexEntry{entry}, err
}

// retryAtStart repeats a step without which the member must not serve, until the step succeeds or ctx ends.
func (a *App) retryAtStart(ctx context.Context, failure string, step func(context.Context) error) error {
	for pause := (backoff.Backoff{Min: time.Second, Max: 10 * time.Second}); ; {
		err := step(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		a.logger.Warn("start delayed, retrying", "cause", failure, "err", err)
		if err := pause.Wait(ctx); err != nil {
			return err
		}
	}
}
