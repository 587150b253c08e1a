package shipper

import (
	"context"

	"golang.org/x/sync/semaphore"
)

const (
	// maxDownloadBytes bounds the compressed bytes of the running downloads of an index store.
	maxDownloadBytes = 32 << 20
	// largeDownload is the size from which a download counts no more, so that eight large ones run at a time.
	largeDownload = maxDownloadBytes / 8
)

// downloadRoom lets many small files be downloaded in one round trip, and few large ones, whose parts take memory.
type downloadRoom struct{ bytes *semaphore.Weighted }

func newDownloadRoom() downloadRoom { return downloadRoom{semaphore.NewWeighted(maxDownloadBytes)} }

// acquire waits until a download may start. A size of zero is unknown, and counts as large.
func (r downloadRoom) acquire(ctx context.Context, size int64) (release func(), err error) {
	if size <= 0 || size > largeDownload {
		size = largeDownload
	}
	if err := r.bytes.Acquire(ctx, size); err != nil {
		return nil, err
	}
	return func() { r.bytes.Release(size) }, nil
}
