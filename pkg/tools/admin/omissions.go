package admin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/prometheus/tsdb/fileutil"

	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
)

// A migration and a backup copy what the bucket shows. This file finds the lines that it does not show.

// walLock is what the lock of the configuration's write-ahead log says about its store.
type walLock struct {
	// isHeld is set if any store runs on the log, and isFree if one has run there and has ended.
	isHeld, isFree bool
	// runsSince is when a store that writes this bucket's index took the lock, or zero. The path alone proves nothing,
	// because the new store may have the same one.
	runsSince time.Time
}

// walLock tries the lock, which is the file "lock", or a file in the directory of that name.
func (b *opened) walLock() (lock walLock) {
	root := filepath.Join(b.cfg.Ingester.WAL.Dir, "lock")
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error { // An error leaves it unknown.
		if err != nil || entry.IsDir() {
			return err
		}
		held, _, err := fileutil.Flock(path)
		lock.isFree, lock.isHeld = err == nil, errors.Is(err, syscall.EWOULDBLOCK)
		if lock.isFree {
			return held.Release()
		}
		places, _ := os.ReadFile(path)
		if info, statErr := entry.Info(); statErr == nil && lock.isHeld && string(places) == b.IndexPlaces() {
			lock.runsSince = info.ModTime()
		}
		return err
	})
	return lock
}

// unflushedWAL describes the write-ahead log at the configured path, if it has lines of the days that the bucket may
// lack. Otherwise it returns an empty string. Loki takes no lock, so for its log it returns the time of the last write.
func (b *opened) unflushedWAL(ctx context.Context) (problem string, lokiWrote time.Time) {
	dir := b.cfg.Ingester.WAL.Dir
	found, err := ingester.HasUnflushed(ctx, dir, func(from, through int64) bool {
		return b.days.Touch(model.ChunkRef{From: from, Through: through})
	})
	if found {
		return fmt.Sprintf("the write-ahead log in %s has unflushed lines: start the store if it is stopped, let it "+
			"flush them (POST /flush?wait=true), and run this command again", dir), lokiWrote
	}
	for _, loki := range fsck.FindLokiWALs(b.cfg.LokiDirectories()) {
		if unflushed := loki.Check(ctx, *b.Bucket); unflushed != nil {
			err, lokiWrote = errors.Join(err, unflushed), loki.LastWrite
		}
	}
	if err != nil {
		return err.Error(), lokiWrote
	}
	return "", lokiWrote
}

// unmounted describes each period of the days that has begun and not expired, and whose directory has nothing of a
// store. A store writes records to the directories of all periods, so such a directory is probably a mount point.
func (b *opened) unmounted(ctx context.Context, s *fsck.Store) (places []string, err error) {
	for i, p := range b.Periods {
		from, through := b.Periods.Bounds(i)
		in := b.Chunks[p.ObjectStore]
		if !in.Filesystem || p.From.After(time.Now()) || !b.days.Touch(model.ChunkRef{From: from, Through: through}) {
			continue
		}
		skipUnreadable, _ := objstore.SkipUnreadable()
		// The listing ends early only at a key of a store, or with an error that the copy meets, too.
		isEmpty := in.Bucket.List(ctx, "", func(o objstore.ObjectInfo) error {
			_, err := in.ParseChunkKey(o.Key)
			if err == nil || strings.HasPrefix(o.Key, p.PathPrefix) || strings.HasPrefix(o.Key, "__logstore__/") {
				return fs.SkipAll
			}
			return nil
		}, skipUnreadable) == nil
		if !isEmpty {
			continue
		}
		policies, sizeHorizon, err := s.Retention(ctx)
		if err != nil {
			return nil, err
		}
		isKept := slices.ContainsFunc(policies, func(policy retention.Policy) bool { return keeps(policy, through) })
		if isKept && through >= sizeHorizon && fsck.Date(schema.Day(through)) >= b.firstKeptDay() {
			places = append(places, fmt.Sprintf("the period from %s, whose %s is empty: mount its directory. If "+
				"it is empty on purpose, restart the store once", p.From.Format(time.DateOnly), in.Bucket.Name()))
		}
	}
	return places, nil
}

// keeps reports whether a policy still keeps any line of a time in milliseconds.
func keeps(policy retention.Policy, at int64) bool {
	all := append(slices.Collect(maps.Values(policy.Tenants)), policy.Defaults)
	return slices.ContainsFunc(all, func(r retention.Rules) bool {
		return r.Longest() == 0 || at >= time.Now().Add(-r.Longest()).UnixMilli()
	})
}
