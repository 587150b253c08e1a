package distributor

import (
	"time"

	"golang.org/x/time/rate"
)

// TenantUse describes the pushes of a tenant to this process.
type TenantUse struct {
	// Received counts the bytes of lines and metadata that were accepted.
	Received int64
	// Rate is what was accepted in the last minute, and RateLimit is the tenant's share of the ingestion rate, both in
	// bytes per second. A RateLimit of 0 is no limit.
	Rate, RateLimit float64
}

// Tenants returns the use of each tenant in memory.
func (d *Distributor) Tenants() map[string]TenantUse {
	d.tenants.mu.RLock()
	defer d.tenants.mu.RUnlock()
	now := time.Now()
	out := make(map[string]TenantUse, len(d.tenants.byID))
	for id, t := range d.tenants.byID {
		use := TenantUse{Received: counterValue(t.bytes), Rate: t.rate.perSecond(now)}
		if limit := t.limiter.Limit(); limit > 0 && limit != rate.Inf {
			use.RateLimit = float64(limit)
		}
		out[id] = use
	}
	return out
}
