package wal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const readAhead = 256 << 10

// Reader reads records in the order in which they were written. It is used by one goroutine.
type Reader struct {
	fs       FS
	dir      string
	segments []segment
	at       int

	file    ReadOnlyFile
	name    string
	salts   [2]uint32
	fixed   bool // salts[0] is known to be the salt
	in      *bufio.Reader
	offset  int64 // of what in reads next
	record  []byte
	begin   int64
	done    int64
	err     error
	damages []Damage
}

func newReader(fs FS, dir string, segments []segment) *Reader {
	return &Reader{fs: fs, dir: dir, segments: segments, at: -1, in: bufio.NewReaderSize(nil, readAhead)}
}

// Next moves to the next record. It returns false at the end and when a file can't be read.
func (r *Reader) Next() bool {
	r.record = nil
	for r.err == nil {
		if r.file == nil && !r.open() {
			return false
		}
		if r.next() {
			return true
		}
		if len(r.peek(1)) == 0 {
			r.close()
		}
	}
	r.close()
	return false
}

// Record returns the payload. It is valid until the next call of Next.
func (r *Reader) Record() []byte { return r.record }

// Position returns the segment of the record and its offset in the file.
func (r *Reader) Position() (seg uint64, offset int64) { return r.segments[r.at].number, r.begin }

// Progress returns how many bytes of how many have been read.
func (r *Reader) Progress() (done, total int64) {
	for _, s := range r.segments {
		total += s.size
	}
	return r.done + r.offset, total
}

// Damages returns the damage found so far, in order.
func (r *Reader) Damages() []Damage { return r.damages }

// Err returns the I/O error that ended the iteration. Damage is not an error.
func (r *Reader) Err() error { return r.err }

// open opens the next segment.
func (r *Reader) open() bool {
	r.at++
	if r.at >= len(r.segments) {
		return false
	}
	s := r.segments[r.at]
	if r.at > 0 {
		r.gap(r.segments[r.at-1].number+1, s.number)
	}
	r.name = segmentName(r.dir, s.number)
	file, err := r.fs.Open(r.name)
	if isAbsent(err) {
		r.damage(0, s.size, "the segment was removed")
		r.done += s.size
		return r.open()
	}
	if err != nil {
		r.err = fmt.Errorf("cannot open a WAL segment file: %w", err)
		return false
	}
	r.file, r.offset = file, 0
	r.in.Reset(io.LimitReader(file, s.size))
	header := r.peek(segmentHeaderSize)
	if r.err != nil {
		return false
	}
	salts, reason := decodeSegmentHeader(header, s.number)
	r.salts, r.fixed = salts, reason == ""
	if reason != "" {
		r.damage(0, int64(len(header)), reason)
	}
	r.consume(len(header))
	return true
}

func (r *Reader) close() {
	if r.file == nil {
		return
	}
	// The file was only read: closing it can lose nothing.
	_ = r.file.Close()
	r.file = nil
	r.done += r.offset
	r.offset = 0
}

// next reads one record of the open segment, or skips damaged bytes.
func (r *Reader) next() bool {
	header := r.peek(HeaderSize)
	if len(header) < HeaderSize {
		if r.err == nil && len(header) > 0 {
			r.damage(r.offset, int64(len(header)), "the file ends within the header of a record")
			r.consume(len(header))
		}
		return false
	}
	n, ok := r.header(header)
	if !ok {
		r.resync()
		return false
	}
	b := r.whole(n)
	if b == nil {
		if r.err == nil {
			left := r.segments[r.at].size - r.offset
			r.damage(r.offset, left, "the file ends within a record")
			r.consume(int(left))
		}
		return false
	}
	if !validPayload(b, b[HeaderSize:]) {
		r.damage(r.offset, int64(len(b)), "the checksum of a record does not match")
		r.consume(len(b))
		return false
	}
	r.begin = r.offset
	r.record = b[HeaderSize:]
	r.consume(len(b))
	return true
}

// header reads a record's header. If the segment header is damaged, the first valid record decides which copy of the
// salt is correct.
func (r *Reader) header(b []byte) (int, bool) {
	if n, ok := validHeader(b, r.salts[0]); ok {
		return n, true
	}
	if r.fixed {
		return 0, false
	}
	n, ok := validHeader(b, r.salts[1])
	if ok {
		r.salts[0], r.fixed = r.salts[1], true
	}
	return n, ok
}

