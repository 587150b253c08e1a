package alertmanager

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/httpclient"
	"logstore/internal/redact"
	"logstore/internal/truncate"
)

const (
	// batchSize is the most alerts of one request.
	batchSize = 256
	// maxBodyBytes bounds a request with several alerts. It is half of what nginx accepts by default.
	maxBodyBytes = 512 << 10
	// smallBodyBytes is a size that every proxy accepts.
	smallBodyBytes = 4 << 10
	// cutOffAttempts is how often in a row a body must lose its connection to count as too large.
	cutOffAttempts = 4
	// probeEvery is how many failing batches there are for each one that asks whether the Alertmanager is up. In strict
	// turns with that question, a balancer could send each body to its dead backend.
	probeEvery = 4
	// drainTime bounds how long queued alerts are sent at shutdown.
	drainTime = 5 * time.Second
)

// target is one Alertmanager with its queue.
type target struct {
	n        *Notifier
	endpoint string
	name     string // the end point without secrets
	queue    *queue
	cancel   context.CancelFunc
	failing  bool // the last request failed: further failures are not logged
	outages  int  // the number of batches in a row that have ended as in an outage
	health   health
}

func newTarget(n *Notifier, endpoint string) *target {
	name := redact.URL(endpoint)
	n.metrics.sent.WithLabelValues(n.tenant, name).Add(0)
	n.metrics.errors.WithLabelValues(n.tenant, name).Add(0)
	n.metrics.lastSuccess.WithLabelValues(n.tenant, name).Set(0)
	return &target{n: n, endpoint: endpoint, name: name, queue: newQueue(n.cfg.QueueCapacity)}
}

func (t *target) put(alerts []*Alert) {
	if len(alerts) == 0 {
		return
	}
	dropped := t.queue.put(alerts)
	if dropped > 0 {
		t.health.overflow()
	}
	t.n.drop(dropped)
	t.n.metrics.length.WithLabelValues(t.n.tenant, t.name).Set(float64(t.queue.len()))
}

// run sends queued alerts until ctx ends. A request in flight may then complete, since it would have to be sent again.
func (t *target) run(ctx context.Context) {
	defer t.n.metrics.forget(t.n.tenant, t.name)
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	context.AfterFunc(ctx, func() { time.AfterFunc(drainTime, cancel) })
	retry := backoff.Backoff{Min: t.n.cfg.MinBackoff, Max: t.n.cfg.MaxBackoff}
	for {
		select {
		case <-ctx.Done():
			t.drain(sending)
			return
		case <-t.queue.ready:
		}
		for t.queue.len() > 0 && ctx.Err() == nil {
			if t.sendBatch(sending) {
				retry.Reset()
				continue
			}
			_ = retry.Wait(ctx)
		}
	}
}

func (t *target) drain(ctx context.Context) {
	for t.queue.len() > 0 && t.sendBatch(ctx) {
	}
	if left := t.queue.len(); left > 0 {
		t.n.log.Warn("alerts not delivered before shutdown", "alertmanager", t.name, "alerts", left)
	}
}

// sendBatch sends the oldest alerts of the queue in their order, in as many requests as their size needs. It returns
// false in an outage. If requests keep failing while the Alertmanager is up, their body may be the cause. So it is
// split, and an alert that fails alone waits behind all others.
func (t *target) sendBatch(ctx context.Context) bool {
	left := t.queue.take(batchSize)
	defer t.queue.finish()
	defer func() { t.n.metrics.length.WithLabelValues(t.n.tenant, t.name).Set(float64(t.queue.len())) }()
	t.outages++
	probes := t.outages%probeEvery == 0
	var arrived, failed []*Alert
	defer func() { t.n.drop(t.queue.putBack(failed, true)) }()
	for limit := maxBodyBytes; len(left) > 0; {
		var retry bool
		body, count, err := encode(left, limit)
		if err == nil {
			retry, err = t.send(ctx, body)
		}
		// To split after a timeout would cost that time for each alert, if one backend of a balancer hangs.
		isOutage := retry && (!probes || isTimeout(err) || !t.isUp(ctx))
		if count > 1 && (isTooLarge(err) || retry && !isOutage) {
			limit = len(body) / 2
			continue
		}
		t.record(left[:count], retry, err)
		switch {
		case isOutage:
			t.n.drop(t.queue.putBack(left, false))
			return false
		case retry:
			failed = append(failed, left[0])
			t.health.reject(reasonOf(err), left[:1]) // The arrival of other alerts must not hide it.
		case err == nil:
			arrived = append(arrived, left[:count]...)
		}
		left = left[count:]
	}
	t.outages = 0
	// Only now, or the first request would pass for the delivery of the alerts that still wait.
	if len(arrived) > 0 {
		t.health.succeed(arrived)
	}
	if len(failed) > 0 {
		_ = backoff.Sleep(ctx, t.n.cfg.MinBackoff) // Later alerts wait, too, so the pause does not grow.
	}
	return true
}

