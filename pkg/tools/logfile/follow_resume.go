package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"iter"
	"time"
)

var (
	// errStarved is returned if a followed file has no complete entry for now.
	errStarved = errors.New("the file has no more lines yet")
	errStopped = errors.New("the reader was stopped")
)

// resumedReader reads a followed file from a position. Decompressors, decoders and parsers expect reads that wait for
// more bytes. So they run in a coroutine, which is suspended where a read would wait.
type resumedReader struct {
	*Reader
	of *followed
	// position is the offset in the file of the next byte to read.
	position int64
	// plain is set if offsets in the text are offsets in the file, so that a reader is cheap to make.
	plain bool
	// sampled is the size of the file when its format was detected.
	sampled int64
	// cutOff is set if the file has lost the content, so that the reader gets no more bytes.
	cutOff bool
	// replaced is set if the content has then moved to a copy, in which another reader must resume.
	replaced bool
	// limit is the size of the content when the reader last asked for bytes.
	limit int64

	next func() (Entry, error, bool)
	stop func()
	// head is the entry that peek has returned, if it is not taken yet.
	head *Entry
}

// resume detects the format of a file at its beginning, and returns a reader of the entries after the position.
func (f *Follower) resume(t *followed) (*resumedReader, error) {
	plain, err := f.isPlain(t)
	if err != nil {
		return nil, errMoved
	}
	if t.End == 0 {
		t.KeepsUTF8 = f.cfg.Options.Encoding != nil
	}
	opts := f.optionsFor(t)
	// Binary data must not end a file that has begun as a text.
	opts.Binary = opts.Binary || plain && t.End > 0
	sample, err := t.sample(plain)
	if err != nil {
		return nil, err
	}
	detected, err := NewReader(sample, opts)
	if err != nil {
		return nil, err
	}
	r := &resumedReader{Reader: detected, of: t, plain: plain, sampled: t.Content.Size}
	if t.End == 0 && t.Backlog > 0 && t.Content.Size <= sampleSize && time.Since(t.changed) < freshTime &&
		time.Duration(r.final-r.first).Abs() < freshTime && !t.Content.Packed {
		t.Backlog = 0 // By its own clock, the whole file has just been written.
	}
	r.restoreClock(t.Time)
	r.parts = t.carriedLines()
	r.joiner.resumed = new(t.Position)
	t.firstLines = cmp.Or(t.firstLines, r.joiner.firstLines)
	r.joiner.firstLines = t.firstLines
	rest := newLines(nil, int(min(max(t.Content.Size-t.Offset, 4<<10), sampleSize)), false)
	rest.offset, rest.number, rest.skipZeros, rest.binary, rest.cut = t.Offset, t.Line, r.lines.skipZeros, true, true
	if t.hasEnded() {
		rest.sep = r.lines.sep
	}
	r.lines = rest
	r.next, r.stop = iter.Pull2(func(yield func(Entry, error) bool) {
		err := r.openText(readerFunc(func(p []byte) (int, error) {
			for {
				if n, err := r.readFile(f, p); n > 0 || err != nil {
					return n, err
				}
				if !yield(Entry{}, errStarved) {
					return 0, errStopped
				}
			}
		}))
		for err == nil {
			var e Entry
			if e, err = r.read(); err == nil && !yield(e, nil) {
				return
			}
		}
		yield(Entry{}, err)
	})
	return r, nil
}

// isPlain reports whether offsets in the text of an open file are offsets in the file.
func (f *Follower) isPlain(t *followed) (bool, error) {
	first, err := windowBefore(t.file, min(t.Content.Size, 4))
	isDecoded := f.cfg.Options.Encoding != nil || bytes.IndexByte(first, 0) >= 0 || hasByteOrderMark(first)
	return !t.Content.Packed && !isDecoded, err
}

// sample returns the text in which the format is detected. A line that is still being written is left out.
func (t *followed) sample(plain bool) (io.Reader, error) {
	whole := io.NewSectionReader(t.file, 0, t.Content.Size)
	if t.Content.Packed {
		return Unpack(whole)
	}
	if !plain || t.Content.Size > sampleSize {
		return whole, nil
	}
	text, err := io.ReadAll(whole)
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		text = text[:end+1]
	}
	return bytes.NewReader(text), err
}