// whole returns the record at the present position, whose payload has n bytes; nil if the segment ends before.
func (r *Reader) whole(n int) []byte {
	if r.offset+HeaderSize+int64(n) > r.segments[r.at].size {
		return nil
	}
	if b := r.peek(HeaderSize + n); len(b) == HeaderSize+n {
		return b
	}
	return nil
}

// resync skips damaged bytes up to the next complete record.
func (r *Reader) resync() {
	from := r.offset
	for {
		r.consume(1)
		header := r.peek(HeaderSize)
		if len(header) < HeaderSize {
			r.consume(len(header))
			break
		}
		if n, ok := r.header(header); ok {
			if b := r.whole(n); b != nil && validPayload(b, b[HeaderSize:]) {
				break
			}
		}
	}
	if r.err == nil {
		r.damage(from, r.offset-from, "not a record")
	}
}

func (r *Reader) consume(n int) {
	n, _ = r.in.Discard(n)
	r.offset += int64(n)
}

// peek returns the next n bytes, or fewer at the end of the segment and after an error. They are valid until the next
// call.
func (r *Reader) peek(n int) []byte {
	if n > r.in.Size() {
		r.in = bufio.NewReaderSize(r.in, n+n/4)
	}
	b, err := r.in.Peek(n)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = fmt.Errorf("cannot read %s at offset %d: %w", r.name, r.offset+int64(len(b)), err)
	}
	return b
}

// damage records a damaged part, and merges it with an adjacent one.
func (r *Reader) damage(offset, length int64, reason string) {
	if k := len(r.damages); k > 0 && r.damages[k-1].File == r.name && r.damages[k-1].Offset+r.damages[k-1].Length == offset {
		r.damages[k-1].Length += length
		return
	}
	r.damages = append(r.damages, Damage{File: r.name, Offset: offset, Length: length, Reason: reason})
}

// gap records that the segments in [from, to) are missing. The log itself leaves no gaps and removes the oldest
// segments first, so another program or a user has removed them.
func (r *Reader) gap(from, to uint64) {
	if from >= to {
		return
	}
	reason := "the segment is missing between its neighbours; the records in it are lost"
	if n := to - from; n > 1 {
		reason = fmt.Sprintf("%d segments from this one on are missing between their neighbours; the records in them are lost", n)
	}
	r.damages = append(r.damages, Damage{File: segmentName(r.dir, from), Reason: reason})
}

// ErrDamaged is returned by ReadRecord for bytes that are not the record that was written there.
var ErrDamaged = errors.New("the checksum of a record does not match")

// OpenSegment opens a segment for ReadRecord.
func (l *Log) OpenSegment(seg uint64) (ReadOnlyFile, error) {
	f, err := l.fs.Open(segmentName(l.cfg.Dir, seg))
	if err != nil {
		return nil, fmt.Errorf("cannot open a WAL segment file: %w", err)
	}
	return f, nil
}

// ReadRecord reads the payload of the record at an offset of a segment. It is safe once Append of the record has
// returned, and reuses buf if that is large enough.
func ReadRecord(f io.ReaderAt, offset int64, buf []byte) ([]byte, error) {
	var header [HeaderSize]byte
	if _, err := f.ReadAt(header[:], offset); err != nil {
		return nil, fmt.Errorf("cannot read a record at offset %d: %w", offset, err)
	}
	n := int64(binary.LittleEndian.Uint32(header[:]))
	if n == 0 || n > MaxRecord {
		return nil, fmt.Errorf("cannot read a record at offset %d: %w", offset, ErrDamaged)
	}
	if int64(cap(buf)) < n {
		// The length is not verified yet: the end of the file bounds the allocation.
		var last [1]byte
		if _, err := f.ReadAt(last[:], offset+HeaderSize+n-1); err != nil {
			return nil, fmt.Errorf("cannot read a record at offset %d: %w", offset, err)
		}
		buf = make([]byte, n)
	}
	buf = buf[:n]
	if _, err := f.ReadAt(buf, offset+HeaderSize); err != nil {
		return nil, fmt.Errorf("cannot read a record at offset %d: %w", offset, err)
	}
	if !validPayload(header[:], buf) {
		return nil, fmt.Errorf("cannot read a record at offset %d: %w", offset, ErrDamaged)
	}
	return buf, nil
}
