package faults

import (
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// breakS3 makes one in three requests fail, each with one of the faults of S3 and the network.
func breakS3(proxy *faultproxy.Proxy) {
	proxy.Heal()
	for _, fault := range []faultproxy.Fault{
		faultproxy.SlowDown(), faultproxy.Status(http.StatusInternalServerError, "InternalError", "We encountered an internal error."),
		faultproxy.Reset(), faultproxy.LoseAnswer(), faultproxy.Truncate(20), faultproxy.ResetInBody(20), faultproxy.ShortLength(7),
		faultproxy.Damage(), faultproxy.Latency(200 * time.Millisecond),
	} {
		proxy.Break(faultproxy.Rule{Probability: 0.04, Fault: fault})
	}
	proxy.Break(faultproxy.Rule{Probability: 0.02, Fault: faultproxy.Hang()})
}

// breakOnce makes the first request for each object fail, which readers must not notice.
func breakOnce(proxy *faultproxy.Proxy) {
	seen := map[string]bool{}
	proxy.Break(faultproxy.Rule{Fault: faultproxy.SlowDown(), Match: func(r *http.Request) bool {
		first := !seen[r.Method+r.RequestURI]
		seen[r.Method+r.RequestURI] = true
		return first
	}})
}

// TestCrashS3 kills the process repeatedly while its bucket returns errors, resets connections, and truncates and
// delays responses. It checks that every acknowledged line is found exactly once: after each restart, and at the end
// from the bucket alone.
func TestCrashS3(t *testing.T) {
	t.Parallel()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	_, proxy, url := harness.StartS3(t, seed)
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, harness.OnS3, "{{S3}}", url))
	rounds := 5
	if os.Getenv("LOGSTORE_SOAK") != "" {
		rounds = 100
	} else if testing.Short() {
		rounds = 2 // one round of each kind
	}
	w := harness.NewWorkload(4)
	requests, broken := 0, 0
	for round := range rounds {
		breakS3(proxy)
		if round%2 == 0 { // so often that retries fail, too
			proxy.Break(faultproxy.Rule{Method: http.MethodPut, Probability: 0.8, Fault: faultproxy.SlowDown()})
		}
		p.Start()
		for range 2 {
			harness.PushFor(w, p.URL, time.Duration(300+rng.IntN(1200))*time.Millisecond)
			harness.PostFlush(p.URL)
			time.Sleep(time.Duration(rng.IntN(300)) * time.Millisecond)
		}
		p.Kill()
		proxy.Heal()
		if round%2 == 1 {
			breakOnce(proxy)
		}
		p.Start()
		w.Check(t, p.URL)
		p.Kill()
		r, b := proxy.Requests()
		requests, broken = requests+r, broken+b
	}
	require.NotZero(t, broken)
	t.Logf("%d lines acked over %d crashes, %d of %d requests to S3 broken", len(w.Acked), 2*rounds, broken, requests)
	proxy.Heal()
	p.Start()
	harness.WaitFlushed(t, p, time.Minute)
	w.Check(t, p.URL)
	require.NoError(t, p.Stop(), p.Log())
	fromBucket(t, url, func(p *harness.Process) { w.Check(t, p.URL) })
}

// TestS3Away makes the bucket unresponsive while lines are pushed. The store accepts them until its memory limit, and
// then rejects pushes with the reason. When the bucket is available again, everything is uploaded.
// It runs alone, because it pushes as fast as it can, and bounds the peak of memory.
func TestS3Away(t *testing.T) {
	_, proxy, url := harness.StartS3(t, 1)
	dir := t.TempDir()
	config := strings.Replace(harness.OnS3, "memory_limit: 128MB", "memory_limit: 16MB", 1)
	config = strings.Replace(config, "chunk_idle_period: 2s", "chunk_idle_period: 2s\n  chunk_encoding: none", 1)
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, config, "{{S3}}", url))
	p.Start()
	w := harness.NewWorkload(4)
	w.Pause = 0
	harness.PushFor(w, p.URL, 200*time.Millisecond)
	proxy.Break(faultproxy.Rule{Fault: faultproxy.Hang()})
	harness.Eventually(t, 5*time.Minute, "a full memory refuses", func() bool {
		harness.PushFor(w, p.URL, 500*time.Millisecond)
		return w.LastRefusal() != ""
	})
	require.Contains(t, w.LastRefusal(), "503", "a full memory refuses")
	require.Contains(t, w.LastRefusal(), "memory")
	require.Less(t, p.PeakMemory(), int64(250<<20))
	t.Logf("%d lines acked, then %s; peak memory %d MB", len(w.Acked), w.LastRefusal(), p.PeakMemory()>>20)
	proxy.Heal()
	harness.WaitFlushed(t, p, time.Minute)
	w.Check(t, p.URL)
	harness.PushFor(w, p.URL, 100*time.Millisecond)
	require.NoError(t, p.Stop(), p.Log())
	fromBucket(t, url, func(p *harness.Process) { w.Check(t, p.URL) })
}

// fromBucket starts a process that has no data but the bucket, and calls check with it.
func fromBucket(t *testing.T, url string, check func(*harness.Process)) {
	t.Helper()
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, harness.OnS3, "{{S3}}", url))
	p.Start()
	check(p)
	files, err := filepath.Glob(filepath.Join(dir, "index-cache", "*", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, files, "the answers must come from the bucket's index")
	require.NoError(t, p.Stop(), p.Log())
}
