package alertmanager

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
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

// The empty list of alerts, which tells a proxy's bound from an outage, must be accepted by a real Alertmanager.
func TestRealAlertmanagerBehindAProxyThatHangsUp(t *testing.T) {
	t.Parallel()
	am := testservers.StartAlertmanager(t)
	address, err := url.Parse(am.URL)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(address)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 64<<10 {
			hangUp(w)
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	n, stop := start(t, nil, nil, proxy.URL)
	defer stop()
	alerts := append(sized("large", 1, 100<<10), sized("a", 50, 8<<10)...)
	for i := range alerts {
		alerts[i].EndsAt = time.Now().Add(time.Hour)
	}
	deliver(t, n, alerts)
	require.Len(t, am.Alerts(t), 50)
}
