package faults

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// TestS3Faults reads a bucket with each of the faults of S3 in turn, and checks that a process that has only the bucket
// returns correct results, and that the command check finds no problem.
// It runs alone, because it bounds the peak of memory, and an answer that takes a second would be a further fault.
func TestS3Faults(t *testing.T) {
	_, proxy, url := harness.StartS3(t, 1)
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, harness.OnS3, "{{S3}}", url))
	p.Start()
	w := harness.NewWorkload(3)
	for range 4 { // several tables' files
		harness.PushFor(w, p.URL, 200*time.Millisecond)
		harness.WaitFlushed(t, p, time.Minute)
	}
	require.NoError(t, p.Stop(), p.Log())

	// A fault affects the first request for each object, so that runs are reproducible.
	first := func(want func(r *http.Request) bool) func(r *http.Request) bool {
		seen := map[string]bool{}
		return func(r *http.Request) bool {
			hit := want(r) && !seen[r.Method+r.RequestURI]
			seen[r.Method+r.RequestURI] = seen[r.Method+r.RequestURI] || hit
			return hit
		}
	}
	list := func(r *http.Request) bool { return r.Method == http.MethodGet && r.URL.Query().Has("list-type") }
	object := func(r *http.Request) bool { return r.Method == http.MethodGet && !r.URL.Query().Has("list-type") }
	// The store requests a missing object to check whether the bucket responds. This request succeeds.
	all := func(r *http.Request) bool { return !strings.Contains(r.URL.Path, "__logstore__/ping") }
	resync := strings.Replace(harness.OnS3, "boltdb_shipper:", "boltdb_shipper:\n    resync_interval: 100ms", 1)
	for name, rule := range map[string]faultproxy.Rule{
		"stale listing":  {Match: list, Fault: faultproxy.StaleListing()},
		"slow down":      {Match: first(all), Fault: faultproxy.SlowDown()},
		"time-out":       {Match: first(all), Count: 4, Fault: faultproxy.Hang()},
		"truncated body": {Match: first(object), Fault: faultproxy.Truncate(100)},
		"short length":   {Match: first(object), Fault: faultproxy.ShortLength(9)},
		"long length":    {Match: first(object), Fault: faultproxy.LongLength(9)},
		"damaged body":   {Match: first(object), Fault: faultproxy.Damage()},
		"reset":          {Match: first(all), Fault: faultproxy.Reset()},
	} {
		t.Run(name, func(t *testing.T) {
			proxy.Heal()
			dir := t.TempDir()
			config := strings.Replace(resync, "max_retries: 3", "max_retries: 10", 1)
			args := "-config.file=" + harness.WriteConfig(t, dir, config, "{{S3}}", url)
			p := harness.NewProcess(t, dir, args)
			t.Cleanup(func() {
				if t.Failed() {
					t.Log(p.Log())
				}
			})
			p.Start()
			if name == "stale listing" {
				w.Check(t, p.URL) // objects that were never listed cannot be missed
			}
			proxy.Requests()
			proxy.Break(rule)
			for range 3 {
				w.Check(t, p.URL)
				time.Sleep(150 * time.Millisecond) // the cached listing has expired then
			}
			files, err := filepath.Glob(filepath.Join(dir, "index-cache", "*", "*"))
			require.NoError(t, err)
			require.NotEmpty(t, files)
			peak := p.PeakMemory() >> 20
			require.Less(t, peak, int64(250))
			require.NoError(t, p.Stop(), p.Log())
			_, broken := proxy.Requests()
			require.Greater(t, broken, 3)
			if name != "stale listing" {
				proxy.Heal()
				if rule.Match = first(object); strings.Contains("slow down, time-out, reset", name) {
					rule.Match = first(all)
				}
				proxy.Break(rule)
				out, err := exec.Command(harness.Binary(t), "check", args, "-grace=0").CombinedOutput()
				require.NoError(t, err, string(out))
				require.Contains(t, string(out), "no problem found")
			}
			t.Logf("%d requests broken, peak memory %d MiB", broken, peak)
		})
	}
}
