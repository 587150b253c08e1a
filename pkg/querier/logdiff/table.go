package logdiff

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

const (
	// maxValues is the number of values from which a field is not compared by value.
	maxValues = 500
	// maxPatterns limits the patterns of one service; warnings and errors have the same limit again.
	maxPatterns = 2000
	// maxNames limits the fields of one service.
	maxNames = 200
	// categories is the number of values up to which numbers are compared as names, such as status codes.
	categories = 40
	// maxText limits the length of compared values.
	maxText = 300
)

// kinds of features.
const (
	kindValue   = "value"
	kindPattern = "pattern"
	kindNumber  = "number"
)

// featureTable holds the features of the lines that were read.
type featureTable struct {
	req    Request
	other  int   // parts of the other time
	weight int64 // how many lines a line of the sample represents, at most
	json   *pipeline.Pipeline
	logfmt *pipeline.Pipeline

	services map[string]*service
	order    []*service
	lines    []line
	features []int32 // of all lines, one after the other
}

type line struct {
	at       int64
	weight   int64 // how many lines it represents
	part     uint8
	now      bool
	from, to int32 // in table.features
}

// service has what lines of one service have in common.
type service struct {
	name       string
	label      string // that has the name
	now, other int64
	parts      [parts]int64
	fields     map[string]*field
	order      []*field
	list       []*feature
}

// field is a label, a field of lines, or their patterns.
type field struct {
	service *service
	name    string
	kind    string
	parser  string // that extracts it from a line, "" for labels and metadata
	values  map[string]int32
	many    bool // more than maxValues
	number  bool
	samples []sample
	passed  int64 // lines without a sample, see table.note
}

type sample struct {
	value float64
	line  int32
}

// feature is a value of a field.
type feature struct {
	field      *field
	value      string
	now, other int64
	parts      [parts]int64
	first      int64 // the earliest line of the time to explain
	fresh      bool  // not in the first half of the other time
	levels     map[string]int64
	lines      []int32 // that were read, ascending
}

func newTable(req Request, other int, weight int64) (*featureTable, error) {
	t := &featureTable{req: req, other: other, weight: weight, services: map[string]*service{}}
	var err error
	if t.json, err = pipeline.Build([]syntax.Stage{&syntax.JSONParser{}}); err != nil {
		return nil, err
	}
	t.logfmt, err = pipeline.Build([]syntax.Stage{&syntax.LogfmtParser{}})
	return t, err
}

// partOf returns the index in Row.Course of a time.
func (t *featureTable) partOf(at int64, now bool) uint8 {
	span, first, n := t.req.Other, 0, t.other
	if now {
		span, first, n = t.req.Now, t.other, parts-t.other
	}
	i := int(float64(at-span.Start) / float64(span.length()) * float64(n))
	return uint8(first + max(0, min(n-1, i)))
}

// serviceNames are the labels that name a service, in order of preference.
var serviceNames = []string{"service_name", "app", "application", "container", "component", "job", "filename"}

func serviceOf(set labels.Labels) (label, name string) {
	for _, label := range serviceNames {
		if v := set.Get(label); v != "" && v != "unknown_service" {
			return label, v
		}
	}
	return serviceNames[0], set.Get(serviceNames[0])
}

// add adds the entries of a stream, each of which represents weight lines.
func (t *featureTable) add(s *engine.LogStream, now bool, weight int64) {
	label, name := serviceOf(s.Labels)
	svc := t.services[name]
	if svc == nil {
		svc = &service{name: name, label: label, fields: map[string]*field{}}
		t.services[name] = svc
		t.order = append(t.order, svc)
	}
	asJSON, asLogfmt := t.json.ForStream(labels.EmptyLabels()), t.logfmt.ForStream(labels.EmptyLabels())
	for i := range s.Entries {
		e := &s.Entries[i]
		one := line{at: e.Timestamp, weight: weight, now: now, part: t.partOf(e.Timestamp, now), from: int32(len(t.features))}
		level := e.Metadata.Get("detected_level")
		add := func(kind, name, parser, value string) { t.note(&one, svc, kind, name, parser, value, level) }
		s.Labels.Range(func(l labels.Label) {
			if l.Name != "service_name" && l.Value != name {
				add(kindValue, l.Name, "", l.Value)
			}
		})
		e.Metadata.Range(func(l labels.Label) { add(kindValue, l.Name, "", l.Value) })
		var found labels.Labels
		parser := ""
		if strings.HasPrefix(e.Line, "{") {
			parser = "json"
			found = parse(asJSON, e.Line)
		} else if strings.Contains(e.Line, "=") {
			parser = "logfmt"
			found = parse(asLogfmt, e.Line)
		}
		message := e.Line
		found.Range(func(l labels.Label) {
			switch {
			case strings.HasPrefix(l.Name, "__error"):
			case isMessage(l.Name):
				message = l.Value
			default:
				add(kindValue, l.Name, parser, l.Value)
			}
		})
		add(kindPattern, "", "", patternOf(message))
		one.to = int32(len(t.features))
		t.lines = append(t.lines, one)
		svc.parts[one.part] += weight
		if now {
			svc.now += weight
		} else {
			svc.other += weight
		}
	}
}

