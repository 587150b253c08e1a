package upgrade

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

var update = flag.Bool("update", false, "write the recorded answers anew, after a wrong one was corrected")

// releasedDirectory has files from a released version: a data directory (data.tar.gz), its responses, and lists of
// commands with their flags, configuration keys, HTTP routes and metrics.
const releasedDirectory = "../testdata/released"

// Users of the released data directory. Their passwords and tokens protect nothing else.
const (
	releasedAnn     = "ann:correct horse"
	releasedOp      = "lgs_Zhw5azfQ-t7C3SB_OB_akIRW3KL8uddCBVpX-UzMTlY"
	releasedBen     = "lgs_eIvTlu1Njr0GYBU-FhTUHVUSF06Bdl2xfgqyO3mSuKc"
	releasedShipper = "lgs_WKe4YUF-42MfDawtpMRLs6LMonwjjCbesUKP9yo2FsE"
	releasedMetrics = "prom:correct horse"
)

// The released data are between these times, in seconds: six days and the day after.
const (
	releasedStart = 1797033600
	releasedDay   = 1797552000
	releasedEnd   = 1797631185
)

// unpackReleased returns a copy of the released data directory.
func unpackReleased(t *testing.T) string {
	t.Helper()
	packed, err := os.Open(filepath.Join(releasedDirectory, "data.tar.gz"))
	require.NoError(t, err)
	defer packed.Close()
	plain, err := gzip.NewReader(packed)
	require.NoError(t, err)
	dir := t.TempDir()
	for files := tar.NewReader(plain); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return filepath.Join(dir, "data")
		}
		require.NoError(t, err)
		name := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(name, 0o700))
			continue
		}
		text, err := io.ReadAll(files)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(name, text, 0o600))
	}
}

// onReleased prepares a store on a copy of the released data directory, with its own configuration file.
func onReleased(t *testing.T, dir string) *harness.Process {
	p := harness.NewBareProcess(t, dir, "-config.file="+filepath.Join(dir, "config.yaml"), "-config.expand-env=true",
		"-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s")
	p.Env = []string{"DATA=" + dir, "HTTP=" + strconv.Itoa(p.Port), "GRPC=" + strconv.Itoa(testservers.FreePort(t))}
	return p
}

// releasedQuestion is a request, with the part of its response that must not change.
type releasedQuestion struct {
	name, who, org, path string
	form                 url.Values
	pick                 func(t *testing.T, body string) string
}

// picked returns a function that formats an array of a JSON response, at the given path: one line per element, sorted.
func picked(shape func(element map[string]any) any, names ...string) func(*testing.T, string) string {
	return func(t *testing.T, body string) string {
		t.Helper()
		decoder := json.NewDecoder(strings.NewReader(body))
		decoder.UseNumber()
		var v any
		require.NoError(t, decoder.Decode(&v), body)
		for _, name := range names {
			v = v.(map[string]any)[name]
		}
		var out []string
		for _, e := range v.([]any) {
			if shape != nil {
				e = shape(e.(map[string]any))
			}
			parts := []any{e}
			if several, ok := e.(rows); ok {
				parts = several
			}
			for _, part := range parts {
				var text bytes.Buffer
				encoder := json.NewEncoder(&text)
				encoder.SetEscapeHTML(false)
				require.NoError(t, encoder.Encode(part))
				out = append(out, text.String())
			}
		}
		slices.Sort(out)
		return strings.Join(out, "")
	}
}

// rows are several elements that replace one.
type rows []any

// linesOfStream returns the lines of a stream, each with its timestamp and labels.
func linesOfStream(stream map[string]any) any {
	var out rows
	for _, v := range stream["values"].([]any) {
		out = append(out, append(v.([]any), stream["stream"]))
	}
	return out
}

func samplesOf(series map[string]any) any {
	return []any{series["metric"], series["value"], series["values"]}
}

// hashed replaces a long response by its number of lines and its checksum.
func hashed(pick func(*testing.T, string) string) func(*testing.T, string) string {
	return func(t *testing.T, body string) string {
		text := pick(t, body)
		return fmt.Sprintf("%d lines, %x\n", strings.Count(text, "\n"), sha256.Sum256([]byte(text)))
	}
}

func releasedQuestions() []releasedQuestion {
	bounds := func(more ...string) url.Values {
		v := url.Values{"start": {strconv.Itoa(releasedStart)}, "end": {strconv.Itoa(releasedEnd)}}
		for i := 0; i < len(more); i += 2 {
			v.Set(more[i], more[i+1])
		}
		return v
	}
	const queryRange, instant = "/loki/api/v1/query_range", "/loki/api/v1/query"
	lines, samples := picked(linesOfStream, "data", "result"), picked(samplesOf, "data", "result")
	at := func(query string, seconds int) url.Values {
		return url.Values{"query": {query}, "time": {strconv.Itoa(seconds)}}
	}
	whole := func(_ *testing.T, body string) string { return body }
	out := []releasedQuestion{
		{"label values", releasedAnn, "acme", "/loki/api/v1/label/app/values", bounds(), picked(nil, "data")},
		{"series", releasedBen, "beta", "/loki/api/v1/series", bounds("match[]", `{env="prod"}`), picked(nil, "data")},
		{"lines of a day", releasedAnn, "acme", instant, at(`sum by (app, pod) (count_over_time({app=~".+"}[1d]))`, releasedDay), samples},
		{"lines by day, acme", releasedAnn, "acme", queryRange, bounds("query", `sum by (app) (count_over_time({app=~".+"}[1d]))`, "step", "86400"), samples},
		{"lines by day, beta", releasedBen, "beta", queryRange, bounds("query", `sum by (app) (count_over_time({app=~".+"}[1d]))`, "step", "86400"), samples},
		{"newest lines", releasedAnn, "acme", queryRange, bounds("query", `{app="web"}`, "limit", "5"), lines},
		{"oldest lines", releasedBen, "beta", queryRange, bounds("query", `{app="api"}`, "limit", "5", "direction", "forward"), lines},
		{"structured metadata", releasedAnn, "acme", queryRange, bounds("query", `{app="api"} | user="7" |= "level=error"`, "limit", "10"), lines},
		{"json and a filter", releasedBen, "beta", queryRange, bounds("query", `{app="web"} | json | status=500 and took_ms > 880`, "limit", "20"), lines},
		{"quantile", releasedAnn, "acme", queryRange, bounds("query", `quantile_over_time(0.9, {app="api"} | logfmt | unwrap duration(took) [1d]) by (pod)`, "step", "86400"), samples},
		{"deleted and carried out", releasedAnn, "acme", queryRange, bounds("query", `{app="web"} |= "secret-"`), lines},
		{"the same lines of another tenant", releasedBen, "beta", queryRange, bounds("query", `{app="web"} |= "secret-"`, "limit", "50"), lines},
		{"deleted, not yet carried out", releasedAnn, "acme", instant, at(`sum(count_over_time({app="api"} |= "user=13 " [1d]))`, releasedDay-86401), samples},
		{"removed by retention", releasedAnn, "acme", queryRange, bounds("query", `{app="short"}`), lines},
		{"in the write-ahead log alone", releasedOp, "acme|beta", instant, at(`sum by (__tenant_id__, app) (count_over_time({app=~"wal.*"}[1h]))`, releasedEnd), samples},
		{"volume", releasedAnn, "acme", "/loki/api/v1/index/volume", bounds("query", `{env="prod"}`), picked(func(e map[string]any) any { return e["metric"] }, "data", "result")},
		{"rules", releasedAnn, "acme", "/loki/api/v1/rules", nil, whole},
		{"delete requests", releasedAnn, "acme", "/loki/api/v1/delete", nil, picked(func(e map[string]any) any {
			return []any{e["query"], e["start_time"], e["end_time"], e["request_id"], e["created_at"]}
		})},
		{"a limit of a tenant", releasedBen, "beta", "/config/tenant/v1/limits", nil, func(_ *testing.T, body string) string {
			_, value, _ := strings.Cut(body, "max_entries_limit_per_query: ")
			value, _, _ = strings.Cut(value, "\n")
			return value + "\n"
		}},
		{"no credentials", "", "acme", "/loki/api/v1/labels", bounds(), nil},
		{"another's tenant", releasedAnn, "beta", "/loki/api/v1/labels", bounds(), nil},
		{"a scope that is missing", releasedAnn, "acme", "/config", nil, nil},
	}
	for _, org := range []string{"acme", "beta"} {
		limit := map[string]string{"acme": "5000", "beta": "77"}[org] // beta has its own limit
		for _, app := range []string{"web", "api", "wal", "wal2"} {
			out = append(out, releasedQuestion{
				"all lines of " + org + ", " + app, releasedOp, org, queryRange, bounds("query", `{app="`+app+`"}`, "limit", limit), hashed(lines),
			})
		}
	}
	// This is last, because the first evaluation of a rule takes a moment.
	return append(out, releasedQuestion{
		"state of an alert", releasedAnn, "acme", "/prometheus/api/v1/alerts", nil,
		picked(func(e map[string]any) any { return []any{e["labels"], e["annotations"], e["state"], e["activeAt"]} }, "data", "alerts"),
	})
}

// answersOf sends all requests to a store with the released data, and returns the responses.
func answersOf(t *testing.T, p *harness.Process) string {
	t.Helper()
	var out strings.Builder
	for _, q := range releasedQuestions() {
		var status int
		var body string
		for range 100 {
			status, body = harness.Asked(t, http.DefaultClient, http.MethodGet, p.URL+q.path+"?"+q.form.Encode(), q.who, q.org, "")
			if q.name != "state of an alert" || strings.Contains(body, "AlwaysOn") {
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
		fmt.Fprintf(&out, "== %s: %d\n", q.name, status)
		if q.pick != nil {
			out.WriteString(q.pick(t, body))
		}
	}
	return out.String()
}

// TestReleasedData opens a data directory of a released version, queries everything in it, pushes to it, and restarts.
// The responses must be the same each time.
func TestReleasedData(t *testing.T) {
	t.Parallel()
	p := onReleased(t, unpackReleased(t))
	p.Start()
	got := answersOf(t, p)
	file := filepath.Join(releasedDirectory, "answers.txt")
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(got), 0o600))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got, "a store that opens released data must answer as the one that wrote them")

	push := fmt.Sprintf(`{"streams":[{"stream":{"team":"new"},"values":[["%d","a new line"]]}]}`, time.Now().UnixNano())
	status, body := harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+"/loki/api/v1/push", releasedShipper, "acme", push)
	require.Equal(t, http.StatusNoContent, status, body)
	require.NoError(t, p.Stop())
	p.Start()
	require.Equal(t, string(want), answersOf(t, p), "other answers after a restart")
	status, body = harness.Asked(t, http.DefaultClient, http.MethodGet, p.URL+"/loki/api/v1/query_range?query="+url.QueryEscape(`{team="new"}`), releasedAnn, "acme", "")
	require.Equal(t, http.StatusOK, status, body)
	require.Contains(t, body, "a new line")
	require.NoError(t, p.Stop())
	require.NotRegexp(t, `level=error|panic`, p.Log())
}
