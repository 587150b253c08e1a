package logline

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
)

var levelNames = [...]string{
	"", "trace", "debug", "info", "warn", "error", "critical", "fatal", "notice", "alert", "emerg", "emergency",
}

// String returns the value that detected_level has for the level, and "" for NoLevel.
func (l Level) String() string { return levelNames[l] }

// spelling says how likely a name of a level means something else.
type spelling uint8

const (
	// usualName is a name such as "error", which is a level wherever a header can have one.
	usualName spelling = iota
	// rareName is a name such as "alert" or "inf", which needs capitals or brackets, or a time before it.
	rareName
	// ordinaryWord is a name such as "LOG" or "CONFIG", which needs capitals and a delimiter.
	ordinaryWord
)

// maxLevelName is the length of the longest name of a level.
const maxLevelName = len("informational")

// LevelOfName returns the level that the value of a level field names, in any case: "WARNING", "wrn", "SEVERE".
func LevelOfName(name []byte) Level {
	level, _ := lookUpLevel(name)
	return level
}

func lookUpLevel(name []byte) (Level, spelling) {
	if len(name) < 3 || len(name) > maxLevelName {
		return NoLevel, usualName
	}
	var lower [maxLevelName]byte
	for i, c := range name {
		lower[i] = c | 0x20
	}
	switch string(lower[:len(name)]) {
	case "trace":
		return Trace, usualName
	case "debug":
		return Debug, usualName
	case "info":
		return Info, usualName
	case "warn", "warning":
		return Warn, usualName
	case "error", "err":
		return Error, usualName
	case "critical":
		return Critical, usualName
	case "fatal":
		return Fatal, usualName
	case "trc", "trce", "trac", "vrb", "verbose", "silly", "finer", "finest",
		"trace1", "trace2", "trace3", "trace4", "trace5", "trace6", "trace7", "trace8":
		return Trace, rareName
	case "dbg", "dbug", "debu", "debug1", "debug2", "debug3", "debug4", "debug5":
		return Debug, rareName
	case "inf", "information", "informational":
		return Info, rareName
	case "wrn":
		return Warn, rareName
	case "erro", "eror", "severe":
		return Error, rareName
	case "crit", "crt", "dpanic":
		return Critical, rareName
	case "ftl", "fata", "panic", "pani", "pnc":
		return Fatal, rareName
	case "notice":
		return Notice, rareName
	case "alert":
		return Alert, rareName
	case "emerg":
		return Emerg, rareName
	case "emergency":
		return Emergency, rareName
	case "fine", "config":
		return Debug, ordinaryWord
	case "log":
		return Info, ordinaryWord
	}
	return NoLevel, usualName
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
