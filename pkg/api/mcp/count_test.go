package mcp

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestToolsCountTheLinesThatSearchLists(t *testing.T) {
	s := newStore(t)
	for i, line := range []string{
		"status=500 ip=10.0.0.1", "status=- ip=-", "status=200", `status=503 a="open`, "plain text",
		`{"status":500,"ip":"10.0.0.1"}`, `{"status":"-"}`, `{"status":200,"ip":"11.0.0.1",`, `{"status":502,"a":`,
		`{"_entry":"status=500","a":"b"}`,
	} {
		s.add(service("web"), float64(i), "info", line, "user", "ann")
	}
	for _, stages := range []string{
		`| logfmt | status>=500`,
		`| logfmt --strict`,
		`| logfmt --strict | status>=500`,
		`| logfmt | ip=ip("10.0.0.0/8")`,
		`| json | ip=ip("10.0.0.0/8")`,
		`| json | status>=500`,
		`| json | status!="200"`,
		`| json | drop a`,
		`| json | __error__!=""`,
		`| json | __error__="" | status>=500`,
		`| unpack != "_entry"`,
		`| pattern "status=<status>" | status>1s`,
		`| line_format "{{div 1 0}}"`,
		`| label_format a="{{div 1 0}}"`,
	} {
		t.Run(stages, func(t *testing.T) {
			s.TB = t
			query, listed := `{service_name="web"} `+stages, 0
			_, err := fmt.Sscanf(s.call("search", args{"query": query})[0], theHour+"complete: %d", &listed)
			require.NoError(t, err)

			require.Contains(t, s.call("overview", args{"query": query})[3], fmt.Sprintf(`"web" %d `, listed))
			require.Regexp(t, fmt.Sprintf("total %d$", listed), s.call("metric", args{"query": query})[2])
			require.Contains(t, s.call("fields", args{"query": query, "field": "user"}), fmt.Sprint(listed, ` "ann"`))
		})
	}
}
