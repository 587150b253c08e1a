package logfile

import (
	"bytes"
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/logline"
)

// election finds the layout of a text. Each line of a sample votes for the position of its timestamp.
type election struct {
	order DateOrder
	// newest bounds the numbers that are taken for times, in nanoseconds since 1970.
	newest int64

	votes map[layout]int
	// voters counts the lines, but not indented ones without a time, which continue another line.
	voters int
	// dated counts the lines with a written date, and indented those of them that are indented.
	dated    int
	indented int
	// numberLabels counts the words before bare numbers.
	numberLabels map[string]int
	// columns counts the bare numbers that fill a column and are too precise to be seconds.
	columns map[layout]int
	// namesTimeColumn is set if the first voter may be a header with a column of times.
	namesTimeColumn bool
	// firstVoter has the number of the first voter for each layout of a written date.
	firstVoter map[layout]int
	// sentences counts the votes of dates that end a sentence, and startMarker is set if a marker says "start".
	sentences   map[layout]int
	startMarker bool
	// headers counts the voters that begin with a level or an uptime, if the first voter does.
	headers int
	// beginsAsLog is set if one of the first voters has a header with a date and a level.
	beginsAsLog bool
	// padded counts the voters that begin with a space.
	padded int
}

const (
	// maxVoters limits the lines of a sample that vote.
	maxVoters = 5000
	// firstVoters is the number of voters that make the beginning of a text.
	firstVoters = 5
)

func newElection(sample [][]byte, opts *Options) *election {
	e := &election{
		order:        opts.Order,
		newest:       max(opts.Latest.UnixNano(), time.Now().UnixNano()) + int64(24*time.Hour),
		votes:        map[layout]int{},
		firstVoter:   map[layout]int{},
		columns:      map[layout]int{},
		sentences:    map[layout]int{},
		numberLabels: map[string]int{},
	}
	var buf []byte
	for _, line := range sample {
		if len(bytes.TrimSpace(line)) > 0 && e.voters < maxVoters {
			if line = plain(line, &buf); len(line) > 0 {
				e.vote(line)
			}
		}
	}
	return e
}

func (e *election) vote(line []byte) {
	var s logline.Stamp
	if isIndented(line) {
		if s.Scan(bytes.TrimLeft(line, " \t"), e.order) == 0 || s.Month == 0 {
			return
		}
		e.indented++
	}
	e.voters++
	if e.voters == 1 && !bytes.ContainsAny(line, "0123456789") {
		e.namesTimeColumn = timeName.Match(bytes.ToLower(line))
	}
	if line[0] == ' ' {
		e.padded++
	}
	if (e.voters == 1 || e.headers > 0) && (hasLevel(line, true) || uptimeHeader.Match(line)) {
		e.headers++
	}
	h := logline.Parse(line)
	header := h.Time
	undated := s.Scan(header, e.order) > 0 && !s.Dated()
	from, to := firstDate(line, e.order, &s)
	if undated && (to == 0 || !bytes.Contains(line[from:], header)) {
		e.votes[layout{place: atHeader, kind: timeOfDay}]++
		return
	}
	if to > 0 {
		e.dated++
		e.beginsAsLog = e.beginsAsLog || e.voters <= firstVoters && header != nil && h.Level != logline.NoLevel
	} else {
		s = logline.Stamp{}
	}
	if e.voteForNumber(line, &s, from) || to == 0 {
		return
	}
	position := positionOf(line, from)
	switch {
	case position.place == atStart:
	case bytes.Equal(header, line[from:to]):
		position = layout{place: atHeader}
	case e.preferTimeKey(line, &position):
	case position.place != atKey && isMarker(line, from, to):
		position = layout{place: atMarker}
		e.startMarker = e.startMarker || bytes.Contains(bytes.ToLower(line[:from]), []byte("start"))
	}
	before := line[:from]
	if position.place == atMarker && endsSentence(before) || bytes.HasSuffix(before, []byte(" at ")) {
		e.sentences[position]++
	}
	e.votes[position]++
	e.firstVoter[position] = cmp.Or(e.firstVoter[position], e.voters)
}

