package readings

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/tools/cli"
)

// storedEntry is an entry as the web page gets it.
type storedEntry struct {
	timestamp string
	line      string
	members   struct {
		StructuredMetadata map[string]string
		Parsed             map[string]string
		Request            object
		Meaning            object
	}
}

// query returns the entries of a log query, with the encoding that the web page asks for.
func (st *store) query(t *testing.T, query string) []storedEntry {
	params := url.Values{"query": {query}, "since": {"1h"}, "limit": {"5000"}}
	target := st.URL + "/loki/api/v1/query_range?" + params.Encode()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
	require.NoError(t, err)
	req.Header.Set("X-Loki-Response-Encoding-Flags", "categorize-labels,read-requests")
	status, body := harness.Do(t, http.DefaultClient, req)
	require.Equal(t, http.StatusOK, status, body)
	var answer struct {
		Data struct {
			Result []struct {
				Values []json.RawMessage
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &answer))
	var entries []storedEntry
	for _, stream := range answer.Data.Result {
		for _, value := range stream.Values {
			e := storedEntry{}
			require.NoError(t, json.Unmarshal(value, &[]any{&e.timestamp, &e.line, &e.members}))
			entries = append(entries, e)
		}
	}
	return entries
}

// foundAsErrors returns the entries that a search for errors finds. The stored level alone does not tell.
func (st *store) foundAsErrors(t *testing.T) map[*entry]bool {
	found := map[*entry]bool{}
	for _, stored := range st.query(t, `{service_name=~".+"} | __search__=~"? level>=error"`) {
		found[st.entryAt(t, stored.timestamp)] = true
	}
	return found
}

// comparedLabel receives the value that a search such as duration>1s compares.
const comparedLabel = "compared_duration"

// readMeanings takes the readings that the web page gets from the store.
func (st *store) readMeanings(t *testing.T, s *section, foundAsError map[*entry]bool) {
	entries := st.query(t, fmt.Sprintf("{service_name=%q}", s.service))
	require.Len(t, entries, len(s.entries), s.service)
	compared := map[string]string{}
	for _, stored := range st.query(t, fmt.Sprintf("{service_name=%q} | label_format %s=`{{value \"duration\"}}`",
		s.service, comparedLabel)) {
		compared[stored.timestamp] = stored.members.Parsed[comparedLabel]
	}
	for _, stored := range entries {
		e := st.entryAt(t, stored.timestamp)
		e.line = stored.line
		add := func(name string, value any) { e.readings = append(e.readings, reading{name, format(value)}) }
		meaning := stored.members.Meaning

		level := stored.members.StructuredMetadata["detected_level"]
		if name := take(meaning, "level"); name != nil && name != level {
			level += ", which means " + format(name)
		}
		if foundAsError[e] {
			level += ", found by level>=error"
		}
		add("level", level)
		if field := take(meaning, "message_field"); field != nil {
			add("message", format(field)+": "+format(take(meaning, "message")))
		}
		add("title", take(meaning, "title"))
		if exception, ok := take(meaning, "exception").(object); ok {
			lines, _ := take(exception, "lines").([]any)
			add("cause", join(lines, "\n"))
			add("cause in", exception)
		}
		add("error", take(meaning, "error"))
		add("request", take(meaning, "request"))
		add("searchable", stored.members.Request)
		add("duration", take(meaning, "duration"))
		add("compared", compared[stored.timestamp])
		add("trace", take(meaning, "trace"))
		for _, name := range slices.Sorted(maps.Keys(meaning)) {
			add(name, meaning[name])
		}
	}
}

// take removes a member from an object, and returns it.
func take(o object, name string) any {
	value := o[name]
	delete(o, name)
	return value
}

// format returns a JSON value with less punctuation: an object as pairs, and an array with commas.
func format(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case []any:
		return join(v, ", ")
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case object:
		var pairs []string
		for _, name := range slices.Sorted(maps.Keys(v)) {
			text := format(v[name])
			if strings.ContainsAny(text, " \n") {
				text = strconv.Quote(text)
			}
			pairs = append(pairs, name+"="+text)
		}
		return strings.Join(pairs, " ")
	default:
		return fmt.Sprint(v)
	}
}