func parse(s *pipeline.Stream, text string) labels.Labels {
	_, res, _ := s.Process(0, []byte(text), nil)
	if res == nil {
		return labels.EmptyLabels()
	}
	return res.Parsed
}

func isMessage(name string) bool {
	switch name {
	case "msg", "message", "log", "_msg", "content", "body", "event":
		return true
	}
	return false
}

// note counts a value of a field for a line.
func (t *featureTable) note(l *line, svc *service, kind, name, parser, value, level string) {
	f := svc.fields[name]
	if f == nil {
		if len(svc.fields) == maxNames {
			return
		}
		f = &field{service: svc, name: name, kind: kind, parser: parser, values: map[string]int32{}, number: kind == kindValue}
		svc.fields[name] = f
		svc.order = append(svc.order, f)
	}
	if f.number {
		if v, ok := number(value); ok {
			// Numbers have no weights, so warnings and errors are sampled at the same rate as other lines.
			if f.passed++; l.weight == t.weight || f.passed%t.weight == 0 {
				f.samples = append(f.samples, sample{v, int32(len(t.lines))})
			}
		} else {
			f.number, f.samples = false, nil
		}
	}
	if f.many || len(value) > maxText {
		return
	}
	id, ok := f.values[value]
	if !ok {
		most := maxValues
		if kind == kindPattern {
			if most = maxPatterns; isWrong(level) {
				most *= 2
			}
		}
		if len(f.values) >= most {
			f.many = kind == kindValue
			return
		}
		id = int32(len(svc.list))
		f.values[value] = id
		svc.list = append(svc.list, &feature{field: f, value: value, fresh: true, levels: map[string]int64{}})
	}
	one := svc.list[id]
	if n := len(one.lines); n > 0 && one.lines[n-1] == int32(len(t.lines)) {
		return // a label and a field with the same name and value
	}
	one.lines = append(one.lines, int32(len(t.lines)))
	one.parts[l.part] += l.weight
	one.levels[level] += l.weight
	if l.now {
		if one.now += l.weight; one.first == 0 || l.at < one.first {
			one.first = l.at
		}
	} else {
		one.other += l.weight
		one.fresh = one.fresh && int(l.part) >= t.other/2
	}
	t.features = append(t.features, id)
}

// number reads a number or a duration, in seconds.
func number(text string) (float64, bool) {
	if text == "" || text[0] > '9' && text[0] != '-' {
		return 0, false
	}
	if v, err := strconv.ParseFloat(text, 64); err == nil {
		return v, !math.IsInf(v, 0) && !math.IsNaN(v)
	}
	d, err := time.ParseDuration(text)
	return d.Seconds(), err == nil
}

// patternOf replaces the variable parts of a message by <_>: words with digits, and quoted texts.
func patternOf(message string) string {
	message, _, _ = strings.Cut(message, "\n")
	message = message[:min(len(message), maxText)]
	var b strings.Builder
	wild, between := false, 0 // between is the end of the last word
	put := func(start, end int) {
		word := message[start:end]
		variable := strings.ContainsAny(word, "0123456789") || len(word) > 40 || strings.Contains(word, "<")
		if variable && wild { // one placeholder replaces both, and what is between them
			between = end
			return
		}
		b.WriteString(message[between:start])
		if wild, between = variable, end; variable {
			word = "<_>"
		}
		b.WriteString(word)
	}
	start := 0
	for i := range len(message) {
		if strings.IndexByte(" \t=:,;()[]{}\"'", message[i]) >= 0 {
			if i > start {
				put(start, i)
			}
			start = i + 1
		}
	}
	if start < len(message) {
		put(start, len(message))
	}
	b.WriteString(message[between:])
	return strings.ToValidUTF8(b.String(), "")
}

// leftOut returns the fields without numbers that are not compared because they have too many values.
func (t *featureTable) leftOut() []string {
	var out []string
	for _, s := range t.order {
		for _, f := range s.order {
			if f.many && !f.number && f.kind == kindValue && !slices.Contains(out, f.name) {
				out = append(out, f.name)
			}
		}
	}
	slices.Sort(out)
	return out
}
