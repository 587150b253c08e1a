package objstore

import "context"

// GlanceDirs is ListDirs, but ends at the first page without a directory, and so may miss later directories. A store
// pages through the objects beside the directories, too, which the caller of ListDirs never sees: a directory of a
// million objects would cost a thousand requests. A glance also misses the directories that a policy does not allow to
// be listed.
func GlanceDirs(ctx context.Context, b Bucket, prefix string, fn func(dir string) error) error {
	return glancing(b).ListDirs(ctx, prefix, fn)
}

// glancing returns b with a glancePager around each outermost Pager. Of the decorators around these, it keeps those
// that change the names of directories or join buckets.
func glancing(b Bucket) Bucket {
	switch d := b.(type) {
	case Pager:
		return glancePager{d}
	case *prefixed:
		return newPrefixed(glancing(d.inner), d.name, d.prefix)
	case *sharded:
		shards := make([]Bucket, len(d.buckets))
		for i, shard := range d.buckets {
			shards[i] = glancing(shard)
		}
		return newSharded(shards)
	case unwrapper:
		return glancing(d.Unwrap())
	}
	return b
}

// glancePager ends its listings where a glance ends. It is only for listings of directories.
type glancePager struct{ Pager }

// ListDirs implements Bucket.
func (p glancePager) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	return ListDirsByPages(ctx, p, prefix, fn)
}

// ListPage implements Pager.
func (p glancePager) ListPage(ctx context.Context, l PageRequest) (Page, error) {
	found, err := p.Pager.ListPage(ctx, l)
	if IsDenied(err) {
		return Page{}, nil
	}
	if len(found.Dirs) == 0 {
		found.Next = ""
	}
	return found, err
}
