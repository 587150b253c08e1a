package readings

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/logcli"
	"logstore/pkg/tools/pushtool"
)

// lastChange is the time of the last change of each pushed file. logstore push takes a missing year or day from it.
// The times in testdata must not lie more than a day later: whether push accepts those depends on the clock.
var lastChange = time.Date(2026, time.December, 31, 23, 0, 0, 0, time.UTC)

// store is a running store that has the entries of all sections.
//
// The entries are not stored under their own timestamps, but one millisecond apart in the recent past. So neither the
// store's limits on age nor the window of an alert depend on the day on which the test runs, and the timestamp in any
// answer tells which entry is meant.
type store struct {
	*harness.Process
	started time.Time
	// entries has the entries by their timestamps in the store.
	entries map[int64]*entry
}

func startStore(t *testing.T) *store {
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	return &store{Process: p, started: time.Now(), entries: map[int64]*entry{}}
}

// add appends an entry to a section, and returns the timestamp under which the entry is to be stored.
func (st *store) add(s *section, e *entry) string {
	at := st.started.Add(-time.Minute).Truncate(time.Second).Add(time.Duration(len(st.entries)) * time.Millisecond)
	st.entries[at.UnixNano()] = e
	s.entries = append(s.entries, e)
	return strconv.FormatInt(at.UnixNano(), 10)
}

// entryAt returns the entry that has a timestamp in the store.
func (st *store) entryAt(t *testing.T, timestamp string) *entry {
	nanos, err := strconv.ParseInt(timestamp, 10, 64)
	require.NoError(t, err)
	require.NotNil(t, st.entries[nanos], "no entry was stored at %s", timestamp)
	return st.entries[nanos]
}

// run runs a command of logstore, and returns its standard error. The command sees only the given environment, and so
// none of the user's settings, such as LOKI_ORG_ID.
func run(t *testing.T, stdout io.Writer, env map[string]string, args ...string) string {
	var stderr strings.Builder
	streams := &cli.IO{
		Stdout: stdout,
		Stderr: &stderr,
		LookupEnv: func(name string) (string, bool) {
			value, ok := env[name]
			return value, ok
		},
	}
	root := &cli.Command{Name: "logstore", Sub: append(logcli.Commands(), pushtool.Command())}
	require.Equal(t, cli.ExitOK, root.Main(t.Context(), streams, args), "%s: %s", args, &stderr)
	return stderr.String()
}

func (st *store) post(t *testing.T, path string, body any) {
	text, err := json.Marshal(body)
	require.NoError(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, st.URL+path, bytes.NewReader(text))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/json")
	status, answer := harness.Do(t, http.DefaultClient, req)
	require.Less(t, status, http.StatusMultipleChoices, answer)
}

// send stores the input of a section.
func (st *store) send(t *testing.T, s *section) {
	switch s.form {
	case formOTLP:
		st.sendRecords(t, s)
	case formAPI:
		st.sendEntries(t, s)
	default:
		st.sendLines(t, s)
	}
	require.NotEmpty(t, s.entries, "%s has no entry", s.service)
	require.LessOrEqual(t, len(s.entries), maxQuoted, "%s has more entries than an alert quotes", s.service)
}

// pushRequest is the body of a push. A value has a timestamp, a line, and perhaps structured metadata.
type pushRequest struct {
	Streams []pushStream `json:"streams"`
}

type pushStream struct {
	Stream map[string]string `json:"stream"`
	Values [][]any           `json:"values"`
}

// sendLines notes the entries that logstore push makes of a section, and passes them on to the store.
func (st *store) sendLines(t *testing.T, s *section) {
	began := time.Now()
	streams := runPush(t, s)
	var values [][]any
	for _, stream := range streams {
		values = append(values, stream.Values...)
	}
	if s.form == formContainer {
		// An entry of stderr may end, and so be sent, before an earlier entry of stdout.
		slices.SortStableFunc(values, func(a, b []any) int { return cmp.Compare(a[0].(string), b[0].(string)) })
	}
	for _, value := range values {
		nanos, err := strconv.ParseInt(value[0].(string), 10, 64)
		require.NoError(t, err)
		at := time.Unix(0, nanos)
		e := &entry{time: at.UTC().Format(time.RFC3339Nano)}
		if !at.Before(began) && at.Before(time.Now().Add(time.Millisecond)) {
			e.time = "that of the push"
		}
		value[0] = st.add(s, e)
	}
	st.post(t, "/loki/api/v1/push", pushRequest{Streams: streams})
}

