package deletes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/objstore"
)

// The table has one key, which Loki reads, so the late write of a former leader can replace a newer table. Therefore
// each table is first written as a copy under a key of its own. A table that equals an older copy is outdated, and the
// newest copy counts in its place. A table that equals no copy was written by Loki or an older release, and counts.

const copyPrefix = "__logstore__/deletes/tables/"

// copyDoubt is how long a copy is kept whose table was never seen under Loki's key: its writer may be frozen.
const copyDoubt = 30 * 24 * time.Hour

var copyKey = regexp.MustCompile(`^` + copyPrefix + `([0-7][0-9a-f]{15})-([0-9a-f]{16})\.gz$`)

// tableCopy is the name of a copy of the table.
type tableCopy struct {
	// order is the time of the copy in nanoseconds, or one more than that of the previous copy if a clock was wrong.
	order int64
	// hash is the xxHash64 of the object.
	hash uint64
}

func (c tableCopy) key() string { return fmt.Sprintf("%s%016x-%016x.gz", copyPrefix, c.order, c.hash) }

// tableCopies are the copies as they were listed after the table was read.
type tableCopies struct {
	// all are in ascending order.
	all []tableCopy
	// landed is the index of the newest copy that equals the object under Loki's key, -1 if none does.
	landed int
}

// outdated reports whether the table must be written even if no request has changed: either Loki's key has an older
// table, or the table has no copy that could outrank a late write.
func (c *tableCopies) outdated() bool { return len(c.all) > 0 && c.landed != len(c.all)-1 }

// listCopies lists the copies. object is the table under Loki's key, nil if there is none.
func (p *place) listCopies(ctx context.Context, object []byte) (tableCopies, error) {
	copies := tableCopies{landed: -1}
	hash := xxhash.Sum64(object)
	err := p.bucket.List(ctx, copyPrefix, func(o objstore.ObjectInfo) error {
		if parts := copyKey.FindStringSubmatch(o.Key); parts != nil {
			var c tableCopy
			c.order, _ = strconv.ParseInt(parts[1], 16, 64) // The pattern has checked both numbers.
			if c.hash, _ = strconv.ParseUint(parts[2], 16, 64); c.hash == hash {
				copies.landed = len(copies.all)
			}
			copies.all = append(copies.all, c)
		}
		return nil
	})
	return copies, err
}

// newestCopy returns the newest copy, for a table that an earlier release has written under an unknown key prefix. The
// error wraps objstore.ErrNotFound if there is no sound one.
func (p *place) newestCopy(ctx context.Context) ([]byte, error) {
	copies, err := p.listCopies(ctx, nil)
	if err != nil {
		return nil, err
	}
	if len(copies.all) == 0 {
		return nil, objstore.ErrNotFound
	}
	newest := copies.all[len(copies.all)-1]
	object, err := p.bucket.Get(ctx, newest.key())
	if errors.Is(err, objstore.ErrCorrupt) || err == nil && xxhash.Sum64(object) != newest.hash {
		p.logger.Warn("copy of the delete request table damaged, ignoring", "key", newest.key())
		return nil, objstore.ErrNotFound
	}
	if err == nil {
		p.copies = copies
	}
	return object, err
}

// currentTable returns the object of the table under a key, or the copy that counts in its place. The error wraps
// objstore.ErrNotFound if there is no table.
func (p *place) currentTable(ctx context.Context, key string) ([]byte, error) {
	object, err := p.bucket.Get(ctx, key)
	if errors.Is(err, objstore.ErrNotFound) {
		p.copies = tableCopies{}
	}
	if err != nil {
		return nil, err
	}
	copies, err := p.listCopies(ctx, object)
	if err != nil {
		return nil, err
	}
	p.copies = copies
	if copies.landed < 0 || !copies.outdated() {
		return object, nil
	}
	newest := copies.all[len(copies.all)-1]
	if p.object != nil && xxhash.Sum64(p.object) == newest.hash {
		return p.object, nil
	}
	newer, err := p.bucket.Get(ctx, newest.key())
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return p.bucket.Get(ctx, key) // A copy is removed after a newer table was written.
	case errors.Is(err, objstore.ErrCorrupt), err == nil && xxhash.Sum64(newer) != newest.hash:
		p.logger.Warn("copy of the delete request table damaged, ignoring", "key", newest.key())
		return object, nil
	}
	return newer, err
}

// writeTable writes a copy of the table, and then the table. It removes the copy of the table that it replaces.
func (p *place) writeTable(ctx context.Context, object []byte, checkHeld func() error) error {
	before := p.copies
	own := tableCopy{order: p.now().UnixNano(), hash: xxhash.Sum64(object)}
	if n := len(before.all); n > 0 {
		own.order = max(own.order, before.all[n-1].order+1)
	}
	for _, key := range []string{own.key(), p.tableKey()} {
		if err := checkHeld(); err != nil {
			return err
		}
		if err := p.bucket.Put(ctx, key, object); err != nil {
			return err
		}
	}
	var kept []tableCopy
	for i, c := range before.all {
		done := i == before.landed || own.order-c.order > int64(copyDoubt)
		// A copy that cannot be removed now is removed when copyDoubt has passed.
		if !done || p.bucket.Delete(ctx, c.key()) != nil {
			kept = append(kept, c)
		}
	}
	p.copies = tableCopies{all: append(slices.Clip(kept), own), landed: len(kept)}
	return p.notePrefix(ctx)
}
