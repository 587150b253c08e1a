package wal

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// isAbsent reports whether an error says that a file or a directory above it does not exist.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// osFile is a segment of the operating system's file system.
type osFile struct {
	*os.File
	// identity is nil on a file system that gives a file no stable number.
	identity fs.FileInfo
}

func newOSFile(f *os.File) *osFile {
	open, err := f.Stat()
	if err != nil {
		return &osFile{File: f}
	}
	if named, err := os.Stat(f.Name()); err == nil && !os.SameFile(open, named) {
		return &osFile{File: f}
	}
	return &osFile{File: f, identity: open}
}

// InPlace implements File.
func (f *osFile) InPlace(size int64) bool {
	named, err := os.Stat(f.Name())
	return err == nil && named.Size() >= size && (f.identity == nil || os.SameFile(f.identity, named))
}

// leaveLostFile makes the next record begin a new segment if the file that is being written is not in place. Only the
// leader calls it, without the lock.
func (l *Log) leaveLostFile() {
	if l.file == nil || l.file.InPlace(l.fileEnd) {
		return
	}
	_ = l.file.Close() // The records of the file count as lost anyway.
	l.file = nil
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loseLocked(l.fileSeg)
}

// loseLocked records that a segment is lost, unless the log has removed the segment itself. The segment stays in the
// list until it is truncated: a part or a copy of it may be on the disk.
func (l *Log) loseLocked(number uint64) {
	k := slices.IndexFunc(l.segments, func(s segment) bool { return s.number == number })
	if k >= 0 && !l.segments[k].lost {
		l.segments[k].lost = true
		l.stats.Lost++
	}
	l.next = max(l.next, number+1)
}

// Verify compares the segments with the directory, and counts those that are missing or too short in Stats.Lost.
func (l *Log) Verify() error {
	l.mu.Lock()
	expected := slices.Clone(l.segments)
	l.mu.Unlock()
	if len(expected) == 0 {
		return nil
	}
	found, err := listSegments(l.fs, l.cfg.Dir)
	if err != nil && !isAbsent(err) {
		return err
	}
	sizes := make(map[uint64]int64, len(found))
	for _, s := range found {
		sizes[s.number] = s.size
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range expected {
		if sizes[s.number] < s.size {
			l.loseLocked(s.number)
		}
	}
	return nil
}
