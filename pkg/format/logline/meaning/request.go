package meaning

import (
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// Request is the HTTP request during which an entry was written. Unlike a logline.Request it may lack a part, as the
// status before the response.
type Request struct {
	Method string
	Path   string
	Status string
	// Fields are the names of the fields that have these parts, and nothing else.
	Fields []string
	// InText is set if the parts are words of the message, and InMetadata if the line lacks any of them.
	InText     bool
	InMetadata bool
}

// String returns the method, the path and the status.
func (r *Request) String() string { return strings.Join(nonEmpty(r.Method, r.Path, r.Status), " ") }

// Request returns the request of the line, or else the one that its fields and the metadata make up together. It is
// empty if there is none.
func (e *Entry) Request() *Request {
	if e.request == nil {
		e.request = e.findRequest()
	}
	return e.request
}

// requestOf copies the parts of a request.
func requestOf(a *logline.Request) *Request {
	r := &Request{Method: string(a.Method), Path: string(a.Path), InText: a.InText}
	r.Status = string(a.Append(nil, logline.Status))
	return r
}

func (e *Entry) findRequest() *Request {
	// Package logline ranks the names, so that a row shows the request that a search sees.
	ranking := logline.RequestFields{Last: logline.Path, Pathless: true}
	var taken []Field
	add := func(f Field) {
		if ranking.Add(bytesOf(f.Name), bytesOf(f.Value)) != logline.NoPart {
			taken = append(taken, f)
		}
	}
	e.eachField(func(f *logline.Field) bool {
		if !f.InArray && !f.Aside {
			add(Field{Name: known(f.Name).name, Value: string(f.Value)})
		}
		return len(taken) < maxFields
	})
	e.metadata.Range(func(l labels.Label) {
		if !NamesBackground(l.Name) {
			add(Field{Name: l.Name, Value: l.Value, InMetadata: true})
		}
	})

	reader := readers.Get().(*logline.Reader)
	defer readers.Put(reader)
	r := &Request{}
	ofLine, inLine := reader.Request(bytesOf(e.ProgramLine()), logline.Path)
	if !inLine && e.wrapped != nil {
		ofLine, inLine = reader.Request(bytesOf(e.line), logline.Path)
	}
	ofFields := ranking.Partial()
	// One part alone could be anything, such as the path of a file.
	hasTwoParts := ofFields.Method != nil && (ofFields.Path != nil || ofFields.Status != 0)
	switch {
	case inLine:
		r = requestOf(&ofLine)
	case hasTwoParts || e.metadata.Has("url_path"):
		r = requestOf(&ofFields)
	}

	for _, f := range taken {
		if slices.Contains([]string{r.Method, r.Path, r.Status}, f.Value) && !slices.Contains(r.Fields, f.Name) {
			r.Fields = append(r.Fields, f.Name)
			r.InMetadata = r.InMetadata || f.InMetadata && !inLine
		}
	}
	return r
}

// Duration is how long the work of an entry took. The zero value is no duration.
type Duration struct {
	// Name is that of the field, if there is one. Value is the duration as it is written there.
	Name  string
	Value string
	// Latency has no texts of its own.
	logline.Latency
}

// DurationOf returns the duration that a search compares, or else the value that it skips.
func DurationOf(stream, metadata labels.Labels, line string) Duration {
	reader := readers.Get().(*logline.Reader)
	defer readers.Put(reader)
	pairs := make([]model.Pair, 0, metadata.Len())
	metadata.Range(func(l labels.Label) { pairs = append(pairs, model.Pair{Name: l.Name, Value: l.Value}) })

	l := reader.Latency(stream, pairs, bytesOf(line))
	if l.Source == logline.NoUnit {
		return Duration{}
	}
	d := Duration{Name: string(l.Field), Value: string(l.Value), Latency: l}
	d.Field, d.Latency.Value, d.Substitute = nil, nil, nil
	if d.Name == "" {
		d.Value = time.Duration(l.In(time.Nanosecond)).String()
	}
	return d
}

// Duration is DurationOf for showing an entry. It leaves out a field of a printed object, unless that field is stated.
func (e *Entry) Duration(stream labels.Labels) Duration {
	d := DurationOf(stream, e.metadata, e.line)
	isStated := stream.Has(logline.DurationFieldLabel) || e.metadata.Has(logline.DurationFieldLabel)
	if d.Name == "" || isStated || slices.ContainsFunc(e.fields, func(f Field) bool { return f.Name == d.Name }) {
		return d
	}
	return Duration{}
}
