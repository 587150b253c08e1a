package objstore

import (
	"context"
	"errors"
	"fmt"
)

// listPage is a part of a listing: objects or directories, and the token of the next page. It is the last page if next is
// empty.
type listPage struct {
	objects []ObjectInfo
	dirs    []string
	next    string
}

// listing describes a page to list.
type listing struct {
	prefix string
	dirs   bool // directories as ListDirs shows them, instead of objects
	token  string
}

// pager is a bucket that lists by pages. Decorators that repeat, count or limit requests work on pages, since they
// must neither repeat nor hold up the callback of a whole List.
type pager interface {
	Bucket
	listPage(ctx context.Context, l listing) (listPage, error)
}

// pagerOf returns the bucket itself if it can list by pages.
func pagerOf(b Bucket) pager {
	if p, ok := b.(pager); ok {
		return p
	}
	return pagedBucket{b}
}

type glanceKey struct{}

// Glance returns a context in which ListDirs ends at the first page without a directory, and so may miss later
// directories. A store pages through the objects beside the directories, too, which the caller of ListDirs never sees:
// a directory of a million objects would cost a thousand requests. A glance also misses the directories that a policy
// does not allow to be listed.
func Glance(ctx context.Context) context.Context { return context.WithValue(ctx, glanceKey{}, true) }

// nextPage requests the next page of a listing, and makes it the last one where a glance ends.
func nextPage(ctx context.Context, p pager, l listing) (listPage, error) {
	found, err := p.listPage(ctx, l)
	glance := l.dirs && ctx.Value(glanceKey{}) != nil
	if glance && IsDenied(err) {
		return listPage{}, nil
	}
	if glance && len(found.dirs) == 0 {
		found.next = ""
	}
	return found, err
}

// eachPage calls fn for every page of a listing.
func eachPage(ctx context.Context, p pager, l listing, fn func(listPage) error) error {
	for {
		found, err := nextPage(ctx, p, l)
		if err != nil {
			return err
		}
		if err := fn(found); err != nil {
			return err
		}
		if found.next == "" {
			return nil
		}
		if found.next == l.token {
			return fmt.Errorf("cannot list objects under %q: the store gives the same page again and again", l.prefix)
		}
		l.token = found.next
	}
}

// listByPages implements List for a pager.
func listByPages(ctx context.Context, p pager, prefix string, fn func(ObjectInfo) error) error {
	return eachPage(ctx, p, listing{prefix: prefix}, func(found listPage) error {
		for _, object := range found.objects {
			if err := fn(object); err != nil {
				return err
			}
		}
		return nil
	})
}

// listDirsByPages implements ListDirs for a pager.
func listDirsByPages(ctx context.Context, p pager, prefix string, fn func(string) error) error {
	return eachPage(ctx, p, listing{prefix: prefix, dirs: true}, func(found listPage) error {
		for _, dir := range found.dirs {
			if err := fn(dir); err != nil {
				return err
			}
		}
		return nil
	})
}

// pagedBucket lists a bucket that has no pages as one page with everything, which takes more memory. Only a listing of
// directories has a short first page: each of them is opened, and some callers need just the first few.
type pagedBucket struct{ Bucket }

// firstDirs is the size of that page.
const firstDirs = 1000

var errPageFull = errors.New("the page is full")

func (b pagedBucket) listPage(ctx context.Context, l listing) (listPage, error) {
	var p listPage
	if l.token != "" && !l.dirs {
		return p, errors.New("BUG: a token for a listing of one page")
	}
	var err error
	if l.dirs {
		err = b.ListDirs(ctx, l.prefix, func(dir string) error {
			if l.token == "" && len(p.dirs) == firstDirs {
				p.next = dir
				return errPageFull
			}
			if dir >= l.token {
				p.dirs = append(p.dirs, dir)
			}
			return nil
		})
		if errors.Is(err, errPageFull) {
			err = nil
		}
	} else {
		err = b.List(ctx, l.prefix, func(o ObjectInfo) error {
			p.objects = append(p.objects, o)
			return nil
		})
	}
	return p, err
}

// Unwrap returns the bucket inside.
func (b pagedBucket) Unwrap() Bucket { return b.Bucket }
