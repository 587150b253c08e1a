package logfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"logstore/internal/jsonscan"
	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// ErrDateOrder is returned if dates such as 03/04/2025 are ambiguous in the whole text.
var ErrDateOrder = errors.New("the order of day and month is ambiguous")

// Entry is a line of a log, or several of a multiline entry.
type Entry struct {
	// Time is in nanoseconds since 1970, 0 if the text has no timestamps.
	Time int64
	Text []byte
	// Metadata are the fields that a collector added to the text.
	Metadata []model.Pair
	// Object is set if the text is a JSON object.
	Object bool
	// Line is the number of its first line, from 1, and End the offset of the entry's end in the decompressed text. If
	// another source has begun an entry within this one, End is the beginning of that entry.
	Line int
	End  int64
	// source names a container's stream, or the container in a prefix. streamEnd is the end of the entry's last line.
	source    string
	streamEnd int64
	// begin is the offset from which this entry and the later ones can be read again, if the text consists of lines.
	begin int64
	// orphan is set for a container's line that lacks its last part. It may have the End of the entry before it.
	orphan bool
	// overdue is set for such a line once the container's other stream is far ahead of it.
	overdue bool
	// borrowed is set if the entry has no time of its own.
	borrowed bool
	// wall is clock.wall for the entry's own time.
	wall int64
	// cursor is the place of the entry in the journal of systemd.
	cursor string
	// hasOwnPriority is set if the sender of the journal's entry has chosen its priority, and so has not printed it.
	hasOwnPriority bool
	// partial is set if the journal's entry has only a part of a container's line, and not the last one.
	partial bool
	// partialID is the same for all parts of one line. It is empty if the runtime sets none.
	partialID string
}

// EndsAfter reports whether the entry has a line that ends beyond an offset.
func (e *Entry) EndsAfter(offset int64) bool { return max(e.End, e.streamEnd) > offset }

// Options configure a Reader, and what it infers.
type Options struct {
	// Zone is the time zone of timestamps without one; nil is that of the machine.
	Zone *time.Location
	// ZoneAssumed is set if the user has not stated Zone, so that a log may show another one.
	ZoneAssumed bool
	// Order is the order of dates such as 03/04/2025.
	Order DateOrder
	// Encoding is the encoding of a text without a byte-order mark. With nil it is detected. Lines that are
	// evidently in UTF-8 stay as they are.
	Encoding Encoding
	// Latest is when the text was last written. The year of dates without one is inferred from it. Zero is now.
	Latest time.Time
	// MaxText limits a multiline entry, in bytes; 0 is 256 KiB, what Loki stores as one line.
	MaxText int
	// Grows is set if the text is still being written: Next waits for more. An entry is complete when the next one begins,
	// after a second without data, or a few seconds after its first line.
	Grows bool
	// SingleLines makes each line an entry with its timestamp. The records of tables and of JSON stay whole.
	SingleLines bool
	// FirstLine replaces all rules of joining, also in a raw text: it matches the lines that begin an entry.
	FirstLine *regexp.Regexp
	// Raw makes each line an entry, unchanged and without a timestamp.
	Raw bool
	// JoinCrashes makes an exception to Raw: the lines of a crash report are one entry.
	JoinCrashes bool
	// Binary lets a raw text have any bytes. Otherwise binary data are an error.
	Binary bool

	// strictEncoding applies Encoding to lines in UTF-8, too. foundUTF8 is set by the decoder if it has spared a line.
	strictEncoding bool
	foundUTF8      *atomic.Bool

	sample    int       // size of the sample, 0 is sampleSize
	firstDay  time.Time // day of the first timestamp without a date; zero is the day of Latest
	dayNamed  bool      // firstDay is from the file's name
	yearsBack int       // first value of clock.yearsBack
	surveyed  bool      // the four fields above are settled
}

