package distributor

import (
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/tokenbucket"
	"logstore/pkg/format/logline"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
)

const (
	// idleTenant is the time after which a tenant without pushes may be evicted; tenantsBeforeSweep is the number of
	// tenants from which that is done.
	idleTenant         = time.Hour
	tenantsBeforeSweep = 1000
)

// tenantState is the state of one tenant.
type tenantState struct {
	id           string
	bytes, lines prometheus.Counter
	// rate measures the accepted bytes, for the report of tenants.
	rate rateMeter
	// used is when the tenant last pushed, in nanoseconds.
	used atomic.Int64

	bucketMu sync.Mutex
	// bucket enforces the ingestion rate.
	bucket tokenbucket.Bucket

	mu sync.RWMutex
	// limits, fields and policies are those from which the infos were derived.
	limits   *limits.Limits
	fields   *logline.Detector
	policies []policyRule
	// recent and older are two generations of infos by the text in which a client wrote the labels. A look-up in older
	// moves the info to recent; when recent is full or old, it becomes older.
	recent, older map[string]*streamInfo
	rotated       time.Time
}

// tenants are the tenants of a distributor by id.
type tenants struct {
	mu   sync.RWMutex
	byID map[string]*tenantState
}

func (d *Distributor) tenantState(id string, now time.Time) *tenantState {
	d.tenants.mu.RLock()
	t := d.tenants.byID[id]
	d.tenants.mu.RUnlock()
	if t == nil {
		t = d.addTenant(id, now)
	}
	t.used.Store(now.UnixNano())
	return t
}

func (d *Distributor) addTenant(id string, now time.Time) *tenantState {
	d.tenants.mu.Lock()
	defer d.tenants.mu.Unlock()
	if t := d.tenants.byID[id]; t != nil {
		return t
	}
	if len(d.tenants.byID) >= tenantsBeforeSweep {
		d.sweepLocked(now)
	}
	id = strings.Clone(id)
	t := &tenantState{
		id:    id,
		bytes: d.metrics.bytes.WithLabelValues(id),
		lines: d.metrics.lines.WithLabelValues(id),
	}
	t.used.Store(now.UnixNano())
	d.tenants.byID[id] = t
	return t
}

func (d *Distributor) sweepLocked(now time.Time) {
	for id, t := range d.tenants.byID {
		if now.UnixNano()-t.used.Load() > int64(idleTenant) {
			delete(d.tenants.byID, id)
			d.metrics.forget(id)
		}
	}
}

// find looks up the infos of the streams in the cache and parses the missing ones.
func (d *Distributor) find(t *tenantState, lim *limits.Limits, streams []wire.PushStream, infos []*streamInfo, now time.Time) ([]*streamInfo, *logline.Detector) {
	missing := 0
	t.mu.RLock()
	fresh, fields := t.limits == lim && now.Sub(t.rotated) < d.cfg.CachedStreamAge, t.fields
	for i := range streams {
		info := t.recent[streams[i].Labels]
		if !fresh {
			info = nil
		}
		if info == nil {
			missing++
		}
		infos = append(infos, info)
	}
	t.mu.RUnlock()
	d.metrics.cachedStreamHits.Add(float64(len(streams) - missing))
	if missing == 0 {
		return infos, fields
	}
	return infos, d.parse(t, lim, streams, infos, now)
}

// parse adds the missing infos, from the older generation of the cache or by parsing the labels.
func (d *Distributor) parse(t *tenantState, lim *limits.Limits, streams []wire.PushStream, infos []*streamInfo, now time.Time) *logline.Detector {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.limits != lim {
		// The infos depend on the limits: the cache is invalid.
		t.limits, t.fields, t.recent, t.older = lim, logline.NewDetector(lim.LogLevelFields, lim.LogLevelFromJSONMaxDepth), nil, nil
		var bad []error
		t.policies, bad = policyRules(lim)
		for _, err := range bad {
			d.log.Warn("invalid selector in policy_stream_mapping, ignoring", "tenant", t.id, "err", err)
		}
	}
	parsed := 0
	for i := range streams {
		if infos[i] != nil {
			continue
		}
		d.rotateLocked(t, now)
		raw := streams[i].Labels
		info := t.recent[raw]
		if info == nil {
			info = t.older[raw]
			if info == nil {
				parsed++
				info = newStreamInfo(raw, t.id, lim, t.fields, t.policies)
			}
			key := info.text
			if key != raw {
				key = strings.Clone(raw)
			}
			t.recent[key] = info
		}
		infos[i] = info
	}
	d.metrics.parsedLabelSet.Add(float64(parsed))
	return t.fields
}

func (d *Distributor) rotateLocked(t *tenantState, now time.Time) {
	if t.recent != nil && len(t.recent) < d.cfg.CachedStreams && now.Sub(t.rotated) < d.cfg.CachedStreamAge {
		return
	}
	t.older, t.recent, t.rotated = t.recent, make(map[string]*streamInfo), now
}

// ingestionRate returns the tenant's rate in bytes per second on this member, 0 for no limit, and its burst in bytes.
func ingestionRate(lim *limits.Limits, members int) (perSecond float64, burst int) {
	const mib = 1 << 20
	perSecond, burst = lim.IngestionRateMB*mib, int(lim.IngestionBurstSizeMB*mib)
	if lim.IngestionRateStrategy == limits.RateGlobal && members > 1 {
		perSecond /= float64(members)
	}
	return perSecond, burst
}

// take takes the bytes of a push from the tenant's token bucket. If they exceed the ingestion rate it returns the time
// after which a retry may succeed, else 0.
func (t *tenantState) take(bytes int, perSecond float64, burst int, now time.Time) time.Duration {
	if perSecond <= 0 {
		return 0
	}
	t.bucketMu.Lock()
	defer t.bucketMu.Unlock()
	lack := t.bucket.Take(bytes, perSecond, burst, now.UnixNano())
	if lack == 0 {
		return 0
	}
	return time.Duration(min(math.Ceil(lack/perSecond), maxRetryAfter.Seconds())) * time.Second
}
