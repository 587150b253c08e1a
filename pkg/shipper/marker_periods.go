package shipper

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"logstore/internal/atomicfile"
	"logstore/pkg/objstore"
)

// spreadMarker gives the marker object to the buckets of all periods. The object is looked for in the bucket of the
// newest period, and that bucket must not pass for an emptied one because a period was added or taken back. The local
// file names the bucket that has the object: only that bucket and the newest one vouch for the others. So does the
// bucket of today's period, under any name: the buckets of later periods have had no logs that they could lack.
//
// spreadMarker reports whether it has found or put the object in the newest bucket. It sends no request if there is
// only the bucket that the local file names.
func (m *bucketMarker) spreadMarker(ctx context.Context) bool {
	text, err := os.ReadFile(m.markedPath())
	newest, markedName := m.newest, strings.TrimSpace(string(text))
	buckets := []objstore.Bucket{newest}
	for i := range m.periods {
		if b := m.bucket(i); !slices.Contains(buckets, b) {
			buckets = append(buckets, b)
		}
	}
	if err != nil || len(buckets) == 1 && newest.Name() == markedName {
		return false
	}

	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	current := m.bucket(m.periods.At(m.now().UnixMilli()))
	found, vouched := make([]error, len(buckets)), false
	for i, b := range buckets {
		_, found[i] = b.Stat(ctx, markerKey)
		mayVouch := b == newest || b == current || b.Name() == markedName
		vouched = vouched || mayVouch && found[i] == nil
	}
	for i, b := range buckets {
		if vouched && errors.Is(found[i], objstore.ErrNotFound) {
			found[i] = b.Put(ctx, markerKey, []byte(marker))
		}
	}
	if found[0] == nil && newest.Name() != markedName {
		_ = atomicfile.Replace(m.markedPath(), []byte(newest.Name()+"\n"), 0o644) // The next start tries again.
	}
	return found[0] == nil
}
