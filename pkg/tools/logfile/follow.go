package logfile

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"logstore/internal/backoff"
)

const (
	// pollInterval is how often a file is checked for new lines.
	pollInterval = 250 * time.Millisecond
	// rotatedPolls is how many polls without new lines a file is still read after its rotation. Its writers go on until
	// they are told to open the new file, and workers of a server until their last connection ends.
	rotatedPolls = int(10 * time.Minute / pollInterval)
	// tailSize is the number of bytes by which a file is recognized after a copy or a truncation.
	tailSize = 256
)

// followedFile is an open file and the position in it.
type followedFile struct {
	// file is nil if nothing more can be read.
	file   *os.File
	offset int64
	// tail has the bytes before offset.
	tail []byte
	// idlePolls counts the polls since the last byte was read.
	idlePolls int
}

func (f *followedFile) read(p []byte) (int, error) {
	if f.file == nil {
		return 0, nil
	}
	n, err := f.file.Read(p)
	if n > 0 {
		f.offset += int64(n)
		f.idlePolls = 0
		f.tail = append(f.tail, p[max(0, n-tailSize):n]...)
		f.tail = f.tail[max(0, len(f.tail)-tailSize):]
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// readFrom reports whether a file has the bytes that were read last at their place.
func (f *followedFile) readFrom(file *os.File) bool {
	there := make([]byte, len(f.tail))
	_, err := file.ReadAt(there, f.offset-int64(len(there)))
	return err == nil && bytes.Equal(there, f.tail)
}

func (f *followedFile) hasMore() bool {
	info, err := f.file.Stat()
	return err == nil && info.Size() > f.offset
}

// follower reads a file that grows, and its successors after rotations. It waits for more.
type follower struct {
	ctx  context.Context
	path string
	// files are the rotated files that are still read, the oldest first, and last the file at path.
	files []*followedFile
	// unfinished is the file whose last byte was no line feed. Its line is ended before another file is read.
	unfinished *followedFile
}

// Follow opens a file that grows. Reads of it wait for more until ctx ends.
func Follow(ctx context.Context, path string) (io.Reader, error) {
	file, err := os.Open(path) //nolint:gosec // the user names it
	if err != nil {
		return nil, err
	}
	return &follower{ctx: ctx, path: path, files: []*followedFile{{file: file}}}, nil
}

// Read returns the available data. Lines of different files are never mixed.
func (f *follower) Read(p []byte) (int, error) {
	for {
		n, err := f.readAvailable(p)
		if n > 0 {
			return n, nil
		}
		if err == nil {
			err = f.poll()
		}
		if err != nil {
			for _, one := range f.files {
				_ = one.file.Close() // It was only read.
			}
			return 0, err
		}
	}
}

func (f *follower) readAvailable(p []byte) (int, error) {
	if err := f.checkTruncation(); err != nil {
		return 0, err
	}
	if one := f.unfinished; one != nil {
		if n, err := f.readFile(one, p); n > 0 || err != nil || one.idlePolls < 2 {
			return n, err
		}
	}
	for _, one := range f.files {
		if f.unfinished == nil {
			if n, err := f.readFile(one, p); n > 0 || err != nil {
				return n, err
			}
		} else if one != f.unfinished && one.hasMore() {
			p[0], f.unfinished = '\n', nil
			return 1, nil
		}
	}
	return 0, nil
}

func (f *follower) readFile(one *followedFile, p []byte) (int, error) {
	n, err := one.read(p)
	if n > 0 {
		if f.unfinished = one; p[n-1] == '\n' {
			f.unfinished = nil
		}
	}
	return n, err
}

// checkTruncation starts over if the file at path was emptied, as by copytruncate of logrotate, even if it has grown
// again since. The lines that were not read before the truncation are read from the copy.
func (f *follower) checkTruncation() error {
	current := f.files[len(f.files)-1]
	if current.offset == 0 || current.readFrom(current.file) {
		return nil
	}
	if info, err := current.file.Stat(); err != nil || !info.Mode().IsRegular() {
		return err
	}
	emptied := current.file
	f.files = append(f.files, &followedFile{file: emptied})
	current.file, current.idlePolls = f.openCopy(current), 0
	_, err := emptied.Seek(0, io.SeekStart)
	return err
}

// openCopy returns the rotated file that has the bytes which were read last, at the position after them, or nil.
func (f *follower) openCopy(read *followedFile) *os.File {
	dir, name := filepath.Split(f.path)
	entries, _ := os.ReadDir(filepath.Clean(dir)) // Without the directory there is no copy to find.
	for _, entry := range entries {
		if entry.Name() == name || LogName(entry.Name()) != name || !entry.Type().IsRegular() {
			continue
		}
		file, err := os.Open(filepath.Join(dir, entry.Name()))
		if err != nil {
			continue
		}
		if _, err := file.Seek(read.offset, io.SeekStart); err == nil && read.readFrom(file) {
			return file
		}
		_ = file.Close() // It was only read.
	}
	return nil
}

// poll waits pollInterval, closes rotated files that stay silent, and opens the new file after a rotation.
func (f *follower) poll() error {
	if err := backoff.Sleep(f.ctx, pollInterval); err != nil {
		return err
	}
	for _, one := range f.files {
		one.idlePolls++
	}
	if oldest := f.files[0]; len(f.files) > 1 && oldest.idlePolls > rotatedPolls && !oldest.hasMore() {
		_ = oldest.file.Close() // It was only read.
		oldest.file, f.files = nil, f.files[1:]
	}
	current := f.files[len(f.files)-1]
	here, err := current.file.Stat()
	if err != nil {
		return err
	}
	if named, err := os.Stat(f.path); err == nil && !os.SameFile(here, named) {
		file, err := os.Open(f.path)
		if err != nil {
			return err
		}
		current.idlePolls = 0
		f.files = append(f.files, &followedFile{file: file})
	}
	return nil
}