func (f *Follower) optionsFor(t *followed) Options {
	opts := f.cfg.Options
	opts.Latest = time.Unix(0, t.Content.Modified)
	opts.Order, opts.Raw = cmp.Or(opts.Order, t.Order), opts.Raw || t.mode == lineByLine
	// The offsets of an earlier release count the bytes of lines in UTF-8 after a wrong decoding.
	opts.strictEncoding = !t.KeepsUTF8
	mayBeOld := time.Since(t.changed) > time.Minute || !namedDay(t.Path, opts.Order).IsZero()
	if t.End == 0 && t.isListed() && mayBeOld {
		// The years and days of an old file, or of a fresh copy of one, are inferred from all of its lines.
		if file, r, err := OpenEntries(t.Path, opts); err == nil {
			opts = r.Options()
			_ = file.Close() // It was only read.
		}
	}
	return opts
}

func hasByteOrderMark(head []byte) bool {
	return hasPrefix(head, "\xff\xfe") || hasPrefix(head, "\xfe\xff") || hasPrefix(head, "\ufeff")
}

// restoreClock continues after an entry with a time.
func (r *Reader) restoreClock(last int64) {
	if last == 0 {
		return
	}
	r.last, r.clock.last, r.clock.restored = last, last, true
	if r.clock.neighbor != 0 {
		r.clock.neighbor = last
	}
	at := time.Unix(0, last).In(r.clock.zone)
	r.clock.day = time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), 0, time.UTC)
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// openText connects the lines to the decoded text of the file, at their offset.
func (r *resumedReader) openText(file io.Reader) (err error) {
	if r.plain {
		r.lines.r, r.position = file, r.lines.offset
		return nil
	}
	if r.of.Content.Packed {
		if file, err = Unpack(file); err != nil {
			return err
		}
	}
	if r.lines.r, err = decoded(file, &r.opts); err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, r.lines.r, r.lines.offset)
	return err
}

// readFile reads the next bytes of the content, or none. It returns io.EOF only if the content has ended.
func (r *resumedReader) readFile(f *Follower, p []byte) (int, error) {
	t := r.of
	if !r.cutOff && t.file != nil {
		r.limit, r.clock.latest = t.Content.Size, time.Unix(0, t.Content.Modified)
	}
	if r.cutOff || t.file == nil || r.position >= r.limit {
		if t.hasEnded() && !r.replaced {
			return 0, io.EOF
		}
		return 0, nil
	}
	n, err := t.file.ReadAt(p[:min(int64(len(p)), r.limit-r.position)], r.position)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	// The bytes are those of the content if the file has not been truncated until now.
	if holds, err := t.Content.isIn(t.file); err != nil {
		return 0, err
	} else if !holds {
		f.lose(t)
		return 0, nil
	}
	r.position += int64(n)
	return n, nil
}

// peek returns the next entry without consuming it. Its text may end within a character, and is not converted yet.
func (r *resumedReader) peek() (Entry, error) {
	if r.head != nil {
		return *r.head, nil
	}
	e, err, _ := r.next()
	if errors.Is(err, errStarved) && r.isPendingComplete() {
		e, _ = r.flush()
		err = nil
	}
	if err == nil {
		r.head = &e
	}
	return e, err
}

// isPendingComplete reports whether there is a pending entry that need not wait for lines which continue it.
func (r *resumedReader) isPendingComplete() bool {
	if !r.hasPending() || r.position < r.limit {
		return false
	}
	return !r.expectsMore() || r.cutOff || time.Since(r.of.changed) >= quietTime ||
		r.of.deadline.hasPassed(r.oldestOffset(), r.lines.offset)
}

// covers reports whether an entry was taken before.
func (p *Position) covers(e *Entry) bool { return e.End <= p.End && !e.orphan }

// advance consumes the entry that peek has returned, and moves a position behind it.
func (r *resumedReader) advance(p *Position) {
	e := r.head
	if r.head = nil; p.covers(e) {
		return
	}
	p.End, p.Offset, p.Time, p.Order = max(p.End, e.End), e.End, e.Time, r.order
	p.Line = e.Line + bytes.Count(e.Text, []byte{'\n'})
	if r.hasPending() {
		p.Offset = min(p.Offset, r.oldestOffset())
	}
	for _, part := range r.parts {
		p.Offset = min(p.Offset, part.begin)
	}
	if r.wrapped { // The parser must see the beginning of the wrapper.
		p.Offset = 0
	}
	if p.Offset > 0 {
		p.Carried = nil
	}
	p.advanceSources(e)
}
