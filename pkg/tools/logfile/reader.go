package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"logstore/internal/jsonscan"
	"logstore/pkg/model"
)

// ErrDateOrder is returned if dates such as 03/04/2025 are ambiguous in the whole text.
var ErrDateOrder = errors.New("the order of day and month is open")

// Entry is a line of a log, or several of a multiline entry.
type Entry struct {
	// Time is in nanoseconds since 1970, 0 if the text has no timestamps.
	Time int64
	Text []byte
	// Metadata are the fields that a collector added to the text.
	Metadata []model.Pair
	// Object is set if the text is a JSON object.
	Object bool
	// Line is the number of its first line, from 1, and End the offset of the entry's end in the decompressed text.
	Line int
	End  int64
}

// Options configure a Reader, and what it infers.
type Options struct {
	// Zone is the time zone of timestamps without one; nil is that of the machine.
	Zone *time.Location
	// Order is the order of dates such as 03/04/2025.
	Order DateOrder
	// Latest is when the text was last written. The year of dates without one is inferred from it. Zero is now.
	Latest time.Time
	// MaxText limits a multiline entry, in bytes; 0 is 256 KiB, what Loki stores as one line.
	MaxText int
	// Grows is set if the text is still being written: Next waits for more. An entry is complete when the next one begins,
	// or after a second without data.
	Grows bool
	// Raw makes each line an entry, unchanged and without a timestamp.
	Raw bool

	sample     int // size of the sample, 0 is sampleSize
	daysBefore int // days between the first line and Latest, for timestamps without a date
}

// Reader finds the entries of a text.
type Reader struct {
	lines  *lines
	clock  clock
	layout layout
	opts   Options
	format format
	read   func() (Entry, error)

	first   int64 // the first timestamp of the sample, for lines before it
	last    int64
	pending Entry // several lines may follow
	blank   int   // blank lines after pending
}

// format is how entries are encoded in lines.
type format uint8

const (
	formatText format = iota
	formatObjects
	formatArray
	formatCRI
	formatJournal
)

// sampleSize is the size of the sample in which the format is detected.
const sampleSize = 256 << 10

// NewReader returns a reader of the entries of r, whose text is decompressed and in UTF-8, UTF-16 or a Western code page.
func NewReader(r io.Reader, opts Options) (*Reader, error) {
	if opts.Latest.IsZero() {
		opts.Latest = time.Now()
	}
	if opts.Zone == nil {
		opts.Zone = time.Local
	}
	if opts.MaxText == 0 {
		opts.MaxText = 256 << 10
	}
	text, err := decoded(r, opts.Raw)
	if err != nil {
		return nil, err
	}
	if opts.Grows {
		text = newPipe(text)
	}
	y, m, d := opts.Latest.In(opts.Zone).AddDate(0, 0, -opts.daysBefore).Date()
	out := &Reader{lines: newLines(text, opts.Grows), opts: opts, clock: clock{zone: opts.Zone, latest: opts.Latest, day: time.Date(y, m, d, 0, 0, 0, 0, time.UTC)}}
	if opts.Grows {
		out.clock.latest = time.Time{}
	}
	if out.opts.sample == 0 {
		out.opts.sample = sampleSize
	}
	if opts.Raw {
		out.read = out.nextRaw
		return out, nil
	}
	return out, out.detect()
}

// detect reads a sample and selects the parser.
func (r *Reader) detect() error {
	sample := r.lines.peek(r.opts.sample)
	if err := r.lines.err; err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, errQuiet) {
		return err
	}
	if bytes.IndexByte(sample, '\n') < 0 && bytes.IndexByte(sample, '\r') >= 0 && !r.opts.Grows {
		r.lines.sep = '\r' // as Mac OS 9 did, and some devices still do
	}
	whole := len(sample) < r.opts.sample
	lines := bytes.Split(sample, []byte{r.lines.sep})
	if !whole && len(lines) > 1 {
		lines = lines[:len(lines)-1]
	}
	for i := range lines {
		lines[i] = bytes.TrimSuffix(lines[i], []byte{'\r'})
	}
	r.format = formatOf(sample, lines)
	switch r.format {
	case formatArray:
		r.skipToArray(sample)
		r.read = r.nextOfArray
		return r.detectDates(nil)
	case formatJournal:
		r.read = r.nextOfJournal
		return nil
	case formatObjects:
		r.read = r.nextText
		before := r.clock
		for _, line := range lines {
			if at, ok := r.objectTime(line); ok {
				r.first = at
				break
			}
		}
		r.clock = before
		return r.detectDates(nil)
	}
	r.read = r.nextText
	r.layout = detect(lines, r.opts.Order)
	return r.detectDates(lines)
}

