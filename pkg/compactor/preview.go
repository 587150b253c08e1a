package compactor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// Loss is what a tenant loses by an expiry.
type Loss struct {
	Tenant string `json:"tenant"`
	// Days counts the days that lose lines, from FirstDay to LastDay. The other numbers are sums over these days.
	Days     int    `json:"days"`
	FirstDay string `json:"first_day"`
	LastDay  string `json:"last_day"`
	Streams  int    `json:"streams"`
	Chunks   int    `json:"chunks"`
	// Bytes is the size of the chunks in the bucket.
	Bytes int64 `json:"bytes"`
}

// Expiry says what some settings would delete.
type Expiry struct {
	// Losses are sorted by tenant.
	Losses []Loss `json:"tenants"`
	// Warnings name the rules and the overrides that match no stored stream.
	Warnings []string `json:"warnings,omitempty"`
	// unreadable is the error of a table or a directory that Losses leave out.
	unreadable error
}

// Preview returns what the settings of this compactor would expire if they were in force now. It takes no lock and
// changes nothing in the bucket. It ignores the claims of other clusters, which may end.
func (c *Compactor) Preview(ctx context.Context) (*Expiry, error) {
	now, schedule := c.deps.Now(), retention.Schedule{Current: []retention.Policy{c.retention.policy()}}
	usage, err := c.retention.room.measure(ctx, schedule.Current, now)
	if err != nil {
		return nil, err
	}
	term, err := c.lock.Observe(ctx, c.buckets.all()...)
	if err != nil {
		return nil, err
	}
	all, err := readAllManifests(ctx, c.buckets)
	if err != nil {
		return nil, err
	}
	tables, err := c.tables.list(ctx, term)
	if err != nil {
		return nil, err
	}
	before, after := retention.KeepAll(c.deps.Periods), schedule.Outlook(now, usage)
	expiry, err := c.retention.compare(ctx, tables, all, before, after)
	if err != nil {
		return nil, err
	}
	// The store may be able to read what this process cannot.
	return expiry, expiry.unreadable
}

// auditedTables is how many of the newest tables are searched for the streams that the rules name, beside the tables
// that lose chunks.
const auditedTables = 3

// compare returns the indexed chunks that one decision keeps and the other one expires.
func (r *retentionState) compare(
	ctx context.Context, tables []*table, all bucketManifests, before, after *retention.Decision,
) (*Expiry, error) {
	t := &lossTally{
		before:  before,
		after:   after,
		tenants: map[string]*tenantTally{},
		audit:   retention.NewAudit(r.policy(), r.mayLabel),
	}
	var unreadable error
	for i, listed := range tables {
		audited := i < auditedTables && t.audit.Open()
		if !audited && !mayLose(listed, after) {
			continue
		}
		err := t.addTable(ctx, r.tables, r.tables.newTable(listed.id(), listed.revoked), all[listed.bucket])
		if objstore.IsUnreadable(err) {
			unreadable = err
		} else if err != nil {
			return nil, err
		}
	}
	skip, skipped := objstore.SkipUnreadable()
	losses, err := t.losses(ctx, r.chunks, skip)
	for tenant := range t.tenants {
		unreadable = cmp.Or(unreadable, skipped.Within(tenant))
	}
	return &Expiry{Losses: losses, Warnings: t.audit.Warnings(), unreadable: unreadable}, err
}

// mayLose reports whether a table can have an expired chunk: each of its chunks ends on its day or later.
func mayLose(t *table, d *retention.Decision) bool {
	return t.day*schema.MillisPerDay < d.LatestCutoff()
}

// lossTally sums up the chunks that expire. It holds 8 bytes for each chunk.
type lossTally struct {
	before  *retention.Decision
	after   *retention.Decision
	tenants map[string]*tenantTally
	audit   *retention.Audit
}

type tenantTally struct {
	before *retention.Tenant
	after  *retention.Tenant
	chunks chunkSet
	// days and streams are those of the chunks that the listing has found. Streams are known by their fingerprints.
	days    map[int64]bool
	streams map[uint64]struct{}
	loss    Loss
}

func (t *lossTally) tenant(name string) *tenantTally {
	if t.tenants[name] == nil {
		t.tenants[name] = &tenantTally{
			before:  t.before.Tenant(name),
			after:   t.after.Tenant(name),
			days:    map[int64]bool{},
			streams: map[uint64]struct{}{},
		}
	}
	return t.tenants[name]
}

