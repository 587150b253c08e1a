package alertmanager

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
)

// Alerts reach a real Alertmanager behind a proxy that redirects, with each of the status codes that proxies use for it.
func TestRealAlertmanagerBehindRedirects(t *testing.T) {
	t.Parallel()
	am := testservers.StartAlertmanager(t)
	var urls, names []string
	for name, status := range map[string]int{"moved": 301, "found": 302, "temporary": 307, "permanent": 308} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, am.URL+r.URL.Path, status)
		}))
		defer proxy.Close()
		urls, names = append(urls, proxy.URL), append(names, name)
	}
	for i, url := range urls {
		n, stop := start(t, nil, nil, url)
		alerts := named(names[i])
		alerts[0].EndsAt = time.Now().Add(time.Hour)
		n.Send(alerts)
		require.Eventually(t, func() bool { return len(am.Alerts(t)) == i+1 }, time.Minute, 10*time.Millisecond, names[i])
		stop()
	}
	var got []string
	for _, a := range am.Alerts(t) {
		got = append(got, a.Labels["alertname"])
	}
	require.ElementsMatch(t, names, got)
}
