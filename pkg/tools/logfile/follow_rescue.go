package logfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"logstore/internal/atomicfile"
)

// A deleted file lasts only while it is open. So a Follower that ends copies the unread rest of such files, and the
// next one finds each content in its copy, as it does after a rotation. A copy has the offsets of its original: the
// part that was read is a hole, except for the beginning, in which the format is detected.

// unread returns the bytes of a content that are still to be read, or all bytes of a compressed one.
func (t *followed) unread() int64 {
	switch {
	case t.Drained || t.Skipped:
		return 0
	case t.Content.Packed:
		return t.Content.Size
	}
	return max(0, t.Content.Size-t.End)
}

// Unread returns the bytes of all files that can still be read.
func (f *Follower) Unread() (bytes int64) {
	for _, t := range f.files {
		if t.isReachable() && t.failures == 0 {
			bytes += t.unread()
		}
	}
	return bytes
}

// Rescue copies the unread rest of the deleted files to paths with a prefix, up to some bytes, and tells what is lost.
// Only Positions and Close may follow.
func (f *Follower) Rescue(prefix string, room int64) {
	f.scan()
	for _, s := range f.suspects {
		if s.original.condition == deleted {
			s.original.condition = intact // It was compressed, and the next Follower finds that file.
		}
	}
	for _, t := range f.files {
		if t.file == nil || t.condition != deleted || t.unread() == 0 {
			continue
		}
		path, size := t.Path, t.Content.Size
		copied, err := f.copyRest(t, prefix, room)
		if room -= copied; err != nil {
			f.cfg.Problem(fmt.Errorf("%s was deleted, and %d unread bytes are lost: %w", path, t.unread(), err))
		} else if lost := size - t.Content.Size; lost > 0 {
			f.cfg.Problem(fmt.Errorf("%s was deleted, and %d unread bytes are lost: %w", path, lost, errNoRoom))
		}
	}
}

var errNoRoom = errors.New("there is no room for a copy")

// copyRest moves a content to a copy of at most room bytes, and returns their number.
func (f *Follower) copyRest(t *followed, prefix string, room int64) (copied int64, err error) {
	var from int64
	if plain, _ := f.isPlain(t); plain {
		from = t.Offset
	}
	head := min(from, sampleSize)
	rest := min(t.Content.Size-from, room-head)
	if rest <= 0 {
		return 0, errNoRoom
	}
	dir, name := filepath.Split(prefix)
	file, err := os.CreateTemp(dir, name+"*")
	if err != nil {
		return 0, err
	}
	defer file.Close()

	_, headErr := io.Copy(file, io.NewSectionReader(t.file, 0, head))
	_, restErr := io.Copy(io.NewOffsetWriter(file, from), io.NewSectionReader(t.file, from, rest))
	// Years and days that the lines lack are inferred from the time of the last change.
	timeErr := os.Chtimes(file.Name(), t.changed, t.changed)
	err = errors.Join(headErr, restErr, timeErr, file.Sync(), atomicfile.SyncDir(dir))
	info, statErr := file.Stat()
	var content fingerprint
	if err = errors.Join(err, statErr); err == nil {
		content, err = fingerprintOf(file, info)
	}
	if err != nil {
		return 0, errors.Join(err, os.Remove(file.Name()))
	}
	t.Path, t.Copy, t.ID, t.Content = file.Name(), file.Name(), idOf(file.Name(), info), content
	t.Target, t.LinkOwners = "", nil // The links were checked when the file was opened.
	return head + rest, nil
}

// RemoveCopies removes the copies of Rescue that have been read, unless entries of their log await the store.
func (f *Follower) RemoveCopies(awaits func(log string) bool) {
	for _, t := range f.files {
		if t.Copy != "" && t.Drained && !awaits(t.Log) {
			if err := os.Remove(t.Copy); err != nil && !errors.Is(err, os.ErrNotExist) {
				f.cfg.Problem(err)
			}
			t.Copy = ""
		}
	}
}

// HasCopy reports whether a copy of Rescue belongs to a position. After a kill it may not.
func (f *Follower) HasCopy(path string) bool {
	return slices.ContainsFunc(f.files, func(t *followed) bool { return t.Copy == path })
}
