package fsck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// ListingByTenant returns a copy of b that also works where a policy allows listings only below some prefixes. If the
// listing of a whole bucket of chunks is denied, the copy lists the store's own prefixes and the prefix of each tenant
// that an index file or a skip index names, and calls denied with the name of the bucket. It also tries the guessed
// tenants and the default tenant, which finds the chunks of a store that has lost all else.
//
// Each object that is listed for its tenants is read only once. The listings of a whole bucket must not run
// concurrently.
func (b *Bucket) ListingByTenant(denied func(bucket string), guessed ...string) *Bucket {
	guessed = append(slices.Clip(guessed), tenant.Default)
	out := *b
	out.Chunks = make(map[string]store.ObjectStore, len(b.Chunks))
	for name, o := range b.Chunks {
		if !o.Filesystem {
			o.Bucket = &tenantListing{Bucket: o.Bucket, data: b, denied: denied, guessed: guessed}
		}
		out.Chunks[name] = o
	}
	return &out
}

// tenantListing is a bucket of chunks that can be listed whole without the permission for that.
type tenantListing struct {
	objstore.Bucket
	data    *Bucket
	denied  func(bucket string)
	guessed []string
	// known has the tenants of the index files and bundles of the last listing, by key. These objects are immutable.
	known map[string][]string
}

// Unwrap returns the bucket inside.
func (l *tenantListing) Unwrap() objstore.Bucket { return l.Bucket }

// List implements objstore.Bucket.
func (l *tenantListing) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	begun := false
	err := l.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		begun = true
		return fn(o)
	}, opts...)
	if prefix != "" || begun || !objstore.IsDenied(err) {
		return err
	}

	tenants, err := l.tenants(ctx)
	if err != nil {
		return fmt.Errorf("the bucket cannot be listed in full (access denied), and its tenants are unknown: %w", err)
	}
	l.denied(l.Name())
	ownDirectory, _, _ := strings.Cut(skipstore.BundlePrefix, "/")
	prefixes := []string{ownPrefix, ownDirectory + "/"}
	for _, id := range slices.AppendSeq(slices.Clone(l.guessed), maps.Keys(tenants)) {
		prefixes = append(prefixes, id+"/")
	}
	slices.Sort(prefixes)
	for _, prefix := range slices.Compact(prefixes) {
		err := l.Bucket.List(ctx, prefix, fn, opts...)
		id := strings.TrimSuffix(prefix, "/")
		wrongGuess := objstore.IsDenied(err) && !tenants[id] && slices.Contains(l.guessed, id)
		if err != nil && !wrongGuess {
			return err
		}
	}
	return nil
}

// tenants returns the tenants that have chunks in the bucket by the index or by their skip indexes.
func (l *tenantListing) tenants(ctx context.Context) (map[string]bool, error) {
	found := map[string][]string{}
	var err error
	for range attempts {
		// The tenants of a file that was compacted meanwhile are in a file that only the next listing has.
		if err = l.readIndex(ctx, found); !errors.Is(err, objstore.ErrNotFound) {
			break
		}
	}
	if err == nil {
		err = l.readBundles(ctx, found)
	}
	if err != nil {
		return nil, err
	}
	l.known = found

	all := map[string]bool{}
	for _, tenants := range found {
		for _, id := range tenants {
			all[id] = true
		}
	}
	return all, nil
}

// readIndex adds the tenants of the index files to found.
func (l *tenantListing) readIndex(ctx context.Context, found map[string][]string) error {
	tables, err := l.data.Tables(ctx, AllDays)
	if err != nil {
		return err
	}
	for i := range tables {
		t := &tables[i]
		if l.data.Chunks[l.data.Periods[t.Period].ObjectStore].Bucket != l.Bucket {
			continue
		}
		for k := range t.Files {
			if found[t.Files[k].Key], err = l.tenantsOfFile(ctx, t, &t.Files[k]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l *tenantListing) tenantsOfFile(ctx context.Context, t *Table, f *File) ([]string, error) {
	if f.Tenant != "" {
		return []string{f.Tenant}, nil
	}
	if tenants := l.known[f.Key]; tenants != nil {
		return tenants, nil
	}
	tenants := map[string]bool{}
	err := l.data.Scan(ctx, t, f, Visitor{Chunk: func(n Referenced) error {
		if !tenants[n.Tenant] {
			tenants[strings.Clone(n.Tenant)] = true
		}
		return nil
	}})
	if errors.Is(err, ErrDamaged) {
		return nil, nil // Check reports the file, and a rebuild finds its tenants by their skip indexes.
	}
	return slices.Collect(maps.Keys(tenants)), err
}

// readBundles adds the tenants of the bundles of skip indexes to found.
func (l *tenantListing) readBundles(ctx context.Context, found map[string][]string) error {
	return l.Bucket.List(ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
		name, ok := skipstore.ParseBundleKey(o.Key)
		if !ok {
			return nil
		}
		if found[o.Key] = l.known[o.Key]; found[o.Key] != nil {
			return nil
		}
		listed := []skipstore.ListedBundle{{BundleName: name, Size: o.Size}}
		bundles, err := skipstore.ExpandShared(ctx, l.Bucket, listed)
		for i := range bundles {
			found[o.Key] = append(found[o.Key], bundles[i].Tenant)
		}
		return err
	})
}
