package compactor

import (
	"cmp"
	"context"
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// A chunk may have several marks, because a marked chunk is indexed again if its lines are pushed again, or if a merge
// yields it again. Marks from before its expiry say nothing about an expired chunk: they neither let the sweep remove
// it, nor keep the undo from restoring it. The due times tell the order of the marks.

// markDues has the due times of some kind of marks, by chunk.
type markDues struct {
	// marks are sorted by hash, and the latest mark of a chunk comes first.
	marks []dueMark
}

type dueMark struct {
	// hash is that of the whole key: a chunk that was copied to another layout has the same content key.
	hash uint64
	due  int64
}

// readMarkDues reads the selected objects of marks in some buckets.
func readMarkDues(ctx context.Context, selected func(marksName) bool, buckets ...objstore.Bucket) (*markDues, error) {
	var marks []dueMark
	for _, b := range buckets {
		err := eachMark(ctx, b, selected, func(of marksName, chunk schema.ChunkName) {
			marks = append(marks, dueMark{xxhash.Sum64String(chunk.Key()), of.due})
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(marks, func(a, b dueMark) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(b.due, a.due))
	})
	return &markDues{marks: marks}, nil
}

// latest returns the due time of a chunk's latest mark, or 0 if the chunk has no mark.
func (d *markDues) latest(chunk schema.ChunkName) int64 {
	i, found := slices.BinarySearchFunc(d.marks, xxhash.Sum64String(chunk.Key()), func(m dueMark, hash uint64) int {
		return cmp.Compare(m.hash, hash)
	})
	if !found {
		return 0
	}
	return d.marks[i].due
}
