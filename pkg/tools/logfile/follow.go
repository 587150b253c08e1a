package logfile

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"logstore/internal/backoff"
)

// pollInterval is how often a file is checked for new lines.
const pollInterval = 250 * time.Millisecond

// follower reads a file that grows, and its successor after a rotation. It waits for more.
type follower struct {
	ctx     context.Context
	path    string
	file    *os.File
	offset  int64
	endLine bool // the last byte was a line feed
	next    *os.File
}

// Follow opens a file that grows. Reads of it wait for more until ctx ends.
func Follow(ctx context.Context, path string) (io.Reader, error) {
	f, err := os.Open(path) //nolint:gosec // the user names it
	if err != nil {
		return nil, err
	}
	return &follower{ctx: ctx, path: path, file: f, endLine: true}, nil
}

// Read returns the available data. A new file begins on a new line.
func (f *follower) Read(p []byte) (int, error) {
	for {
		n, err := f.file.Read(p)
		switch {
		case n > 0:
			f.offset += int64(n)
			f.endLine = p[n-1] == '\n'
			return n, nil
		case !errors.Is(err, io.EOF):
			return 0, err
		case f.next == nil:
			if err := f.poll(); err != nil {
				return 0, errors.Join(err, f.file.Close())
			}
		case !f.endLine:
			p[0], f.endLine = '\n', true
			return 1, nil
		default:
			_ = f.file.Close()
			f.file, f.next, f.offset = f.next, nil, 0
		}
	}
}

// poll waits pollInterval, and then checks whether the file was truncated or rotated.
func (f *follower) poll() error {
	if err := backoff.Sleep(f.ctx, pollInterval); err != nil {
		return err
	}
	here, err := f.file.Stat()
	if err != nil {
		return err
	}
	if here.Size() < f.offset { // truncated, as by copytruncate of logrotate
		f.offset = 0
		_, err = f.file.Seek(0, io.SeekStart)
		return err
	}
	if named, err := os.Stat(f.path); err == nil && here.Size() == f.offset && !os.SameFile(here, named) {
		f.next, err = os.Open(f.path)
		return err
	}
	return nil
}

// quietTime is how long the last entry of a text that grows waits for lines that belong to it.
const quietTime = time.Second

// errQuiet is returned by pipe.Read when no data arrived for quietTime.
var errQuiet = errors.New("nothing came")

// pipe adds a time-out to the reads of a text that another program is still writing.
type pipe struct {
	chunks chan []byte
	rest   []byte
	err    error // after the last chunk
}

// newPipe reads r in a goroutine of its own, which ends with r.
func newPipe(r io.Reader) *pipe {
	p := &pipe{chunks: make(chan []byte, 4)}
	go func() {
		defer close(p.chunks)
		for p.err == nil {
			b := make([]byte, 64<<10)
			var n int
			if n, p.err = r.Read(b); n > 0 {
				p.chunks <- b[:n]
			}
		}
	}()
	return p
}

func (p *pipe) Read(b []byte) (int, error) {
	if len(p.rest) == 0 {
		select {
		case chunk, ok := <-p.chunks:
			if !ok {
				return 0, p.err
			}
			p.rest = chunk
		case <-time.After(quietTime):
			return 0, errQuiet
		}
	}
	n := copy(b, p.rest)
	p.rest = p.rest[n:]
	return n, nil
}
