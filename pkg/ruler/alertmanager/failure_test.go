package alertmanager

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

func awaitFailure(t *testing.T, n *Notifier, failed bool) *Failure {
	t.Helper()
	require.Eventually(t, func() bool { return (n.failure() != nil) == failed }, time.Minute, time.Millisecond)
	return n.failure()
}

func TestFailureNamesNoCredentials(t *testing.T) {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, r.Header.Get("Authorization")+r.URL.String(), http.StatusUnauthorized)
	})
	refusing, untrusted := httptest.NewServer(echo), httptest.NewTLSServer(echo)
	defer refusing.Close()
	defer untrusted.Close()
	// Port 1 is never given to a listener of another test.
	for address, want := range map[string]string{
		refusing.URL:         "status 401 Unauthorized",
		untrusted.URL:        "the certificate is not valid",
		"http://127.0.0.1:1": "connection refused",
	} {
		n, stop := start(t, nil, nil, strings.Replace(address, "//", "//u:secret@", 1)+"/secret?t=secret")
		n.Send(named("A"))
		require.Equal(t, want, awaitFailure(t, n, true).Reason)
		stop()
	}
}

func TestFailureEndsWhenAlertsArrive(t *testing.T) {
	good, bad := newReceiver(t), newReceiver(t)
	bad.answer(http.StatusBadGateway)
	n, stop := start(t, nil, nil, good.URL, bad.URL)
	defer stop()
	require.Nil(t, n.failure())
	n.Send(named("A"))
	require.Equal(t, 1, awaitFailure(t, n, true).Working)
	bad.answer(http.StatusOK)
	awaitFailure(t, n, false)
}

type noHosts struct{ Resolver }

func (noHosts) LookupHost(context.Context, string) ([]string, error) {
	return nil, &net.DNSError{IsNotFound: true}
}

func TestFailureOfDiscovery(t *testing.T) {
	n, stop := start(t, nil, noHosts{}, "dns+http://alertmanager.test")
	defer stop()
	require.Equal(t, unresolved, awaitFailure(t, n, true).Reason)
}

func TestFailureOfSettings(t *testing.T) {
	cfg := Config{URLs: []string{"http://127.0.0.1:1"}}
	config := func(string) (Config, string, error) { return cfg, "", errors.New("no such file") }
	tenants := NewTenants(config, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	tenants.ctx = t.Context()
	tenants.Send("t", named("A"))
	require.Contains(t, tenants.Failure("t").Reason, "settings")
	require.Nil(t, tenants.Failure("other"))

	cfg.URLs = nil
	tenants.Send("t", named("A"))
	require.Nil(t, tenants.Failure("t"))
	require.InDelta(t, 1, testutil.ToFloat64(tenants.metrics.dropped), 0)
}

func TestOtherAlertsDoNotHideALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost, other := []*Alert{&named("A")[0]}, []*Alert{&named("B")[0]}
		var h health
		h.reject("status 400", lost)
		h.succeed(other)
		require.Equal(t, "status 400", h.state().Reason)
		h.succeed(lost)
		require.Zero(t, h.state())

		h.overflow()
		h.succeed(other)
		require.Equal(t, "the queue is full", h.state().Reason)
		time.Sleep(lossMemory + time.Second)
		h.succeed(other)
		require.Zero(t, h.state())
	})
}

func TestDeliveredSince(t *testing.T) {
	receiver := newReceiver(t)
	receiver.answer(http.StatusBadGateway)
	n, stop := start(t, nil, nil, receiver.URL)
	defer stop()
	config := func(string) (Config, string, error) { return Config{}, "", nil }
	tenants := NewTenants(config, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	tenants.tenant["t"] = n

	alert := named("A")[0].Labels
	fired := time.Now()
	n.Send(named("A"))
	awaitFailure(t, n, true)
	require.False(t, tenants.DeliveredSince("t", alert, fired))
	require.True(t, tenants.DeliveredSince("without Alertmanager", alert, fired))

	receiver.answer(http.StatusOK)
	awaitFailure(t, n, false)
	require.True(t, tenants.DeliveredSince("t", alert, fired))
	require.False(t, tenants.DeliveredSince("t", alert, time.Now().Add(time.Second)))
}

func TestAllDeliveredWaitsForEveryAlertmanager(t *testing.T) {
	good := newReceiver(t)
	asked, statuses := make(chan struct{}, 1), make(chan int, 1)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked <- struct{}{}
		w.WriteHeader(<-statuses)
	}))
	defer slow.Close()
	n, stop := start(t, nil, nil, good.URL, slow.URL)
	defer stop()
	config := func(string) (Config, string, error) { return Config{}, "", nil }
	tenants := NewTenants(config, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	tenants.tenant["t"] = n
	require.True(t, tenants.AllDelivered("without Alertmanager"))

	n.Send(named("A"))
	<-asked
	require.Eventually(t, func() bool { return good.names()["A"] > 0 }, time.Minute, time.Millisecond)
	inFlight := tenants.AllDelivered("t")
	statuses <- http.StatusBadRequest
	require.False(t, inFlight)
	require.Eventually(t, n.idle, time.Minute, time.Millisecond)
	require.False(t, tenants.AllDelivered("t"), "the alert was rejected")

	statuses <- http.StatusOK
	n.Send(named("A"))
	require.Eventually(t, func() bool { return tenants.AllDelivered("t") }, time.Minute, time.Millisecond)
}
