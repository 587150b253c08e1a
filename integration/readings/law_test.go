package readings

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// timedEntry is an entry with the duration that comparisons give it.
type timedEntry struct {
	service string
	nanos   float64
}

// TestDurationHasOneValue checks that comparisons, sorting, histograms, tables, alerts and the first page agree on the
// duration of each recorded entry, alone and in seeded mixtures. It needs no right answers: the record has those.
func TestDurationHasOneValue(t *testing.T) {
	t.Parallel()
	record := startStore(t)
	for _, f := range readRecord(t) {
		for _, s := range f.sections {
			record.send(t, s)
		}
	}

	// Each entry becomes a service, because the first page reads one field of each. Some state their unit.
	st := startStore(t)
	random := rand.New(rand.NewPCG(1, 2))
	entries := record.query(t, `{service_name=~".+"} | __search__=~"? duration>=0s"`)
	slices.SortFunc(entries, func(a, b storedEntry) int { return strings.Compare(a.timestamp, b.timestamp) })
	require.Greater(t, len(entries), 100)
	var push pushRequest
	for i, e := range slices.Concat(entries, entries[:len(entries)/2]) {
		stream := map[string]string{"service_name": fmt.Sprint("s", i)}
		if i >= len(entries) {
			stream["duration_unit"] = []string{"ns", "us", "ms"}[random.IntN(3)]
		}
		value := []any{st.add(&section{}, &entry{}), e.line, e.members.StructuredMetadata}
		push.Streams = append(push.Streams, pushStream{Stream: stream, Values: [][]any{value}})
	}
	st.post(t, "/loki/api/v1/push", push)

	lines := map[string]any{}
	var all []timedEntry
	for _, s := range push.Streams {
		service := s.Stream["service_name"]
		lines[service] = s
		table := st.table(t, "service_name:"+service+" | stats max(duration)")
		require.NotNil(t, table.Rows[0][0], s)
		nanos := table.nanos(0, 0)
		exactly := fmt.Sprintf("service_name:%s duration:[%.0fns TO %.0fns]", service, nanos-1, nanos+1)
		require.Len(t, st.services(t, exactly), 1, s)
		all = append(all, timedEntry{service, nanos})
	}

	for _, flushed := range []bool{false, true} {
		if flushed {
			st.post(t, "/flush?wait=true", nil)
		}
		shown := st.firstPage(t)
		for _, e := range all {
			assert.InDelta(t, e.nanos, shown[e.service], 1, "first page: %v", lines[e.service])
		}
		st.checkMixture(t, all, 1e9)
		for range 30 {
			random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
			st.checkMixture(t, all[:1+random.IntN(6)], math.Round(all[0].nanos*[]float64{0.5, 1, 2}[random.IntN(3)]))
		}
	}
}

// checkMixture asks in each way which of some entries took longer than a bound.
func (st *store) checkMixture(t *testing.T, mixture []timedEntry, bound float64) {
	var names, slow []string
	for _, e := range mixture {
		names = append(names, e.service)
		if e.nanos > bound {
			slow = append(slow, e.service)
		}
	}
	lines := fmt.Sprintf("{service_name=~%q} *", strings.Join(names, "|"))
	require.ElementsMatch(t, slow, st.services(t, fmt.Sprintf("%s duration>%.0fns", lines, bound)), "comparison")
	require.ElementsMatch(t, slow, st.services(t, lines+" | sort duration desc")[:len(slow)], "sort")

	stats := lines + " | stats max(duration) as m by service"
	var rows []string
	for _, row := range st.table(t, fmt.Sprintf("%s | where m>%.0fns", stats, bound)).Rows {
		rows = append(rows, row[0].(string))
	}
	require.ElementsMatch(t, slow, rows, "where")

	histogram, counted := st.table(t, lines+" | histogram duration"), 0.0
	for i, row := range histogram.Rows {
		outside := func(e timedEntry) bool {
			return e.nanos < histogram.nanos(i, 0) || e.nanos >= histogram.nanos(i, 1)
		}
		within := slices.DeleteFunc(slices.Clone(mixture), outside)
		require.Len(t, within, int(row[2].(float64)), "%v in %v", mixture, row)
		counted += row[2].(float64)
	}
	require.EqualValues(t, len(mixture), counted)

	var described struct{ Pipes struct{ Figures []column } }
	st.get(t, "/logstore/api/v1/search", url.Values{"q": {stats}, "pipes": {"true"}}, &described)
	figure := described.Pipes.Figures[0]
	threshold := strconv.FormatFloat(bound/unitNanos[figure.Unit], 'f', -1, 64)
	rule := strings.ReplaceAll(figure.LogQL, "[5m]", "[1h]") + " > " + threshold
	require.ElementsMatch(t, slow, st.servicesIn(t, "/loki/api/v1/query", url.Values{"query": {rule}}), "alert")
}

