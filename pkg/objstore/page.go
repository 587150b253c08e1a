package objstore

import (
	"context"
	"errors"
	"fmt"
)

// Page is a part of a listing: objects or directories, and the token of the next page. It is the last page if Next is
// empty.
type Page struct {
	Objects []ObjectInfo
	Dirs    []string
	Next    string
}

// PageRequest describes a page to list.
type PageRequest struct {
	Prefix string
	Dirs   bool // directories as ListDirs shows them, instead of objects
	Token  string
	// Options are those of List.
	Options []ListOption
}

// Pager is a bucket that lists by pages. Decorators that repeat, count or limit requests work on pages, since they
// must neither repeat nor hold up the callback of a whole List.
type Pager interface {
	Bucket
	// ListPage sends one request of a listing.
	ListPage(ctx context.Context, l PageRequest) (Page, error)
}

// pagerOf returns the bucket itself if it can list by pages.
func pagerOf(b Bucket) Pager {
	if p, ok := b.(Pager); ok {
		return p
	}
	return pagedBucket{b}
}

// eachPage calls fn for every page of a listing.
func eachPage(ctx context.Context, p Pager, l PageRequest, fn func(Page) error) error {
	for {
		found, err := p.ListPage(ctx, l)
		if err != nil {
			return err
		}
		if err := fn(found); err != nil {
			return err
		}
		if found.Next == "" {
			return nil
		}
		if found.Next == l.Token {
			return fmt.Errorf("cannot list objects under %q: the store keeps returning the same page", l.Prefix)
		}
		l.Token = found.Next
	}
}

// ListByPages implements List for a Pager.
func ListByPages(ctx context.Context, p Pager, prefix string, fn func(ObjectInfo) error, opts ...ListOption) error {
	return eachPage(ctx, p, PageRequest{Prefix: prefix, Options: opts}, func(found Page) error {
		for _, object := range found.Objects {
			if err := fn(object); err != nil {
				return err
			}
		}
		return nil
	})
}

// ListDirsByPages implements ListDirs for a Pager.
func ListDirsByPages(ctx context.Context, p Pager, prefix string, fn func(string) error) error {
	return eachPage(ctx, p, PageRequest{Prefix: prefix, Dirs: true}, func(found Page) error {
		for _, dir := range found.Dirs {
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

var errPageFull = errors.New("listing stopped because the page of results is full")

// ListPage implements Pager.
func (b pagedBucket) ListPage(ctx context.Context, l PageRequest) (Page, error) {
	var p Page
	if l.Token != "" && !l.Dirs {
		return p, errors.New("BUG: a token for a listing of one page")
	}
	var err error
	if l.Dirs {
		err = b.ListDirs(ctx, l.Prefix, func(dir string) error {
			if l.Token == "" && len(p.Dirs) == firstDirs {
				p.Next = dir
				return errPageFull
			}
			if dir >= l.Token {
				p.Dirs = append(p.Dirs, dir)
			}
			return nil
		})
		if errors.Is(err, errPageFull) {
			err = nil
		}
	} else {
		err = b.List(ctx, l.Prefix, func(o ObjectInfo) error {
			p.Objects = append(p.Objects, o)
			return nil
		}, l.Options...)
	}
	return p, err
}

// Unwrap returns the bucket inside.
func (b pagedBucket) Unwrap() Bucket { return b.Bucket }
