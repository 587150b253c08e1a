package compactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// revoked returns the keys of the index files that do not count.
func (ns notices) revoked() map[string]bool {
	keys := map[string]bool{}
	for _, n := range ns.of(kindRevoked) {
		for _, key := range n.Files {
			keys[key] = true
		}
	}
	return keys
}

// revoke replaces the notice of an unfinished upload by a notice that revokes its missing files, which it returns; nil
// if no file is missing. The files that exist count like all others, because readers may have them in their listings.
// For the same reason the files are looked for again after they were revoked.
func (c *Compactor) revoke(ctx context.Context, upload *notice) (*notice, error) {
	doubt := frozenDoubt
	if upload.writer == c.lock.nonce {
		doubt = failedDoubt
	}
	var current *notice
	for files := upload.Files; ; {
		missing, err := absent(ctx, upload.bucket, files)
		if err != nil {
			return nil, err
		}
		if current != nil && len(missing) == len(files) {
			c.logger.Warn("upload of an earlier pass unfinished, index files revoked",
				"files", len(files), "key", files[0])
			return current, upload.remove(ctx)
		}
		outdated := current
		if len(missing) > 0 {
			current = c.newNotice(upload.bucket, kindRevoked, upload.key+strconv.Itoa(len(missing)))
			current.Files, current.Expires = missing, c.now().Add(doubt).UnixMilli()
			err = errors.Join(current.write(ctx), objstore.Sync(ctx, upload.bucket))
		}
		if err == nil && outdated != nil {
			err = outdated.remove(ctx)
		}
		if err != nil {
			return nil, err
		}
		if files = missing; len(files) == 0 {
			return nil, upload.remove(ctx)
		}
	}
}

// absent returns the keys that the bucket does not have.
func absent(ctx context.Context, b objstore.Bucket, keys []string) ([]string, error) {
	var gone sync.Map
	err := eachKey(ctx, keys, func(ctx context.Context, key string) error {
		_, err := b.Stat(ctx, key)
		if errors.Is(err, objstore.ErrNotFound) {
			gone.Store(key, true)
		} else if err != nil {
			return fmt.Errorf("cannot check a compacted index file: %w", err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		_, missing := gone.Load(key)
		return !missing
	}), nil
}

// removeListed removes the files of a notice that revokes them, if they have appeared.
func (c *Compactor) removeListed(ctx context.Context, n *notice) error {
	missing, err := absent(ctx, n.bucket, n.Files)
	if err != nil {
		return err
	}
	for _, key := range n.Files {
		if !slices.Contains(missing, key) {
			err = errors.Join(err, c.removeLate(ctx, n.bucket, key))
		}
	}
	return err
}

// removeLate removes a revoked index file that has appeared. Loki and older releases do not know that it is revoked.
func (c *Compactor) removeLate(ctx context.Context, b objstore.Bucket, key string) error {
	if err := b.Delete(ctx, key); err != nil {
		return fmt.Errorf("cannot remove a revoked index file: %w", err)
	}
	c.logger.Warn("index file of an ended pass arrived late, deleted", "key", key)
	return nil
}

// isRevoked reports whether a manifest publishes a revoked file. That takes two leaders at the same time, such as two
// processes with one ID. The manifest is void then, and the files that it supersedes still count.
func (c *Compactor) isRevoked(m *manifest) bool {
	return slices.ContainsFunc(m.Published, func(key string) bool { return c.revoked[key] })
}

// revokedStamp returns the latest timestamp in the names of a table's revoked files. A new file must not get the name
// of a revoked file, even if the clock is behind.
func (c *Compactor) revokedStamp(t *table) (latest int64) {
	for key := range c.revoked {
		if f, ok := schema.ParseIndexKey(t.p.TableKey(t.name), key); ok {
			stamp, _ := t.stampOf(f)
			latest = max(latest, stamp)
		}
	}
	return latest
}
