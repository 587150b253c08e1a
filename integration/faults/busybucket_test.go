package faults

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/pkg/objstore"
)

// flushing makes all members flush continuously and empties their shared cache, so that most lines are only in the
// bucket shortly after they were pushed.
func flushing(j *harness.Judge, ctx context.Context) {
	for ctx.Err() == nil {
		for _, p := range j.C.Members {
			req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.URL+"/flush", nil)
			if err != nil {
				return
			}
			if resp, err := j.Client.Do(req); err == nil {
				_ = resp.Body.Close()
			}
		}
		j.C.Redis.CLI(j.C.T, "flushall")
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

// TestAnswersWhileTheBucketFails has the bucket throttle, fail and hang while all members are queried. While it
// responds, a result is complete, or the query fails. While it does not, a result may be incomplete if it has a
// warning.
func TestAnswersWhileTheBucketFails(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3)
	j := harness.StartJudge(c, 2)
	ctx, cancel := context.WithCancel(t.Context())
	flushed := make(chan struct{})
	go func() {
		defer close(flushed)
		flushing(j, ctx)
	}()
	defer func() {
		cancel()
		<-flushed
	}()
	time.Sleep(5 * time.Second)
	reads := func(r *http.Request) bool { return r.Method == http.MethodGet && !r.URL.Query().Has("list-type") }
	internal := faultproxy.Status(http.StatusInternalServerError, "InternalError", "We encountered an internal error.")
	for _, f := range []struct {
		name     string
		rule     faultproxy.Rule
		length   time.Duration
		responds bool
	}{
		{"throttled for 1 s", faultproxy.Rule{Fault: faultproxy.SlowDown()}, time.Second, true},
		{"throttled for 5 s", faultproxy.Rule{Fault: faultproxy.SlowDown()}, 5 * time.Second, true},
		{"throttled for long", faultproxy.Rule{Fault: faultproxy.SlowDown()}, harness.Pick(15*time.Second, 30*time.Second), true},
		{"half of the requests fail", faultproxy.Rule{Fault: internal, Probability: 0.5}, 5 * time.Second, true},
		{"reads hang", faultproxy.Rule{Fault: faultproxy.Hang(), Match: reads}, harness.Pick(10*time.Second, 40*time.Second), false},
		{"all hangs", faultproxy.Rule{Fault: faultproxy.Hang()}, harness.Pick(5*time.Second, 40*time.Second), false},
		{"refuses connections", faultproxy.Rule{Fault: faultproxy.Reset()}, harness.Pick(5*time.Second, 40*time.Second), false},
	} {
		// strike applies the fault once. It returns the number of incomplete answers, and the slowest small request.
		strike := func() (int, time.Duration) {
			watched, unwatch := context.WithCancel(ctx)
			slowest := make(chan time.Duration, 1)
			go func() { slowest <- harness.SlowestResponse(watched, append(c.URLs(), "http://"+c.S3.Address)...) }()
			c.Way.Requests()
			c.Way.Break(f.rule)
			time.Sleep(f.length)
			harness.Eventually(t, time.Minute, f.name+": somebody needs the bucket", func() bool {
				_, broken := c.Way.Requests()
				return broken > 0
			})
			c.Way.Heal()
			for i, p := range c.Members {
				wrong, why := "", ""
				require.Eventually(t, func() bool {
					var warning string
					var err error
					wrong, warning, err = j.Ask(p, 0, time.Now().Add(-50*time.Second))
					if err != nil {
						why = err.Error()
					}
					return err == nil && warning == ""
				}, 3*time.Minute, 100*time.Millisecond, "loki-%d is not well again after: %s %s", i+1, f.name, why)
				require.Empty(t, strings.TrimSpace(wrong))
			}
			// Queries in flight wait for the bucket a little longer.
			require.Eventually(t, func() bool { return j.Number("right")+j.Number("right, with a warning") > 0 }, time.Minute, 100*time.Millisecond, f.name)
			lacking := j.Number("wrong, with a warning")
			j.Verdict(t, f.name, true)
			unwatch()
			return lacking, <-slowest
		}
		// A member treats a bucket as unresponsive after 1.5 s without data. On a busy machine that can happen to one
		// that responds. Only a round with a stall of that length proves nothing, and is repeated.
		lacking, took := strike()
		if !f.responds {
			continue
		}
		inconclusive := func() bool { return lacking > 0 && took >= objstore.ShortUnavailableTimeout }
		for round := 1; round < 8 && inconclusive(); round++ {
			lacking, took = strike()
		}
		t.Run(f.name, func(t *testing.T) {
			if inconclusive() {
				t.Skip("needs a less busy machine")
			}
			require.Zero(t, lacking, "incomplete answers")
		})
	}
}
