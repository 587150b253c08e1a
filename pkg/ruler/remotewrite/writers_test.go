package remotewrite

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang/snappy"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"github.com/prometheus/prometheus/prompb"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// receiver accepts samples, decodes them with Prometheus' own types, and responds with its status.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	status int
	got    []string
	times  []int64
	header http.Header
	asked  int
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := &receiver{status: http.StatusOK}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.asked++
		r.header = req.Header
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return // the sender stopped
		}
		raw, err := snappy.Decode(nil, body)
		if err != nil {
			t.Error(err)
		}
		var wr prompb.WriteRequest
		if err := wr.Unmarshal(raw); err != nil {
			t.Error(err)
		}
		if r.status != http.StatusOK {
			w.WriteHeader(r.status)
			return
		}
		var got []string
		var times []int64
		for _, ts := range wr.Timeseries {
			name := ""
			for _, l := range ts.Labels {
				if l.Name == "n" {
					name = l.Value
				}
			}
			got, times = append(got, name), append(times, ts.Samples[0].Timestamp)
		}
		r.got, r.times = append(r.got, got...), append(r.times, times...)
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) set(change func(*receiver)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(r)
}

func (r *receiver) names() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]string{}, r.got...)
}

func (r *receiver) target(name string) Target {
	t := DefaultTarget
	t.Name, t.URL, t.Deadline, t.MinBackoff, t.MaxBackoff = name, r.URL+"/write", 0, time.Millisecond, 5*time.Millisecond
	t.Headers = map[string]string{"X-Own": "value"}
	return t
}

func config(dir string, targets ...Target) Config {
	c := DefaultConfig
	c.Dir = dir
	c.Targets = func(string) ([]Target, error) { return targets, nil }
	return c
}

func run(t *testing.T, cfg Config) (*Writers, func()) {
	t.Helper()
	ws, err := New(cfg, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- ws.Run(ctx) }()
	require.Eventually(t, func() bool { ws.mu.Lock(); defer ws.mu.Unlock(); return ws.ctx != nil }, time.Minute, time.Millisecond)
	return ws, func() {
		cancel()
		require.NoError(t, <-done)
	}
}

// samples returns numbered samples from first on; the label n is the number.
func samples(first, count int) []Sample {
	var out []Sample
	for i := range count {
		out = append(out, Sample{Labels: labels.FromStrings("__name__", "r", "n", fmt.Sprint(first+i)), Time: int64(first + i), Value: float64(first + i)})
	}
	return out
}

func numbers(first, count int) (out []string) {
	for i := range count {
		out = append(out, fmt.Sprint(first+i))
	}
	return out
}

func eventually(t *testing.T, holds func() bool) {
	t.Helper()
	require.Eventually(t, holds, time.Minute, time.Millisecond)
}

func TestSend(t *testing.T) {
	r := newReceiver(t)
	cfg := config(t.TempDir(), r.target("a"))
	cfg.ExternalLabels, cfg.UserAgent = labels.FromStrings("cluster", "one"), "logstore/1.2.3"
	ws, stop := run(t, cfg)
	require.NoError(t, ws.Append("t", samples(0, 1200)))
	eventually(t, func() bool { return len(r.names()) == 1200 })
	require.Equal(t, numbers(0, 1200), r.names(), "in order")
	require.Equal(t, "logstore/1.2.3 value snappy application/x-protobuf 0.1.0", strings.Join([]string{r.header.Get("User-Agent"), r.header.Get("X-Own"), r.header.Get("Content-Encoding"), r.header.Get("Content-Type"), r.header.Get("X-Prometheus-Remote-Write-Version")}, " "))
	eventually(t, func() bool { return testutil.ToFloat64(ws.m.pending.WithLabelValues("t", "a")) == 0 })
	require.NotZero(t, testutil.ToFloat64(ws.m.lastSuccess.WithLabelValues("t", "a")))
	stop()
	require.ErrorIs(t, ws.Append("t", samples(0, 1)), ErrStopped)
}

