package shipper

import "context"

// Open index files need no file descriptors. Downloads and commits do while they run, so their number is bounded.
const (
	// maxWriting bounds the tables that one Put writes concurrently.
	maxWriting = 16
	// descriptorsPerDownload is the limit of descriptors divided by the bound of downloads. A download has up to three.
	descriptorsPerDownload = 16
	// manyDescriptors stands for a limit that is unknown or higher.
	manyDescriptors = 1 << 20
)

// maxOpening returns the bound of the copies that all lookups together download or open at a time.
func maxOpening() int { return max(descriptorLimit()/descriptorsPerDownload, 2) }

// acquire waits for a place in a semaphore. release gives it back.
func acquire(ctx context.Context, semaphore chan struct{}) (release func(), err error) {
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