// detectDates infers the order of dates, and finds the first timestamp.
func (r *Reader) detectDates(sample [][]byte) error {
	r.layout.order = r.opts.Order
	if r.layout.place == nowhere {
		return nil
	}
	var dates []slashed
	var first *stamp
	for _, line := range sample {
		s, ok := r.layout.find(line)
		if !ok {
			continue
		}
		if first == nil {
			first = &s
		}
		if s.open {
			dates = append(dates, s.slashed)
		}
	}
	if len(dates) > 0 && r.opts.Order == OrderUnknown {
		y, m, d := r.opts.Latest.Add(24 * time.Hour).Date()
		if r.layout.order = orderOf(dates, [3]int{y, int(m), d}); r.layout.order == OrderUnknown {
			return ErrDateOrder
		}
		first.arrange(r.layout.order)
	}
	if first != nil {
		before := r.clock
		r.first = r.clock.timestamp(first)
		r.clock = before
	}
	return nil
}

// formatOf detects the format of a sample.
func formatOf(sample []byte, lines [][]byte) format {
	start := jsonscan.Blanks(sample, 0)
	if start == len(sample) {
		return formatText
	}
	switch rest := sample[start:]; {
	case bytes.HasPrefix(rest, []byte("__CURSOR=")) || bytes.HasPrefix(rest, []byte("__REALTIME_TIMESTAMP=")):
		return formatJournal
	case rest[0] == '[' && jsonscan.Blanks(rest, 1) < len(rest) && rest[jsonscan.Blanks(rest, 1)] == '{':
		return formatArray
	case rest[0] == '{':
		if arrayIn(rest) > 0 {
			return formatArray // {"Records": [{...
		}
		line, _, _ := bytes.Cut(rest, []byte{'\n'})
		if jsonscan.ValueEnd(line, 0) < 0 && jsonscan.ValueEnd(rest, 0) > 0 {
			return formatArray // objects over several lines
		}
		return formatObjects
	}
	cri, objects, all := 0, 0, 0
	for _, line := range lines {
		if len(line) > 0 {
			all++
			if line[0] == '{' && jsonscan.ValueEnd(line, 0) == len(bytes.TrimRight(line, " \t")) {
				objects++
			}
			if _, _, _, ok := cutCRI(line); ok {
				cri++
			}
		}
	}
	if cri > 0 && cri*10 >= all*9 {
		return formatCRI
	}
	if objects > 0 && objects*2 >= all {
		return formatObjects // after the output of a program before its log
	}
	return formatText
}

// firstArray is the beginning of an object whose first member is an array of objects.
var firstArray = regexp.MustCompile(`^\{\s*"[^"]*"\s*:\s*(\[)\s*\{`)

// arrayIn returns the index of that array, 0 if the object has none.
func arrayIn(object []byte) int {
	if at := firstArray.FindSubmatchIndex(object); at != nil {
		return at[2]
	}
	return 0
}

func (r *Reader) skipToArray(sample []byte) {
	start := jsonscan.Blanks(sample, 0)
	if sample[start] == '{' {
		start += arrayIn(sample[start:])
	}
	r.lines.skip(start)
}

// Next returns the next entry, io.EOF at the end.
func (r *Reader) Next() (Entry, error) {
	e, err := r.read()
	if err != nil {
		return e, err
	}
	if !utf8.Valid(e.Text) && !r.opts.Raw {
		if text, err := charmap.Windows1252.NewDecoder().Bytes(e.Text); err == nil {
			e.Text = text
		}
	}
	return e, nil
}

// Buffered reports whether Next returns without blocking.
func (r *Reader) Buffered() bool { return r.lines.buffered() }

// rest returns the pending entry at the end of the text.
func (r *Reader) rest() (Entry, bool) {
	e := r.pending
	r.pending, r.blank = Entry{}, 0
	return e, e.Text != nil
}

func (r *Reader) nextRaw() (Entry, error) {
	line, err := r.lines.wait()
	return Entry{Text: bytes.Clone(line), Line: r.lines.number, End: r.lines.offset}, err
}

// nextText returns a line, together with the lines without a timestamp that follow it.
func (r *Reader) nextText() (Entry, error) {
	for {
		line, err := r.lines.next()
		if err != nil {
			quiet := errors.Is(err, errQuiet)
			if e, ok := r.rest(); ok && (quiet || errors.Is(err, io.EOF)) {
				return e, nil
			}
			if quiet {
				continue
			}
			return Entry{}, err
		}
		if len(bytes.TrimSpace(line)) == 0 {
			r.blank++
			continue
		}
		e, own := r.entry(line)
		e.Line, e.End = r.lines.number, r.lines.offset
		if own {
			before, ok := r.rest()
			r.pending = e
			if ok {
				return before, nil
			}
			continue
		}
		if done, ok := r.follow(e); ok {
			return done, nil
		}
	}
}

// entry parses a line, and reports whether it begins a new entry.
func (r *Reader) entry(line []byte) (e Entry, own bool) {
	if r.format == formatObjects && line[0] == '{' {
		if e, ok := r.object(line); ok {
			return e, true
		}
	}
	if r.format == formatCRI {
		if at, stream, text, ok := cutCRI(line); ok {
			s, _ := scanStamp(at, r.layout.order)
			r.last = r.clock.timestamp(&s)
			return Entry{Time: r.last, Text: bytes.Clone(text), Metadata: []model.Pair{{Name: "stream", Value: string(stream)}}}, true
		}
	}
	if s, ok := r.layout.find(line); ok && (s.month != 0 || s.epoch || r.layout.clock) {
		r.last = r.clock.timestamp(&s)
		return Entry{Time: r.last, Text: bytes.Clone(line)}, true
	}
	return Entry{Time: r.last, Text: line}, false
}

