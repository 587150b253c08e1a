package shipper

import (
	"context"
	"unsafe"

	"logstore/internal/membudget"
	"logstore/pkg/format/schema"
)

// The result of a lookup counts against the memory of its request, table by table, so that a lookup which does not fit
// fails before it has allocated much. Labels are not counted: they belong to the cache of decoded streams.

const (
	seriesBytes    = int64(unsafe.Sizeof(schema.Series{}))
	chunkNameBytes = int64(unsafe.Sizeof(schema.ChunkName{}))
)

// leaseSeries counts a list of n streams without their chunks.
func leaseSeries(ctx context.Context, n int) error { return membudget.Lease(ctx, int64(n)*seriesBytes) }

// leaseList counts a list of streams with their chunks.
func leaseList(ctx context.Context, list []schema.Series) error {
	bytes := int64(cap(list)) * seriesBytes
	for i := range list {
		bytes += int64(len(list[i].Chunks)) * chunkNameBytes
	}
	return membudget.Lease(ctx, bytes)
}

// mergeLeased is schema.MergeSeries, and counts the copy that the merge makes. The lists are counted already.
func mergeLeased(ctx context.Context, lists [][]schema.Series) ([]schema.Series, error) {
	all, longest := 0, 0
	for _, list := range lists {
		all, longest = all+len(list), max(longest, len(list))
	}
	if all > longest {
		if err := leaseSeries(ctx, all); err != nil {
			return nil, err
		}
	}
	return schema.MergeSeries(lists...), nil
}