// firstPage returns the highest latency of each service in nanoseconds. The page shows a number as it is written if its
// unit is in doubt, and searches take such a number for milliseconds.
func (st *store) firstPage(t *testing.T) map[string]float64 {
	var page struct {
		Services []struct {
			Name    string
			Latency struct {
				P95  []float64
				Unit string
			}
		}
	}
	end := st.started.Truncate(time.Hour).Add(time.Hour).Unix()
	st.get(t, "/logstore/api/v1/services", url.Values{
		"start": {fmt.Sprint(end - 7200)},
		"end":   {fmt.Sprint(end)},
		"step":  {"1h"},
		"shift": {"2h"},
		"only":  {"latency"},
	}, &page)
	shown := map[string]float64{}
	for _, s := range page.Services {
		shown[s.Name] = slices.Max(append(s.Latency.P95, 0)) * unitNanos[s.Latency.Unit]
	}
	return shown
}

func TestFirstPageReadsOneField(t *testing.T) {
	t.Parallel()
	const slog = `{"time":"t","level":"INFO","duration":%d}`
	st := startStore(t)
	for _, c := range []struct{ service, unit, usual, rare string }{
		{"text", "", "INFO done duration=2s", "INFO running elapsed=40m"},
		{"stated", "s", "took=2", "elapsed=40m"},
		{"slog", "", fmt.Sprintf(slog, 2_000_000_000), fmt.Sprintf(slog, 5863)},
		{"step", "ms", "db_duration_ms=2000", "started"},
		{"spaced", "", "INFO done duration=2 s", "INFO done duration=900 ms"},
	} {
		stream := pushStream{Stream: map[string]string{"service_name": c.service, "duration_unit": c.unit}}
		for _, line := range []string{c.usual, c.usual, c.rare} {
			stream.Values = append(stream.Values, []any{st.add(&section{}, &entry{}), line})
		}
		st.post(t, "/loki/api/v1/push", pushRequest{Streams: []pushStream{stream}})
		assert.InDelta(t, 2e9, st.firstPage(t)[c.service], 1, c.service)
	}
}

var unitNanos = map[string]float64{
	"seconds": 1e9, "milliseconds": 1e6, "microseconds": 1e3, "nanoseconds": 1,
	"s": 1e9, "ms": 1e6, "us": 1e3, "ns": 1, "": 1e6,
}

type column struct{ Unit, LogQL string }

type table struct {
	Columns []column
	Rows    [][]any
}

func (t table) nanos(row, column int) float64 {
	return math.Round(t.Rows[row][column].(float64) * unitNanos[t.Columns[column].Unit])
}

func (st *store) get(t *testing.T, path string, params url.Values, answer any) {
	status, body, err := st.Get(path + "?lookups=false&" + params.Encode())
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, body)
	require.NoError(t, json.Unmarshal([]byte(body), answer))
}

func (st *store) table(t *testing.T, search string) (out table) {
	st.get(t, "/logstore/api/v1/search/table", url.Values{"q": {search}}, &out)
	return out
}

// services returns the service of each line that a search lists.
func (st *store) services(t *testing.T, search string) []string {
	return st.servicesIn(t, "/logstore/api/v1/search/table", url.Values{"q": {search}})
}

var serviceLabel = regexp.MustCompile(`"service_name":"(s\d+)"`)

func (st *store) servicesIn(t *testing.T, path string, params url.Values) (names []string) {
	var answer json.RawMessage
	st.get(t, path, params, &answer)
	for _, m := range serviceLabel.FindAllSubmatch(answer, -1) {
		names = append(names, string(m[1]))
	}
	return names
}