// Reader finds the entries of a text.
type Reader struct {
	lines  *lines
	clock  clock
	layout layout
	table  *table
	opts   Options
	format format
	order  DateOrder
	read   func() (Entry, error)

	// indented is set if the lines with times are indented, and mostlyDated if nearly all lines have a date somewhere.
	indented    bool
	mostlyDated bool
	// clockPlace is where the first line with a timestamp has its time of day.
	clockPlace clockPlace
	// headed is set if the entries begin with a header, so that a line without one continues an entry.
	headed bool
	// wrapped is set if the arrays of a JSON text are members of objects, and inWrapper while such an object is open.
	// arrays counts the open arrays.
	wrapped   bool
	inWrapper bool
	arrays    int
	// sampled is set when the order of dates has been inferred from the sample.
	sampled bool
	// dockerLineEnds is set if Docker's objects keep the ends of their lines, so that a text without one is a part.
	dockerLineEnds bool

	first   int64 // the first timestamp of the sample, for lines before it
	final   int64 // the last timestamp of the sample
	last    int64
	pending Entry // several lines may follow
	sealed  bool  // no line continues pending
	blank   int   // blank lines after pending
	report  report
	parts   partialLines
	// message is the entry before pending, while that is a trace that may belong to it (logged_trace.go).
	message          Entry
	blankBeforeTrace int
	// awaited is set if message is a warning that has refused the first line of pending.
	awaited proof
	// complete has the entries before these two, until they are returned.
	complete []Entry
	// joiner has the waiting lines of containers and of the journal. It is empty while there is a pending entry.
	joiner joiner
	// journalErr has ended an export of the journal. A further read would go on within the damaged entry.
	journalErr error
	// prefixes is set for the output of docker compose logs or kubectl logs.
	prefixes prefixKind
	deadline deadline
	// openRecord has the lines of a table's record whose last cell goes on, and openNumber is the number of the first.
	openRecord []byte
	openNumber int

	// namedZone is the zone that lines name as zoneName, or nil.
	namedZone *time.Location
	zoneName  string

	guesses  Guesses
	keyRanks map[string]int
	plain    []byte // buffer of plain
}

// format is how entries are encoded in lines.
type format uint8

const (
	formatText format = iota
	formatObjects
	formatArray
	formatCRI
	formatJournal
	formatSlowLog
	formatCMTrace
	formatW3C
)

// sampleSize is the size of the sample in which the format is detected.
const sampleSize = 256 << 10

const defaultMaxText = 256 << 10

// NewReader returns a reader of the entries of r, whose text is decompressed.
func NewReader(r io.Reader, opts Options) (*Reader, error) {
	if opts.Latest.IsZero() {
		opts.Latest = time.Now()
	}
	if opts.Zone == nil {
		opts.Zone = time.Local
	}
	if opts.MaxText == 0 {
		opts.MaxText = defaultMaxText
	}
	opts.foundUTF8 = new(atomic.Bool)
	text, err := decoded(r, &opts)
	if err != nil {
		return nil, err
	}
	if opts.Grows {
		text = newPipe(text)
	}
	y, m, d := cmp.Or(opts.firstDay, opts.Latest.In(opts.Zone)).Date()
	out := &Reader{lines: newLines(text, sampleSize, opts.Grows), opts: opts, clock: clock{zone: opts.Zone, latest: opts.Latest, day: time.Date(y, m, d, 0, 0, 0, 0, time.UTC)}}
	out.lines.binary = opts.Binary
	out.joiner = newJoiner(&opts)
	out.order, out.keyRanks = opts.Order, map[string]int{}
	out.clock.yearsBack = opts.yearsBack
	if opts.Grows {
		out.clock.latest = time.Time{}
	}
	if out.opts.sample == 0 {
		out.opts.sample = sampleSize
	}
	if opts.Raw {
		out.read = out.nextRaw
		if opts.FirstLine != nil {
			out.read = out.nextText
		} else if opts.JoinCrashes && !opts.SingleLines {
			out.read = out.nextRawOrCrash
		}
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
		lines[i] = r.decodeLine(bytes.TrimLeft(bytes.TrimSuffix(lines[i], []byte{'\r'}), "\x00"))
	}
	r.guesses.Recoded = false // A line of the sample may be a part, or binary data of the journal.
	r.format = formatOf(sample, lines)
	if r.opts.ZoneAssumed {
		r.clock.zone = cmp.Or(w3cZone(lines), r.clock.zone)
	}
	r.read, r.lines.skipZeros = r.nextText, true
	r.dockerLineEnds = bytes.Contains(sample, []byte(`\n"`))
	switch r.format {
	case formatArray:
		r.read, r.wrapped = r.nextOfArray, arrayIn(sample[jsonscan.Blanks(sample, 0):]) > 0
		lines = objectsOf(sample)
	case formatObjects:
		r.headed = true
	case formatJournal:
		r.lines.skipZeros = false
		return nil
	case formatText:
		lines = r.detectLayout(lines)
		if r.table == nil {
			r.prefixes = prefixKindOf(lines)
		}
	}
	return r.detectDates(lines)
}

