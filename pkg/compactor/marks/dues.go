package marks

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// A chunk may have several marks, because a marked chunk is indexed again if its lines are pushed again, or if a merge
// yields it again. Marks from before its expiry say nothing about an expired chunk: they neither let the sweep remove
// it, nor keep the undo from restoring it. The due times tell the order of the marks.

// Dues has the due times of some kind of marks, by chunk.
type Dues struct {
	// marks are sorted by hash, and the latest mark of a chunk comes first.
	marks []dueMark
}

type dueMark struct {
	// hash is that of the whole key: a chunk that was copied to another layout has the same content key.
	hash uint64
	due  int64
}

// ReadDues reads the marks of a kind in some buckets.
func ReadDues(ctx context.Context, kind Kind, buckets ...objstore.Bucket) (*Dues, error) {
	var marks []dueMark
	err := Each(ctx, buckets, func(o Object, m Mark) {
		marks = append(marks, dueMark{xxhash.Sum64String(m.Name.Key()), o.Due.UnixMilli()})
	}, kind)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(marks, func(a, b dueMark) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(b.due, a.due))
	})
	return &Dues{marks: marks}, nil
}

// Latest returns the due time of a chunk's latest mark, or the zero time if the chunk has no mark.
func (d *Dues) Latest(chunk schema.ChunkName) time.Time {
	i, found := slices.BinarySearchFunc(d.marks, xxhash.Sum64String(chunk.Key()), func(m dueMark, hash uint64) int {
		return cmp.Compare(m.hash, hash)
	})
	if !found {
		return time.Time{}
	}
	return time.UnixMilli(d.marks[i].due)
}
