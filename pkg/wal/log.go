package wal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Errors of a log.
var (
	// ErrNoSpace is returned while the disk is full. The record was not written; a later Append may succeed.
	ErrNoSpace = errors.New("no space left for the write-ahead log")
	// ErrRotated is returned by Append when another segment is current than the one that the caller requires.
	ErrRotated = errors.New("the record was not appended because the write-ahead log has begun a new segment")
	// ErrTooLarge is returned for a record of more than MaxRecord bytes.
	ErrTooLarge = errors.New("record is too large for the write-ahead log")
	// ErrClosed is returned by a closed log.
	ErrClosed = errors.New("the write-ahead log is closed")
)

// AnySegment lets Append write to the current segment.
const AnySegment uint64 = 0

// Config configures a log.
type Config struct {
	// Dir is the directory of the segments; it belongs to this log alone.
	Dir string
	// SegmentSize is the size beyond which a new segment begins. A larger record gets a segment of its own.
	SegmentSize int64
	// Sync makes each Append wait for fsync.
	Sync bool
	// MayDelaySync, if not nil, is asked for each group commit with Sync. If it returns true, the appenders do not
	// wait, and their records are synced within a second.
	MayDelaySync func() bool
	// MakeRoom, if not nil, is called with Dir when a write has failed for lack of space. If it returns true, the write
	// is tried once more.
	MakeRoom func(dir string) bool
	// Identity, if not nil, follows the commits and truncations of the log.
	Identity *Identity
}

// DefaultConfig lacks only the directory.
var DefaultConfig = Config{SegmentSize: 64 << 20}

// Validate returns an error for the first invalid setting.
func (c Config) Validate() error {
	if c.Dir == "" {
		return errors.New("the write-ahead log needs a directory")
	}
	if c.SegmentSize < 4096 {
		return fmt.Errorf("a segment size of %d bytes is too small for the write-ahead log, the minimum is 4096",
			c.SegmentSize)
	}
	return nil
}

// Damage is a part of a segment without a valid record.
type Damage struct {
	File string
	// Offset and Length bound the part in bytes.
	Offset, Length int64
	Reason         string
}

// Error implements error, for logs and reports.
func (d Damage) Error() string {
	return fmt.Sprintf("%s: %d bytes at offset %d: %s", d.File, d.Length, d.Offset, d.Reason)
}

// Log is a write-ahead log. It is safe for concurrent use.
type Log struct {
	cfg     Config
	fs      FS
	repairs []Damage
	// old are the segments that existed when the log was opened; Reader reads these.
	old []segment

	// Only the leader uses these (see commit.go). file is that of the segment fileSeg, and group is a buffer for its
	// records. fileEnd is the size of the file.
	file    File
	fileSeg uint64
	fileEnd int64
	salt    uint32
	group   []byte
	// sealed is set once all commits wait for fsync, whatever Config says. It changes only while there is no leader.
	sealed bool

	// syncing is held during a delayed sync, and syncFailed is set while the last one has failed.
	syncing    sync.Mutex
	syncFailed atomic.Bool

	mu     sync.Mutex
	closed bool
	// unsynced are the segments whose sync is delayed until syncTimer fires.
	unsynced  []uint64
	syncTimer *time.Timer
	// segments are all that exist on disk, ascending.
	segments []segment
	// next is the segment that the next record goes to. It is on disk once it has a record.
	next  uint64
	queue []*waiter
	// busy is set while a leader writes, and idle wakes the others when it is done.
	busy  bool
	idle  *sync.Cond
	stats Stats
}

type segment struct {
	number uint64
	size   int64
	// lost is set when the file was found removed, replaced or cut.
	lost bool
}

// Stats has the counters of a log since it was opened.
type Stats struct {
	// Records and Bytes count what was appended, Writes the group commits.
	Records, Bytes, Writes int64
	// NoSpace counts the groups that failed because the disk was full.
	NoSpace int64
	// Lost counts the segments that somebody else removed, replaced or cut while the log was open.
	Lost int64
}

// Open opens the log in cfg.Dir, creates the directory if necessary, and cuts off a torn tail.
func Open(cfg Config, fs FS) (*Log, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	l := &Log{cfg: cfg, fs: fs}
	l.idle = sync.NewCond(&l.mu)
	if err := fs.MkdirAll(cfg.Dir); err != nil {
		return nil, fmt.Errorf("cannot create the directory of the write-ahead log: %w", err)
	}
	var err error
	if l.segments, err = listSegments(fs, cfg.Dir); err != nil {
		return nil, err
	}
	l.next = 1
	if len(l.segments) > 0 {
		l.next = l.segments[len(l.segments)-1].number + 1
		if err := l.repair(); err != nil {
			return nil, err
		}
	}
	l.old = slices.Clone(l.segments)
	if cfg.Sync {
		l.syncInherited()
	}
	return l, nil
}

// Inspect returns a reader of all records in a directory and changes nothing there: a torn tail is reported as damage. The
// directory may belong to a log that is being written; what is appended after the call may be seen in part.
func Inspect(dir string, fs FS) (*Reader, error) {
	segments, err := listSegments(fs, dir)
	if err != nil {
		return nil, err
	}
	return newReader(fs, dir, segments), nil
}

// listSegments returns the segments in a directory, ascending.
func listSegments(fs FS, dir string) ([]segment, error) {
	infos, err := fs.List(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot list the write-ahead log: %w", err)
	}
	var segments []segment
	for _, info := range infos {
		if n, ok := segmentNumber(info.Name); ok {
			segments = append(segments, segment{number: n, size: info.Size})
		}
	}
	slices.SortFunc(segments, func(a, b segment) int { return cmp.Compare(a.number, b.number) })
	return segments, nil
}

