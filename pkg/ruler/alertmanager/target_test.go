package alertmanager

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A refusal is how a proxy treats a request that it does not pass on.
type refusal func(http.ResponseWriter)

func answer413(w http.ResponseWriter) { w.WriteHeader(http.StatusRequestEntityTooLarge) }
func answer503(w http.ResponseWriter) { w.WriteHeader(http.StatusServiceUnavailable) }
func hangUp(http.ResponseWriter)      { panic(http.ErrAbortHandler) }

var refusalsOfSize = map[string]refusal{"status 413": answer413, "closed connection": hangUp}

// proxied is an Alertmanager behind a proxy.
type proxied struct {
	*httptest.Server

	mu    sync.Mutex
	sizes []int    // of all requests
	got   []string // the names of the alerts that have passed
}

// newProxied starts a proxy that refuses, without reading them, the requests for which refuses is true. The first
// request has the number 1.
func newProxied(t *testing.T, refuse refusal, refuses func(number, size int) bool) *proxied {
	t.Helper()
	p := &proxied{}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.sizes = append(p.sizes, int(r.ContentLength))
		if refuses(len(p.sizes), int(r.ContentLength)) {
			refuse(w)
			return
		}
		var alerts []Alert
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&alerts))
		p.got = append(p.got, namesOf(alerts)...)
	}))
	t.Cleanup(p.Close)
	return p
}

func above(bound int) func(int, int) bool { return func(_, size int) bool { return size > bound } }

func (p *proxied) seen() (sizes []int, names []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.sizes), slices.Clone(p.got)
}

func namesOf(alerts []Alert) (names []string) {
	for _, a := range alerts {
		names = append(names, a.Labels.Get("alertname"))
	}
	return names
}

// sized returns alerts that each quote so many bytes.
func sized(prefix string, count, bytes int) (alerts []Alert) {
	for i := range count {
		a := named(fmt.Sprint(prefix, i))[0]
		a.Annotations = labels.FromStrings("lines", strings.Repeat("x", bytes))
		alerts = append(alerts, a)
	}
	return alerts
}

// deliver sends alerts, and waits until each of them has arrived or was dropped.
func deliver(t *testing.T, n *Notifier, alerts []Alert) {
	t.Helper()
	require.Eventually(t, func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.started
	}, time.Minute, time.Millisecond)
	n.Send(alerts)
	require.Eventually(t, n.idle, 30*time.Second, time.Millisecond)
}

type counts struct{ sent, errors, dropped int }

func countsOf(n *Notifier, p *proxied) counts {
	return counts{
		sent:    int(testutil.ToFloat64(n.metrics.sent.WithLabelValues("t", p.URL+alertsPath))),
		errors:  int(testutil.ToFloat64(n.metrics.errors.WithLabelValues("t", p.URL+alertsPath))),
		dropped: int(testutil.ToFloat64(n.metrics.dropped.WithLabelValues("t"))),
	}
}

func TestRequestsAreBoundedByBytes(t *testing.T) {
	for name, enlarge := range map[string]func(*Alert){
		"annotation": func(a *Alert) { a.Annotations = labels.FromStrings("lines", strings.Repeat("x", 60_000)) },
		"escapes":    func(a *Alert) { a.Annotations = labels.FromStrings("lines", strings.Repeat("\x1b", 10_000)) },
		"link":       func(a *Alert) { a.GeneratorURL = strings.Repeat("x", 60_000) },
		"label": func(a *Alert) {
			a.Labels = labels.NewBuilder(a.Labels).Set("query", strings.Repeat("x", 60_000)).Labels()
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProxied(t, answer413, above(1<<20))
			n, stop := start(t, nil, nil, p.URL)
			defer stop()
			alerts := sized("a", 20, 0)
			for i := range alerts {
				enlarge(&alerts[i])
			}
			deliver(t, n, alerts)
			sizes, got := p.seen()
			require.Equal(t, namesOf(alerts), got)
			require.Len(t, sizes, 3)
			require.LessOrEqual(t, slices.Max(sizes), maxBodyBytes)
		})
	}
}

func TestSplitRequestIsNoError(t *testing.T) {
	for name, refuse := range refusalsOfSize {
		t.Run(name, func(t *testing.T) {
			narrow, wide := newProxied(t, refuse, above(16<<10)), newProxied(t, refuse, above(1<<20))
			n, stop := start(t, nil, nil, narrow.URL, wide.URL)
			defer stop()
			alerts := sized("a", 300, 500)
			deliver(t, n, alerts)
			for _, p := range []*proxied{narrow, wide} {
				_, got := p.seen()
				require.Equal(t, namesOf(alerts), got)
				require.Equal(t, counts{sent: 300}, countsOf(n, p))
			}
			require.Nil(t, n.failure())
			sizes, _ := wide.seen()
			require.Len(t, sizes, 2, "the bound of one Alertmanager does not apply to the other")
		})
	}
}

func TestAlertAboveTheBoundIsSentAlone(t *testing.T) {
	p := newProxied(t, answer413, above(1<<20))
	n, stop := start(t, nil, nil, p.URL)
	defer stop()
	alerts := slices.Concat(sized("a", 2, 0), sized("large", 1, maxBodyBytes), sized("b", 2, 0))
	deliver(t, n, alerts)
	sizes, got := p.seen()
	require.Equal(t, namesOf(alerts), got)
	require.Len(t, sizes, 3)
}

