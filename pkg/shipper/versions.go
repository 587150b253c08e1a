package shipper

import (
	"context"
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// maxCompared bounds the versions of other members that a table remembers.
const maxCompared = 256

// Versions returns the version of each day of an interval that a period covers: a hash of the names of the index files
// that may have rows of the tenant. No name is reused for other rows, so equal versions mean equal rows, on any member
// and in any run. The version is 0 if the listing of the day is not current, if a member has lost a file of the day, or
// if lines of the day are in another bucket. Versions lists the tables as a lookup does.
func (s *Shipper) Versions(ctx context.Context, tenant string, span model.Interval) map[int64]uint64 {
	ctx = logql.WithFetchStats(ctx, &logql.FetchStats{})
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	spans := s.periods.DayRangesOf(span)
	versions := make(map[int64]uint64, len(spans))
	s.deliveries.Prepare(ctx, tenant, spans)
	existing, err := s.remote.existing(ctx, spans, s.local.tables())
	current := err == nil && logql.FetchStatsOf(ctx).Missing.Load() == 0
	for _, r := range spans {
		if versions[r.Day] = 0; current {
			versions[r.Day] = emptyVersion
		}
	}
	if !current {
		return versions
	}
	sums := make([]uint64, len(existing))
	err = forEach(ctx, len(existing), s.cfg.Parallelism, func(ctx context.Context, i int) error {
		t := s.remote.use(tableKey{existing[i].Period, existing[i].Day})
		t.need(tenant)
		err := t.refresh(ctx, t.c.cfg.ResyncInterval)
		sums[i] = t.sumOfNames(tenant)
		return err
	})
	if err != nil || logql.FetchStatsOf(ctx).Missing.Load() > 0 {
		for day := range versions {
			versions[day] = 0
		}
		return versions
	}
	for i, r := range existing {
		versions[r.Day] += sums[i]
	}
	for day := range versions {
		if s.deliveries.Lacks(tenant, day) {
			versions[day] = 0
		}
	}
	for _, table := range s.lostTables() {
		if _, day, ok := s.periods.FindTable(table); ok && versions[day] != 0 {
			versions[day] = 0
		}
	}
	return versions
}

// emptyVersion is the version of a day without files.
const emptyVersion = 1

// sumOfNames returns the sum of the hashes of the listed files that may have rows of a tenant.
func (t *remoteTable) sumOfNames(tenant string) (sum uint64) {
	prefix := t.bucket().Name() + "/" + t.keyPrefix()
	t.mu.Lock()
	defer t.mu.Unlock()
	for f := range t.files {
		if f.Tenant == "" || f.Tenant == tenant {
			sum += xxhash.Sum64String(f.Key(prefix))
		}
	}
	return sum
}

// CatchUp makes the next lookups see at least the rows of the versions that another member has found. A table whose
// version differs is listed again, once for each such version: it may be the other member that lags.
func (s *Shipper) CatchUp(ctx context.Context, tenant string, span model.Interval, theirs map[int64]uint64) {
	own := s.Versions(ctx, tenant, span)
	differing := slices.DeleteFunc(s.periods.DayRangesOf(span), func(r schema.DayRange) bool {
		return theirs[r.Day] == 0 || theirs[r.Day] == own[r.Day]
	})
	for _, r := range differing {
		t, names := s.remote.use(tableKey{r.Period, r.Day}), &s.remote.copies.names[r.Period]
		t.mu.Lock()
		if version := theirs[r.Day]; !slices.Contains(t.compared, version) {
			t.compared, t.stale = append(t.compared[max(0, len(t.compared)-maxCompared):], version), true
			names.mu.Lock()
			names.stale = names.stale || !names.names[t.name]
			names.mu.Unlock()
		}
		t.mu.Unlock()
	}
}

// LacksDay reports whether the index has no file of a day for which another member has found some. The listing of the
// other member is from before their loss then.
func (s *Shipper) LacksDay(ctx context.Context, tenant string, span model.Interval, theirs map[int64]uint64) bool {
	for day, own := range s.Versions(ctx, tenant, span) {
		if own == emptyVersion && theirs[day] != emptyVersion {
			return true
		}
	}
	return false
}
