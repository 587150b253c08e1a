package fsck

import (
	"context"

	"logstore/pkg/model"
	"logstore/pkg/objstore"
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
		described, err := describedChunks(ctx, d.bucket, l.bundles[d])
		if err != nil {
			return err
		}
		for _, i := range objects {
			if described[l.Objects[i].ChunkRef] {
				r.Described++
			}
		}
	}
	return nil
}

// describedChunks returns the chunks that the directories of some bundles have.
func describedChunks(
	ctx context.Context, in objstore.Bucket, bundles []skipstore.ListedBundle,
) (map[model.ChunkRef]bool, error) {
	bundles, err := skipstore.ExpandShared(ctx, in, bundles)
	if err != nil {
		return nil, err
	}
	directories, err := skipstore.ReadDirectories(ctx, in, bundles)
	described := map[model.ChunkRef]bool{}
	for _, directory := range directories {
		if directory != nil {
			for _, ref := range directory.Refs() {
				described[ref] = true
			}
		}
	}
	return described, err
}
