package readings

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// wrappers are written from the manuals of their programs.
var wrappers = map[string]func(line string) string{
	"bare": func(line string) string { return line },
	"vector": func(line string) string {
		return `{"kubernetes":{"pod_annotations":{"log-level":"debug","on":"error"}},"message":` + quoted(line) + `}`
	},
	"docker":     func(line string) string { return `{"log":` + quoted(line+"\n") + `,"stream":"stderr"}` },
	"pack":       func(line string) string { return `{"pod":"web-1","_entry":` + quoted(line) + `}` },
	"logfmt":     func(line string) string { return `pod=web-1 message=` + quoted(line) },
	"journalctl": func(line string) string { return `{"PRIORITY":"6","MESSAGE":` + quoted(line) + `}` },
	"php-fpm":    func(line string) string { return "NOTICE: PHP message: " + line },
	"php-fpm-stderr-in-docker": func(line string) string {
		const prefix = `[09-Jan-2027 08:15:02] WARNING: [pool www] child 7 said into stderr: "NOTICE: PHP message: `
		return `{"log":` + quoted(prefix+line+`"`) + `}`
	},
}

func quoted(text string) string {
	out, _ := json.Marshal(text) // A string cannot fail.
	return string(out)
}

// TestCarriersKeepErrors checks that a recorded line is an error, or is none, however it travels, and that no carrier
// makes a debug line of it. It needs no right answers: the record has those.
func TestCarriersKeepErrors(t *testing.T) {
	t.Parallel()
	lines := recordedLines(t)
	require.Greater(t, len(lines), 300)
	for _, schema := range []string{"v11", "v13"} {
		t.Run(schema, func(t *testing.T) {
			st := startCarried(t, schema, lines)
			carriers := append(slices.Collect(maps.Keys(wrappers)), "journal", "syslog", "otlp")
			st.sendAll(t)
			for _, carrier := range carriers {
				harness.Eventually(t, time.Minute, "all lines arrive by "+carrier, func() bool {
					return len(st.found(t, carrier, "")) == len(lines)
				})
			}

			const errors, debug = `| __search__=~"? level>=error"`, `| detected_level=~"debug|trace"`
			bareErrors, bareDebug := st.found(t, "bare", errors), st.found(t, "bare", debug)
			require.Greater(t, len(bareErrors), 50)
			for _, when := range []string{"in memory", "flushed"} {
				if when == "flushed" {
					st.post(t, "/flush?wait=true", nil)
				}
				for _, carrier := range carriers {
					found := st.found(t, carrier, errors)
					assert.Empty(t, without(bareErrors, found), "missed by %s, %s", carrier, when)
					assert.Empty(t, without(found, bareErrors), "added by %s, %s", carrier, when)
					assert.Empty(t, without(st.found(t, carrier, debug), bareDebug), "debug by %s, %s", carrier, when)
					counted := st.table(t, "service_name:"+carrier+" level>=error | stats count()")
					assert.Equal(t, strconv.Itoa(len(bareErrors)), fmt.Sprint(counted.Rows[0][0]), carrier)
				}
			}
		})
	}
}

func without(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}

// recordedLines returns the distinct lines that the store makes of the record.
func recordedLines(t *testing.T) (lines []string) {
	record := startStore(t)
	for _, f := range readRecord(t) {
		for _, s := range f.sections {
			record.send(t, s)
		}
	}
	for _, e := range record.query(t, `{service_name=~".+"}`) {
		if strings.TrimSpace(e.line) != "" {
			lines = append(lines, strings.Trim(e.line, "\n"))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// carried is a store that gets the same lines by each carrier, one millisecond apart.
type carried struct {
	*store
	lines  []string
	begin  time.Time
	syslog string
}

func startCarried(t *testing.T, schema string, lines []string) *carried {
	dir := t.TempDir()
	config := harness.WriteFile(t, dir, "logstore.yaml", `auth_enabled: false
common: {path_prefix: data}
schema_config:
  configs:
    - from: 2020-01-01
      store: boltdb-shipper
      object_store: filesystem
      schema: `+schema+`
      index: {prefix: index_, period: 24h}
compactor: {retention_enabled: true, delete_request_store: filesystem}
logstore: {syslog: {listen_tcp: "127.0.0.1:0"}}
`)
	st := &carried{
		store: &store{Process: harness.NewProcess(t, dir, "-config.file="+config)},
		lines: lines,
		begin: time.Now().Add(-time.Minute).Truncate(time.Second),
	}
	st.Start()
	harness.Eventually(t, time.Minute, "the log names the port", func() bool {
		st.syslog = strings.TrimPrefix(regexp.MustCompile(` tcp=\S+`).FindString(st.Log()), " tcp=")
		return st.syslog != ""
	})
	return st
}

func (st *carried) timeOf(i int) time.Time { return st.begin.Add(time.Duration(i) * time.Millisecond) }

func (st *carried) sendAll(t *testing.T) {
	nanos := func(i int) string { return strconv.FormatInt(st.timeOf(i).UnixNano(), 10) }
	push := func(labels map[string]string, wrap func(string) string) {
		stream := pushStream{Stream: labels}
		for i, line := range st.lines {
			stream.Values = append(stream.Values, []any{nanos(i), wrap(line)})
		}
		st.post(t, "/loki/api/v1/push", pushRequest{Streams: []pushStream{stream}})
	}
	for name, wrap := range wrappers {
		push(map[string]string{"service_name": name}, wrap)
	}
	push(map[string]string{"service_name": "journal", "unit": "shop.service", "level": "info"}, wrappers["bare"])

	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", st.syslog)
	require.NoError(t, err)
	var records []string
	for i, line := range st.lines {
		message := fmt.Sprintf("<13>1 %s web-1 syslog 7 - - %s", st.timeOf(i).Format(time.RFC3339Nano), line)
		_, err = fmt.Fprintf(conn, "%d %s", len(message), message)
		require.NoError(t, err)
		records = append(records, fmt.Sprintf(`{"timeUnixNano":%q,"body":{"stringValue":%s}}`, nanos(i), quoted(line)))
	}
	require.NoError(t, conn.Close())
	st.post(t, "/otlp/v1/logs", json.RawMessage(`{"resourceLogs":[{
		"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"otlp"}}]},
		"scopeLogs":[{"logRecords":[`+strings.Join(records, ",")+`]}]}]}`))
}

// found returns the lines of a carrier that pass some stages, as they were before their journey.
func (st *carried) found(t *testing.T, carrier, stages string) (lines []string) {
	for _, e := range st.query(t, fmt.Sprintf("{service_name=%q} %s", carrier, stages)) {
		nanos, err := strconv.ParseInt(e.timestamp, 10, 64)
		require.NoError(t, err)
		lines = append(lines, st.lines[time.Unix(0, nanos).Sub(st.begin).Milliseconds()])
	}
	return lines
}
