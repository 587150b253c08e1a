package diskbudget

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"
)

// A directory is measured when a report is wanted, but at most once in measureRest. It takes at most 1/measureShare of
// the time: a bucket may have millions of files.
const (
	measureRest  = time.Second
	measureShare = 100
)

// owner is a directory with data of the member.
type owner struct {
	volume *volume
	name   string
	dir    string
	// wanted takes a channel, which run closes when bytes is up to date.
	wanted chan chan struct{}
	bytes  atomic.Int64
}

// Own names the owner of a directory for reports. Several directories may have the same owner, and a directory within
// another one counts only for its own owner. An empty path, and a directory that has an owner, are ignored.
func (b *Budget) Own(name, dir string) {
	if b == nil || dir == "" {
		return
	}
	o := &owner{volume: b.volumeOf(dir), name: name, dir: absolute(dir), wanted: make(chan chan struct{}, 1)}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.ContainsFunc(b.owners, func(other *owner) bool { return other.dir == o.dir }) {
		b.owners = append(b.owners, o)
	}
}

func (b *Budget) allOwners() []*owner {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.owners)
}

// run measures the directory whenever that is wanted and due, until ctx ends.
func (o *owner) run(ctx context.Context) {
	var due time.Time
	for {
		select {
		case done := <-o.wanted:
			if begin := time.Now(); !begin.Before(due) {
				o.bytes.Store(o.measure(ctx))
				due = time.Now().Add(max(measureRest, measureShare*time.Since(begin)))
			}
			close(done)
		case <-ctx.Done():
			return
		}
	}
}

// measure returns the bytes of the blocks that the directory occupies, without those of other owners and of caches.
func (o *owner) measure(ctx context.Context) (bytes int64) {
	others := map[string]bool{}
	for _, other := range o.volume.budget.allOwners() {
		others[other.dir] = true
	}
	for _, a := range o.volume.caches() {
		others[a.dir] = true
	}
	// The separator makes the walk follow a directory that is a symbolic link.
	root := o.dir + string(filepath.Separator)
	_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return ctx.Err() // Files come and go during the walk.
		}
		if e.IsDir() && path != root && others[path] {
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil {
			bytes += Occupied(info)
		}
		return ctx.Err()
	})
	return bytes
}