// follow appends a line without a timestamp to the pending entry. It returns an entry that is complete by that.
func (r *Reader) follow(e Entry) (Entry, bool) {
	p := &r.pending
	if p.Text == nil || r.last == 0 || p.Object || len(p.Text)+len(e.Text)+1+r.blank > r.opts.MaxText {
		if e.Time == 0 {
			e.Time = r.first
		}
		before, ok := r.rest()
		e.Text = bytes.Clone(e.Text)
		r.pending = e
		return before, ok
	}
	for range r.blank + 1 {
		p.Text = append(p.Text, '\n')
	}
	r.blank = 0
	p.Text = append(p.Text, e.Text...)
	p.End = e.End
	return Entry{}, false
}

// object parses a line that is a JSON object.
func (r *Reader) object(line []byte) (Entry, bool) {
	if end := jsonscan.ValueEnd(line, 0); end < 0 || jsonscan.Blanks(line, end) < len(line) {
		return Entry{}, false
	}
	e := Entry{Object: true}
	if at, ok := r.objectTime(line); ok {
		r.last = at
	}
	e.Time = r.last
	if !e.unwrap(line) {
		e.Text = bytes.Clone(line)
	}
	return e, true
}

func (r *Reader) nextOfArray() (Entry, error) {
	object, err := r.nextObject()
	if err != nil {
		if errors.Is(err, io.EOF) {
			return Entry{}, io.EOF
		}
		return Entry{}, fmt.Errorf("behind line %d: %w", r.lines.number+1, err)
	}
	e, ok := r.object(object)
	if !ok {
		return e, fmt.Errorf("line %d: %w", r.lines.number+1, errNoObject)
	}
	e.Line, e.End = r.lines.number+1, r.lines.offset
	return e, nil
}

// unwrap extracts the text from an object of Docker or journald.
func (e *Entry) unwrap(object []byte) bool {
	if !bytes.Contains(object, []byte(`"log"`)) && !bytes.Contains(object, []byte(`"MESSAGE"`)) {
		return false // fast path: most objects need no second scan
	}
	var log, stream, message, at json.RawMessage
	var meta []model.Pair
	others := false
	jsonscan.Each(object, func(name, value []byte) bool {
		switch key := string(name); key {
		case "log":
			log = value
		case "stream":
			stream = value
		case "time", "attrs":
		case "MESSAGE":
			message = value
		case "__REALTIME_TIMESTAMP":
			at = value
		default:
			others = true
			if name, ok := journalFields[key]; ok {
				if text, ok := jsonText(value); ok {
					meta = append(meta, journalPair(name, string(text)))
				}
			}
		}
		return true
	})
	switch {
	case log != nil && stream != nil && !others:
		text, ok := jsonText(log)
		name, _ := jsonText(stream)
		e.Text, e.Metadata, e.Object = bytes.TrimRight(bytes.Clone(text), "\r\n"), []model.Pair{{Name: "stream", Value: string(name)}}, true
		return ok
	case message != nil && at != nil:
		text, ok := jsonText(message)
		e.Text, e.Metadata = bytes.Clone(text), meta
		return ok
	}
	return false
}

// cutCRI splits a line of containerd or CRI-O: 2025-03-14T08:15:01.123456789Z stdout F text.
func cutCRI(line []byte) (at, stream, text []byte, ok bool) {
	at, rest, ok := bytes.Cut(line, []byte{' '})
	if !ok || len(at) < 20 || len(at) > 35 || !isDigit(at[0]) {
		return nil, nil, nil, false
	}
	stream, rest, ok = bytes.Cut(rest, []byte{' '})
	if !ok || string(stream) != "stdout" && string(stream) != "stderr" {
		return nil, nil, nil, false
	}
	if len(rest) < 1 || rest[0] != 'F' && rest[0] != 'P' || len(rest) > 1 && rest[1] != ' ' && rest[1] != ':' {
		return nil, nil, nil, false
	}
	_, text, _ = bytes.Cut(rest, []byte{' '})
	return at, stream, text, true
}

// Guesses are the inferred parts of timestamps.
type Guesses struct {
	// Zone is the assumed time zone, nil if each timestamp had its own.
	Zone *time.Location
	// Year and Day are set if they were inferred, Time if there were no timestamps at all.
	Year, Day, Time bool
}

// Guesses returns what was inferred so far.
func (r *Reader) Guesses() Guesses {
	g := Guesses{Year: r.clock.yearGuessed, Day: r.clock.dayGuessed, Time: r.last == 0 && !r.opts.Raw}
	if r.clock.zoneGuessed {
		g.Zone = r.clock.zone
	}
	return g
}