func TestRefusedAlertHoldsUpNoOther(t *testing.T) {
	for name, refuse := range refusalsOfSize {
		t.Run(name, func(t *testing.T) {
			p := newProxied(t, refuse, above(16<<10))
			// Nothing may wait for a retry.
			n, stop := start(t, func(c *Config) { c.MinBackoff, c.MaxBackoff = time.Hour, time.Hour }, nil, p.URL)
			defer stop()
			before, after := sized("a", 5, 100), sized("b", 5, 100)
			deliver(t, n, slices.Concat(before, sized("large", 2, 20<<10), after))
			_, got := p.seen()
			require.Equal(t, namesOf(slices.Concat(before, after)), got)
			require.Equal(t, counts{sent: 10, errors: 2, dropped: 2}, countsOf(n, p))
			require.Contains(t, strings.ToLower(n.failure().Reason), "large")

			shortened := sized("large", 2, 100)
			deliver(t, n, shortened[1:])
			require.NotNil(t, n.failure(), "the first one is still missing")
			deliver(t, n, shortened[:1])
			require.Nil(t, n.failure())
		})
	}
}

func TestOnlyTheRefusedAlertIsUndelivered(t *testing.T) {
	p := newProxied(t, answer413, above(16<<10))
	n, stop := start(t, func(c *Config) { c.ExternalLabels = labels.FromStrings("cluster", "one") }, nil, p.URL)
	defer stop()
	large, small := sized("large", 1, 20<<10), sized("small", 1, 100)
	deliver(t, n, slices.Concat(large, small))
	require.Zero(t, n.lastDelivery(large[0].Labels))
	require.NotZero(t, n.lastDelivery(small[0].Labels))
}

func TestLostConnectionsDropNoAlert(t *testing.T) {
	for name, c := range map[string]struct {
		bytes   int
		refuses func(number, size int) bool
	}{
		"outage":      {20 << 10, func(number, _ int) bool { return number <= 20 }},
		"bad luck":    {20 << 10, func(number, _ int) bool { return number == 1 || number == 3 }},
		"every other": {20 << 10, func(number, _ int) bool { return number%2 == 1 }},
		"small alert": {100, func(number, size int) bool { return number <= 20 && size > len("[]") }},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProxied(t, hangUp, c.refuses)
			n, stop := start(t, nil, nil, p.URL)
			defer stop()
			deliver(t, n, sized("a", 1, c.bytes))
			_, got := p.seen()
			require.Equal(t, []string{"a0"}, got)
			require.Zero(t, countsOf(n, p).dropped)
		})
	}
}

func TestOutageAmidABatchRepeatsOnlyTheRest(t *testing.T) {
	p := newProxied(t, answer503, func(number, _ int) bool { return number == 2 })
	n, err := New(DefaultConfig, "t", NewMetrics(prometheus.NewRegistry()), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer n.client.CloseIdleConnections()
	to := newTarget(n, p.URL+alertsPath)
	alerts := sized("a", 6, maxBodyBytes*2/5)
	for i := range alerts {
		to.put([]*Alert{&alerts[i]})
	}

	require.False(t, to.sendBatch(t.Context()))
	require.Equal(t, counts{sent: 2, errors: 2}, countsOf(n, p))
	require.Zero(t, to.health.lastDelivery(alerts[5].Labels.Hash()), "four alerts still wait")
	require.True(t, to.sendBatch(t.Context()))
	_, got := p.seen()
	require.Equal(t, namesOf(alerts), got)
	require.Zero(t, to.health.state())
}

func TestFailingRequestHoldsUpNoOtherAlert(t *testing.T) {
	p := newProxied(t, answer503, above(16<<10))
	n, stop := start(t, nil, nil, p.URL)
	many := sized("a", 100, 500)
	deliver(t, n, many)
	_, got := p.seen()
	require.Equal(t, namesOf(many), got)
	require.Nil(t, n.failure())

	// More than a batch of alerts fail even alone.
	large, later := sized("large", batchSize+1, 17<<10), sized("later", 1, 100)
	n.Send(large)
	n.Send(later)
	require.Eventually(t, func() bool { return countsOf(n, p).sent == len(many)+1 }, time.Minute, time.Millisecond)
	require.NotNil(t, n.failure())
	require.Zero(t, n.lastDelivery(large[0].Labels))

	deliver(t, n, sized("large", batchSize+1, 0))
	require.Nil(t, n.failure())
	require.Zero(t, countsOf(n, p).dropped)
	stop()
}

func TestAlertsFindTheOneHealthyBackendOfABalancer(t *testing.T) {
	for backends := 2; backends <= probeEvery; backends++ {
		for healthy := range backends {
			t.Run(fmt.Sprintf("backend %d of %d", healthy, backends), func(t *testing.T) {
				// All backends are down at first.
				p := newProxied(t, answer503, func(number, _ int) bool {
					return number <= probeEvery || number%backends != healthy
				})
				n, stop := start(t, nil, nil, p.URL)
				defer stop()
				alerts := sized("a", 3, 100)
				deliver(t, n, alerts)
				_, got := p.seen()
				require.ElementsMatch(t, namesOf(alerts), got)
			})
		}
	}
}

func TestTimeoutSplitsNoRequest(t *testing.T) {
	answer504 := func(w http.ResponseWriter) { w.WriteHeader(http.StatusGatewayTimeout) }
	// After an outage, every other request goes to a backend that hangs.
	p := newProxied(t, answer504, func(number, _ int) bool { return number < probeEvery || number%2 == 0 })
	n, stop := start(t, nil, nil, p.URL)
	defer stop()
	alerts := sized("a", 20, 100)
	deliver(t, n, alerts)
	sizes, got := p.seen()
	require.Equal(t, namesOf(alerts), got)
	require.Len(t, sizes, probeEvery+1)
}
