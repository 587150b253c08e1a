package deliveries

import (
	"context"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Receipts returns the receipts of a bucket. Read them before the index that is copied with them.
func Receipts(ctx context.Context, b objstore.Bucket) ([]Receipt, error) {
	var all []Receipt
	err := eachKey(ctx, b, receiptsPrefix, func(key string) error {
		id, ok := idOf(receiptsPrefix, key)
		if !ok {
			return nil
		}
		r, err := readReceipt(ctx, b, id)
		if r != nil {
			all = append(all, *r)
		}
		return err
	})
	return all, err
}

// CopyReceipts writes receipts to a bucket that has got their lines, except those of the days leftBehind. So a move in
// several steps is complete when each day was copied once.
func CopyReceipts(ctx context.Context, to objstore.Bucket, receipts []Receipt, leftBehind []int64) error {
	for _, r := range receipts {
		before, err := readReceipt(ctx, to, r.ID)
		if err != nil {
			return err
		}
		if before != nil && before.Number > r.Number {
			continue
		}

		r.Lacks = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Lacks, leftBehind))))
		// A day that an earlier step has copied stays copied. If the store has run on since, which raises the number,
		// that holds only for the days that were over at that step.
		if before != nil {
			r.Lacks = slices.DeleteFunc(r.Lacks, func(day int64) bool {
				return !slices.Contains(before.Lacks, day) && (before.Number == r.Number || day < before.Day)
			})
		}
		r.Day = schema.Day(time.Now().UnixMilli())
		if err := writeReceipt(ctx, to, r); err != nil {
			return err
		}
	}
	return nil
}
