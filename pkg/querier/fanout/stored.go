package fanout

import (
	"context"
	"encoding/binary"
	"math"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/model"
)

const day = 24 * time.Hour

// StoredVersions are the data versions of the index for one request. It is not safe for concurrent use. A nil one
// stands for a querier without an index.
type StoredVersions struct {
	index   Index
	tenants []storedTenant
	// lineages has the lineage of each day, as the first call of Prepare for the day has found it. A day whose version
	// has changed since has 0, here and in storedTenant.days.
	lineages map[int64]uint64
}

type storedTenant struct {
	id     string
	survey *survey
	// days has the versions of the index by day.
	days map[int64]uint64
}

// Stored returns the stored versions of the tenants of a request, which must have been surveyed. It returns nil
// otherwise.
func Stored(ctx context.Context, ids []string) *StoredVersions {
	q := inquiryOf(ctx)
	if q == nil {
		return nil
	}
	v := &StoredVersions{index: q.versions.Index, lineages: map[int64]uint64{}}
	for _, id := range ids {
		s := q.known(id)
		if s == nil {
			return nil
		}
		v.tenants = append(v.tenants, storedTenant{id: id, survey: s, days: map[int64]uint64{}})
	}
	return v
}

// Prepare looks up the index for the closed range [first, last]. It must be called before the lines of the range are
// read, and again afterwards: index files that are lost in between may be restored under the same names.
func (v *StoredVersions) Prepare(ctx context.Context, first, last int64) {
	if v == nil || first > last {
		return
	}
	span := model.Covering(first, last, 1)
	for _, t := range v.tenants {
		found := v.index.Versions(ctx, t.id, span)
		for d := dayOf(first); d <= dayOf(last); d++ {
			version, covered := found[d]
			if !covered {
				version = math.MaxUint64 // No period has the day.
			}
			if before, known := t.days[d]; known && before != version {
				version, v.lineages[d] = 0, 0
			}
			t.days[d] = version
		}
	}
	for d := dayOf(first); d <= dayOf(last); d++ {
		if _, known := v.lineages[d]; !known {
			v.lineages[d] = v.index.Lineage(d)
		}
	}
}

// Local returns a version of the closed range [first, last] that outlasts uploads and compactions, but holds only in
// this process. counters is the hash of the range's write counters. Local returns 0 if Prepare has not seen the range.
func (v *StoredVersions) Local(first, last int64, counters uint64) uint64 {
	if v == nil {
		return counters
	}
	b := binary.LittleEndian.AppendUint64(nil, counters)
	for d := dayOf(first); d <= dayOf(last); d++ {
		if v.lineages[d] == 0 {
			return 0
		}
		b = binary.LittleEndian.AppendUint64(b, v.lineages[d])
	}
	return max(1, xxhash.Sum64(b))
}

// Shared returns a version of the closed range [first, last] that is the same on all members. It depends on the names
// of index files, and on counters only if a member may hold lines of the range. So it outlasts every process once all
// lines are in the bucket. Shared returns 0 if Prepare has not found the versions of the days.
func (v *StoredVersions) Shared(first, last int64, counters uint64) uint64 {
	if v == nil {
		return 0
	}
	var b []byte
	for _, t := range v.tenants {
		if t.survey.holds(model.Covering(first, last, 1)) {
			b = binary.LittleEndian.AppendUint64(b, counters)
		}
		for d := dayOf(first); d <= dayOf(last); d++ {
			if t.days[d] == 0 {
				return 0
			}
			b = binary.LittleEndian.AppendUint64(b, t.days[d])
		}
	}
	return max(1, xxhash.Sum64(b))
}

func dayOf(nanos int64) int64 { return model.FloorDiv(nanos, int64(day)) }
