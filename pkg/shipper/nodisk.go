package shipper

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/internal/diskbudget"
	"logstore/internal/monotime"
)

// While the cache location has no room or cannot be written, files are downloaded into anonymous memory, which is freed
// as soon as no lookup reads them. CacheConfig.MemoryBytes bounds it.

// isFull reports whether an error was caused by a full disk or quota.
func isFull(err error) bool { return diskbudget.IsFull(err) }

// errNoMemory is returned if neither the disk nor the memory has room for a file.
var errNoMemory = errors.New("there is no room for the index file in memory either")

// fetchIntoMemory replaces fetch if the disk is full. full is the error of the disk.
func (t *remoteTable) fetchIntoMemory(ctx context.Context, f *remoteFile, full error) (openedFile, error) {
	if last, now := t.c.warnedFull.Load(), monotime.Of(t.c.now()); now-last > int64(10*time.Minute) && t.c.warnedFull.CompareAndSwap(last, now) {
		t.c.logger.Warn("index cache disk full, reading index files from the object store", "dir", t.c.cfg.CacheLocation, "err", full)
	}
	if t.c.memoryBytes.Load() >= t.c.cfg.MemoryBytes {
		return openedFile{}, fmt.Errorf("%w: %w", full, errNoMemory)
	}
	m, err := newMemoryFile()
	if err != nil {
		return openedFile{}, fmt.Errorf("%w: %w: %w", full, errNoMemory, err)
	}
	defer func() { _ = m.Close() }() // the open file has a descriptor of its own
	if err := t.receive(ctx, f, m.path, nil); err != nil {
		return openedFile{}, err
	}
	info, err := m.Stat()
	if err != nil {
		return openedFile{}, err
	}
	free := func() { t.c.memoryBytes.Add(-info.Size()) }
	if t.c.memoryBytes.Add(info.Size()) > t.c.cfg.MemoryBytes {
		free()
		return openedFile{}, fmt.Errorf("%w: %w", full, errNoMemory)
	}
	file, err := openAs(f.path, m.path)
	if err != nil {
		free()
		return openedFile{}, err
	}
	return openedFile{file: file, closed: free}, nil
}
