package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang/snappy"
	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// workload pushes numbered lines from several writers and records which were acknowledged. Each writer has its own
// streams, and every line of a run is different.
type workload struct {
	// app is the label app of all lines.
	app     string
	writers int
	// pause is the time between two pushes of a writer.
	pause time.Duration
	// base is the start time. Each line is 0.1 ms later than the one before.
	base time.Time

	mu      sync.Mutex
	refusal string           // the reason of the last rejected push
	acked   map[string]int64 // line -> timestamp
	tried   map[string]struct{}
	seq     atomic.Int64
}

func newWorkload(writers int) *workload {
	return &workload{app: "crash", writers: writers, pause: 5 * time.Millisecond, base: time.Now().Add(-30 * time.Minute), acked: map[string]int64{}, tried: map[string]struct{}{}}
}

const (
	streamsPerWriter = 3
	linesPerPush     = 20
)

// run pushes until the context ends, at least once per writer. It does not cancel pushes, because their lines could
// arrive while others are counted. Failed pushes are not recorded as acknowledged: their lines may or may not be
// stored.
func (w *workload) run(ctx context.Context, base string) {
	var wg sync.WaitGroup
	for n := range w.writers {
		wg.Go(func() {
			client := &http.Client{Timeout: 10 * time.Second}
			for {
				w.pushOnce(context.WithoutCancel(ctx), client, base, n)
				if ctx.Err() != nil {
					return
				}
				time.Sleep(w.pause)
			}
		})
	}
	wg.Wait()
}

func (w *workload) pushOnce(ctx context.Context, client *http.Client, base string, writer int) {
	streams, lines := w.next(writer)
	err := pushProto(ctx, client, base, streams)
	if err == nil {
		w.ack(lines)
		return
	}
	if refused := (*refusedError)(nil); errors.As(err, &refused) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.refusal = err.Error()
	}
}

// next returns the next push of a writer, and its lines, which count as tried.
func (w *workload) next(writer int) ([]wire.PushStream, map[string]int64) {
	streams := make([]wire.PushStream, streamsPerWriter)
	lines := map[string]int64{}
	for i := range streams {
		streams[i].Labels = fmt.Sprintf(`{app="%s", writer="%d", stream="%d"}`, w.app, writer, i)
		for range linesPerPush {
			seq := w.seq.Add(1)
			ts := w.base.Add(time.Duration(seq) * 100 * time.Microsecond).UnixNano()
			line := fmt.Sprintf("writer=%d stream=%d seq=%d some words so that the line is not too short", writer, i, seq)
			streams[i].Entries = append(streams[i].Entries, wire.PushEntry{Timestamp: ts, Line: []byte(line)})
			lines[line] = ts
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for line := range lines {
		w.tried[line] = struct{}{}
	}
	return streams, lines
}

func (w *workload) ack(lines map[string]int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for line, ts := range lines {
		w.acked[line] = ts
	}
}

func (w *workload) acks() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acked)
}

func (w *workload) tries() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.tried)
}

// pushProto sends protobuf compressed with snappy, as promtail does.
func pushProto(ctx context.Context, client *http.Client, base string, streams []wire.PushStream) error {
	return pushEncoded(ctx, client, base, snappy.Encode(nil, wire.AppendProto(nil, streams)))
}

func pushEncoded(ctx context.Context, client *http.Client, base string, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/loki/api/v1/push", bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-protobuf")
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusNoContent {
		return &refusedError{status: resp.StatusCode, text: string(text), retryAfter: resp.Header.Get("Retry-After")}
	}
	return nil
}

// refusedError is a response other than 204.
type refusedError struct {
	status           int
	text, retryAfter string
}

func (e *refusedError) Error() string { return fmt.Sprintf("status %d: %.300s", e.status, e.text) }

// lastRefusal returns the last response other than 204 to a push, or "".
func (w *workload) lastRefusal() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refusal
}

// check requires that every acknowledged line is found exactly once, that no line is found that was not pushed, and
// that a count query agrees. While results have a warning, it retries: on a busy machine a member or the bucket may
// respond late.
func (w *workload) check(t *testing.T, base string) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	require.NotEmpty(t, w.acked)
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		wrong, warned := w.wrong(t, base)
		if !warned || wrong == "" || time.Since(began) > time.Minute {
			require.Empty(t, wrong)
			return
		}
		t.Logf("asking again: %s", wrong)
	}
}

