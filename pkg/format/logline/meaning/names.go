package meaning

import (
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
)

// EventName is the metadata that names an event of OpenTelemetry.
const EventName = "event_name"

// role is what a field holds, to judge by its name.
type role uint8

const (
	noRole role = iota
	roleMessage
	roleDuration
	roleTraceID
	roleRequestID
	// roleBackground says who wrote a record and how it was carried, not what happened.
	roleBackground
	// The remaining roles are the parts of a failure. roleErrorDetail is any other part, such as a code or a reason.
	roleErrorText
	roleErrorType
	roleStack
	roleErrorDetail
)

// The ranks of names. Of several fields with one role, the lowest rank counts.
const (
	conventional = iota
	usual
	guessed
)

// naming is what a name says about its field.
type naming struct {
	role role
	rank int
	// owner is the same for the parts of one error: "err" for err_type and err_message.
	owner string
}

var conventions = map[string]naming{
	"exception_message":    {role: roleErrorText, owner: "exception"},
	"exception_type":       {role: roleErrorType, owner: "exception"},
	"exception_stacktrace": {role: roleStack, owner: "exception"},
	"trace_id":             {role: roleTraceID},
}

// PatternKeys returns the keys whose values are mined for patterns unless a tenant has others. They are the default of
// a setting of Loki. Unlike logline.MessageNames they have no order, so they lack the names that often hold something
// else.
func PatternKeys() []string { return []string{"log", "message", "msg", "msg_", "_msg", "content"} }

// background matches the bookkeeping of OTLP, and the attributes that the conventions give to resources and scopes. It
// is exact where applications use the same first word, as in service_fee.
var background = regexp.MustCompile(`^(?:(?:_|telemetry|k8s|cloud|webengine|otel_scope)_.*|` +
	`detected_level|observed_timestamp|severity_(?:text|number)|(?:trace_)?flags|` +
	`(?:scope_)?dropped_attributes_count|scope_(?:name|version)|` +
	`service_(?:name|namespace|version|instance_id)|deployment_environment(?:_name)?|` +
	`os_(?:type|name|version|description|build_id)|host_(?:name|id|arch|type|ip|mac|(?:image|cpu)_.*)|` +
	`container_(?:id|name|(?:image|runtime|command).*)|faas_(?:name|version|instance|max_memory)|` +
	`process_(?:(?:parent_)?pid|owner|title|creation_time|(?:executable|runtime|command).*))$`)

// errorWords are the words for an error.
const errorWords = `err|errors?|exception|exc|throwable|thrown|panic`

// These expressions match the words of a name, in small letters and with blanks between them.
var (
	errorText = regexp.MustCompile(
		`^((?:.* )?(?:` + errorWords + `)) ?(?:msg|message|text|reason|description|details?|info|value)?$`)
	errorType   = regexp.MustCompile(`^((?:.* )?(?:` + errorWords + `)) ?(?:type|class|class ?name|name|kind)$`)
	stackName   = regexp.MustCompile(`^(?:(.*) )?(?:stack|stack ?trace|traceback|backtrace)$`)
	errorDetail = regexp.MustCompile(`\b(?:` + errorWords + `|errno|cause|reason|stack)\b`)
	// notAnError matches the names of counters, IDs and settings that have a word for an error.
	notAnError    = regexp.MustCompile(`\b(?:id|count|rate|time)\b|\b(?:on|ignore|is|has|max) err`)
	traceIDName   = regexp.MustCompile(`(?:^| )trace ?id$|^trace$|\btraceparent$`)
	requestIDName = regexp.MustCompile(`^(?:x |http )?(?:request|correlation) ?id$`)
)

func namingOf(name string) naming {
	if known, ok := conventions[name]; ok {
		return known
	}
	if i := slices.Index(logline.MessageNames, name); i >= 0 {
		return naming{role: roleMessage, rank: i}
	}
	// The attributes of a Kubernetes event say what happened, unlike the others with their prefix.
	if background.MatchString(name) && !strings.HasPrefix(name, "k8s_event_") {
		return naming{role: roleBackground}
	}

	var list []string
	for word := range logline.NameWords([]byte(name)) {
		list = append(list, string(word))
	}
	words := strings.Join(list, " ")
	switch {
	case words == "trace id" || words == "traceid":
		return naming{role: roleTraceID, rank: usual}
	case traceIDName.MatchString(words):
		return naming{role: roleTraceID, rank: guessed}
	case requestIDName.MatchString(words):
		return naming{role: roleRequestID}
	case words == "req id":
		return naming{role: roleRequestID, rank: guessed}
	case logline.IsLatencyName([]byte(name)):
		return naming{role: roleDuration}
	}
	return errorNaming(words)
}

// errorNaming returns the naming of a part of a failure, or no role.
func errorNaming(words string) naming {
	if notAnError.MatchString(words) {
		return naming{}
	}
	for i, expr := range []*regexp.Regexp{errorText, errorType, stackName} {
		if m := expr.FindStringSubmatch(words); m != nil {
			n := naming{role: roleErrorText + role(i), rank: usual, owner: m[1]}
			if strings.Contains(n.owner, " ") {
				n.rank = guessed
			}
			return n
		}
	}
	if errorDetail.MatchString(words) {
		return naming{role: roleErrorDetail}
	}
	return naming{}
}

// NamesFailure reports whether a field of this name says why something failed.
func NamesFailure(name string) bool { return known([]byte(name)).role >= roleErrorText }

// NamesError reports whether a field of this name has the text, the type or the stack trace of an error.
func NamesError(name string) bool {
	return NamesFailure(name) && known([]byte(name)).role != roleErrorDetail
}

// NamesTrace reports whether a field of this name has the ID of a trace.
func NamesTrace(name string) bool { return known([]byte(name)).role == roleTraceID }

// NamesBackground reports whether metadata of this name says who wrote a record or how it was carried.
func NamesBackground(name string) bool { return known([]byte(name)).role == roleBackground }

var callSite = regexp.MustCompile(`^code_(?:file_?path|function(?:_name)?|namespace|line(?:no|_number)|column.*)$`)

// NamesCallSite reports whether metadata of this name says which statement of a program wrote a record.
func NamesCallSite(name string) bool { return callSite.MatchString(name) }
