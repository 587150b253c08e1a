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

// sendBatch sends the oldest alerts of the queue. It returns false if they must be retried.
func (t *target) sendBatch(ctx context.Context) bool {
	batch := t.queue.take(batchSize)
	defer t.queue.finish()
	start := time.Now()
	retry, err := t.n.post(ctx, t.endpoint, batch)
	m, user := t.n.metrics, t.n.tenant
	m.latency.WithLabelValues(user, t.name).Observe(time.Since(start).Seconds())
	if err == nil {
		m.sent.WithLabelValues(user, t.name).Add(float64(len(batch)))
		m.lastSuccess.WithLabelValues(user, t.name).SetToCurrentTime()
		if t.failing {
			t.n.log.Info("Alertmanager reachable again", "alertmanager", t.name)
		}
		t.failing = false
		t.health.succeed(batch)
	} else {
		m.errors.WithLabelValues(user, t.name).Add(float64(len(batch)))
		if retry {
			t.health.fail(reasonOf(err))
			t.n.drop(t.queue.putBack(batch))
		} else {
			t.health.reject(reasonOf(err), batch)
			m.dropped.WithLabelValues(user).Add(float64(len(batch)))
		}
		if !t.failing || !retry {
			t.n.log.Error("cannot send alerts", "alertmanager", t.name, "alerts", len(batch), "tried_again", retry, "err", err)
		}
		t.failing = retry
	}
	m.length.WithLabelValues(user, t.name).Set(float64(t.queue.len()))
	return err == nil || !retry
}

// post sends one request. retry is true if the failure may be temporary.
func (n *Notifier) post(ctx context.Context, endpoint string, batch []*Alert) (retry bool, err error) {
	body, err := json.Marshal(batch)
	if err != nil {
		return false, fmt.Errorf("cannot encode alerts: %w", err)
	}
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