// objectsOf returns the whole objects in the sample of an array.
func objectsOf(sample []byte) (objects [][]byte) {
	rest := sample[jsonscan.Blanks(sample, 0):]
	for rest = rest[arrayIn(rest):]; ; {
		rest = bytes.TrimLeft(rest, "[, \t\r\n")
		if !hasPrefix(rest, "{") {
			return objects
		}
		end := jsonscan.ValueEnd(rest, 0)
		if end <= 0 {
			return objects
		}
		objects, rest = append(objects, rest[:end]), rest[end:]
	}
}

// detectLayout finds the position of the timestamps in lines of text. It returns the lines, or the records of a table.
func (r *Reader) detectLayout(lines [][]byte) [][]byte {
	table, records := detectTable(lines, r.order)
	if r.table = table; table != nil {
		if lines, r.layout = records, table.layout; r.layout.place != nowhere {
			r.headed = !table.named // Without names of columns, it may be the log of a program that separates its fields so.
			return lines
		}
	}
	votes := newElection(lines, &r.opts)
	if votes.beginsAsLog {
		r.table = nil // The rows are a part of a message.
	}
	r.layout, r.mostlyDated = votes.winner(r.table == nil), votes.mostlyDated()
	r.headed = r.table == nil && votes.headed(r.layout)
	r.indented = votes.indented*2 > votes.dated && votes.indented*2 > len(lines)
	return lines
}

// sampleStamp reads the time of a line of the sample.
func (r *Reader) sampleStamp(line []byte, s *logline.Stamp) bool {
	switch {
	case r.format == formatSlowLog:
		return slowLogStamp(line, s)
	case r.format == formatCMTrace:
		return cmTraceStamp(line, s)
	case r.format == formatW3C:
		return w3cDateStamp(line, s)
	case hasPrefix(line, "{") && r.objectStamp(line, s):
		return true
	}
	return r.findStamp(line, s)
}