func join(values []any, separator string) string {
	var texts []string
	for _, value := range values {
		texts = append(texts, format(value))
	}
	return strings.Join(texts, separator)
}

// readRows takes the rows of one search for all entries of a section, since a row depends on the other rows.
func (st *store) readRows(t *testing.T, s *section) {
	// Each system opens a pseudoterminal in its own way. But the command takes any character device for a terminal,
	// also the null device. Its pager then writes the rows to a file.
	terminal, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer terminal.Close()
	path := filepath.Join(t.TempDir(), "rows")
	env := map[string]string{"PAGER": fmt.Sprintf("exec cat >'%s'", path), "NO_COLOR": "1"}
	notes := run(t, cli.Sanitize(terminal), env, "search", "-addr="+st.URL, "-forward", "-limit=0", "-labels-length=1",
		"-timezone=UTC", "-output-timestamp-format=rfc3339nano", "service:"+s.service)
	for note := range strings.Lines(notes) {
		if note = strings.TrimSpace(note); !usualNote.MatchString(note) {
			s.notes = append(s.notes, note)
		}
	}
	rows, err := os.ReadFile(path)
	require.NoError(t, err)

	var last *entry
	for line := range strings.SplitSeq(strings.TrimSuffix(string(rows), "\n"), "\n") {
		if further, ok := strings.CutPrefix(line, "    "); ok && last != nil {
			last.row += "\n" + further
			continue
		}
		stamp, row, _ := strings.Cut(line, " ")
		at, err := time.Parse(time.RFC3339Nano, stamp)
		require.NoError(t, err, "%s has a row without a time: %s", s.service, line)
		last = st.entryAt(t, strconv.FormatInt(at.UnixNano(), 10))
		last.row = row
	}
}

// usualNote matches the notes that only repeat the search.
var usualNote = regexp.MustCompile(`^(the query is .*|Common labels: \{service_name="[^"]*"\})$`)

const (
	// maxQuoted is the number of lines that one call of the template function lines returns at most.
	maxQuoted = 50
	// sectionsPerGroup keeps a rule group far below the bounds on the number and the time of its lookups of lines.
	sectionsPerGroup = 20
	// quoteMark precedes each quoted line in an annotation.
	quoteMark = "␞"
)

// setRules creates an alert for each section, which quotes all its entries.
func (st *store) setRules(t *testing.T, sections []*section) {
	quotes := fmt.Sprintf("{{ range lines %d }}%s{{ .Time.UnixNano }} {{ . }}{{ end }}", maxQuoted, quoteMark)
	for group := range slices.Chunk(sections, sectionsPerGroup) {
		var services []string
		for _, s := range group {
			services = append(services, regexp.QuoteMeta(s.service))
		}
		selector := fmt.Sprintf("{service_name=~%q}", strings.Join(services, "|"))
		st.post(t, "/loki/api/v1/rules/readings", object{
			"name":     group[0].service,
			"interval": "1s",
			"rules": []object{{
				"alert":       "Lines",
				"expr":        "sum by (service_name) (count_over_time(" + selector + "[1h]))",
				"annotations": object{"quotes": quotes},
			}},
		})
	}
}

// readAlerts waits until the alerts have quoted each entry. On a busy machine an evaluation may run out of time for its
// lookups, and a later one then brings the missing quotes.
func (st *store) readAlerts(t *testing.T) {
	quoted := map[*entry]bool{}
	harness.Eventually(t, time.Minute, "the alerts quote each entry", func() bool {
		var answer struct {
			Data struct {
				Alerts []struct{ Annotations struct{ Quotes string } }
			}
		}
		status, body, err := st.Get("/prometheus/api/v1/alerts")
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, status, body)
		require.NoError(t, json.Unmarshal([]byte(body), &answer))
		for _, alert := range answer.Data.Alerts {
			for _, quote := range strings.Split(alert.Annotations.Quotes, quoteMark)[1:] {
				timestamp, text, _ := strings.Cut(quote, " ")
				e := st.entryAt(t, timestamp)
				e.alert, quoted[e] = text, true
			}
		}
		return len(quoted) == len(st.entries)
	})
}
