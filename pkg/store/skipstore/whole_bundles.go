package skipstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// ListedBundle is a bundle in a listing.
type ListedBundle struct {
	BundleName
	Size int64
}

// TableBundles are the bundles of a table before their merge, by tenant.
type TableBundles struct {
	bucket   objstore.Bucket
	byTenant map[string][]*wholeBundle
}

// wholeBundle is a bundle whose directory was read.
type wholeBundle struct {
	ListedBundle
	directory *skipindex.Bundle
	// data is the whole bundle, between the first and the last read of its skip indexes.
	data []byte
}

// DamagedError is returned for a bundle that does not match its directory, or that was removed.
type DamagedError struct{ Key string }

// Error implements error.
func (e *DamagedError) Error() string { return "damaged bundle of skip indexes: " + e.Key }

// OpenBundles reads the directories of bundles in a bucket. It ignores those of another version, and damaged and missing
// ones.
func OpenBundles(ctx context.Context, b objstore.Bucket, bundles []ListedBundle) (*TableBundles, error) {
	out := &TableBundles{bucket: b, byTenant: map[string][]*wholeBundle{}}
	for _, o := range bundles {
		if !strings.HasPrefix(o.State, BundleVersions) {
			continue
		}
		data, err := b.GetRange(ctx, o.Key(), int64(o.Middle.From), int64(o.Middle.Len()))
		if errors.Is(err, objstore.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read a bundle of skip indexes: %w", err)
		}
		directory, err := skipindex.OpenBundle(data, o.Tenant)
		if err != nil || int64(directory.Size()) != o.Size || directory.Middle() != o.Middle {
			continue // its skip indexes are built again
		}
		out.byTenant[o.Tenant] = append(out.byTenant[o.Tenant], &wholeBundle{ListedBundle: o, directory: directory})
	}
	for _, list := range out.byTenant {
		// Bundles of one state have each chunk once. They are sorted by state, so those of another state are read only
		// for the remaining chunks.
		slices.SortFunc(list, func(x, y *wholeBundle) int { return cmp.Or(cmp.Compare(x.State, y.State), cmp.Compare(x.Part, y.Part)) })
	}
	return out, nil
}

// Has reports whether the directory of a bundle has the skip index of a chunk.
func (o *TableBundles) Has(ref model.ChunkRef) bool {
	return slices.ContainsFunc(o.byTenant[ref.Tenant], func(p *wholeBundle) bool { return p.has(ref) })
}

func (p *wholeBundle) has(ref model.ChunkRef) bool {
	if ref.From < p.First || ref.From > p.Last {
		return false
	}
	_, ok := p.directory.Find(ref)
	return ok
}

// Drop releases the bundles of a tenant.
func (o *TableBundles) Drop(tenant string) { delete(o.byTenant, tenant) }

// Take returns the encoded skip index of a chunk, nil if no bundle has it. Chunks must be requested in the order of
// bundles, so that each bundle is read once and few are in memory at a time. The error may be a *DamagedError.
func (o *TableBundles) Take(ctx context.Context, ref model.ChunkRef) ([]byte, error) {
	for _, p := range o.byTenant[ref.Tenant] {
		if ref.From > p.Last {
			p.data = nil
		}
		if !p.has(ref) {
			continue
		}
		if p.data == nil {
			data, err := o.bucket.Get(ctx, p.Key())
			if err != nil && !errors.Is(err, objstore.ErrNotFound) {
				return nil, fmt.Errorf("cannot read a bundle of skip indexes: %w", err)
			}
			p.data = data
		}
		object := p.directory.Object(p.data, ref)
		if _, _, err := skipindex.Open(object, ref); err != nil {
			return nil, &DamagedError{p.Key()}
		}
		return object, nil
	}
	return nil, nil
}

// BundleVersions is the prefix of the state of each table: the current versions of skip indexes and bundles.
var BundleVersions = fmt.Sprintf("%02x%02x", skipindex.Version, skipindex.BundleVersion)
