package objstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
)

// StoreKind says under which names the requests to one kind of store are counted. All buckets of a kind and a
// registerer are counted together.
type StoreKind struct {
	// Name is the value of the label store.
	Name string
	// OperationPrefix begins the values of the label operation.
	OperationPrefix string
	// DurationMetric and DurationHelp describe Loki's histogram of the requests, if Loki has one for the kind.
	DurationMetric string
	DurationHelp   string
}

// Metered counts and times the requests to a store. At most limit of them are under way at once, 0 for no bound; the
// others wait for their turn or for the end of their context. It belongs inside Retried, so that each attempt counts.
func Metered(b Bucket, kind StoreKind, limit int, reg prometheus.Registerer) Bucket {
	m := &meter{
		name:    b.Name(),
		limit:   limit,
		places:  semaphore.NewWeighted(cmp.Or(int64(limit), math.MaxInt64)),
		metrics: newRequestMetrics(reg, kind),
		prefix:  kind.OperationPrefix,
	}
	m.middleware = &middleware{inner: pagerOf(b), call: m.call}
	return m
}

type meter struct {
	*middleware
	name    string
	limit   int
	places  *semaphore.Weighted
	metrics *requestMetrics
	prefix  string
	// hasSucceeded and refusal are the state of Misconfigured.
	hasSucceeded atomic.Bool
	refusal      atomic.Pointer[error]
}

func (m *meter) call(ctx context.Context, op operation, do request) error {
	if err := m.places.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("gave up waiting to send a request to %s (the limit on concurrent requests is %d): %w",
			m.name, m.limit, err)
	}
	defer m.places.Release(1)
	name := m.prefix + string(op)
	start := time.Now()
	n, err := do(ctx)
	m.note(op, err)
	countTraffic(ctx, n, err)
	took := time.Since(start).Seconds()
	m.metrics.duration.WithLabelValues(name, statusOf(err)).Observe(took)
	thanos := thanosNames[op]
	m.metrics.started.WithLabelValues(thanos).Inc()
	if err == nil {
		m.metrics.operations.WithLabelValues(thanos).Observe(took)
	} else if !errors.Is(err, ErrNotFound) {
		m.metrics.failed.WithLabelValues(thanos).Inc()
	}
	if err == nil && n > 0 {
		m.metrics.bytes.WithLabelValues(name).Add(float64(n))
	}
	return err
}
