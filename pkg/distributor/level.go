package distributor

import (
	"bytes"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/limits"
	"logstore/pkg/model"
)

// detectedLevel is the metadata with an entry's level.
const detectedLevel = "detected_level"

// level is the level of an entry, levelNone if none was detected so far.
type level = logline.Level

const (
	levelNone     = logline.NoLevel
	levelTrace    = logline.Trace
	levelDebug    = logline.Debug
	levelInfo     = logline.Info
	levelWarn     = logline.Warn
	levelError    = logline.Error
	levelCritical = logline.Critical
	levelFatal    = logline.Fatal
	levelUnknown  = logline.Emergency + 1
	levels        = levelUnknown + 1
)

var levelNames = func() (names [levels]string) {
	for l := range levelUnknown {
		names[l] = l.String()
	}
	names[levelUnknown] = "unknown"
	return names
}()

// levelMetadata is the metadata of an entry that has nothing but its level, shared by all such entries.
var levelMetadata = func() (m [levels][]model.Pair) {
	for l, name := range levelNames {
		m[l] = []model.Pair{{Name: detectedLevel, Value: name}}
	}
	return m
}()

// levelWord is a spelling of a level, in lower case. plain is set if it counts in the text of a line, where short forms
// would match by accident.
type levelWord struct {
	word  string
	level level
	plain bool
}

var levelWords = []levelWord{
	{"trace", levelTrace, true}, {"trc", levelTrace, false},
	{"debug", levelDebug, true}, {"dbg", levelDebug, false},
	{"info", levelInfo, true}, {"inf", levelInfo, false}, {"information", levelInfo, false},
	{"warn", levelWarn, true}, {"wrn", levelWarn, false}, {"warning", levelWarn, true},
	{"error", levelError, true}, {"err", levelError, true},
	{"critical", levelCritical, true},
	{"fatal", levelFatal, true},
}

// levelOf returns the level that the value of a label or of metadata means, levelNone if it is none of Loki's.
func levelOf(value string) level {
	for i := range levelWords {
		if w := &levelWords[i]; len(w.word) == len(value) && equalFold(value, w.word) {
			return w.level
		}
	}
	return levelNone
}

// equalFold compares with a word in lower-case ASCII of the same length.
func equalFold[T string | []byte](s T, word string) bool {
	for i := range len(word) {
		if s[i]|0x20 != word[i] {
			return false
		}
	}
	return true
}

// levelFields are the names of fields that have a level.
type levelFields struct {
	names   []string
	byFirst [256][]string
	depth   int
}

func newLevelFields(lim *limits.Limits) *levelFields {
	f := &levelFields{names: lim.LogLevelFields, depth: lim.LogLevelFromJSONMaxDepth}
	for _, name := range lim.LogLevelFields {
		if name != "" {
			f.byFirst[name[0]] = append(f.byFirst[name[0]], name)
		}
	}
	return f
}

func hasField[T string | []byte](f *levelFields, name T) bool {
	if len(name) == 0 {
		return false
	}
	for _, want := range f.byFirst[name[0]] {
		if string(name) == want {
			return true
		}
	}
	return false
}

// levelText returns the level for the value of a label or of metadata. Only the spellings of the usual levels are
// normalized; others are kept, such as "crit", "notice" or "panic", since they were set on purpose.
func levelText(value string) string {
	if l := levelOf(value); l != levelNone {
		return levelNames[l]
	}
	return value
}

// ofLabels returns the level in a stream's labels, "" if there is none. The first of the configured fields counts.
func (f *levelFields) ofLabels(set []labels.Label) string {
	found, first := "", len(f.names)
	for i := range set {
		if hasField(f, set[i].Name) {
			if at := slices.Index(f.names[:first], set[i].Name); at >= 0 {
				found, first = levelText(set[i].Value), at
			}
		}
	}
	return found
}

// ofMetadata returns the level in an entry's metadata, "" if there is none. OTLP's severity number takes precedence,
// since the severity text is free-form.
func (f *levelFields) ofMetadata(meta []model.Pair) string {
	found, first := "", len(f.names)
	for i := range meta {
		p := &meta[i]
		if p.Name == "severity_number" {
			if l := levelOfNumber(p.Value); l != levelNone {
				return levelNames[l]
			}
		} else if hasField(f, p.Name) {
			if at := slices.Index(f.names[:first], p.Name); at >= 0 {
				found, first = levelText(p.Value), at
			}
		}
	}
	return found
}

// levelOfNumber returns the level of an OTLP severity number: four numbers for each level.
func levelOfNumber(s string) level {
	n := 0
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' || n > 24 {
			return levelNone
		}
		n = n*10 + int(s[i]-'0')
	}
	switch {
	case n < 1 || n > 24:
		return levelNone
	case n > 20:
		return levelFatal
	}
	return levelTrace + level(n-1)/4
}

// ofLine returns the level detected in a line, levelUnknown if there is none. What the program wrote as its level
// counts first, in the header or in a field. Then follows syslog's priority, which a transport may have set alike for
// all lines, and last a word of the text.
func (f *levelFields) ofLine(line []byte) level {
	found, priority, start := logline.ParseLevel(line)
	if found != levelNone {
		return found
	}
	for start < len(line) && (line[start] == ' ' || line[start] == '\t') {
		start++
	}
	if message := line[start:]; len(message) > 0 && message[0] == '{' {
		if found = f.ofJSON(message); found == levelNone && f.depth != 1 {
			found = f.ofInnerJSON(message)
		}
	} else {
		found = f.ofLogfmt(line)
	}
	if found == levelNone {
		found = priority
	}
	if found == levelNone {
		found = ofWords(line)
	}
	if found == levelNone {
		found = levelUnknown
	}
	return found
}

// ofLogfmt returns the level of the first key=value pair whose key is one of the fields.
func (f *levelFields) ofLogfmt(line []byte) level {
	for from := 0; ; {
		eq := bytes.IndexByte(line[from:], '=')
		if eq < 0 {
			return levelNone
		}
		eq += from
		key := eq
		for key > from && line[key-1] > ' ' {
			key--
		}
		from = eq + 1
		if !hasField(f, line[key:eq]) {
			continue
		}
		end := from
		for end < len(line) && line[end] > ' ' {
			end++
		}
		if l := logline.LevelOfName(bytes.Trim(line[from:end], `"',;`)); l != levelNone {
			return l
		}
	}
}
