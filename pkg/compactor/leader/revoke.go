package leader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"logstore/pkg/objstore"
)

// revoked returns the keys of the index files that do not count.
func (ns Notices) revoked() map[string]bool {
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
func (l *Lock) revoke(ctx context.Context, upload *Notice) (*Notice, error) {
	doubt := FrozenDoubt
	if upload.writer == l.nonce {
		doubt = failedDoubt
	}
	var current *Notice
	for files := upload.Files; ; {
		missing, err := objstore.Absent(ctx, upload.bucket, files)
		if err != nil {
			return nil, err
		}
		if current != nil && len(missing) == len(files) {
			l.deps.Logger.Warn("an earlier compaction did not finish uploading its index files; the missing ones "+
				"will be deleted if they reach the bucket late",
				"files", len(files), "key", files[0])
			return current, upload.Remove(ctx)
		}
		outdated := current
		if len(missing) > 0 {
			current = l.newNotice(upload.bucket, kindRevoked, upload.key+strconv.Itoa(len(missing)))
			current.Files, current.Expires = missing, l.deps.Now().Add(doubt).UnixMilli()
			err = current.write(ctx)
		}
		if err == nil && outdated != nil {
			err = outdated.Remove(ctx)
		}
		if err != nil {
			return nil, err
		}
		if files = missing; len(files) == 0 {
			return nil, upload.Remove(ctx)
		}
	}
}

// removeListed removes the files of a notice that revokes them, if they have appeared.
func (l *Lock) removeListed(ctx context.Context, n *Notice) error {
	missing, err := objstore.Absent(ctx, n.bucket, n.Files)
	if err != nil {
		return err
	}
	for _, key := range n.Files {
		if !slices.Contains(missing, key) {
			err = errors.Join(err, l.removeLate(ctx, n.bucket, key))
		}
	}
	return err
}

// removeLate removes a revoked index file that has appeared. Loki and older releases do not know that it is revoked.
func (l *Lock) removeLate(ctx context.Context, b objstore.Bucket, key string) error {
	if err := b.Delete(ctx, key); err != nil {
		return fmt.Errorf("cannot remove an index file left by an interrupted compaction: %w", err)
	}
	l.deps.Logger.Warn("an index file from an interrupted compaction reached the bucket late and was deleted",
		"key", key)
	return nil
}

// RemoveLate removes a revoked index file that a listing has shown.
func (t *Term) RemoveLate(ctx context.Context, b objstore.Bucket, key string) error {
	return t.lock.removeLate(ctx, b, key)
}

// RemoveRevoked removes all revoked index files that have appeared.
func (t *Term) RemoveRevoked(ctx context.Context) (err error) {
	for _, n := range t.of(kindRevoked) {
		err = errors.Join(err, t.lock.removeListed(ctx, n))
	}
	return err
}

// Revoked returns the keys of the revoked index files in a bucket.
func Revoked(ctx context.Context, b objstore.Bucket) (map[string]bool, error) {
	all, err := readNotices(ctx, []objstore.Bucket{b}, nil)
	return all.revoked(), err
}
