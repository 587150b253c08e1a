package docs

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const (
	howToPage = "docs/how-to.md"
	apiPage   = "docs/http-api.md"
)

// transcript matches a command after a prompt, and its output up to the end of the block.
var transcript = regexp.MustCompile("(?s)\n\\$ ([^\n]*)\n(.*?)```")

// withSampleLines starts a store with the manual's sample lines. It returns a function that runs a command after some
// definitions.
func withSampleLines(t *testing.T, definitions string, flags ...string) func(command string) string {
	t.Helper()
	r := &recipe{T: t, store: harness.NewProcess(t, t.TempDir(), flags...)}
	r.store.Start()
	r.store.Env = append(r.store.Env, "LOKI_ADDR="+r.store.URL, "TZ=UTC")
	definitions = strings.ReplaceAll(definitions, "http://localhost:3100", r.store.URL)
	run := func(command string) string {
		return r.run(fmt.Sprintf("logstore() { %q \"$@\"; }\n%s%s", harness.Binary(t), definitions, command))
	}
	run(codeBlocks(t, howToPage, "Sample lines")[0])
	return run
}

func TestHowTo(t *testing.T) {
	t.Parallel()
	page := documents(t)[howToPage]
	run := withSampleLines(t, strings.Split(page, "```")[1])
	examples := transcript.FindAllStringSubmatch(page, -1)
	require.GreaterOrEqual(t, len(examples), 20)
	for _, example := range examples {
		assert.Equal(t, example[2], run(example[1]), example[1])
	}

	translations := regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").FindAllStringSubmatch(page, -1)
	require.NotEmpty(t, translations)
	for _, row := range translations {
		query := strings.ReplaceAll(row[1], `\|`, "|")
		if strings.HasPrefix(query, "|") {
			query = "service:api " + query
		}
		assert.NotEmpty(t, run("search -output=jsonl '"+query+"'"), query)
	}
}

// TestSampleResponses requires each sample to be an excerpt of the real response. Only queries of the sample lines have
// the same values in each run. Of the others it compares the names and the types.
func TestSampleResponses(t *testing.T) {
	t.Parallel()
	alertmanager := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(alertmanager.Close)
	run := withSampleLines(t, codeBlocks(t, apiPage, "logstore's endpoints")[0],
		"-compactor.retention-enabled", "-ruler.alertmanager-url="+alertmanager.URL)
	run(`curl -fsS -X POST "$STORE/flush?wait=true"`)

	examples := transcript.FindAllStringSubmatch(documents(t)[apiPage], -1)
	require.NotEmpty(t, examples)
	for _, example := range examples {
		command, response := example[1], run(example[1])
		exact := strings.HasPrefix(command, "get ")
		sample := jsonValues(t, example[2])
		assert.True(t, isExcerpt(sample, jsonValues(t, response), exact), "%s\n%s", command, response)
	}
}

func jsonValues(t *testing.T, text string) (values []any) {
	t.Helper()
	for decoder := json.NewDecoder(strings.NewReader(text)); decoder.More(); {
		var value any
		require.NoError(t, decoder.Decode(&value), text)
		values = append(values, value)
	}
	require.NotEmpty(t, values)
	return values
}

// isExcerpt reports whether a JSON value has all keys of a sample. Unless exact is set, arrays may have other lengths,
// and scalars other values of the same type.
func isExcerpt(sample, value any, exact bool) bool {
	switch sample := sample.(type) {
	case map[string]any:
		object, ok := value.(map[string]any)
		for key := range sample {
			ok = ok && isExcerpt(sample[key], object[key], exact)
		}
		return ok
	case []any:
		array, ok := value.([]any)
		for i := range min(len(sample), len(array)) {
			ok = ok && isExcerpt(sample[i], array[i], exact)
		}
		return ok && (!exact || len(sample) == len(array))
	}
	if exact {
		return sample == value
	}
	return fmt.Sprintf("%T", sample) == fmt.Sprintf("%T", value)
}
