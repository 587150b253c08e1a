package objstore

import (
	"context"
	"sync/atomic"
)

// Traffic counts the requests that are sent to any bucket on behalf of a context. Each attempt counts.
type Traffic struct {
	Requests atomic.Int64
	// Bytes are those of objects, without listings and headers.
	Bytes atomic.Int64
}

type trafficKey struct{}

// WithTraffic returns a context whose requests count in t.
func WithTraffic(ctx context.Context, t *Traffic) context.Context {
	return context.WithValue(ctx, trafficKey{}, t)
}

// countTraffic counts a request that has ended.
func countTraffic(ctx context.Context, bytes int64, err error) {
	t, ok := ctx.Value(trafficKey{}).(*Traffic)
	if !ok {
		return
	}
	t.Requests.Add(1)
	if err == nil {
		t.Bytes.Add(bytes)
	}
}
