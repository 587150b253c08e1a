package configtool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// maxTriedTenants bounds the tenants whose chunks a check lists.
const maxTriedTenants = 10

var errListedEnough = errors.New("the listing works")

// listings are the listings that the store needs in one bucket. A policy may allow some prefixes and deny others.
type listings struct {
	prefixes []string
	// ofTenants is set if the chunks of each tenant are listed, too.
	ofTenants bool
}

// listingsOf returns the listings that a configuration needs in a bucket. A test compares the prefixes with the
// constants of the packages that own them.
func listingsOf(cfg *config.Config, set *componentconfig.Settings, use bucketUse) listings {
	var l listings
	add := func(needed bool, parent string, names ...string) {
		for _, name := range names {
			if needed && !slices.Contains(l.prefixes, parent+name) {
				l.prefixes = append(l.prefixes, parent+name)
			}
		}
	}

	if use.rules {
		rules, _, _ := cfg.RulerStore() // The check of the bucket of rules reports the error.
		add(rules.Shared(), "", bucketset.StateListings(cfg, rules)...)
		return l
	}
	where, _ := cfg.ObjectStore(use.name) // The check of the bucket has reported the error.
	add(true, "", bucketset.StateListings(cfg, where)...)

	deletes := !set.Deletes.Frozen
	for i, indexStore := range componentconfig.IndexStores(cfg) {
		index := indexStore == use.name
		last := i == len(set.Periods)-1
		add(index, "", set.Periods[i].PathPrefix)
		add(index, "__logstore__/", "short-index/", "sidecars/tables/")
		add(index, "__logstore__/compactor/", "claims/", "damaged/", "manifests/", "notices/")
		add(index, "__logstore__/compactor/", "marks", "marks/", "marks-expired/")
		add(index && last, "__logstore__/", "compactor/lock/", "receipts/", "uploads/", "uploads/strays/")
		add(index && last && set.Clustered, "__logstore__/", "placements/")

		chunks := cfg.Schema.Configs[i].ObjectStore == use.name
		add(chunks, "", skipstore.BundlePrefix, skipstore.SinglePrefix)
		add(chunks && deletes && !set.API.AuthEnabled, "", "fake/")
		l.ofTenants = l.ofTenants || chunks && deletes && set.API.AuthEnabled
	}
	return l
}

// tryListings requests the first page of each listing, and names all prefixes that fail.
func (r *Result) tryListings(ctx context.Context, b objstore.Bucket, l listings, timeout time.Duration) {
	if len(l.prefixes) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	start := time.Now()
	prefixes := l.prefixes
	if l.ofTenants {
		prefixes = slices.Concat(prefixes, tenantPrefixes(ctx, b))
	}
	errs := make([]error, len(prefixes))
	var running sync.WaitGroup
	for i, prefix := range prefixes {
		running.Go(func() {
			err := b.List(ctx, prefix, func(objstore.ObjectInfo) error { return errListedEnough })
			if !errors.Is(err, errListedEnough) {
				errs[i] = err
			}
		})
	}
	running.Wait()
	r.step("list prefixes", time.Since(start))

	var failed []string
	for i, err := range errs {
		if err != nil {
			failed = append(failed, prefixes[i])
		}
	}
	if len(failed) > 0 {
		r.fail(fmt.Errorf("cannot list %s: %w", strings.Join(failed, ", "), cmp.Or(errs...)), "")
	}
}

// tenantPrefixes returns the prefixes of the chunks of some tenants that have skip indexes. If their listing fails,
// tryListings reports that.
func tenantPrefixes(ctx context.Context, b objstore.Bucket) (prefixes []string) {
	_ = b.ListDirs(ctx, skipstore.BundlePrefix, func(dir string) error {
		if prefix := strings.TrimPrefix(dir, skipstore.BundlePrefix); prefix != skipstore.SharedTenant+"/" {
			prefixes = append(prefixes, prefix)
		}
		if len(prefixes) == maxTriedTenants {
			return errListedEnough
		}
		return nil
	})
	return prefixes
}
