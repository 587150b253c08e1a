package alertmanager

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/httpclient"
)

// lossMemory is how long dropped alerts are reported although other alerts arrive. An alert that still matters is sent
// again within that time.
const lossMemory = 5 * time.Minute

// maxRejected bounds the rejected alerts that are remembered one by one.
const maxRejected = 10000

const unresolved = "the host name does not resolve"

// Failure says why the alerts of a tenant are not delivered.
type Failure struct {
	Since time.Time
	// Reason is for all users of the tenant. It has no address, and no text that a server has sent.
	Reason string
	// Working is the number of other Alertmanagers that do get the alerts.
	Working int
}

// statusError is the answer of an Alertmanager that has not accepted alerts.
type statusError struct {
	code int
	text string
}

func (e *statusError) Error() string { return "status " + e.text }

var errCutOff = errors.New("the connection is closed on a large request")

// isCutOff reports whether a request has ended without an answer before its timeout.
func isCutOff(err error) bool {
	var request *url.Error
	return errors.As(err, &request) && !request.Timeout() && !errors.Is(err, httpclient.ErrIntercepted)
}

// isTimeout reports whether a request has timed out, here or at a proxy.
func isTimeout(err error) bool {
	if status, ok := errors.AsType[*statusError](err); ok {
		return status.code == http.StatusGatewayTimeout
	}
	request, ok := errors.AsType[*url.Error](err)
	return ok && request.Timeout()
}

// isTooLarge reports whether a request was refused for its size.
func isTooLarge(err error) bool {
	var status *statusError
	return errors.Is(err, errCutOff) || errors.As(err, &status) && status.code == http.StatusRequestEntityTooLarge
}

// reasonOf describes an error in fixed words. The error's own text may repeat credentials in any form, as when a proxy
// echoes the request.
func reasonOf(err error) string {
	var (
		status      *statusError
		lookup      *net.DNSError
		certificate *tls.CertificateVerificationError
		errno       syscall.Errno
		network     net.Error
	)
	switch {
	case errors.As(err, &status):
		return strings.TrimSpace(fmt.Sprintf("status %d %s", status.code, http.StatusText(status.code)))
	case errors.Is(err, errCutOff):
		return errCutOff.Error()
	case errors.Is(err, httpclient.ErrIntercepted):
		return "the answer is a redirect or a web page"
	case errors.As(err, &lookup):
		return unresolved
	case errors.As(err, &certificate):
		return "the certificate is not valid"
	case errors.As(err, &errno):
		return errno.Error()
	case errors.As(err, &network) && network.Timeout():
		return "no answer in time"
	}
	return "the request failed"
}

// health remembers whether alerts reach their destination. It is safe for concurrent use.
type health struct {
	mu      sync.Mutex
	failure Failure // zero while alerts arrive
	// lostAt is when alerts were last dropped. rejected has the hashes of the rejected alerts, and overflowed is
	// set if others were dropped: by a full queue, or beyond maxRejected.
	lostAt     time.Time
	rejected   map[uint64]bool
	overflowed bool
	// deliveredAt is when a batch has last arrived while no unknown alerts were missing.
	deliveredAt time.Time
}

// fail records a failure after which the alerts are tried again.
func (h *health) fail(reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failLocked(reason)
}

func (h *health) failLocked(reason string) {
	if h.failure.Since.IsZero() {
		h.failure.Since = time.Now()
	}
	h.failure.Reason = reason
}

// reject records that an Alertmanager has refused a batch for good.
func (h *health) reject(reason string, batch []*Alert) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failLocked(reason)
	h.lostAt = time.Now()
	h.overflowed = h.overflowed || len(h.rejected) >= maxRejected
	if h.rejected == nil || h.overflowed {
		h.rejected = map[uint64]bool{}
	}
	for _, a := range batch {
		h.rejected[a.Labels.Hash()] = true
	}
}

