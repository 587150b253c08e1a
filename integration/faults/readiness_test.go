package faults

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

func awaitUnready(t *testing.T, p *harness.Process, cause string) (body string) {
	t.Helper()
	harness.Eventually(t, time.Minute, "/ready names the cause", func() bool {
		var status int
		status, body, _ = p.Get("/ready")
		return status == http.StatusServiceUnavailable && strings.Contains(body, cause)
	})
	return body
}

func TestNotReadyUntilTheBucketIsRight(t *testing.T) {
	t.Parallel()
	for cause, fault := range map[string]faultproxy.Fault{
		"the bucket does not exist":   faultproxy.Status(http.StatusNotFound, "NoSuchBucket", "secret name"),
		"the credentials are refused": faultproxy.Status(http.StatusForbidden, "InvalidAccessKeyId", "secret name"),
	} {
		s := newPeriodStores(t)
		p := s.newProcess()
		s.configure(p.Dir, layout{first: "one"})
		s.proxy.Break(faultproxy.Rule{Fault: fault})
		p.Launch()
		require.NotContains(t, awaitUnready(t, p, cause), "secret name")
		harness.Eventually(t, time.Minute, "a push is taken", func() bool {
			client := &http.Client{Transport: harness.WithTenant(harness.RulerTenant)}
			resp, err := client.Post(p.URL+"/loki/api/v1/push", "application/json",
				strings.NewReader(harness.OnePush("taken")))
			return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusNoContent
		})

		s.proxy.Heal()
		p.WaitReady(time.Minute)
		s.proxy.Break(faultproxy.Rule{Fault: fault})
		harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusServiceUnavailable)
		harness.Request(t, p, http.MethodGet, "/ready", "", http.StatusOK)
		p.Kill()
	}
}

func TestReadyWithABucketThatIsReadOnlyOrNotCurrent(t *testing.T) {
	t.Parallel()
	s := newPeriodStores(t)
	s.proxy.Break(faultproxy.Rule{
		PathPrefix: "/two",
		Fault:      faultproxy.Status(http.StatusNotFound, "NoSuchBucket", "No."),
	})
	s.proxy.Break(faultproxy.Rule{
		Method: http.MethodPut,
		Fault:  faultproxy.Status(http.StatusForbidden, "AccessDenied", "No."),
	})
	p := s.newProcess()
	s.run(p, layout{first: "one", next: "two"})
	s.pushLines(p)
	harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusServiceUnavailable)
	harness.Request(t, p, http.MethodGet, "/ready", "", http.StatusOK)
}