// repair cuts a torn tail off the last segment, and removes it if no record is left.
func (l *Log) repair() error {
	last := &l.segments[len(l.segments)-1]
	r := newReader(l.fs, l.cfg.Dir, []segment{*last})
	records := 0
	for r.Next() {
		records++
	}
	if err := r.Err(); err != nil {
		return err
	}
	damages := r.Damages()
	if records == 0 && (len(damages) == 0 || last.size < segmentHeaderSize) {
		if err := l.fs.Remove(segmentName(l.cfg.Dir, last.number)); err != nil {
			return fmt.Errorf("cannot remove an empty WAL segment file: %w", err)
		}
		l.next = last.number // its number is reused, so that the numbers have no gap
		l.segments = l.segments[:len(l.segments)-1]
		return nil
	}
	if len(damages) == 0 {
		return nil
	}
	tail := damages[len(damages)-1]
	if tail.Offset+tail.Length != last.size || tail.Offset < segmentHeaderSize {
		return nil
	}
	if err := l.fs.Truncate(tail.File, tail.Offset); err != nil {
		return fmt.Errorf("cannot truncate the incomplete record at the end of %s: %w", tail.File, err)
	}
	last.size = tail.Offset
	l.repairs = append(l.repairs, tail)
	return nil
}

// Repairs returns the torn tails that Open cut off.
func (l *Log) Repairs() []Damage { return l.repairs }

// Reader reads the records that were in the log when it was opened. It may be used concurrently with Append, but not
// with TruncateBefore of segments that are not read yet.
func (l *Log) Reader() *Reader { return newReader(l.fs, l.cfg.Dir, l.old) }

// ReaderFrom reads the records of the complete segments from seg on, which are those below Segment. The caller must
// have no Append in flight. After Cut these are all records.
func (l *Log) ReaderFrom(seg uint64) *Reader {
	l.mu.Lock()
	defer l.mu.Unlock()
	complete := slices.DeleteFunc(slices.Clone(l.segments), func(s segment) bool { return s.number < seg || s.number >= l.next })
	return newReader(l.fs, l.cfg.Dir, complete)
}

// Segment returns the segment that the next record is written to.
func (l *Log) Segment() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next
}

// Oldest returns the lowest segment on disk, or the next one if there is none.
func (l *Log) Oldest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.segments) == 0 {
		return l.next
	}
	return l.segments[0].number
}

// Size returns the bytes of all segments.
func (l *Log) Size() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sizeLocked(l.next + 1)
}

// SizeBefore returns the bytes of the segments below seg.
func (l *Log) SizeBefore(seg uint64) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sizeLocked(seg)
}

func (l *Log) sizeLocked(before uint64) int64 {
	var n int64
	for _, s := range l.segments {
		if s.number < before {
			n += s.size
		}
	}
	return n
}

// Stats returns the log's counters.
func (l *Log) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stats
}

// currentLocked returns the size of the segment that the next record is written to, 0 if it is not on disk.
func (l *Log) currentLocked() int64 {
	if n := len(l.segments); n > 0 && l.segments[n-1].number == l.next {
		return l.segments[n-1].size
	}
	return 0
}

// Cut makes the next record begin a new segment, unless the current one is empty. It returns the segment of the next
// record.
func (l *Log) Cut() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.currentLocked() > 0 {
		l.next++
	}
	return l.next
}

// TruncateBefore removes the segments below seg, oldest first, and returns how many. The current segment stays.
func (l *Log) TruncateBefore(seg uint64) (int, error) {
	removed := 0
	for {
		l.mu.Lock()
		if len(l.segments) == 0 || l.segments[0].number >= min(seg, l.next) {
			l.mu.Unlock()
			return removed, nil
		}
		oldest := l.segments[0]
		// A segment that records are being written to is never removed.
		if l.busy && oldest.number == l.fileSeg {
			l.mu.Unlock()
			return removed, nil
		}
		l.segments = l.segments[1:]
		var open File
		if !l.busy && oldest.number == l.fileSeg {
			open, l.file = l.file, nil
		}
		l.mu.Unlock()
		l.cfg.Identity.advance()
		if open != nil {
			_ = open.Close() // An open file would keep its blocks. Its records are not needed any more.
		}
		if err := l.fs.Remove(segmentName(l.cfg.Dir, oldest.number)); err != nil && !isAbsent(err) {
			l.mu.Lock()
			l.segments = slices.Insert(l.segments, 0, oldest)
			l.mu.Unlock()
			return removed, fmt.Errorf("cannot remove a WAL segment file: %w", err)
		}
		removed++
	}
}

// makeDurable syncs all segments, and makes later commits wait for fsync.
func (l *Log) makeDurable() error {
	l.mu.Lock()
	for l.busy {
		l.idle.Wait()
	}
	l.sealed = true
	segments := slices.Clone(l.segments)
	l.mu.Unlock()

	for _, s := range segments {
		// An absent segment was truncated meanwhile, or else the next run misses it in the extent.
		if err := l.fs.SyncFile(segmentName(l.cfg.Dir, s.number)); err != nil && !isAbsent(err) {
			return err
		}
	}
	return l.fs.SyncDir(l.cfg.Dir)
}

// Close waits for running appends and closes the current segment. Later appends return ErrClosed.
func (l *Log) Close() error {
	l.mu.Lock()
	l.closed = true
	for l.busy || len(l.queue) > 0 {
		l.idle.Wait()
	}
	file := l.file
	l.file = nil
	l.mu.Unlock()
	if file != nil {
		if err := file.Close(); err != nil {
			return errors.Join(fmt.Errorf("cannot close a WAL segment file: %w", err), l.Sync())
		}
	}
	return l.Sync()
}
