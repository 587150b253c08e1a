package logline

import "strings"

// Level is the severity of a line.
type Level uint8

// The levels. Those from Trace to Fatal are Loki's, in the order of their severity. The others are syslog's.
const (
	NoLevel Level = iota
	Trace
	Debug
	Info
	Warn
	Error
	Critical
	Fatal
	Notice
	Alert
	Emerg
	Emergency
	// Unknown is what a Detector finds in an entry without a level.
	Unknown
	// Levels is the end of the levels.
	Levels
)

// DetectedLevel is the structured metadata with the level of an entry.
const DetectedLevel = "detected_level"

var levelNames = [...]string{
	"", "trace", "debug", "info", "warn", "error", "critical", "fatal", "notice", "alert", "emerg", "emergency",
	"unknown",
}

// ErrorLevels matches the values that a Detector gives errors and all that is worse.
const ErrorLevels = "error|critical|fatal|alert|emerg|emergency"

// String returns the value that detected_level has for the level, and "" for NoLevel.
func (l Level) String() string { return levelNames[l] }

// Class returns the level that a level counts as in searches and charts: Trace to Critical, or Unknown.
func (l Level) Class() Level {
	switch l {
	case NoLevel:
		return Unknown
	case Notice:
		return Info
	case Fatal, Alert, Emerg, Emergency:
		return Critical
	}
	return l
}

// IsError reports whether the level is Error or worse.
func (l Level) IsError() bool { return l == Error || l.Class() == Critical }

// spelling says how likely a name of a level means something else.
type spelling uint8

const (
	// usualName is a name such as "error", which is a level wherever a header can have one.
	usualName spelling = iota
	// rareName is a name such as "alert" or "inf", which needs capitals or brackets, or a time before it.
	rareName
	// ordinaryWord is a name such as "LOG" or "CONFIG", which needs capitals and a delimiter.
	ordinaryWord
	// postgresWord is a translated name such as "NOTA", which needs the delimiter of PostgreSQL.
	postgresWord
)

// levelSpellings lists the names of the levels, in lower case.
var levelSpellings = []struct {
	level Level
	kind  spelling
	names string
}{
	{Trace, usualName, "trace"},
	{Trace, rareName, "trc trce trac vrb verbose silly finer finest"},
	{Trace, rareName, "trace1 trace2 trace3 trace4 trace5 trace6 trace7 trace8"},
	{Debug, usualName, "debug"},
	{Debug, rareName, "dbg dbug debu debug1 debug2 debug3 debug4 debug5"},
	{Debug, ordinaryWord, "fine config"},
	{Info, usualName, "info"},
	{Info, rareName, "inf information informational"},
	{Info, ordinaryWord, "log success"},
	{Warn, usualName, "warn warning"},
	{Warn, rareName, "wrn"},
	{Error, usualName, "error err"},
	{Error, rareName, "erro eror severe"},
	{Critical, usualName, "critical"},
	{Critical, rareName, "crit crt dpanic"},
	{Fatal, usualName, "fatal"},
	{Fatal, rareName, "ftl fata panic pani pnc"},
	{Notice, rareName, "notice noti"},
	{Alert, rareName, "alert alrt"},
	{Emerg, rareName, "emerg emgy"},
	{Emergency, rareName, "emergency"},
}

type levelName struct {
	name  string
	level Level
	kind  spelling
}

// levelsByHash has the names of the levels by levelHash. Most other words find an empty bucket.
var levelsByHash = func() (buckets [256][]levelName) {
	for _, s := range levelSpellings {
		for name := range strings.FieldsSeq(s.names) {
			hash := levelHash([]byte(name))
			buckets[hash] = append(buckets[hash], levelName{name, s.level, s.kind})
		}
	}
	return buckets
}()

func levelHash(name []byte) uint8 { return name[0]&31*8 + name[2]&31*3 + uint8(len(name)) }

// LevelOfName returns the level that the value of a level field names, in any case: "WARNING", "wrn", "SEVERE",
// "ERREUR".
func LevelOfName(name []byte) Level {
	if level, _ := lookUpLevel(name); level != NoLevel {
		return level
	}
	if t := translationAt(name, 0); t != nil && len(t.name) == len(name) {
		return t.level
	}
	return NoLevel
}

// lookUpLevel knows only the English names.
func lookUpLevel(name []byte) (Level, spelling) {
	if len(name) < 3 {
		return NoLevel, usualName
	}
	bucket := levelsByHash[levelHash(name)]
	for i := range bucket {
		if equalFold(name, bucket[i].name) {
			return bucket[i].level, bucket[i].kind
		}
	}
	return NoLevel, usualName
}

// equalFold compares a word with a name in lower case.
func equalFold(word []byte, name string) bool {
	if len(word) != len(name) {
		return false
	}
	for i, c := range word {
		if c|0x20 != name[i] {
			return false
		}
	}
	return true
}

// LevelOfLetter returns the level that klog, logcat, MongoDB and others abbreviate to one capital.
func LevelOfLetter(c byte) Level {
	switch c {
	case 'V', 'T':
		return Trace
	case 'D':
		return Debug
	case 'I':
		return Info
	case 'W':
		return Warn
	case 'E':
		return Error
	case 'F':
		return Fatal
	}
	return NoLevel
}

var severities = [...]Level{Emerg, Alert, Critical, Error, Warn, Notice, Info, Debug}

// LevelOfSeverity returns the level of one of syslog's severities, from 0 to 7.
func LevelOfSeverity(severity int) Level {
	if severity < 0 || severity >= len(severities) {
		return NoLevel
	}
	return severities[severity]
}
