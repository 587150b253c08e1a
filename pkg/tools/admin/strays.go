package admin

import (
	"context"
	"slices"

	"logstore/pkg/config/componentconfig"
	"logstore/pkg/shipper"
	"logstore/pkg/shipper/deliveries"
	"logstore/pkg/store/fsck"
)

func storesOf(b *fsck.Bucket) deliveries.Stores { return shipper.Stores(b.Periods, b.Index) }

// reportStrays adds a problem for each other bucket that has lines of the days.
func (b *opened) reportStrays(ctx context.Context, r *fsck.Report) error {
	stores := storesOf(b.Bucket)
	strays, err := stores.Strays(ctx)
	if err != nil {
		return err
	}
	ofOtherDays := func(s *deliveries.Stray) bool { return !s.Touches(b.days.From, b.days.Through) }
	strays = slices.DeleteFunc(strays, ofOtherDays)

	names, groups := deliveries.ByBucket(strays)
	for _, name := range names {
		detail := stores.Describe(groups[name], componentconfig.Deliveries(b.cfg).ConfigFlags)
		r.Problems = append(r.Problems, fsck.Problem{Kind: fsck.OtherBucket, Key: name, Detail: detail})
		r.ByKind[fsck.OtherBucket]++
		r.ProblemsAll++
	}
	return nil
}