// preferTimeKey moves the position of the first date of a logfmt line to a key that is a better name for the line's
// time, as in JSON. It reports whether there is such a key.
func (e *election) preferTimeKey(line []byte, position *layout) (moved bool) {
	// Loggers write their own key before those of the caller, which may have any name.
	best := keyRank(strings.TrimSuffix(position.key, "="))
	if isOfLogger := best <= keyRank("@t") && best != keyRank("date"); isOfLogger ||
		logline.FormatOf(line) != logline.Logfmt {
		return false
	}
	for pair := range bytes.FieldsSeq(line) {
		key := pair[:bytes.IndexByte(pair, '=')+1]
		if len(key) == 0 {
			continue
		}
		var s logline.Stamp
		l := layout{place: atKey, key: string(key), inPair: true}
		// A number needs one of the usual names, since it may be anything.
		if rank := keyRank(l.keyName()); rank < best && l.find(line, e.order, &s) &&
			(!s.Epoch || rank < len(timeKeys) && s.Unix >= oldestEpoch && s.Unix <= e.newest) {
			*position, best, moved = l, rank, true
		}
	}
	return moved
}

// oldestEpoch is the year 2000. A smaller number is not taken for a time since 1970.
const oldestEpoch = 946684800e9

// voteForNumber votes for the first number of a line that could be a time since 1970. date is the line's written date,
// if it has one, which begins at dateStart. The result says whether the number is the line's time rather than the date.
func (e *election) voteForNumber(line []byte, date *logline.Stamp, dateStart int) bool {
	var s logline.Stamp
	for from, to := nextStamp(line, 0, e.order, &s); to > 0; from, to = nextStamp(line, to, e.order, &s) {
		if !s.Epoch || s.Unix < oldestEpoch || s.Unix > e.newest {
			continue
		}
		position := positionOf(line, from)
		var certain bool
		switch position.place {
		case atKey:
			if certain = namesTime(position.keyName()); !certain {
				continue
			}
		case atStart:
			certain = from > 0 && line[0] == '[' || bytes.IndexByte(line[from:to], '.') >= 0 ||
				date.Month == 0 && logline.Parse(line).Level != logline.NoLevel
		}
		if certain && (date.Month == 0 || from < dateStart) || sameInstant(s.Unix, date) {
			position.kind = epochTime
			e.votes[position]++
			return true
		}
		if column, ok := columnAround(line, from, to); ok && to-from >= millisecondDigits {
			position = column
			e.columns[column]++
		}
		position.kind = bareNumber
		e.votes[position]++
		if words := bytes.FieldsFunc(line[:from], isNoLetter); len(words) > 0 {
			e.numberLabels[string(words[len(words)-1])]++
		}
		break
	}
	return false
}

// millisecondDigits is the length of a time in milliseconds since 1970.
const millisecondDigits = 13

// columnAround returns the layout of the number line[from:to], if it fills a column other than the first.
func columnAround(line []byte, from, to int) (layout, bool) {
	before, after := bytes.TrimRight(line[:from], ` "`), bytes.TrimLeft(line[to:], ` "`)
	if len(before) == 0 {
		return layout{}, false
	}
	sep := before[len(before)-1]
	fills := strings.IndexByte("|,;\t", sep) >= 0 && (len(after) == 0 || after[0] == sep)
	return layout{place: atField, sep: sep, count: bytes.Count(before, []byte{sep}), kind: bareNumber}, fills
}

// sameInstant reports whether a written time without a zone is a time since 1970 in any zone. The number then tells the
// zone and the year that the written time lacks.
func sameInstant(unix int64, s *logline.Stamp) bool {
	if s.Month == 0 || s.Zoned {
		return false
	}
	at := time.Unix(unix/1e9, 0).UTC()
	written := time.Date(cmp.Or(s.Year, at.Year()), time.Month(s.Month), s.Day, s.Hour, s.Minute, s.Second, 0, time.UTC)
	offset := written.Sub(at).Abs()
	return offset <= 14*time.Hour && offset%(15*time.Minute) == 0
}

// winner returns the layout with the most votes among those with enough. Bare numbers need twice the votes of others.
func (e *election) winner(bareNumbers bool) layout {
	var best layout
	most := 0
	for _, l := range slices.SortedFunc(maps.Keys(e.votes), compareLayouts) {
		weight := 2 * e.votes[l]
		if l.kind == bareNumber {
			weight = e.votes[l]
		}
		if weight > most && e.enough(l) && (bareNumbers || l.kind != bareNumber) {
			best, most = l, weight
		}
	}
	return best
}

