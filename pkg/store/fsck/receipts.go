package fsck

import (
	"context"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/shipper/deliveries"
)

// Receipts tell the members that the destination of a copy has their lines.
type Receipts struct {
	// ByDay has the name of the bucket of each day that is copied.
	ByDay map[int64]string
	// ByBucket has the receipts by the name of their bucket, and leftBehind its days that are not copied.
	ByBucket   map[string][]deliveries.Receipt
	leftBehind map[string][]int64
}

// Receipts reads the receipts of the buckets that have days to copy.
func (b *Bucket) Receipts(ctx context.Context, days Days) (*Receipts, error) {
	r := &Receipts{
		ByDay:      map[int64]string{},
		ByBucket:   map[string][]deliveries.Receipt{},
		leftBehind: map[string][]int64{},
	}
	for i, index := range b.Index {
		name := index.Name()
		err := shipper.EachTable(ctx, b.Periods, i, index, func(day int64, _ string) error {
			if days.Contains(day) {
				r.ByDay[day], r.ByBucket[name] = name, nil
			} else {
				r.leftBehind[name] = append(r.leftBehind[name], day)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	for _, index := range b.Index {
		if list, copied := r.ByBucket[index.Name()]; copied && list == nil {
			var err error
			if r.ByBucket[index.Name()], err = deliveries.Receipts(ctx, index); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// CopyTo writes the receipts to the buckets that have got their days.
func (r *Receipts) CopyTo(ctx context.Context, to *Bucket) error {
	type route struct {
		from string
		to   objstore.Bucket
	}
	done := map[route]bool{}
	for day, name := range r.ByDay {
		way := route{from: name, to: to.Index[to.Periods.At(day*schema.MillisPerDay)]}
		if done[way] || way.to.Name() == name {
			continue
		}
		done[way] = true
		if err := deliveries.CopyReceipts(ctx, way.to, r.ByBucket[name], r.leftBehind[name]); err != nil {
			return err
		}
	}
	return nil
}
