package logline

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func inJSON(before, after string) func(string) string {
	return func(line string) string {
		text, _ := json.Marshal(line)
		return before + string(text) + after
	}
}

var (
	inDocker = func(line string) string { return inJSON(`{"log":`, `,"fd":"stdout"}`)(line + "\n") }
	inVector = inJSON(`{"source_type":"file","message":`, `}`)
	inGELF   = inJSON(`{"short_message":`, `,"level":6}`)

	testWrappers = map[string]func(string) string{
		"docker": inDocker,
		"vector": inVector,
		"gelf":   inGELF,
		"pack":   inJSON(`{"_pod":"web-1","_entry":`, `}`),
		"logfmt": inJSON(`_pod=web-1 MESSAGE=`, ``),
		"dotnet": func(line string) string {
			return `{"_msg":"` + strings.NewReplacer(`\`, `\\`, `"`, `\u0022`, "\x1b", `\u001B`).Replace(line) + `"}`
		},
		"two": func(line string) string { return inVector(inDocker(line)) },
	}
)

func lookedUp(line, name string) (values []string) {
	new(Reader).Lookup([]byte(line), name, func(f *Field) bool {
		values = append(values, string(f.Value))
		return true
	})
	return values
}

// recordedInputs returns the lines of the record of readings, and of the formats of requests.
func recordedInputs(t *testing.T) (lines []string) {
	paths, err := filepath.Glob("../../../integration/readings/testdata/*.txt")
	require.NoError(t, err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			// The sections of the push API have their lines in an envelope.
			line, isInput := strings.CutPrefix(strings.TrimSpace(line), "> ")
			if isInput && !strings.HasPrefix(line, `{"line":`) {
				lines = append(lines, strings.ReplaceAll(line, "␛", "\x1b"))
			}
		}
	}
	text, err := os.ReadFile("testdata/requests.json")
	require.NoError(t, err)
	var formats map[string]struct{ Line string }
	require.NoError(t, json.Unmarshal(text, &formats))
	for _, format := range formats {
		lines = append(lines, format.Line)
	}
	require.Greater(t, len(lines), 500)
	return append(lines,
		`level=info msg="GET /cart 200 5ms" duration=7ms client=192.0.2.7`,
		`{"level":"info","msg":"GET /cart 200 5ms","duration":7,"remote_ip":"192.0.2.7"}`,
		`{"level":"info","msg":"GET /cart?id=1 200 5ms","method":"GET","url":"/cart","status":200,"took":"7ms"}`,
		`{"remote_addr":"192.0.2.7","request":"GET /cart HTTP/1.1","status":"502","request_time":"0.120"}`,
		`{"request":"GET /cart HTTP/1.1 502 13ms","http_user_agent":"curl/8"}`,
		`{"level":"warn","method":"POST","path":"/pay?id=1","status":"failed","status_code":502}`,
		`GET /cart 200 13 ms status=cached`,
		`LOG:  duration: 1801.7 ms  statement: SELECT 1`,
	)
}

func TestWrappedLineHasItsFieldsRequestAndDuration(t *testing.T) {
	duration := func(line string) string {
		l := new(Reader).LineLatency([]byte(line), Statement{})
		return fmt.Sprint(string(l.Field), l.Origin, l.Unit, string(l.AppendText(nil)))
	}
	for _, line := range recordedInputs(t) {
		names := append([]string{}, partNames[1:]...)
		for _, offer := range new(Reader).Offers([]byte(line), 100) {
			if WrappingOf([]byte(offer.Name)) == NeverWraps && offer.Name != "level" && offer.Name != "fd" {
				names = append(names, offer.Name)
			}
		}
		for wrapper, wrap := range testWrappers {
			wrapped := wrap(line)
			for _, name := range names {
				assert.Equal(t, lookedUp(line, name), lookedUp(wrapped, name), "%s in %s: %s", name, wrapper, line)
			}
			assert.Equal(t, duration(line), duration(wrapped), "the duration in %s: %s", wrapper, line)
		}
	}
}

func TestProgramsMessageHasNoFields(t *testing.T) {
	for _, typed := range []string{"user_id=42", `{"user_id":42}`} {
		for _, around := range [][2]string{
			{`{"level":"warn","message":`, `}`},
			{`{"message":`, `,"severity":"WARNING"}`},
			{`{"message":`, `,"level":300}`},
			{`{"message":`, `,"log":{"level":"warn"}}`},
			{`{"message":`, `,"level":{"levelStr":"WARN"}}`},
			{`{"message":`, `,"fields":{"SeverityText":"WARN"}}`},
			{`{"@t":"2027-01-09T08:15:02Z","message":`, `}`},
			{`{"msg":`, `}`},
			{`{"body":`, `}`},
			{`{"msg":"sent","log":`, `}`},
			{`{"form":{"message":`, `}}`},
			{`{"message":[`, `]}`},
			{`{"level":"warn","short":{"message":`, `}}`},
			{`level=warn message=`, ``},
			{`msg=`, ``},
		} {
			line := inJSON(around[0], around[1])(typed)
			assert.Empty(t, lookedUp(line, "user_id"), line)
			assert.Empty(t, lookedUp(inDocker(line), "user_id"), line)
		}
		assert.Equal(t, []string{"42"}, lookedUp(inJSON(`{"severity":"INFO","textPayload":`, `}`)(typed), "user_id"))
	}
}

func TestWrappersFieldHidesTheWrappedOne(t *testing.T) {
	const inner = `{"level":"info","message":"paid","fd":"7","mdc":{"id":42},"status":3}`
	line := inVector(inDocker(inner))
	assert.Equal(t, []string{"stdout"}, lookedUp(line, "fd"))
	assert.Equal(t, []string{"paid", inDocker(inner)}, lookedUp(line, "message"))
	assert.Empty(t, lookedUp(line, "id"))
	assert.Equal(t, []string{"42"}, lookedUp(line, "mdc_id"))
	assert.Contains(t, new(Reader).Offers([]byte(line), 100), Offer{"fd_extracted", "7", true, true})

	for name, want := range map[string]string{"fd": "7", "message": "paid", "source_type": "", "level": ""} {
		got := ""
		new(Reader).Hidden([]byte(line), name, func(f *Field) bool {
			got = string(f.Value)
			return false
		})
		assert.Equal(t, want, got, name)
	}

	request := inJSON(`{"method":"GET","path":"/","status_code":401,"message":`, `}`)(inner)
	assert.Equal(t, []string{"401"}, lookedUp(request, "status"))
}

func TestFourWrappersNest(t *testing.T) {
	line := "user=ann"
	for range maxWrappers {
		line = inDocker(line)
	}
	assert.Equal(t, []string{"ann"}, lookedUp(line, "user"))
	assert.Len(t, WrappedLines(line), maxWrappers)
	assert.Empty(t, lookedUp(inDocker(line), "user"))
}
