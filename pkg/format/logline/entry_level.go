package logline

import "github.com/prometheus/prometheus/model/labels"

// The labels that Promtail and Alloy give to the streams of the journal.
const (
	UnitLabel     = "unit"
	PriorityLabel = "level"
)

// HidesErrors reports whether a stream has the journal's default priority as its level. All that a service prints has
// that priority, so detected_level says nothing about such lines.
func HidesErrors(stream labels.Labels) bool {
	return stream.Has(UnitLabel) && IsDefaultPriority(stream.Get(PriorityLabel))
}

// IsErrorByItself reports whether a line has the level of an error, whatever labels and metadata say.
func IsErrorByItself(line []byte) bool { return DefaultDetector.OfLine(line).IsError() }

// IsHiddenError reports whether level>=error finds a line although the labels of its stream call it info.
func IsHiddenError(stream labels.Labels, line []byte) bool {
	if !HidesErrors(stream) {
		return false
	}
	r := readers.Get().(*Reader)
	defer readers.Put(r)
	request, _ := r.Request(line, Status)
	return request.Status/100 == 5 || IsErrorByItself(line)
}

// LevelOfEntry returns the level under which all features show and rank an entry, given its stored level.
func LevelOfEntry(stream labels.Labels, stored, line string) string {
	if IsHiddenError(stream, bytesOf(line)) && !LevelOfName(bytesOf(stored)).IsError() {
		return Error.String()
	}
	return stored
}