// isUp reports whether the Alertmanager accepts an empty list of alerts.
func (t *target) isUp(ctx context.Context) bool {
	_, err := t.n.post(ctx, t.endpoint, []byte("[]"))
	return err == nil
}

// record counts and logs the result of a request.
func (t *target) record(alerts []*Alert, retry bool, err error) {
	m, user := t.n.metrics, t.n.tenant
	if err == nil {
		m.sent.WithLabelValues(user, t.name).Add(float64(len(alerts)))
		m.lastSuccess.WithLabelValues(user, t.name).SetToCurrentTime()
		if t.failing {
			t.n.log.Info("Alertmanager reachable again", "alertmanager", t.name)
		}
		t.failing = false
		return
	}
	m.errors.WithLabelValues(user, t.name).Add(float64(len(alerts)))
	if retry {
		t.health.fail(reasonOf(err))
	} else {
		t.health.reject(reasonOf(err), alerts)
		m.dropped.WithLabelValues(user).Add(float64(len(alerts)))
	}
	if !t.failing || !retry {
		t.n.log.Error("cannot send alerts", "alertmanager", t.name, "alerts", len(alerts),
			"first", alerts[0].Labels.Get("alertname"), "tried_again", retry, "err", err)
	}
	t.failing = retry
}

// encode returns a body with as many of the first alerts as fit into limit bytes, but at least one, and their count.
func encode(alerts []*Alert, limit int) (body []byte, count int, _ error) {
	for _, a := range alerts {
		text, err := json.Marshal(a)
		if err != nil && count == 0 {
			return nil, 1, fmt.Errorf("cannot encode alert: %w", err)
		}
		if count > 0 && (err != nil || len(body)+len(text)+len(",]") > limit) {
			break
		}
		body = append(append(body, ','), text...)
		count++
	}
	body[0] = '['
	return append(body, ']'), count, nil
}

// send posts a body. Some proxies close the connection on a body that is too large, without an answer. That differs
// from an outage in that they answer an empty list of alerts, and from bad luck in that it happens each time.
func (t *target) send(ctx context.Context, body []byte) (retry bool, err error) {
	for attempt := range cutOffAttempts {
		start := time.Now()
		retry, err = t.n.post(ctx, t.endpoint, body)
		t.n.metrics.latency.WithLabelValues(t.n.tenant, t.name).Observe(time.Since(start).Seconds())
		if !isCutOff(err) || len(body) <= smallBodyBytes {
			return retry, err
		}
		if attempt == 1 { // In strict turns with the empty list, a balancer could send each body to its dead backend.
			continue
		}
		if !t.isUp(ctx) {
			return retry, err
		}
	}
	return false, fmt.Errorf("%w, here of %d bytes: %w", errCutOff, len(body), err)
}

// post sends one request. retry is true if the failure may be temporary.
func (n *Notifier) post(ctx context.Context, endpoint string, body []byte) (retry bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "logstore")
	httpclient.SetHeaders(req, n.cfg.Headers)
	resp, err := n.client.Do(req)
	if err != nil {
		return true, err
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1024))
	if resp.StatusCode/100 == 2 {
		return false, nil
	}
	err = &statusError{code: resp.StatusCode, text: resp.Status + ": " + strings.TrimSpace(string(truncate.Prefix(text, 512)))}
	// A redirect that cannot be followed is often the login page of a proxy.
	return resp.StatusCode/100 == 5 || resp.StatusCode/100 == 3 || resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode == http.StatusRequestTimeout, err
}
