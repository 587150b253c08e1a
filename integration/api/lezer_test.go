package api

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/loki/conformance"
	"logstore/pkg/logql/syntax"
)

// ofMeaning are parts of our errors for queries that are syntactically correct but semantically invalid, which an
// editor's grammar does not detect.
var ofMeaning = []string{
	"invalid regular expression", "empty-compatible", "invalid escape", "cannot be grouped", "needs an unwrap", "cannot be used with unwrap", "does not take a numeric parameter",
	"expected a metric query, found a log query", "a number cannot be an operand of", "ip() cannot be used with", "cannot be set by label_format", "set twice",
	"expected a whole number above zero", "takes a whole number above zero", "expected a number", "is not a valid duration", "unexpected + after the query",
	"takes a vector, not a number", "unexpected and after the query", "unexpected > after the query", "is not a number",
}

// TestLezer compares the parser with the grammar of Grafana's editor, which highlights and builds queries. Each query
// that the grammar accepts must be parsed, or rejected for a semantic error.
func TestLezer(t *testing.T) {
	t.Parallel()
	cases, err := conformance.ReadDir("../testdata/conformance/cases", "logql-*.jsonl")
	require.NoError(t, err)
	taken := map[string]bool{} // whether the reference accepted the query
	var queries []string
	for i := range cases {
		q := cases[i].Query()
		if _, ok := taken[q]; !ok {
			queries = append(queries, q)
		}
		taken[q] = taken[q] || cases[i].Expect.Status == 200
	}
	own, err := os.ReadFile("../testdata/node/queries.txt")
	require.NoError(t, err)
	for q := range strings.Lines(string(own)) {
		if q = strings.TrimSpace(q); q != "" {
			queries = append(queries, q)
			taken[q] = true
		}
	}
	stdin, err := json.Marshal(queries)
	require.NoError(t, err)
	var parsed []bool
	require.NoError(t, json.Unmarshal(node(t, stdin, "lezer.mjs"), &parsed))
	require.Len(t, parsed, len(queries))

	both := 0
	for i, q := range queries {
		_, err := syntax.Parse(q)
		switch {
		case err == nil && parsed[i]:
			both++
		case err == nil || !parsed[i]:
		case taken[q]:
			t.Errorf("%s\n  is well formed and was taken by the reference, but: %v", q, err)
		default:
			meaning := false
			for _, text := range ofMeaning {
				meaning = meaning || strings.Contains(err.Error(), text)
			}
			if !meaning {
				t.Errorf("%s\n  is well formed, but: %v", q, err)
			}
		}
	}
	require.Greater(t, both, 1000)
	t.Logf("%d queries, %d parsed by both", len(queries), both)
}
