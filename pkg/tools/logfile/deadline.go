package logfile

import "time"

// maxWait is how long an entry stays open while the program keeps writing lines that may continue it.
const maxWait = 2 * time.Second

// deadline limits how long the lines of a growing text wait. Each line that has been read is due after at most twice
// maxWait, without a look at the clock for each line. The zero value is ready.
type deadline struct {
	// The lines before the offset end are due at the time due.
	end int64
	due time.Time
}

// hasPassed reports whether the line at the offset oldest is due. read is the end of the lines that have been read.
func (d *deadline) hasPassed(oldest, read int64) bool {
	if oldest >= d.end {
		*d = deadline{end: read, due: time.Now().Add(maxWait)}
	}
	return !time.Now().Before(d.due)
}

// isDue reports whether the line of a pipe at an offset has waited long enough, and reading on would wait longer.
func (r *Reader) isDue(oldest int64) bool {
	return r.opts.Grows && !r.lines.buffered() && r.deadline.hasPassed(oldest, r.lines.offset)
}