func TestOutageOverRestarts(t *testing.T) {
	down, r, other := newReceiver(t), newReceiver(t), newReceiver(t)
	down.set(func(r *receiver) { r.status = http.StatusServiceUnavailable })
	r.set(func(r *receiver) { r.status = http.StatusServiceUnavailable })
	cfg := config(t.TempDir(), down.target("a"), other.target("b"))
	cfg.Memory = 1000 // most must come from the WAL
	n := 0
	for range 3 {
		ws, stop := run(t, cfg)
		for range 20 {
			require.NoError(t, ws.Append("t", samples(n, 50)))
			n += 50
		}
		eventually(t, func() bool { // the receiver that is available has them at once
			w := ws.writers["t"]
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.acked["b"] == w.next-1
		})
		stop()
	}
	require.Empty(t, down.names())
	// It is available again at another address: the old one may still read a request that was in flight at a stop, and must not
	// accept it then.
	cfg.Targets = func(string) ([]Target, error) { return []Target{r.target("a"), other.target("b")}, nil }
	ws, stop := run(t, cfg)
	require.NoError(t, ws.Append("t", samples(n, 50)))
	n += 50
	r.set(func(r *receiver) { r.status = http.StatusOK })
	eventually(t, func() bool { return len(r.names()) >= n })
	require.Equal(t, numbers(0, n), r.names())
	eventually(t, func() bool { return len(other.names()) >= n })
	require.Equal(t, numbers(0, n), other.names(), "nothing is sent twice to who had it")
	// When all receivers have everything, the WAL is empty.
	w := ws.writers["t"]
	eventually(t, func() bool { return w.truncate(time.Now()) == nil && w.wal.Size() == 0 })
	stop()
	files, err := filepath.Glob(filepath.Join(cfg.Dir, "t", "log", "*"))
	require.NoError(t, err)
	require.Empty(t, files)
}

func TestNoReplay(t *testing.T) {
	down, r := newReceiver(t), newReceiver(t)
	down.set(func(r *receiver) { r.status = http.StatusServiceUnavailable })
	cfg := config(t.TempDir(), down.target("a"))
	ws, stop := run(t, cfg)
	require.NoError(t, ws.Append("t", samples(0, 5)))
	stop()
	cfg.Targets = func(string) ([]Target, error) { return []Target{r.target("a")}, nil } // the same receiver at another address
	cfg.Replay = func(string) bool { return false }
	ws, stop = run(t, cfg)
	require.NoError(t, ws.Append("t", samples(5, 5)))
	eventually(t, func() bool { return len(r.names()) == 5 })
	require.Equal(t, numbers(5, 5), r.names())
	stop()
}

// Rejected samples are sent once, as the specification requires: the receiver may have accepted others of the same request.
func TestRefusalIsFinal(t *testing.T) {
	r := newReceiver(t)
	ws, stop := run(t, config(t.TempDir(), r.target("a")))
	failed := func() int { return int(testutil.ToFloat64(ws.m.failed.WithLabelValues("t", "a"))) }
	for i, status := range []int{400, 401, 403, 404, 408, 409, 413, 422, 499} {
		r.set(func(r *receiver) { r.status = status })
		require.NoError(t, ws.Append("t", samples(5*i, 5)))
		eventually(t, func() bool { return failed() == 5*(i+1) })
		r.set(func(r *receiver) { require.Equal(t, i+1, r.asked, status) })
	}
	require.Zero(t, testutil.ToFloat64(ws.m.retried.WithLabelValues("t", "a")))
	r.set(func(r *receiver) { r.status = http.StatusTooManyRequests })
	require.NoError(t, ws.Append("t", samples(100, 5)))
	eventually(t, func() bool { return testutil.ToFloat64(ws.m.retried.WithLabelValues("t", "a")) > 10 })
	r.set(func(r *receiver) { r.status = http.StatusOK })
	eventually(t, func() bool { return len(r.names()) == 5 })
	require.Equal(t, numbers(100, 5), r.names())
	stop()
}

