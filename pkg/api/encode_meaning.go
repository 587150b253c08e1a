package api

import (
	"cmp"
	"encoding/json"
	"math"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
)

// entryMeaning is the member "meaning" of an entry. It leaves out the message and the title if they equal the line.
type entryMeaning struct {
	Message      string `json:"message,omitempty"`
	MessageField string `json:"message_field,omitempty"`
	Title        string `json:"title,omitempty"`
	// Header stands before the message, and BeforeFields before the whole of a line in JSON or logfmt.
	Header       meaning.Header `json:"header,omitzero"`
	BeforeFields string         `json:"before_fields,omitempty"`
	Exception    struct {
		Lines      []string `json:"lines"`
		Fields     []string `json:"fields,omitempty"`
		StackField string   `json:"stack_field,omitempty"`
	} `json:"exception,omitzero"`
	Error struct {
		Field string `json:"field"`
		Text  string `json:"text"`
	} `json:"error,omitzero"`
	SameError string `json:"same_error,omitempty"`
	Duration  struct {
		Field   string   `json:"field,omitempty"`
		Value   string   `json:"value"`
		Seconds *float64 `json:"seconds,omitempty"`
	} `json:"duration,omitzero"`
	Request struct {
		Method string   `json:"method,omitempty"`
		Path   string   `json:"path,omitempty"`
		Status string   `json:"status,omitempty"`
		Fields []string `json:"fields,omitempty"`
	} `json:"request,omitzero"`
	// Trace is the ID of the trace, or else of the request. RequestID is set only if the entry has both.
	Trace      namedID  `json:"trace,omitzero"`
	RequestID  namedID  `json:"request_id,omitzero"`
	Attributes []string `json:"attributes,omitempty"`
	// Level is the level that a search sees, if the stored one hides an error or is no name of a level, as 50 or E.
	Level string `json:"level,omitempty"`
	// Wrapped is the program's line within a wrapper, unless it is plain text, which Message has.
	Wrapped string `json:"wrapped,omitempty"`
}

// namedID is an ID with the name of its field.
type namedID struct {
	Field string `json:"field"`
	ID    string `json:"id"`
}

func meaningOf(stream labels.Labels, en *engine.LogEntry) *entryMeaning {
	e := meaning.Read(en.Line, en.Metadata)
	m := &entryMeaning{MessageField: e.Message.Name, SameError: e.SameError(), Attributes: e.Attributes(stream)}
	if e.Message.Name != "" {
		m.Message = e.Message.Value
	}
	if title := e.Title(); title != en.Line {
		m.Title = title
	}
	if x := &e.Exception; x.Head() != "" {
		m.Exception.Lines = x.Lines()
		if x.Stack != e.Message {
			m.Exception.Fields, m.Exception.StackField = x.Fields(), x.Stack.Name
		}
	}
	if e.Error != e.Message {
		m.Error.Field, m.Error.Text = e.Error.Name, e.ErrorText()
	}

	stored := []byte(cmp.Or(en.Metadata.Get(logline.DetectedLevel), stream.Get(logline.DetectedLevel)))
	level := logline.LevelOfName(stored)
	if len(stored) > 0 && level == logline.NoLevel {
		level = logline.ReadStoredLevel(stored).Of([]byte(en.Line))
		m.Level = level.String()
	}
	if shown := logline.LevelOfEntry(stream, level.String(), en.Line); shown != level.String() {
		level, m.Level = logline.Error, shown
	}
	m.Header = e.Header(level)
	m.BeforeFields = e.BeforeFields()
	if line := e.ProgramLine(); line != en.Line {
		if m.BeforeFields != "" || logline.FormatOf([]byte(line)) != logline.Text {
			m.Wrapped = line
		}
	}

	r := e.Request()
	m.Request.Method, m.Request.Path, m.Request.Status, m.Request.Fields = r.Method, r.Path, r.Status, r.Fields

	// A query may have parsed fields that its line_format has then removed from the line.
	parsed, labelled := meaning.Read("", en.Parsed), meaning.Read("", stream)
	d := e.Duration(stream)
	if d.Value == "" {
		d = parsed.Duration(stream)
	}
	m.Duration.Field, m.Duration.Value = d.Name, d.Value
	if seconds := d.In(time.Second); d.HasUnit() && !math.IsInf(seconds, 0) {
		m.Duration.Seconds = &seconds
	}
	request := cmp.Or(e.RequestID(), parsed.RequestID(), labelled.RequestID())
	id := cmp.Or(e.Trace(), parsed.Trace(), labelled.Trace(), request)
	m.Trace = namedID{Field: id.Name, ID: id.Value}
	// A placeholder such as "unavailable" would add the lines of other requests to a trace.
	if request.Value != id.Value && strings.ContainsAny(request.Value, "123456789") {
		m.RequestID = namedID{Field: request.Name, ID: request.Value}
	}
	return m
}

// meaning appends the member "meaning" unless it is empty, and reports whether it did. follows is set if the object has
// a member already.
func (e *encoder) meaning(stream labels.Labels, en *engine.LogEntry, follows bool) bool {
	text, _ := json.Marshal(meaningOf(stream, en)) // It has only strings and a finite number.
	if string(text) == "{}" {
		return false
	}
	if follows {
		e.raw(",")
	}
	e.raw(`"meaning":`)
	e.buf = append(e.buf, text...)
	return true
}