// runPush returns the streams that logstore push sends for the input of a section.
func runPush(t *testing.T, s *section) []pushStream {
	path := filepath.Join(t.TempDir(), "input.log")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(s.input, "\n")+"\n"), 0o600))
	require.NoError(t, os.Chtimes(path, lastChange, lastChange))

	var streams []pushStream
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/loki/api/v1/push" {
			http.NotFound(w, r)
			return
		}
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		var request pushRequest
		assert.NoError(t, json.Unmarshal(body, &request))
		streams = append(streams, request.Streams...)
		w.WriteHeader(http.StatusNoContent)
	}))
	defer receiver.Close()
	// The record must not depend on the name of this machine.
	run(t, io.Discard, nil, "push", "-addr="+receiver.URL, "-compression=none", "-timezone=UTC", "-host=",
		"-label=service_name="+s.service, path)
	receiver.Close() // It waits for the handlers, which write to streams.
	return streams
}

// sendEntries pushes each input line of a section as one entry.
func (st *store) sendEntries(t *testing.T, s *section) {
	stream := pushStream{Stream: map[string]string{"service_name": s.service}}
	for _, line := range s.input {
		in := struct {
			Line     string
			Metadata map[string]string
		}{Metadata: map[string]string{}}
		require.NoError(t, json.Unmarshal([]byte(line), &in), "%s: %s", s.service, line)
		stream.Values = append(stream.Values, []any{st.add(s, &entry{}), in.Line, in.Metadata})
	}
	st.post(t, "/loki/api/v1/push", pushRequest{Streams: []pushStream{stream}})
}

type object = map[string]any

// isResource reports whether an input line of the form otlp has the resource and the scope of the records below it.
func isResource(line string) bool { return strings.HasPrefix(line, `{"resource":`) }

// sendRecords exports the records of a section in the JSON of OTLP.
func (st *store) sendRecords(t *testing.T, s *section) {
	resource, scope := object{}, any(nil)
	var exports []object
	for _, line := range s.input {
		var record object
		decoder := json.NewDecoder(strings.NewReader(line))
		decoder.UseNumber()
		require.NoError(t, decoder.Decode(&record), "%s: %s", s.service, line)
		if isResource(line) {
			resource, scope = record["resource"].(object), record["scope"]
			continue
		}
		resource["service.name"] = s.service
		record["timeUnixNano"] = st.add(s, &entry{})
		if body, ok := record["body"]; ok {
			record["body"] = anyValue(body)
		}
		if attributes, ok := record["attributes"].(object); ok {
			record["attributes"] = keyValues(attributes)
		}
		exports = append(exports, object{
			"resource":  object{"attributes": keyValues(resource)},
			"scopeLogs": []object{{"scope": object{"name": cmp.Or(scope, "")}, "logRecords": []object{record}}},
		})
	}
	st.post(t, "/otlp/v1/logs", object{"resourceLogs": exports})
}

// anyValue converts a plain JSON value to the AnyValue of OTLP.
func anyValue(value any) object {
	switch v := value.(type) {
	case object:
		return object{"kvlistValue": object{"values": keyValues(v)}}
	case []any:
		values := []object{}
		for _, element := range v {
			values = append(values, anyValue(element))
		}
		return object{"arrayValue": object{"values": values}}
	case json.Number:
		if _, err := v.Int64(); err == nil {
			return object{"intValue": v.String()}
		}
		return object{"doubleValue": v}
	case bool:
		return object{"boolValue": v}
	default:
		return object{"stringValue": v}
	}
}

func keyValues(attributes object) []object {
	pairs := []object{}
	for _, key := range slices.Sorted(maps.Keys(attributes)) {
		pairs = append(pairs, object{"key": key, "value": anyValue(attributes[key])})
	}
	return pairs
}
