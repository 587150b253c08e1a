package soak

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"logstore/integration/harness/needs"
)

// roundCounter is a proxy for a bucket that counts round trips. While it measures, it holds all requests until the
// members have nothing left to do, and then passes them on together. That is one round trip, however busy the machine
// is.
type roundCounter struct {
	address string
	proxy   *httputil.ReverseProxy

	mu sync.Mutex
	// measuring is the running measurement, or nil.
	measuring *traffic
	// held are the kinds of the requests that wait for release to be closed. passing counts those that do not wait any
	// more and have no response yet.
	held    []string
	release chan struct{}
	passing int
}

// traffic is what some work has requested of the bucket.
type traffic struct {
	requests int
	bytes    int
	// rounds has the number of requests of each kind in each round trip.
	rounds []map[string]int
}

// chain describes the round trips, one on a line.
func (t *traffic) chain() string {
	var b strings.Builder
	for i, round := range t.rounds {
		fmt.Fprintf(&b, "\n%3d:", i+1)
		for _, kind := range slices.Sorted(maps.Keys(round)) {
			fmt.Fprintf(&b, " %d × %s", round[kind], kind)
		}
	}
	return b.String()
}

func startRoundCounter(t *testing.T, target string) *roundCounter {
	needs.Linux(t, "/proc")
	t.Helper()
	c := &roundCounter{
		proxy:   httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target}),
		release: make(chan struct{}),
	}
	c.proxy.Transport = &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 256}
	c.proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) {
		w.WriteHeader(http.StatusBadGateway)
	}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	c.address = server.Listener.Addr().String()
	return c
}

// requestKind names a request for index files, skip indexes or chunks. It is empty for the work in the background.
func requestKind(r *http.Request) string {
	verb := r.Method
	_, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if key == "" {
		verb, key = "LIST", r.URL.Query().Get("prefix")
	}
	switch {
	case strings.HasPrefix(key, "logstore/"):
		return verb + " skip indexes"
	case strings.HasPrefix(key, "fake/") && verb != "LIST":
		return verb + " chunk"
	case strings.HasPrefix(key, "index/") && !strings.Contains(key, "delete_requests"),
		strings.HasPrefix(key, "__logstore__/short-index/"):
		return verb + " index"
	}
	return ""
}

// ServeHTTP implements http.Handler.
func (c *roundCounter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind := requestKind(r)
	c.mu.Lock()
	measuring, release := c.measuring, c.release
	if measuring == nil || kind == "" {
		c.mu.Unlock()
		c.proxy.ServeHTTP(w, r)
		return
	}
	c.held = append(c.held, kind)
	c.mu.Unlock()

	<-release
	response := httptest.NewRecorder()
	c.proxy.ServeHTTP(response, r)
	size := response.Body.Len()
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = io.Copy(w, response.Body)
	_ = http.NewResponseController(w).Flush()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.passing--
	measuring.bytes += size
}

// measure runs work, which must not end the test, and returns its traffic. pids are the processes that do the work.
func (c *roundCounter) measure(pids []int, work func()) traffic {
	measured := &traffic{}
	c.mu.Lock()
	c.measuring = measured
	c.mu.Unlock()
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()

	// The members are calm if they were idle at several looks in a row, and sent no request in between.
	const calmLooks, pause = 3, 4 * time.Millisecond
	for calm, seen := 0, 0; ; {
		select {
		case <-done:
			c.mu.Lock()
			defer c.mu.Unlock()
			c.measuring = nil
			c.releaseLocked(measured) // Nothing has waited for these requests.
			return *measured
		case <-time.After(pause):
		}
		busy := slices.ContainsFunc(pids, isRunning)
		c.mu.Lock()
		if calm++; busy || c.passing > 0 || len(c.held) != seen {
			calm = 0
		}
		if seen = len(c.held); calm >= calmLooks && seen > 0 {
			measured.rounds = append(measured.rounds, c.releaseLocked(measured))
		}
		c.mu.Unlock()
	}
}

// releaseLocked passes on the held requests, and returns their number by kind.
func (c *roundCounter) releaseLocked(measured *traffic) map[string]int {
	round := map[string]int{}
	for _, kind := range c.held {
		round[kind]++
	}
	measured.requests += len(c.held)
	c.passing += len(c.held)
	close(c.release)
	c.held, c.release = nil, make(chan struct{})
	return round
}

// isRunning reports whether a thread of a process runs, waits for a processor, or waits for the disk.
func isRunning(pid int) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	return slices.ContainsFunc(files, func(file string) bool {
		text, _ := os.ReadFile(file) // The thread may have ended.
		state := text[bytes.LastIndexByte(text, ')')+1:]
		return bytes.HasPrefix(state, []byte(" R")) || bytes.HasPrefix(state, []byte(" D"))
	})
}
