package logfile

import (
	"errors"
	"io"
	"time"
)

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

// Read returns errQuiet if no data arrives for quietTime.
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
