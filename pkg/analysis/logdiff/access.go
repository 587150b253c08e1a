package logdiff

import (
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// These stand for the stages that extract a part of a request, and a field as a search reads it.
const (
	requestStage = "request"
	fieldStage   = "field"
)

// part returns the part of a request that the field is, if it is one.
func (k fieldKey) part() logline.Part {
	if k.stage != requestStage {
		return logline.NoPart
	}
	return logline.PartNamed(strings.TrimSuffix(k.name, "_extracted"))
}

// extraction returns the stage that makes a label of the field, without its bar.
func (k fieldKey) extraction() string {
	stage := syntax.Extract{Label: k.name, Name: k.name}
	switch {
	case k.stage == requestStage:
		stage.Name = k.part().String()
		stage.Request = true
	case k.stage != fieldStage:
		return k.stage
	case searchexpr.NameOf(k.name).Kind != searchexpr.Field:
		stage.Name += logline.HiddenSuffix // Names such as level mean more than their field.
	}
	return strings.TrimPrefix(stage.String(), "| ")
}

// addRequest records the request of the last line, and reports whether it has. It leaves a request whose parts are
// among the recorded fields.
func (t *table) addRequest(s *service, e *entry) bool {
	a, _ := t.reader.Request([]byte(e.Line), logline.Bytes)
	isStatus := func(l labels.Label) bool { return l.Value == strconv.Itoa(a.Status) }
	if a.Status == 0 || !a.InText && slices.ContainsFunc(e.fields, isStatus) {
		return false
	}

	last := len(t.lines) - 1
	t.lines[last].request = true
	a.Path = []byte(routeOf(string(a.Path)))
	for _, part := range []logline.Part{logline.Method, logline.Path, logline.Status, logline.Bytes} {
		if value := a.Append(nil, part); len(value) > 0 && !e.has(part.String()) {
			t.note(s, e.key(part.String(), requestStage), string(value))
		}
	}

	if name := logline.Duration.String(); a.HasDuration && !e.has(name) {
		if f := s.field(e.key(name, requestStage)); f != nil {
			f.samples = append(f.samples, sample{a.Duration.Seconds(), int32(last)})
		}
	}
	return true
}

// routeOf replaces the segments of a path that have a digit by wildcards, except for versions such as v1.
func routeOf(path string) string {
	segments := strings.Split(strings.ToValidUTF8(path, miner.Wildcard), "/")
	for i, segment := range segments {
		if strings.ContainsAny(segment, "0123456789") && (len(segment) != 2 || segment[0] != 'v') {
			segments[i] = miner.Wildcard
		}
	}
	return strings.Join(segments, "/")
}
