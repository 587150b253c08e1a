package search

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
)

const (
	detectedLevel = "detected_level"
	unknownLevel  = "unknown"
)

func isLevel(label string) bool {
	return strings.EqualFold(label, "level") || strings.EqualFold(label, "severity")
}

// levelOf returns a term about the level as a term about detected_level. It returns nil for other terms, and for values
// that are no levels, such as level:30.
func levelOf(f *field) *field {
	if !isLevel(labelOf(f.name)) || f.bounds != nil || f.problem != nil || f.pattern == anyValue {
		return nil
	}
	level := field{value: logline.LevelOfName([]byte(f.value)).String()}
	switch {
	case f.pattern != "":
		level.pattern = "(?i)" + f.pattern
	case strings.EqualFold(f.value, unknownLevel):
		level.value = unknownLevel
	case level.value == "critical" || level.value == "fatal":
		level.pattern = logline.CriticalLevels
	case level.value == "info":
		level.pattern = logline.InfoLevels
	case level.value == "":
		return nil
	}
	return &level
}

// levelFilter returns the filter for a term f about a level.
func (t *translator) levelFilter(f, level *field, not bool) filter {
	detected := t.detectedFilter(level, not)
	if !t.probeColumns(t.selector() + " | " + equals(detectedLevel, "", false).text) {
		return detected
	}
	// Some lines were stored without the detection of levels. Their own label or field counts, in any case.
	p := t.placesOf(f)
	t.stages.parse(&p)
	own := matches(p.label, "(?i)"+cmp.Or(f.pattern, regexp.QuoteMeta(f.value)), not)
	return join(or, not, detected, join(and, not, equals(detectedLevel, "", not), own))
}

// detectedFilter returns the filter on detected_level. Responses of 5xx in access logs count as errors, and not as
// lines of unknown level.
func (t *translator) detectedFilter(level *field, not bool) filter {
	own := textFilter(detectedLevel, level, not)
	if level.pattern != "" || level.value != "error" && level.value != unknownLevel || !t.hasAccessLog() {
		return own
	}
	if !slices.Contains(t.stages.regexps, serverError) {
		t.stages.regexps = append(t.stages.regexps, serverError)
		t.stages.temporary = append(t.stages.temporary, serverErrorLabel)
	}
	if level.value == unknownLevel {
		return join(and, not, own, equals(serverErrorLabel, "", not))
	}
	failed := join(and, not, equals(detectedLevel, unknownLevel, not), matches(serverErrorLabel, anyValue, not))
	return join(or, not, own, failed)
}

// TestsLevelAlone reports whether some stages pass or drop a line of a known level by that level alone, as the
// translation of terms about levels does.
func TestsLevelAlone(stages []syntax.Stage) bool {
	return len(stages) > 0 && !slices.ContainsFunc(stages, func(stage syntax.Stage) bool {
		switch s := stage.(type) {
		case *syntax.RegexpParser:
			return s.Pattern != serverError
		case *syntax.Drop:
			return len(s.Items) != 1 || s.Items[0].Name != serverErrorLabel
		case *syntax.LabelFilterStage:
			return !testsLevel(s.Filter)
		}
		return true
	})
}

// testsLevel reports whether a filter tests the level alone, or the status of lines of unknown level.
func testsLevel(filter syntax.LabelFilter) bool {
	switch f := filter.(type) {
	case *syntax.StringFilter:
		return f.Matcher.Name == detectedLevel || f.Matcher.Name == serverErrorLabel
	case *syntax.AndFilter:
		return testsLevel(f.Left) && testsLevel(f.Right)
	case *syntax.OrFilter:
		return testsLevel(f.Left) && testsLevel(f.Right)
	}
	return false
}