// TestKnownSamplesTakeNoneAlong repeats evaluations that another member has sent in part, to a receiver that rejects a whole
// request, as Prometheus does, if it has one of the samples or a later one.
func TestKnownSamplesTakeNoneAlong(t *testing.T) {
	var mu sync.Mutex
	now := time.Now().UnixMilli()
	last := now - 5000 // the other member has sent samples up to here
	var got []int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		raw, err := snappy.Decode(nil, body)
		var wr prompb.WriteRequest
		if err != nil || wr.Unmarshal(raw) != nil {
			t.Error("no request of remote write")
		}
		mu.Lock()
		defer mu.Unlock()
		for _, series := range wr.Timeseries {
			if series.Samples[0].Timestamp <= last {
				http.Error(w, "out of order sample", http.StatusBadRequest)
				return
			}
		}
		for _, series := range wr.Timeseries {
			last = series.Samples[0].Timestamp
			got = append(got, last-now)
		}
	}))
	defer server.Close()
	to := (&receiver{Server: server}).target("a")
	to.Deadline = 100 * time.Millisecond
	ws, stop := run(t, config(t.TempDir(), to))
	defer stop()
	w, err := ws.writer("t")
	require.NoError(t, err)
	for range maxResent + 1 { // so that this is long after the start
		w.mu.Lock()
		w.next++
		w.mu.Unlock()
	}
	for ms := int64(-8000); ms <= 0; ms += 1000 {
		require.NoError(t, ws.Append("t", []Sample{{Labels: labels.FromStrings("__name__", "r"), Time: now + ms, Value: 1}}))
	}
	eventually(t, func() bool { mu.Lock(); defer mu.Unlock(); return len(got) > 0 && got[len(got)-1] == 0 })
	require.Equal(t, []int64{-4000, -3000, -2000, -1000, 0}, got)
}

func TestTooOldIsDropped(t *testing.T) {
	r := newReceiver(t)
	r.set(func(r *receiver) { r.status = http.StatusBadGateway })
	cfg := config(t.TempDir(), r.target("a"))
	cfg.MaxAge = 50 * time.Millisecond
	ws, stop := run(t, cfg)
	gone := func() int {
		return int(testutil.ToFloat64(ws.m.failed.WithLabelValues("t", "a")) + testutil.ToFloat64(ws.m.dropped.WithLabelValues("t", "a")))
	}
	require.NoError(t, ws.Append("t", samples(0, 5)))
	eventually(t, func() bool { return gone() == 5 })
	r.set(func(r *receiver) { r.status = http.StatusOK })
	n := 5
	for len(r.names()) == 0 { // on a busy machine more of them become too old
		require.NoError(t, ws.Append("t", samples(n, 5)))
		n += 5
		eventually(t, func() bool { return gone()+len(r.names()) == n })
	}
	require.Equal(t, numbers(n-5, 5), r.names())
	stop()
}

func TestSizeIsBounded(t *testing.T) {
	r := newReceiver(t)
	r.set(func(r *receiver) { r.status = http.StatusBadGateway })
	cfg := config(t.TempDir(), r.target("a"))
	cfg.MaxSize, cfg.Memory = 10_000, 1000
	ws, stop := run(t, cfg)
	w, err := ws.writer("t")
	require.NoError(t, err)
	for i := range 50 {
		require.NoError(t, ws.Append("t", samples(i*50, 50)))
		w.wal.Cut()
	}
	require.NoError(t, w.truncate(time.Now()))
	require.LessOrEqual(t, w.wal.Size(), cfg.MaxSize)
	r.set(func(r *receiver) { r.status = http.StatusOK })
	eventually(t, func() bool { got := r.names(); return len(got) > 0 && got[len(got)-1] == "2499" })
	stop()
}

