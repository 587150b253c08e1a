package admin

import (
	"context"
	"slices"

	"logstore/pkg/config/componentconfig"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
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

// receipts tell the members that the destination of migrate has their lines.
type receipts struct {
	// byDay has the name of the bucket of each day that is copied.
	byDay map[int64]string
	// byBucket has the receipts by the name of their bucket, and leftBehind its days that are not copied.
	byBucket   map[string][]deliveries.Receipt
	leftBehind map[string][]int64
}

// receiptsOf reads the receipts of the buckets that have days to copy.
func receiptsOf(ctx context.Context, from *opened) (*receipts, error) {
	r := &receipts{
		byDay:      map[int64]string{},
		byBucket:   map[string][]deliveries.Receipt{},
		leftBehind: map[string][]int64{},
	}
	for i, index := range from.Index {
		name := index.Name()
		err := shipper.EachTable(ctx, from.Periods, i, index, func(day int64, _ string) error {
			if from.days.Contains(day) {
				r.byDay[day], r.byBucket[name] = name, nil
			} else {
				r.leftBehind[name] = append(r.leftBehind[name], day)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	for _, index := range from.Index {
		if list, copied := r.byBucket[index.Name()]; copied && list == nil {
			var err error
			if r.byBucket[index.Name()], err = deliveries.Receipts(ctx, index); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// copyTo writes the receipts to the buckets that have got their days.
func (r *receipts) copyTo(ctx context.Context, to *opened) error {
	type route struct {
		from string
		to   objstore.Bucket
	}
	done := map[route]bool{}
	for day, name := range r.byDay {
		way := route{from: name, to: to.Index[to.Periods.At(day*schema.MillisPerDay)]}
		if done[way] || way.to.Name() == name {
			continue
		}
		done[way] = true
		if err := deliveries.CopyReceipts(ctx, way.to, r.byBucket[name], r.leftBehind[name]); err != nil {
			return err
		}
	}
	return nil
}
