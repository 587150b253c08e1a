package fsck

import (
	"context"

	"logstore/pkg/store/skipstore"
)

// skipIndexes counts skip indexes, bundles and other objects, and the chunks that have a skip index in a bundle.
func (c *checker) skipIndexes(ctx context.Context, l *Listing) error {
	r := &c.report
	r.OtherObjects, r.Strays = l.OtherObjects, l.SkipIndexes
	byDay := map[bundleDay][]int{}
	for i := range l.Objects {
		o := &l.Objects[i]
		d := bundleDay{c.b.StoreOf(o.ChunkName).Bucket, c.b.OwnTable(o.ChunkRef).Day}
		byDay[d] = append(byDay[d], i)
	}
	for d, objects := range byDay {
		bundles, err := skipstore.OpenBundles(ctx, d.bucket, l.bundles[d])
		if err != nil {
			return err
		}
		for _, i := range objects {
			if bundles.Has(l.Objects[i].ChunkRef) {
				r.Described++
			}
		}
	}
	return nil
}
