package shipper

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"logstore/pkg/format/boltindex"
)

// reserveUnit is the unit in which a download takes bytes from the budget of the disk: the usual size of a block.
const reserveUnit = 4 << 10

// errNoRoom is returned if the budget of the disk has no room for a copy.
var errNoRoom = fmt.Errorf("no room for the index cache: the rest of the disk is reserved for the write-ahead log, "+
	"or it is a tmpfs and caches have used their share of the memory: %w", syscall.ENOSPC)

// reservation has the bytes that a running download has taken from the budget of the disk. The size of a copy is not
// known before it is unpacked.
type reservation struct {
	c *downloads
	// forced is set if the copy is written whatever the budget says.
	forced  bool
	taken   int64
	written int64
}

// admit is called before bytes are written. Old copies make room for the new one.
func (r *reservation) admit(bytes int) error {
	if r.written += int64(bytes); r.written <= r.taken {
		return nil
	}
	step := (max(r.written-r.taken, r.taken/4) + reserveUnit - 1) / reserveUnit * reserveUnit
	if r.forced {
		r.c.account.Add(step)
	} else if !r.c.account.Take(step) {
		if r.c.shrink(step); !r.c.account.Take(step) {
			return errNoRoom
		}
	}
	r.taken += step
	return nil
}

func (r *reservation) release() { r.c.account.Return(r.taken) }

// shrink removes copies of at least bytes, as far as no lookup reads them, and the quarantined copies.
func (c *downloads) shrink(bytes int64) {
	c.evictUntil(func(_, freed int64) bool { return freed >= bytes })
	if !c.swept.Swap(true) {
		sweepCorrupt(c.cfg.CacheLocation, 0, c.logger)
	}
}

// cannotKeep reports whether an error of a download was caused by the cache location.
func (c *downloads) cannotKeep(err error, f *remoteFile) bool {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		// The path is that of the copy, of its temporary file, or of a directory above them.
		return isFull(err) || strings.HasPrefix(path.Path, f.path) || strings.HasPrefix(f.path, path.Path+"/")
	}
	_, renaming := errors.AsType[*os.LinkError](err)
	return isFull(err) || renaming
}

// fetchAnywhere downloads a file to the disk, or else into memory. If the memory has no room either, the lookup counts
// for more than the budget of the disk, whose next trim removes the copy.
func (t *remoteTable) fetchAnywhere(ctx context.Context, f *remoteFile) (openedFile, error) {
	file, err := t.fetch(ctx, f, &reservation{c: t.c})
	if t.c.cannotKeep(err, f) && ctx.Err() == nil {
		file, err = t.fetchIntoMemory(ctx, f, err)
	}
	if errors.Is(err, errNoRoom) && errors.Is(err, errNoMemory) && ctx.Err() == nil {
		file, err = t.fetch(ctx, f, &reservation{c: t.c, forced: true})
	}
	return file, err
}

// putAnywhere is headTable.put for a disk that may be full. The write-ahead log cannot be truncated before the rows of
// its chunks are safe, so rows that the disk does not take go to the bucket at once.
func (u *uploader) putAnywhere(ctx context.Context, t *headTable, entries []headEntry) error {
	err := t.put(ctx, entries)
	if isFull(err) && u.disk.Evacuate(u.dirs.tableDir(t.name)) {
		err = t.put(ctx, entries)
	}
	if !isFull(err) {
		return err
	}
	for part := range slices.Chunk(entries, commitEntries) {
		if failed := u.uploadFromMemory(ctx, t, part); failed != nil {
			return fmt.Errorf("%w; uploading the index file from memory also failed: %w", err, failed)
		}
	}
	return nil
}

// uploadFromMemory builds a local file in memory and uploads it. Like other local files, it stays until all members
// have had time to list the upload. The garbage collector frees its memory then.
func (u *uploader) uploadFromMemory(ctx context.Context, t *headTable, entries []headEntry) error {
	f := newLocalFile(u.dirs, t.period, t.day, t.name, u.dirs.uniqueNumber())
	memory, err := newMemoryFile()
	if err != nil {
		return err
	}
	f.setSegments([]*segment{{path: f.nextSegment(), memory: memory}})
	rows, _ := f.rows(entries)
	u.local.noteTenants(f, entries)
	if err := boltindex.BuildInPlace(memory.path, rows); err != nil {
		return errors.Join(err, memory.Close())
	}
	done, err := acquire(ctx, u.uploadTurn)
	if err != nil {
		return errors.Join(err, memory.Close())
	}
	defer done()
	if u.uploading != nil {
		u.uploading(ctx)
	}
	err = u.uploadFile(ctx, f)
	u.metrics.uploads[u.periods[f.period].Store].WithLabelValues(status(err)).Inc()
	if err != nil {
		u.dirs.forget((*f.segments.Load())[0].path)
		return errors.Join(err, memory.Close())
	}
	f.sealed, f.uploaded = true, u.now()
	u.local.add(f)
	u.publish(ctx, []*localFile{f})
	return nil
}
