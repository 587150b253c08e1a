package skipstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/objstore"
)

// BundleVersions is the prefix of the state of each new bundle: the current versions of skip indexes and bundles.
var BundleVersions = fmt.Sprintf("%02x%02x", skipindex.Version, skipindex.BundleVersion)

// ListedBundle is a bundle or a shared object in a listing, or a bundle in a section of a shared object.
type ListedBundle struct {
	BundleName
	Size    int64
	ModTime time.Time
	// Shared is the key of the shared object of a section, and Offset is the position of the section in it.
	Shared string
	Offset int64
}

// ObjectKey returns the key of the object that holds the bundle.
func (b *ListedBundle) ObjectKey() string {
	if b.Shared != "" {
		return b.Shared
	}
	return b.Key()
}

// ID returns a text that identifies the bundle in its bucket.
func (b *ListedBundle) ID() string {
	if b.Shared != "" {
		return b.Shared + "/" + b.Tenant
	}
	return b.Key()
}

// group returns the group whose listing has the object of the bundle.
func (b *ListedBundle) group(in objstore.Bucket) bundleGroup {
	g := bundleGroup{bundleOwner{in, b.Tenant}, b.Table}
	if b.Shared != "" {
		return sharedGroup(g)
	}
	return g
}

func (b *ListedBundle) readRange(ctx context.Context, in objstore.Bucket, r skipindex.ByteRange) ([]byte, error) {
	return in.GetRange(ctx, b.ObjectKey(), b.Offset+int64(r.From), int64(r.Len()))
}

// isCurrent reports whether the bundle and its skip indexes have the versions that this release writes.
func (b *ListedBundle) isCurrent() bool { return strings.HasPrefix(b.State, BundleVersions) }

// readMiddle returns the middle of the bundle. It returns nil if the bundle is missing or of another version.
func (b *ListedBundle) readMiddle(ctx context.Context, in objstore.Bucket) ([]byte, error) {
	if !b.isCurrent() {
		return nil, nil
	}
	return b.readAnyMiddle(ctx, in)
}

// readAnyMiddle is readMiddle for a bundle of any version.
func (b *ListedBundle) readAnyMiddle(ctx context.Context, in objstore.Bucket) ([]byte, error) {
	if !b.fits(b.Size) {
		return nil, nil
	}
	return nilIfGone(b.readRange(ctx, in, b.Middle))
}

// nilIfGone turns the error for a missing or corrupt object into a result without bytes.
func nilIfGone(data []byte, err error) ([]byte, error) {
	if errors.Is(err, objstore.ErrNotFound) || errors.Is(err, objstore.ErrCorrupt) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a skip index bundle: %w", err)
	}
	return data, nil
}

// directoryOf decodes the directory of the bundle. It returns nil if the directory is damaged.
func (b *ListedBundle) directoryOf(middle []byte) *skipindex.Bundle {
	directory, err := skipindex.OpenBundle(middle, b.Tenant)
	if err != nil || int64(directory.Size()) != b.Size || directory.Layout() != b.BundleLayout {
		return nil
	}
	return directory
}

// Read returns the whole bundle and its directory. The directory is nil if the bundle is missing or damaged.
func (b *ListedBundle) Read(ctx context.Context, in objstore.Bucket) ([]byte, *skipindex.Bundle, error) {
	data, err := nilIfGone(b.readRange(ctx, in, skipindex.ByteRange{To: int(b.Size)}))
	if err != nil || int64(len(data)) != b.Size || !b.fits(b.Size) {
		return nil, nil, err
	}
	return data, b.directoryOf(data[b.Middle.From:b.Middle.To]), nil
}

// ReadDirectories reads the directories of bundles concurrently. The directory of a bundle is nil if the bundle is
// missing, damaged or of another version. Shared objects must have been replaced by ExpandShared.
func ReadDirectories(ctx context.Context, in objstore.Bucket, bundles []ListedBundle) ([]*skipindex.Bundle, error) {
	directories := make([]*skipindex.Bundle, len(bundles))
	err := readEach(ctx, len(bundles), func(ctx context.Context, i int) error {
		middle, err := bundles[i].readMiddle(ctx, in)
		directories[i] = bundles[i].directoryOf(middle)
		return err
	})
	return directories, err
}

// Surveyed is the directory of a bundle, with the result of its method TinySizes.
type Surveyed struct {
	Directory *skipindex.Bundle
	TinySizes []int
}

// Survey is ReadDirectories with the sizes of the tiny chunks.
func Survey(ctx context.Context, in objstore.Bucket, bundles []ListedBundle) ([]Surveyed, error) {
	out := make([]Surveyed, len(bundles))
	err := readEach(ctx, len(bundles), func(ctx context.Context, i int) error {
		middle, err := bundles[i].readMiddle(ctx, in)
		if directory := bundles[i].directoryOf(middle); directory != nil {
			out[i] = Surveyed{directory, directory.TinySizes(middle)}
		}
		return err
	})
	return out, err
}

// readEach calls read concurrently with the numbers below n.
func readEach(ctx context.Context, n int, read func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(requestsAtOnce)
	for i := range n {
		group.Go(func() error { return read(ctx, i) })
	}
	return group.Wait()
}
