package skipstore

import (
	"context"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

const (
	// maxBundleLists bounds the cached lists. A list that was dropped is read again; no list is ever cut short.
	maxBundleLists = 20_000
	// listUnusedFor is the time after which a list that no query has used is dropped.
	listUnusedFor = 3 * negativeFor
	// requestsAtOnce bounds the concurrent listings of a query, and the concurrent reads of directories.
	requestsAtOnce = 64
)

// bundleList is the cached listing of the bundles of a tenant and a day. The mutex of the bundleCache guards it.
type bundleList struct {
	shared[struct{}]
	// expires is zero before the first listing.
	expires time.Time
	used    time.Time
	// changes counts the announced changes. A listing during which it grows may be outdated, and is not reused.
	changes int
	// bundles is replaced, and never modified.
	bundles []*bundleInfo
	// copies are the bundles of copies, and gone has the keys of those among them that were found missing.
	copies []*bundleInfo
	gone   []string
}

// listOf returns the cached list of a group.
func (p *bundleCache) listOf(g bundleGroup, now time.Time) *bundleList {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.sweptAt) > negativeFor {
		p.sweptAt = now
		maps.DeleteFunc(p.lists, func(_ bundleGroup, l *bundleList) bool { return now.Sub(l.used) > listUnusedFor })
	}
	l := p.lists[g]
	if l == nil {
		if p.lists == nil || len(p.lists) >= maxBundleLists {
			p.lists = map[bundleGroup]*bundleList{}
		}
		l = &bundleList{}
		p.lists[g] = l
	}
	l.used = now
	return l
}

// known returns the bundles of a list, its count of changes, and whether the list has not expired.
func (p *bundleCache) known(l *bundleList, now time.Time) (bundles []*bundleInfo, changes int, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return l.bundles, l.changes, !now.After(l.expires)
}

// expireSoon makes a list expire after failedFor at the latest, after an error with one of its bundles.
func (p *bundleCache) expireSoon(g bundleGroup, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.lists[g]; l != nil && l.expires.After(now.Add(failedFor)) {
		l.expires = now.Add(failedFor)
	}
}

// add adds an uploaded bundle or shared object to its list, if that is cached.
func (p *bundleCache) add(in objstore.Bucket, b *ListedBundle) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.bursts, b.group(in).bundleOwner)
	if l := p.lists[b.group(in)]; l != nil {
		if b.HasCopies() {
			l.copies = append(l.copies, newBundleInfo(b))
		} else {
			l.bundles = append(slices.Clip(l.bundles), newBundleInfo(b))
		}
		l.changes++
	}
}

// expire makes the selected lists expire.
func (p *bundleCache) expire(selected func(bundleGroup) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.bursts)
	for g, l := range p.lists {
		if selected(g) {
			l.expires = time.Time{}
			l.changes++
		}
	}
}

// ListAgain makes all lists of bundles expire, because another process has uploaded some.
func (s *Store) ListAgain() { s.bundles.expire(func(bundleGroup) bool { return true }) }

// ListAgainOf is ListAgain for an upload to one table. Without tenants it applies to all tenants. A chunk has rows in
// the table of the day on which it begins, so the upload of its bundle is always announced with that table.
func (s *Store) ListAgainOf(table string, tenants ...string) {
	s.bundles.expire(func(g bundleGroup) bool {
		return g.table == table && (len(tenants) == 0 || g.tenant == SharedTenant || slices.Contains(tenants, g.tenant))
	})
}

// refsOn returns the chunks that begin on a day. refs are in the order of bundles.
func refsOn(refs []model.ChunkRef, day int64) []model.ChunkRef {
	from := sort.Search(len(refs), func(i int) bool { return schema.Day(refs[i].From) >= day })
	to := sort.Search(len(refs), func(i int) bool { return schema.Day(refs[i].From) > day })
	return refs[from:to]
}

