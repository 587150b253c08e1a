package harness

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

// Workload pushes numbered lines from several writers and records which were acknowledged. Each writer has its own
// streams, and every line of a run is different.
type Workload struct {
	// app is the label app of all lines.
	app     string
	writers int
	// Pause is the time between two pushes of a writer.
	Pause time.Duration
	// Base is the start time. Each line is 0.1 ms later than the one before.
	Base time.Time

	mu      sync.Mutex
	refusal string           // the reason of the last rejected push
	Acked   map[string]int64 // line -> timestamp
	tried   map[string]struct{}
	Seq     atomic.Int64
}

func NewWorkload(writers int) *Workload {
	return &Workload{app: "crash", writers: writers, Pause: 5 * time.Millisecond, Base: time.Now().Add(-30 * time.Minute), Acked: map[string]int64{}, tried: map[string]struct{}{}}
}

const (
	streamsPerWriter = 3
	linesPerPush     = 20
)

// Run pushes until the context ends, at least once per writer. It does not cancel pushes, because their lines could
// arrive while others are counted. Failed pushes are not recorded as acknowledged: their lines may or may not be
// stored.
func (w *Workload) Run(ctx context.Context, base string) {
	var wg sync.WaitGroup
	for n := range w.writers {
		wg.Go(func() {
			client := &http.Client{Timeout: 10 * time.Second}
			for {
				w.pushOnce(context.WithoutCancel(ctx), client, base, n)
				if ctx.Err() != nil {
					return
				}
				time.Sleep(w.Pause)
			}
		})
	}
	wg.Wait()
}

func (w *Workload) pushOnce(ctx context.Context, client *http.Client, base string, writer int) {
	streams, lines := w.next(writer)
	err := PushProto(ctx, client, base, streams)
	if err == nil {
		w.ack(lines)
		return
	}
	if refused := (*RefusedError)(nil); errors.As(err, &refused) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.refusal = err.Error()
	}
}

// next returns the next push of a writer, and its lines, which count as tried.
func (w *Workload) next(writer int) ([]wire.PushStream, map[string]int64) {
	streams := make([]wire.PushStream, streamsPerWriter)
	lines := map[string]int64{}
	for i := range streams {
		streams[i].Labels = fmt.Sprintf(`{app="%s", writer="%d", stream="%d"}`, w.app, writer, i)
		for range linesPerPush {
			seq := w.Seq.Add(1)
			ts := w.Base.Add(time.Duration(seq) * 100 * time.Microsecond).UnixNano()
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

func (w *Workload) ack(lines map[string]int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for line, ts := range lines {
		w.Acked[line] = ts
	}
}

func (w *Workload) Acks() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.Acked)
}

func (w *Workload) tries() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.tried)
}

// PushProto sends protobuf compressed with snappy, as promtail does.
func PushProto(ctx context.Context, client *http.Client, base string, streams []wire.PushStream) error {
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
		return &RefusedError{Status: resp.StatusCode, Text: string(text), RetryAfter: resp.Header.Get("Retry-After")}
	}
	return nil
}

// RefusedError is a response other than 204.
type RefusedError struct {
	Status           int
	Text, RetryAfter string
}

func (e *RefusedError) Error() string { return fmt.Sprintf("status %d: %.300s", e.Status, e.Text) }

// LastRefusal returns the last response other than 204 to a push, or "".
func (w *Workload) LastRefusal() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refusal
}

// Check requires that every acknowledged line is found exactly once, that no line is found that was not pushed, and
// that a count query agrees. While results have a warning, it retries: on a busy machine a member or the bucket may
// respond late.
func (w *Workload) Check(t *testing.T, base string) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	require.NotEmpty(t, w.Acked)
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
func (w *Workload) wrong(t *testing.T, base string) (wrong string, warned bool) {
	t.Helper()
	seen := map[string]int{}
	for n := range w.writers {
		for i := range streamsPerWriter {
			lines, late := QueryAllOnce(t, base, fmt.Sprintf(`{app="%s", writer="%d", stream="%d"}`, w.app, n, i), w.Base.Add(-time.Second), time.Now().Add(time.Hour))
			warned = warned || late
			for _, line := range lines {
				seen[line]++
			}
		}
	}
	missing, double, strange := 0, 0, 0
	example := ""
	for line := range w.Acked {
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
		return fmt.Sprintf("of %d acked lines %d are missing, %d double, %d never pushed, e.g. %q", len(w.Acked), missing, double, strange, example), warned
	}
	counted, late, err := w.countWarned(http.DefaultClient, base)
	require.NoError(t, err)
	if counted != len(seen) {
		return fmt.Sprintf("count_over_time finds %d lines, and there are %d", counted, len(seen)), warned || late
	}
	return "", warned || late
}

// QueryAll returns all lines of a selector. While results have a warning, it retries for up to 30 s.
func QueryAll(t *testing.T, base, query string, start, end time.Time) []string {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		lines, warned := QueryAllOnce(t, base, query, start, end)
		if !warned || time.Since(began) > 30*time.Second {
			return lines
		}
	}
}

// QueryAllOnce returns all lines of a selector, page by page, and whether a result had a warning.
func QueryAllOnce(t *testing.T, base, query string, start, end time.Time) (lines []string, warned bool) {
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
		warnings := GetJSONOnce(t, base, "/loki/api/v1/query_range", url.Values{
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

// GetJSON requests a path and decodes the response. While it has a warning, GetJSON retries for up to 30 s: on a busy
// machine a member or the bucket may respond late.
func GetJSON(t *testing.T, base, path string, params url.Values, into any) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		warnings := GetJSONOnce(t, base, path, params, into)
		if len(warnings) == 0 || time.Since(began) > 30*time.Second {
			return
		}
		t.Logf("asking again: %q", warnings)
	}
}

// GetJSONOnce is GetJSON without retries, and returns the warnings. They can persist while a member is down.
func GetJSONOnce(t *testing.T, base, path string, params url.Values, into any) []string {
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

func Expand(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

// PushFor runs the workload for a while. Each writer pushes at least once.
func PushFor(w *Workload, base string, d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	w.Run(ctx, base)
}