// wrong returns the error that check reports, or "", and whether a result had a warning.
func (w *workload) wrong(t *testing.T, base string) (wrong string, warned bool) {
	t.Helper()
	seen := map[string]int{}
	for n := range w.writers {
		for i := range streamsPerWriter {
			lines, late := queryPages(t, base, fmt.Sprintf(`{app="%s", writer="%d", stream="%d"}`, w.app, n, i), w.base.Add(-time.Second), time.Now().Add(time.Hour))
			warned = warned || late
			for _, line := range lines {
				seen[line]++
			}
		}
	}
	missing, double, strange := 0, 0, 0
	example := ""
	for line := range w.acked {
		if seen[line] == 0 {
			missing++
			example = line
		}
	}
	for line, n := range seen {
		if n > 1 {
			double++
			example = line
		}
		if _, ok := w.tried[line]; !ok {
			strange++
			example = line
		}
	}
	if missing+double+strange > 0 {
		return fmt.Sprintf("of %d acked lines %d are missing, %d double, %d never pushed, e.g. %q", len(w.acked), missing, double, strange, example), warned
	}
	counted, late, err := w.countWarned(http.DefaultClient, base)
	require.NoError(t, err)
	if counted != len(seen) {
		return fmt.Sprintf("count_over_time finds %d lines, and there are %d", counted, len(seen)), warned || late
	}
	return "", warned || late
}

// queryAll returns all lines of a selector. While results have a warning, it retries for up to 30 s.
func queryAll(t *testing.T, base, query string, start, end time.Time) []string {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		lines, warned := queryPages(t, base, query, start, end)
		if !warned || time.Since(began) > 30*time.Second {
			return lines
		}
	}
}

// queryPages returns all lines of a selector, page by page, and whether a result had a warning.
func queryPages(t *testing.T, base, query string, start, end time.Time) (lines []string, warned bool) {
	t.Helper()
	const page = 5000
	from := start.UnixNano()
	for {
		var answer struct {
			Data struct {
				Result []struct {
					Values [][2]string `json:"values"`
				} `json:"result"`
			} `json:"data"`
		}
		warnings := getJSONOnce(t, base, "/loki/api/v1/query_range", url.Values{
			"query": {query}, "start": {strconv.FormatInt(from, 10)}, "end": {strconv.FormatInt(end.UnixNano(), 10)},
			"limit": {strconv.Itoa(page)}, "direction": {"forward"},
		}, &answer)
		warned = warned || len(warnings) > 0
		n := 0
		for _, s := range answer.Data.Result {
			for _, v := range s.Values {
				n++
				lines = append(lines, v[1])
				ts, err := strconv.ParseInt(v[0], 10, 64)
				require.NoError(t, err)
				from = max(from, ts+1)
			}
		}
		if n < page {
			return lines, warned
		}
	}
}

// getJSON requests a path and decodes the response. While it has a warning, getJSON retries for up to 30 s: on a busy
// machine a member or the bucket may respond late.
func getJSON(t *testing.T, base, path string, params url.Values, into any) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		warnings := getJSONOnce(t, base, path, params, into)
		if len(warnings) == 0 || time.Since(began) > 30*time.Second {
			return
		}
		t.Logf("asking again: %q", warnings)
	}
}

// getJSONOnce is getJSON without retries, and returns the warnings. They can persist while a member is down.
func getJSONOnce(t *testing.T, base, path string, params url.Values, into any) []string {
	t.Helper()
	resp, err := http.Get(base + path + "?" + params.Encode())
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equalf(t, http.StatusOK, resp.StatusCode, "%s?%s: %s", path, params.Encode(), body)
	var warned struct{ Warnings []string }
	require.NoError(t, json.Unmarshal(body, &warned))
	reflect.ValueOf(into).Elem().SetZero() // it may have an earlier response
	require.NoError(t, json.Unmarshal(body, into))
	return warned.Warnings
}

func expand(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }
