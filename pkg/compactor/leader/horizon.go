package leader

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"logstore/pkg/objstore"
)

// Horizon has the times before which retention has removed lines, or is about to, in milliseconds. The times only
// grow, also when the limits are raised again. Members cache no results of earlier times.
type Horizon struct {
	// Size is for retention by size, which removes the same days of all tenants; 0 if it has removed nothing.
	Size int64 `json:"size,omitempty"`
	// Tenants is for retention by time and by stream.
	Tenants map[string]int64 `json:"tenants,omitempty"`
}

// of returns the time of a tenant in nanoseconds, or math.MinInt64.
func (h *Horizon) of(tenant string) int64 {
	if millis := max(h.Size, h.Tenants[tenant]); millis > 0 {
		return time.UnixMilli(millis).UnixNano()
	}
	return math.MinInt64
}

// Raise moves the times forward to those of another horizon, and reports whether one has moved.
func (h *Horizon) Raise(other *Horizon) (moved bool) {
	if other == nil {
		return false
	}
	if other.Size > h.Size {
		h.Size, moved = other.Size, true
	}
	for tenant, at := range other.Tenants {
		moved = h.RaiseTenant(tenant, at) || moved
	}
	return moved
}

// RaiseTenant is Raise for the time of one tenant.
func (h *Horizon) RaiseTenant(tenant string, at int64) (moved bool) {
	if at <= h.Tenants[tenant] {
		return false
	}
	if h.Tenants == nil {
		h.Tenants = map[string]int64{}
	}
	h.Tenants[tenant] = at
	return true
}

// horizon returns the latest times of all notices.
func (ns Notices) horizon() *Horizon {
	h := &Horizon{}
	for _, n := range ns.of(kindHorizon) {
		h.Raise(n.Horizon)
	}
	return h
}

// ReadHorizon returns the latest times of the notices in some buckets.
func ReadHorizon(ctx context.Context, buckets []objstore.Bucket) (*Horizon, error) {
	all, err := readNotices(ctx, buckets, nil)
	return all.horizon(), err
}

// AnnounceHorizon writes a horizon before the removal of its lines is published. Each horizon is a new object with
// the times of all older objects, which are then removed. So a late write cannot move a time back.
func (t *Term) AnnounceHorizon(ctx context.Context, removed *Horizon) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.horizons.horizon()
	if !h.Raise(removed) {
		return nil
	}
	n := t.lock.newNotice(t.lock.deps.Bucket, kindHorizon, fmt.Sprint(*h))
	n.Horizon, n.Expires = h, 0
	if err := n.write(ctx); err != nil {
		return err
	}
	// A notice that cannot be removed now is removed after the next one.
	t.horizons = append(slices.DeleteFunc(t.horizons, func(old *Notice) bool { return old.Remove(ctx) == nil }), n)
	return nil
}

// SizeHorizon returns the end of the days that size bounds have removed, in milliseconds; 0 if there are none.
func (t *Term) SizeHorizon() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.horizons.horizon().Size
}