// detectDates infers the order of dates, and finds the first timestamp and the first one with a year.
func (r *Reader) detectDates(sample [][]byte) error {
	var s logline.Stamp
	var dates []logline.DateNumbers
	stamps, withYear := 0, 0
	for _, line := range sample {
		if !r.sampleStamp(line, &s) {
			continue
		}
		if stamps++; s.Epoch || s.Year != 0 {
			withYear++
		}
		if s.Numbers.Open() {
			dates = append(dates, s.Numbers)
		}
	}
	if len(dates) > 0 && r.order == OrderUnknown {
		var guessed bool
		if r.order, guessed = orderOf(dates, r.opts.Latest); guessed {
			r.guesses.Order = r.order
		}
		if r.order == OrderUnknown && len(dates)*10 >= stamps {
			return ErrDateOrder // A few such dates among others count as no times.
		}
	}
	r.sampled = true
	for _, line := range sample {
		if withYear > 0 && r.sampleStamp(line, &s) && (s.Epoch || s.Year != 0) {
			scratch := r.clock
			r.clock.neighbor = scratch.timestamp(&s)
			break
		}
	}
	for _, line := range sample {
		if stamps > 0 && r.sampleStamp(line, &s) {
			scratch := r.clock
			r.first, r.clockPlace = scratch.timestamp(&s), clockPlaceOf(plain(line, &r.plain))
			break
		}
	}
	for _, line := range slices.Backward(sample) {
		if stamps > 0 && r.sampleStamp(line, &s) {
			scratch := r.clock
			r.final = scratch.timestamp(&s)
			break
		}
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
		line, _, _ := bytes.Cut(rest, []byte{'\n'})
		if arrayIn(rest) > 0 && !hasOwnTime(line) {
			return formatArray // {"Records": [{...
		}
		if jsonscan.ValueEnd(line, 0) < 0 && jsonscan.ValueEnd(rest, 0) > 0 {
			return formatArray // objects over several lines
		}
		return formatObjects
	}
	cri, objects, all := 0, 0, 0
	for _, line := range lines {
		if len(bytes.TrimSpace(line)) > 0 {
			all++
			if line[0] == '{' && jsonscan.ValueEnd(line, 0) == len(bytes.TrimRight(line, " \t")) {
				objects++
			}
			if _, ok := cutCRI(line); ok {
				cri++
			}
		}
	}
	if cri > 0 && cri*10 >= all*9 {
		return formatCRI
	}
	if first, _, _ := bytes.Cut(sample[start:], []byte{'\n'}); isCMTrace(first) {
		return formatCMTrace
	}
	if isW3CWithoutDates(lines) {
		return formatW3C
	}
	if isSlowLog(lines) {
		return formatSlowLog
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

// Next returns the next entry, io.EOF at the end.
func (r *Reader) Next() (Entry, error) {
	e, err := r.read()
	if err != nil {
		return e, err
	}
	if !r.opts.Raw {
		e.Text = r.toUTF8(e.Text)
	}
	return e, nil
}

// BeforeWaiting makes Next call f before each read of the input, which may block.
func (r *Reader) BeforeWaiting(f func()) {
	input := r.lines.r
	r.lines.r = readerFunc(func(p []byte) (int, error) {
		f()
		return input.Read(p)
	})
}

// Buffered reports whether a further line has been read, so that Next of a raw text returns without blocking.
func (r *Reader) Buffered() bool { return r.lines.buffered() }

func (r *Reader) nextRaw() (Entry, error) {
	line, err := r.lines.wait()
	return Entry{Text: bytes.Clone(line), Line: r.lines.number, End: r.lines.offset}, err
}

// object parses a line that is a JSON object.
func (r *Reader) object(line []byte) (e Entry, role lineRole, ok bool) {
	if end := jsonscan.ValueEnd(line, 0); end < 0 || jsonscan.Blanks(line, end) < len(line) {
		return Entry{}, 0, false
	}
	var s logline.Stamp
	dated := r.objectStamp(line, &s)
	if dated {
		r.last = r.clock.timestamp(&s)
	} else if r.neighborTime() != 0 {
		r.guesses.Untimed++
	}
	e = Entry{Object: true, Time: r.neighborTime(), borrowed: !dated, wall: r.clock.wall}
	unwrapped, docker := e.unwrap(line)
	if !unwrapped {
		e.Text, e.Metadata = bytes.Clone(line), nil
		return e, wholeLine, true
	}
	if !docker {
		return e, journalLine, true
	}
	if !bytes.HasSuffix(e.Text, []byte{'\n'}) && (r.dockerLineEnds || len(e.Text) >= dockerPartSize) {
		return e, partialLine, true
	}
	e.Text = e.Text[:len(bytes.TrimRight(e.Text, "\r\n"))]
	return e, lastPart, true
}

func (r *Reader) nextOfArray() (Entry, error) {
	object, err := r.nextObject()
	if err != nil {
		if errors.Is(err, io.EOF) {
			return Entry{}, io.EOF
		}
		return Entry{}, fmt.Errorf("after line %d: %w", r.lines.number+1, err)
	}
	e, _, ok := r.object(object)
	if !ok {
		return e, fmt.Errorf("line %d: %w", r.lines.number+1, errNoObject)
	}
	e.Line, e.End = r.lines.number+1, r.lines.offset
	return e, nil
}

// unwrap extracts the text from an object of Docker or journald. The text of Docker keeps its line end.
func (e *Entry) unwrap(object []byte) (ok, docker bool) {
	if !bytes.Contains(object, []byte(`"log"`)) && !bytes.Contains(object, []byte(`"MESSAGE"`)) {
		return false, false // fast path: most objects need no second scan
	}
	var log, stream, message, at json.RawMessage
	others := false
	jsonscan.Each(object, func(name, value []byte) bool {
		switch string(name) {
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
		}
		return true
	})
	switch {
	case log != nil && stream != nil && !others:
		text, ok := jsonText(log)
		name, _ := jsonText(stream)
		e.Text, e.Metadata = bytes.Clone(text), streamMetadata(name)
		return ok, true
	case message != nil && at != nil:
		text, ok := jsonText(message)
		fields := journalEntry{}
		jsonscan.Each(object, func(name, value []byte) bool {
			if key := string(name); key != "MESSAGE" {
				fields.addJSON(key, value)
			}
			return true
		})
		e.Text = bytes.Clone(text)
		fields.describe(e)
		return ok, false
	}
	return false, false
}

// Guesses are the inferred parts of timestamps.
type Guesses struct {
	// Zone is the assumed time zone, nil if each timestamp had its own.
	Zone *time.Location
	// AdoptedZone is the offset, such as UTC+02:00, that has replaced Zone for the new lines of a followed log.
	AdoptedZone string
	// Year and Day are set if they were inferred, Time if there were no timestamps at all.
	Year, Day, Time bool
	// DayNamed is set in place of Day if the day was taken from the name of the file or of its directory.
	DayNamed bool
	// AmbiguousZone is an abbreviation in the timestamps that several zones share, if Zone is none of them.
	AmbiguousZone string
	// Order is the order in which dates were read that exist in another order, too.
	Order DateOrder
	// Numbers is set if numbers were taken for times since 1970 only because the lines have no other times.
	Numbers bool
	// Untimed counts the entries that got the time of a neighbor, and Joined the lines that continue an entry.
	Untimed int
	Joined  int
	// Recoded is set if bytes that are not UTF-8 were read as Windows-1252.
	Recoded bool
	// KeptUTF8 is set if lines were read as UTF-8, although Options name another encoding.
	KeptUTF8 bool
	// NoFirstLine is set if Options.FirstLine has matched none of the lines.
	NoFirstLine bool
}

// Guesses returns what was inferred so far.
func (r *Reader) Guesses() Guesses {
	g := r.guesses
	g.Joined += r.joiner.joined
	g.Year, g.Time = r.clock.yearGuessed, r.last == 0 && !r.opts.Raw
	if r.clock.dayGuessed && !r.clock.restored {
		g.Day, g.DayNamed = !r.opts.dayNamed, r.opts.dayNamed
	}
	g.NoFirstLine = r.joiner.firstLines.hasMatchedNothing()
	g.KeptUTF8 = r.opts.foundUTF8.Load()
	g.AmbiguousZone, g.Numbers = r.clock.ambiguousZone, r.layout.kind == bareNumber
	if r.clock.zoneGuessed {
		g.Zone = r.clock.zone
	}
	return g
}

// Options returns the options of the reader, with what OpenEntries has found out about the whole file. To open the file
// again with them spares that work.
func (r *Reader) Options() Options { return r.opts }
