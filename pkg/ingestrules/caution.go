package ingestrules

import (
	"fmt"
	"slices"
	"strings"
)

// widerNames says what a drop rule matches under the names that stand for more than one field.
var widerNames = map[string]string{
	"duration": `"duration" matches a field named duration (a bare number counts as milliseconds), an HTTP request ` +
		"duration with a unit, or a duration declared by duration_unit or duration_field. A line is kept if its " +
		"duration is only inferred from another field's name or from a phrase",
	"route": `"route" matches a field named route; in lines without that field, it matches the route or path of a ` +
		"request to any host",
	"status": `"status" ` + inAccessLogs,
	"method": `"method" ` + inAccessLogs,
	"path":   `"path" ` + inAccessLogs,
	"client": `"client" ` + inAccessLogs,
}

const inAccessLogs = "also matches that part of a request in an access log, including those of Squid and ASP.NET Core"

// caution returns the warning for a drop rule that searches one of widerNames, and "" for any other rule.
func (r *rule) caution() string {
	var meanings []string
	for _, t := range r.terms {
		// The paths of Squid and ASP.NET Core are whole URLs, so a rule for /healthz matches none of them.
		isLocalPath := t.Key == "path" && len(t.Tests) == 1 && strings.HasPrefix(t.Tests[0].Text, "/")
		if meaning, ok := widerNames[t.Key]; ok && !isLocalPath && !slices.Contains(meanings, meaning) {
			meanings = append(meanings, meaning)
		}
	}
	if r.Action != Drop || meanings == nil {
		return ""
	}
	return fmt.Sprintf("in drop rule %q, %s", r.Name, strings.Join(meanings, "; "))
}