// bundlesOf returns an owner's bundles of the days on which the chunks begin. refs are in the order of bundles.
func (s *Store) bundlesOf(
	ctx context.Context, owner bundleOwner, refs []model.ChunkRef,
) (intervals[*bundleInfo], error) {
	var tables []string
	for len(refs) > 0 {
		tables = append(tables, s.table(refs[0]))
		refs = refs[len(refsOn(refs, schema.Day(refs[0].From))):]
	}
	days := make([][]*bundleInfo, len(tables))
	var group errgroup.Group
	group.SetLimit(requestsAtOnce)
	for i, table := range tables {
		g := bundleGroup{owner, table}
		l := s.bundles.listOf(g, s.now())
		var ok bool
		if days[i], _, ok = s.bundles.known(l, s.now()); ok || s.suspended() {
			continue
		}
		group.Go(func() error {
			_, err := l.do(ctx, func() (struct{}, error) { return struct{}{}, s.renewList(ctx, g, l) })
			days[i], _, _ = s.bundles.known(l, s.now())
			return err
		})
	}
	err := group.Wait()
	return newIntervals(slices.Concat(days...)), err
}

// ListAhead starts listing the bundles of the days in an interval, as far as no query has used them
// lately. Called before an index lookup, it saves the round trip after the lookup. The goroutines end with the context.
func (s *Store) ListAhead(ctx context.Context, tenant string, span model.Interval) {
	const day = int64(24 * time.Hour)
	first := model.FloorDiv(span.Start, day)
	last := model.FloorDiv(min(span.End-1, s.now().UnixNano()), day)
	// Most days of a very long range have no table, which only the index knows.
	if !s.Enabled() || s.suspended() || last-first >= requestsAtOnce {
		return
	}
	for d := first; d <= last; d++ {
		g := s.groupOf(model.ChunkRef{Tenant: tenant, From: d * schema.MillisPerDay})
		if objstore.IsDirectory(g.bucket) || s.bundles.hasList(g) {
			continue
		}
		l := s.bundles.listOf(g, s.now())
		s.bundles.listingAhead.Go(func() {
			ctx := objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
			_, _ = l.do(ctx, func() (struct{}, error) { return struct{}{}, s.renewList(ctx, g, l) })
		})
	}
}

// hasList reports whether the list of a group is cached, valid or not.
func (p *bundleCache) hasList(g bundleGroup) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lists[g] != nil
}

// renewList lists the bundles of a group unless the list is valid. If the listing fails, the previous list is used for
// a short time. The error is that of the context.
func (s *Store) renewList(ctx context.Context, g bundleGroup, l *bundleList) error {
	p := &s.bundles
	_, changes, ok := p.known(l, s.now())
	if ok {
		return nil
	}
	var found, copies []*bundleInfo
	err := s.listDay(ctx, g, func(o objstore.ObjectInfo) {
		name, ok := ParseBundleKey(o.Key)
		// A state begins with the versions in a fixed number of digits, so states sort as their versions do.
		ok = ok && name.State >= BundleVersions
		if ok && o.Size <= math.MaxInt32 && name.fits(o.Size) {
			found = append(found, newBundleInfo(&ListedBundle{BundleName: name, Size: o.Size, ModTime: o.ModTime}))
		} else if ok && name.fitsCopies(o.Size) {
			copies = append(copies, newBundleInfo(&ListedBundle{BundleName: name, Size: o.Size}))
		}
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.failed(err)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		l.copies = copies
		l.gone = slices.DeleteFunc(l.gone, func(key string) bool {
			return !slices.ContainsFunc(copies, func(b *bundleInfo) bool { return b.key == key })
		})
	}
	switch {
	case err != nil:
		l.expires = s.now().Add(failedFor)
	case l.changes == changes:
		l.bundles, l.expires = found, s.now().Add(negativeFor)
	default:
		l.bundles = found
	}
	return nil
}