// headed reports whether the entries of a text with a layout begin with a header. They do if they have timestamps,
// unless those end sentences such as "Log started: TIME". Without timestamps, many lines must have another header.
func (e *election) headed(l layout) bool {
	if l.place == nowhere {
		return e.headers > 1 && e.headers*4 >= e.voters-e.padded
	}
	return e.sentences[l]*2 <= e.votes[l]
}

// mostlyDated reports whether so many lines have a date that it is their time, wherever it stands.
func (e *election) mostlyDated() bool { return e.dated > 0 && e.dated*5 >= e.voters*4 }

// enough reports whether a layout has enough votes. The less a position says that a date is the time of its line, the
// more lines must agree.
func (e *election) enough(l layout) bool {
	n, first := e.votes[l], e.firstVoter[l]
	rows := e.voters
	if e.namesTimeColumn {
		rows--
	}
	switch {
	case e.columns[l] > 0 && e.columns[l]*10 >= rows*9:
		return true // The word before the number is in another column, and does not say what the number is.
	case l.kind == bareNumber && l.place != atStart:
		for label, count := range e.numberLabels {
			if count*10 >= n*9 && !namesTime(label) {
				return false // The word says what the number is, as in "order 1700000123".
			}
		}
		return n >= 10 && n*10 >= e.voters*9
	case l.kind == bareNumber:
		return n*2 > e.voters
	case l.place == atStart || l.place == atHeader:
		return n*100 >= e.voters || e.beginsAsLog // Most lines may belong to stack traces.
	case first == 0 || first > firstVoters:
	case l.place == atMarker && (n > 1 || e.startMarker), n > 2 && n*100 >= e.voters:
		return true // The text begins with such a line, and has long entries.
	}
	return n*4 >= e.voters
}

// compareLayouts orders layouts that have the same votes.
func compareLayouts(a, b layout) int {
	return cmp.Or(
		cmp.Compare(a.kind, b.kind),
		cmp.Compare(a.place, b.place),
		cmp.Compare(a.count, b.count),
		cmp.Compare(a.key, b.key),
		cmp.Compare(a.sep, b.sep),
	)
}

// positionOf returns the layout of the timestamp at an index, to find it in other lines.
func positionOf(line []byte, at int) layout {
	if at == lead(line) || len(bytes.TrimLeft(line[:at], " \t")) == 0 {
		return layout{place: atStart}
	}
	i := at
	if line[i-1] == '"' || line[i-1] == '\'' {
		i--
	}
	if i == 0 {
		return layout{place: atStart}
	}
	sep := line[i-1]
	if sep == '=' || sep == '(' && i > 1 && isLetter(line[i-2]) { // ts=TIME, audit(TIME
		start := i - 1
		for start > 0 && isKeyByte(line[start-1]) {
			start--
		}
		l := layout{place: atKey, key: string(line[start:i])}
		value, _ := logline.Assigned(line, l.keyName())
		l.inPair = sep == '=' && value != nil
		return l
	}
	if sep == ' ' {
		fields := bytes.FieldsFunc(line[:i], func(c rune) bool { return c == ' ' })
		return layout{place: atField, sep: sep, count: len(fields)}
	}
	return layout{place: atField, sep: sep, count: bytes.Count(line[:i], []byte{sep})}
}

// timeName matches the names, in lower case, of keys and columns with times. otherTimeName matches those among them
// whose times or numbers are not those of the event.
var (
	timeName      = regexp.MustCompile(`^@?(t|at|when|now|audit)$|(^|[^a-z])ts($|[^a-z])|time|date|stamp|epoch|creat`)
	otherTimeName = regexp.MustCompile(`expir|valid|birth|due|next|last|timeout|uptime|(id$)`)
)

// namesTime reports whether the name of a key or a column says that its value is the time of the line.
func namesTime(name string) bool {
	name = strings.ToLower(name)
	return timeName.MatchString(name) && !otherTimeName.MatchString(name)
}

// isIndented reports whether a line begins with more white space than pads a level or a number.
func isIndented(line []byte) bool {
	return line[0] == '\t' || bytes.HasPrefix(line, []byte("    "))
}
