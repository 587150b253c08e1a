package comparetool

import (
	"bytes"
	"cmp"
	"encoding/json"

	"logstore/pkg/format/logline"
)

// loggedQuery returns the query of a line in which Loki's query frontend or ruler reports a finished query. If the
// line seems to be such a report but cannot be read, the query has a problem.
func loggedQuery(line []byte) (query, bool) {
	if !bytes.Contains(line, []byte("range_type")) {
		return query{}, false
	}

	field := fieldsOf(line)
	q := query{text: field("query"), tenant: field("org_id")}
	switch {
	case q.text == "" || field("caller") == "" || field("query_type") == "":
		q.problem = "cannot read this line: a log must have one entry on each line, in logfmt or JSON"
		return q, bytes.Contains(line, []byte("metrics.go"))
	case field("component") == "querier":
		// Queriers log the parts into which the frontend has rewritten a query.
		return q, false
	case field("component") == "ruler":
		q.kind = ruleQuery
	case field("range_type") == "instant":
		q.kind = instantQuery
	}

	// Requests for labels, series and volumes have other types.
	queryType := field("query_type")
	return q, queryType == "metric" || queryType == "filter" || queryType == "limited"
}

// fieldsOf returns a function that looks up the fields of a line in logfmt or JSON. The line may have a prefix, as
// kubectl and journalctl write it, or be wrapped in JSON, as Docker and `query -output=jsonl` write it.
func fieldsOf(line []byte) func(name string) string {
	start := bytes.Index(line, []byte(`{"`))
	caller := bytes.Index(line, []byte("caller="))
	var object map[string]any
	isJSON := start >= 0 && (caller < 0 || start < caller) && json.Unmarshal(line[start:], &object) == nil
	if !isJSON {
		pairs := line[max(bytes.Index(line, []byte("level=")), 0):]
		if caller >= 0 && len(pairs) < len(line)-caller {
			pairs = line[caller:] // The line has no level, and its query has one.
		}
		return func(name string) string {
			value, _ := logline.Assigned(pairs, name)
			return string(value)
		}
	}

	if inner := cmp.Or(textAt(object, "log"), textAt(object, "line"), textAt(object, "MESSAGE")); inner != "" {
		return fieldsOf([]byte(inner))
	}
	return func(name string) string { return textAt(object, name) }
}
