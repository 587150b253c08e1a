package logline

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// requestExample is a line with the parts of its request, between bars. The browser tests push these lines, too.
type requestExample struct{ Line, Parts string }

func requestExamples(t testing.TB) (examples map[string]requestExample) {
	data, err := os.ReadFile("testdata/requests.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(data, &examples))
	require.NotEmpty(t, examples)
	return examples
}

// TestRequests has the formats of requests. Skip indexes store the status of each line: if a change gives any line
// another status or format, it needs a new outlineVersion in package pipeline.
func TestRequests(t *testing.T) {
	for name, example := range requestExamples(t) {
		request, _ := new(Reader).Request([]byte(example.Line), Parts)
		var parts []string
		for part := Status; part < Route; part++ { // A route is not written in the line.
			parts = append(parts, string(request.Append(nil, part)))
		}
		assert.Equal(t, example.Parts, strings.TrimRight(strings.Join(parts, "|"), "|"), name)
	}
}

func TestLinesWithoutRequest(t *testing.T) {
	for _, line := range []string{
		`GET /orders returned 500 rows`,
		`slow: GET /orders took 503 ms`,
		`GET /orders 503 ms`,
		`sent 500 GET /orders requests`,
		`Started GET "/cart" for 10.0.0.7 at 2026-02-02 10:00:00 +0000`,
		`{"level":"info","status":502,"job":"GET"}`,
		`{"method":"GET","path":"/cart","size":502}`,
		`{"calls":[{"method":"GET","path":"/cart","status":502}]}`,
		`1770026400.1 [0 10.0.0.7:41000] "GET" "cart:502"`,
	} {
		_, ok := new(Reader).Request([]byte(line), Parts)
		assert.False(t, ok, line)
	}
}