func TestRelabel(t *testing.T) {
	r := newReceiver(t)
	target := r.target("a")
	drop, set := relabel.DefaultRelabelConfig, relabel.DefaultRelabelConfig
	drop.SourceLabels, drop.Regex, drop.Action = model.LabelNames{"n"}, relabel.MustNewRegexp("1|2"), relabel.Drop
	set.Regex, set.TargetLabel, set.Replacement = relabel.MustNewRegexp("(.*)"), "n", "new"
	target.Relabel = []*relabel.Config{&drop, &set}
	for _, c := range target.Relabel {
		require.NoError(t, c.Validate(model.LegacyValidation))
	}
	ws, stop := run(t, config(t.TempDir(), target))
	require.NoError(t, ws.Append("t", samples(0, 4)))
	eventually(t, func() bool { return len(r.names()) == 2 })
	require.Equal(t, []string{"new", "new"}, r.names())
	stop()
}

func TestTargetsChange(t *testing.T) {
	a, b := newReceiver(t), newReceiver(t)
	var mu sync.Mutex
	var targets []Target
	set := func(list ...Target) {
		mu.Lock()
		defer mu.Unlock()
		targets = list
	}
	cfg := config(t.TempDir())
	cfg.RefreshPeriod = time.Millisecond
	cfg.Targets = func(string) ([]Target, error) {
		mu.Lock()
		defer mu.Unlock()
		return targets, nil
	}
	ws, stop := run(t, cfg)
	require.NoError(t, ws.Append("t", samples(0, 5)), "without a target they are dropped")
	set(a.target("a"))
	eventually(t, func() bool { return ws.Append("t", samples(5, 1)) == nil && len(a.names()) > 0 })
	set(a.target("a"), b.target("b"))
	eventually(t, func() bool {
		require.NoError(t, ws.Append("t", samples(6, 1)))
		return len(b.names()) > 0
	})
	require.NotContains(t, b.names(), "5", "a new target gets what is new")
	set(b.target("b"))
	eventually(t, func() bool { ws.mu.Lock(); defer ws.mu.Unlock(); return len(ws.writers["t"].targets) == 1 })
	stop()
}

func TestDamagedLogAndPositions(t *testing.T) {
	r := newReceiver(t)
	r.set(func(r *receiver) { r.status = http.StatusBadGateway })
	cfg := config(t.TempDir(), r.target("a"))
	ws, stop := run(t, cfg)
	for i := range 10 {
		require.NoError(t, ws.Append("t", samples(i*10, 10)))
	}
	stop()
	files, err := filepath.Glob(filepath.Join(cfg.Dir, "t", "log", "*"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	copy(text[len(text)/2:], make([]byte, 50))
	require.NoError(t, os.WriteFile(files[0], text, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(cfg.Dir, "t", positionsFile), []byte("{"), 0o600))
	r.set(func(r *receiver) { r.status = http.StatusOK })
	ws, stop = run(t, cfg)
	require.NoError(t, ws.Append("t", samples(100, 10)))
	eventually(t, func() bool { got := r.names(); return len(got) > 0 && got[len(got)-1] == "109" })
	require.NotZero(t, testutil.ToFloat64(ws.m.damaged))
	stop()
}

func TestSampleRoundTrip(t *testing.T) {
	want := []Sample{
		{Labels: labels.FromStrings("__name__", "r", "a", "ü"), Time: 1700000000123, Value: -1.5}, {Labels: labels.FromStrings("a", "\xff"), Time: -1, Value: math.Inf(1)},
	}
	body, err := encodeSamples(want)
	require.NoError(t, err)
	got, err := decodeSamples(body)
	require.NoError(t, err)
	require.Equal(t, want, got)
	body, err = encodeSamples([]Sample{{Labels: labels.FromStrings("a", "b"), Time: 3, Value: 1}})
	require.NoError(t, err)
	require.Equal(t, "0a15"+"0a060a0161120162"+"120b09000000000000f03f1003", hex.EncodeToString(body)) // as Prometheus and older versions encode it
}

func FuzzRecord(f *testing.F) {
	body, err := encodeSamples(samples(0, 1))
	require.NoError(f, err)
	f.Add((&record{seq: 1, n: 1, body: body}).encode())
	f.Fuzz(func(_ *testing.T, b []byte) {
		if rec, err := decodeRecord(b); err == nil {
			_, _ = decodeSamples(rec.body) // it must not panic
		}
	})
}