// overflow records that a full queue has dropped alerts. An earlier failure stays the reason, since it is the cause.
func (h *health) overflow() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.failure.Reason == "" {
		h.failLocked("the queue is full")
		h.lostAt, h.overflowed = time.Now(), true
	}
}

// succeed records that a batch has arrived. That ends the failure, unless other alerts were dropped recently.
func (h *health) succeed(batch []*Alert) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range batch {
		delete(h.rejected, a.Labels.Hash())
	}
	stillMissing := len(h.rejected) > 0 || h.overflowed
	if !stillMissing || time.Since(h.lostAt) > lossMemory {
		h.failure, h.rejected, h.overflowed = Failure{}, nil, false
	}
	if !h.overflowed {
		h.deliveredAt = time.Now()
	}
}

func (h *health) state() Failure {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.failure
}

// lastDelivery returns when a batch has last arrived, or zero if the alert with that hash was rejected.
func (h *health) lastDelivery(alert uint64) time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.rejected[alert] {
		return time.Time{}
	}
	return h.deliveredAt
}

// failure returns the oldest failure of the notifier's Alertmanagers, or nil if all of them get their alerts.
func (n *Notifier) failure() *Failure {
	n.mu.Lock()
	targets := slices.Collect(maps.Values(n.targets))
	n.mu.Unlock()

	oldest, working := n.discovery.state(), 0
	for _, t := range targets {
		switch f := t.health.state(); {
		case f.Reason == "":
			working++
		case oldest.Reason == "" || f.Since.Before(oldest.Since):
			oldest = f
		}
	}
	if oldest.Reason == "" {
		return nil
	}
	oldest.Working = working
	return &oldest
}

// Failure returns why this member does not deliver the alerts of a tenant. It returns nil if the last alerts have
// arrived, or if none were sent.
func (n *Tenants) Failure(tenant string) *Failure {
	n.mu.Lock()
	to, since := n.tenant[tenant], n.unusable[tenant]
	n.mu.Unlock()
	switch {
	case to != nil:
		return to.failure()
	case !since.IsZero():
		return &Failure{Since: since, Reason: "the settings of the Alertmanager are not valid"}
	}
	return nil
}

// lastDelivery returns when alerts have last reached an Alertmanager that has not rejected the alert.
func (n *Notifier) lastDelivery(alert labels.Labels) time.Time {
	alert, _ = n.outgoing(alert)
	n.mu.Lock()
	defer n.mu.Unlock()
	last := n.relabeledAwayAt
	for _, t := range n.targets {
		if at := t.health.lastDelivery(alert.Hash()); at.After(last) {
			last = at
		}
	}
	return last
}

// DeliveredSince reports whether this member has delivered alerts of a tenant since a time, unless the given one was
// rejected. For a tenant without an Alertmanager it is true, since nothing was to be delivered.
func (n *Tenants) DeliveredSince(tenant string, alert labels.Labels, since time.Time) bool {
	n.mu.Lock()
	to := n.tenant[tenant]
	n.mu.Unlock()
	if to == nil {
		cfg, _, _ := n.config(tenant) // Invalid settings still have their addresses.
		return len(cfg.URLs) == 0
	}
	return !to.lastDelivery(alert).Before(since)
}

// idle reports whether no alert waits for any of the notifier's Alertmanagers.
func (n *Notifier) idle() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, t := range n.targets {
		if !t.queue.idle() {
			return false
		}
	}
	return len(n.early) == 0
}

// AllDelivered reports whether every Alertmanager of a tenant has got the alerts that were passed to Send.
func (n *Tenants) AllDelivered(tenant string) bool {
	n.mu.Lock()
	to := n.tenant[tenant]
	n.mu.Unlock()
	if to == nil {
		cfg, _, _ := n.config(tenant) // Invalid settings still have their addresses.
		return len(cfg.URLs) == 0
	}
	// A rejected batch is a failure before its queue is idle, so the order of the checks matters.
	return to.idle() && to.failure() == nil
}