func (t *lossTally) addTable(ctx context.Context, store *tableStore, tb *table, ms manifests) error {
	if err := tb.list(ctx, ms); err != nil {
		return err
	}
	tenants := map[string]bool{}
	for _, f := range tb.files {
		tenants[f.Tenant] = true
	}
	o, err := store.open(ctx, tb, tenants)
	if err != nil {
		return err
	}
	defer o.close()

	for _, group := range o.groups {
		p := &plan{o: o, u: group}
		streams, err := p.readLabels(func([]byte, schema.SeriesID) bool { return true })
		if err != nil {
			return err
		}
		// The chunk rows of a stream are adjacent.
		var current streamID
		var before, after retention.Cutoffs
		err = p.eachChunk(func(id streamID, _ []byte, name schema.ChunkName) error {
			tally := t.tenant(id.tenant)
			if id != current {
				current, before, after = id, tally.before.Stream(streams[id]), tally.after.Stream(streams[id])
				t.audit.See(id.tenant, streams[id])
			}
			if after.Expires(name) && !before.Expires(name) {
				tally.chunks.add(name)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// losses counts the chunks in a listing, because only that has their sizes. It so leaves out the chunks that are gone.
func (t *lossTally) losses(ctx context.Context, chunks Chunks, opts ...objstore.ListOption) ([]Loss, error) {
	maps.DeleteFunc(t.tenants, func(_ string, tally *tenantTally) bool { return len(tally.chunks) == 0 })
	for _, tally := range t.tenants {
		slices.Sort(tally.chunks)
	}
	tenants := slices.Sorted(maps.Keys(t.tenants))
	err := chunks.EachChunkOf(ctx, tenants, func(name schema.ChunkName, o objstore.ObjectInfo) error {
		if tally := t.tenants[name.Tenant]; tally.chunks.has(name.ChunkRef) {
			tally.count(name, o.Size)
		}
		return nil
	}, opts...)

	losses := []Loss{}
	for _, name := range tenants {
		tally := t.tenants[name]
		if days := slices.Sorted(maps.Keys(tally.days)); len(days) > 0 {
			l := tally.loss
			l.Tenant, l.Days, l.Streams = name, len(days), len(tally.streams)
			l.FirstDay, l.LastDay = dayText(days[0]), dayText(days[len(days)-1])
			losses = append(losses, l)
		}
	}
	return losses, err
}

func (t *tenantTally) count(name schema.ChunkName, size int64) {
	for day := schema.Day(name.From); day <= schema.Day(name.Through); day++ {
		t.days[day] = true
	}
	t.streams[name.Fingerprint] = struct{}{}
	t.loss.Chunks++
	t.loss.Bytes += size
}

// Forecast says what will expire when a wait is over: that of changed settings, or that of the files of other programs
// on a disk with a size bound.
type Forecast struct {
	// From is when the wait ends.
	From time.Time `json:"from"`
	// Changes is empty if the settings have not changed.
	Changes []retention.Change `json:"changes,omitempty"`
	Expiry
}

// forecastValidity is how long a forecast is used while the settings stay.
const forecastValidity = time.Hour

// cachedForecast is the expiry of the last forecast. It costs a scan of all tables that lose chunks.
type cachedForecast struct {
	key    string
	at     time.Time
	expiry *Expiry
}

// forecast publishes what is about to expire, in the log, the metrics and the status.
func (r *retentionState) forecast(
	ctx context.Context, term *leader.Term, v *verdict, tables []*table, all bucketManifests,
) error {
	f, err := r.newForecast(ctx, v, tables, all)
	if err != nil {
		return fmt.Errorf("cannot tell which logs are about to expire: %w", err)
	}
	r.metrics.showForecast(f)
	r.stored.Forecast = f
	return r.saveSchedule(ctx, term)
}

// newForecast returns nil if nothing waits.
func (r *retentionState) newForecast(
	ctx context.Context, v *verdict, tables []*table, all bucketManifests,
) (*Forecast, error) {
	f := &Forecast{From: v.schedule.NextChange(r.cfg.ShortenAfter)}
	for _, old := range v.schedule.Replaced {
		f.Changes = append(f.Changes, v.schedule.Current[0].Shortens(old.Policy)...)
	}
	if f.From.IsZero() {
		if v.outlook.Fingerprint(nil) == v.inForce.Fingerprint(nil) {
			r.lastForecast = cachedForecast{}
			return nil, nil
		}
		f.From = v.usage.SettlesAt()
		r.next.wake(f.From)
	}
	f.From = f.From.UTC()

	before, after := v.schedule.Decide(f.From, v.usage), v.schedule.Outlook(f.From, v.usage)
	losing := slices.DeleteFunc(slices.Clone(tables), func(t *table) bool { return !mayLose(t, after) })
	key := fmt.Sprintln(len(losing), before.FingerprintAll(), after.FingerprintAll())
	if last := r.lastForecast; last.key == key && v.at.Sub(last.at) < forecastValidity {
		f.Expiry = *last.expiry
		return f, nil
	}

	expiry, err := r.compare(ctx, tables, all, before, after)
	if err != nil {
		return nil, err
	}
	last := r.lastForecast
	r.lastForecast, f.Expiry = cachedForecast{key: key, at: v.at, expiry: expiry}, *expiry
	if v.at.Sub(last.at) < forecastValidity && reflect.DeepEqual(last.expiry, expiry) {
		return f, nil
	}
	for _, l := range f.Losses {
		r.logger.Warn("logs are about to expire", "tenant", l.Tenant, "from", f.From.Format(time.RFC3339),
			"days", l.Days, "first_day", l.FirstDay, "last_day", l.LastDay, "streams", l.Streams, "bytes", l.Bytes)
	}
	for _, warning := range f.Warnings {
		r.logger.Warn("retention setting matches no stored logs", "warning", warning)
	}
	return f, nil
}
