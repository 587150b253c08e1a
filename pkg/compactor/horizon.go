package compactor

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// horizon has the times before which retention has removed lines, or is about to, in milliseconds. The times only
// grow, also when the limits are raised again. Members cache no results of earlier times.
type horizon struct {
	// Size is for retention by size, which removes the same days of all tenants; 0 if it has removed nothing.
	Size int64 `json:"size,omitempty"`
	// Tenants is for retention by time and by stream.
	Tenants map[string]int64 `json:"tenants,omitempty"`
}

// of returns the time of a tenant in nanoseconds, or math.MinInt64.
func (h *horizon) of(tenant string) int64 {
	if millis := max(h.Size, h.Tenants[tenant]); millis > 0 {
		return millis * nanosPerMilli
	}
	return math.MinInt64
}

// raise moves the times forward to those of another horizon, and reports whether one has moved.
func (h *horizon) raise(other *horizon) (moved bool) {
	if other == nil {
		return false
	}
	if other.Size > h.Size {
		h.Size, moved = other.Size, true
	}
	for tenant, at := range other.Tenants {
		moved = h.raiseTenant(tenant, at) || moved
	}
	return moved
}

func (h *horizon) raiseTenant(tenant string, at int64) (moved bool) {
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
func (ns notices) horizon() *horizon {
	h := &horizon{}
	for _, n := range ns.of(kindHorizon) {
		h.raise(n.Horizon)
	}
	return h
}

// noteRemoved raises the horizon of a plan for a chunk that it removes, which ends at the given time. The times of
// tenants are rounded up to hours, so that few passes have to write them.
func (p *plan) noteRemoved(tenant string, through int64, why reason) {
	const hour = int64(time.Hour / time.Millisecond)
	if why == reasonSize {
		p.horizon.Size = max(p.horizon.Size, (schema.Day(through)+1)*schema.MillisPerDay)
	}
	if why == reasonRetention {
		p.horizon.raiseTenant(tenant, (through/hour+1)*hour)
	}
}

// announceHorizon writes a horizon before the removal of its lines is published. Each horizon is a new object with
// the times of all older objects, which are then removed. So a late write cannot move a time back.
func (c *Compactor) announceHorizon(ctx context.Context, removed *horizon) error {
	select {
	case c.announcing <- struct{}{}:
		defer func() { <-c.announcing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	h := c.horizons.horizon()
	if !h.raise(removed) {
		return nil
	}
	n := c.newNotice(c.lock.bucket, kindHorizon, fmt.Sprint(*h))
	n.Horizon, n.Expires = h, 0
	if err := n.write(ctx); err != nil {
		return err
	}
	if err := objstore.Sync(ctx, n.bucket); err != nil {
		return err
	}
	// A notice that cannot be removed now is removed after the next one.
	c.horizons = append(slices.DeleteFunc(c.horizons, func(old *notice) bool { return old.remove(ctx) == nil }), n)
	return nil
}
