package compactor

import (
	"slices"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// indexBuckets are the buckets with the index tables. They also hold the manifests and the deletion marks.
type indexBuckets struct {
	periods schema.Periods
	// of returns the bucket of a period.
	of func(period int) objstore.Bucket
}

// all returns the distinct buckets.
func (bs indexBuckets) all() []objstore.Bucket {
	var out []objstore.Bucket
	for i := range bs.periods {
		if b := bs.of(i); !slices.Contains(out, b) {
			out = append(out, b)
		}
	}
	return out
}

// older returns the distinct buckets but the newest.
func (bs indexBuckets) older() []objstore.Bucket {
	return slices.DeleteFunc(bs.all(), func(b objstore.Bucket) bool { return b == bs.newest() })
}

// newest returns the bucket of the newest period, whose lock elects the leader.
func (bs indexBuckets) newest() objstore.Bucket { return bs.of(len(bs.periods) - 1) }
