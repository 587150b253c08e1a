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

// StoredVersions are the data versions of times of which all lines are in the bucket. Such a version depends only on
// the names of index files, so it outlasts every process. It is not safe for concurrent use. A nil one knows no
// version.
type StoredVersions struct {
	index   Index
	tenants []storedTenant
}

type storedTenant struct {
	id     string
	survey *survey
	// days has the versions of the index by day. The first version that was found is kept.
	days map[int64]uint64
}

// Stored returns the stored versions of the tenants of a request, which must have been surveyed. It returns nil
// otherwise.
func Stored(ctx context.Context, ids []string) *StoredVersions {
	q := inquiryOf(ctx)
	if q == nil {
		return nil
	}
	v := &StoredVersions{index: q.versions.Index}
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
// read: a result may have more lines than its version, but never fewer.
func (v *StoredVersions) Prepare(ctx context.Context, first, last int64) {
	if v == nil || first > last {
		return
	}
	span := model.Covering(first, last, 1)
	for _, t := range v.tenants {
		found := v.index.Versions(ctx, t.id, span)
		for d := model.FloorDiv(first, int64(day)); d <= model.FloorDiv(last, int64(day)); d++ {
			version, covered := found[d]
			if !covered {
				version = math.MaxUint64 // No period has the day.
			}
			if _, known := t.days[d]; !known {
				t.days[d] = version
			}
		}
	}
}

// Hash returns the version of the closed range [first, last]. It returns 0 if a member may hold lines of the range, or
// if Prepare has not found the versions of its days.
func (v *StoredVersions) Hash(first, last int64) uint64 {
	if v == nil {
		return 0
	}
	var b []byte
	for _, t := range v.tenants {
		if t.survey.holds(model.Covering(first, last, 1)) {
			return 0
		}
		for d := model.FloorDiv(first, int64(day)); d <= model.FloorDiv(last, int64(day)); d++ {
			if t.days[d] == 0 {
				return 0
			}
			b = binary.LittleEndian.AppendUint64(b, t.days[d])
		}
	}
	return max(1, xxhash.Sum64(b))
}
