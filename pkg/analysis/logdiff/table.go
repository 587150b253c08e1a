package logdiff

import (
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
)

const (
	// maxValues is the number of values from which a field is not compared by value.
	maxValues = 500
	// maxNames limits the fields of one service.
	maxNames = 200
	// maxText limits the length of compared values.
	maxText = 300
	// levelLabel is the metadata that holds a line's level.
	levelLabel = "detected_level"
)

// table holds the features of the lines that were read.
type table struct {
	req Request
	// other is the number of parts of the other time range.
	other  int
	reader logline.Reader

	services map[string]*service
	order    []*service
	lines    []line
	// all counts all lines.
	all tally
	// patterns and examples count the patterns of all services, and their examples.
	patterns int
	examples int
	// values has the values of all lines, one line after the other.
	values []*feature
	traced []tracedLine
	// seconds is the length of each part, without the future.
	seconds [parts]float64
	// present is the time at which the lines were read.
	present time.Time
	// search returns lines from any time range, and none if it fails. routineSearches counts the calls of isRoutine.
	search          func(query string, span TimeRange) engine.Streams
	routineSearches int
}

// line is a line that was read.
type line struct {
	at int64
	// weight is the number of lines that it represents.
	weight int64
	level  string
	part   uint8
	now    bool
	// request is set for a line of an access log.
	request bool
	// explained is set once a row reports the line.
	explained bool
	// from and to are its range in table.values.
	from int32
	to   int32
}

// service has the features of the lines of one service.
type service struct {
	name string
	// label is the label that has the name.
	label string
	lines []int32
	total tally
	// hidesErrors is set if the stored level of one of its errors is info.
	hidesErrors bool

	fields map[fieldKey]*field
	order  []*field
	patternSet
	repertoire repertoire
	// alarms are the rows of its additional warnings and errors, including those that other rows report.
	alarms []*Row
	// retriedValues are the values of its error fields that are bursts of retries, and that no other row reports.
	retriedValues []*feature
}

// fieldKey identifies a field of a service.
type fieldKey struct {
	name string
	// stage is the part of a query that extracts the field. It is empty for labels and metadata.
	stage string
}

// field is a label, or a field of lines.
type field struct {
	fieldKey
	byValue map[string]*feature
	values  []*feature
	// many is set if the field has more than maxValues values.
	many bool
	numbers
}

// feature is a value of a field.
type feature struct {
	field *field
	value string
	// lines are the indexes of its lines in table.lines, in ascending order.
	lines []int32
}

func newTable(req Request, other int) *table {
	return &table{req: req, other: other, services: map[string]*service{}}
}

// partOf returns the index in Row.Course of a time.
func (t *table) partOf(at int64, now bool) uint8 {
	span, first, n := t.req.Other, 0, t.other
	if now {
		span, first, n = t.req.Now, t.other, parts-t.other
	}
	i := int(float64(at-span.Start) / float64(span.length()) * float64(n))
	return uint8(first + max(0, min(n-1, i)))
}

// rangeOf returns the time range of a part.
func (t *table) rangeOf(part int) TimeRange {
	span, n := t.req.Other, t.other
	if part >= t.other {
		span, n, part = t.req.Now, parts-t.other, part-t.other
	}
	at := func(i int) int64 { return span.Start + int64(float64(span.length())*float64(i)/float64(n)) }
	return TimeRange{at(part), at(part + 1)}
}

// partLength returns the length of a part of the time to explain.
func (t *table) partLength() int64 { return t.rangeOf(t.other).length() }

// add adds an entry of a stream, which represents weight lines.
func (t *table) add(stream labels.Labels, read *engine.LogEntry, now bool, weight int64) {
	label := searchexpr.ServiceLabel(stream.Has)
	name := stream.Get(label)
	s := t.services[name]
	if s == nil {
		s = &service{name: name, label: label, fields: map[fieldKey]*field{}, patternSet: newPatternSet()}
		t.services[name] = s
		t.order = append(t.order, s)
	}

	e := t.parse(stream, read)
	s.hidesErrors = s.hidesErrors || e.isHiddenError
	index := int32(len(t.lines))
	t.lines = append(t.lines, line{
		at:     e.Timestamp,
		weight: weight,
		level:  s.intern(e.level),
		part:   t.partOf(e.Timestamp, now),
		now:    now,
		from:   int32(len(t.values)),
	})
	s.lines = append(s.lines, index)
	known := len(s.patterns)
	p, message := s.patternOf(&e, hasRoom(t.patterns, maxAllPatterns, e.level))
	t.patterns += len(s.patterns) - known
	if p != nil {
		p.lines = append(p.lines, index)
		p.noteFailure(&e, index)
	}
	if !t.req.Patterns {
		t.addFields(s, &e, p, message)
		if p != nil {
			t.addExample(p, &e, message)
		}
	}
	t.lines[index].to = int32(len(t.values))
}

// field returns a field of the service, or nil if the service has too many.
func (s *service) field(key fieldKey) *field {
	f := s.fields[key]
	if f == nil && len(s.fields) < maxNames {
		key.name = strings.Clone(key.name)
		f = &field{fieldKey: key, byValue: map[string]*feature{}}
		s.fields[key] = f
		s.order = append(s.order, f)
	}
	return f
}

// note records the value of a field for the last line.
func (t *table) note(s *service, key fieldKey, value string) {
	f := s.field(key)
	if f == nil {
		return
	}
	index := int32(len(t.lines) - 1)
	f.addText(value, index)
	if len(value) > maxText {
		return
	}
	// A field with too many values goes on counting the known ones. Any frequent value is likely to be among them, and
	// may be what the lines of a row have in common.
	v := f.byValue[value]
	if v == nil {
		if f.many = len(f.values) == maxValues; f.many {
			return
		}
		v = &feature{field: f, value: strings.Clone(value)}
		f.byValue[v.value] = v
		f.values = append(f.values, v)
	}
	if n := len(v.lines); n == 0 || v.lines[n-1] != index {
		v.lines = append(v.lines, index)
		t.values = append(t.values, v)
	}
}

// finish completes the table when all lines are read.
func (t *table) finish(present time.Time) {
	t.present = present
	for _, s := range t.order {
		s.resolve(t)
	}
	t.measure()
}

// measure counts the lines and the seconds of each part. Lines cannot be missing from the future, so the time after the
// present and after the newest line does not count.
func (t *table) measure() {
	end := t.present.UnixNano()
	for i := range t.lines {
		end = max(end, t.lines[i].at+1)
	}
	for part := range parts {
		span := t.rangeOf(part)
		t.seconds[part] = time.Duration(max(0, min(end, span.End)-span.Start)).Seconds()
	}
	t.all = tally{}
	for _, s := range t.order {
		s.total = t.tally(s.lines)
		t.all.include(&s.total)
	}
}

// leftOut returns the fields without numbers that are not compared because they have too many values.
func (t *table) leftOut() []string {
	var out []string
	for _, s := range t.order {
		for _, f := range s.order {
			if f.many && !f.isNumeric() {
				out = append(out, f.name)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
