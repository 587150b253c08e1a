package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/internal/foreign"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
)

// damagedPrefix is the prefix of quarantined objects. They are kept there for inspection, and do not stop other work.
const damagedPrefix = objstore.QuarantinePrefix

// isDamaged reports whether err means that the object is damaged. A failed request does not.
func isDamaged(err error) bool {
	return objstore.IsDamaged(err) || errors.Is(err, boltindex.ErrCorrupt) || errors.Is(err, tsdb.ErrCorrupt)
}

// quarantine moves a damaged object to damagedPrefix.
func quarantine(ctx context.Context, logger *slog.Logger, b objstore.Bucket, key string, why error) error {
	to, err := objstore.Quarantine(ctx, b, key)
	if err == nil && to != "" {
		logger.Error("object damaged, quarantined", "key", key, "to", to, "err", why)
	}
	return err
}

// countDamaged updates the metric and the status of damaged objects: quarantined ones, until they are removed by hand,
// and damaged index files.
func (s *tableStore) countDamaged(ctx context.Context) error {
	var keys []string
	for _, b := range s.buckets.all() {
		err := b.List(ctx, damagedPrefix, func(o objstore.ObjectInfo) error {
			if !foreign.IsFile(o.Key) {
				keys = append(keys, o.Key)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("cannot list damaged objects: %w", err)
		}
	}
	keys = append(keys, s.bad.damaged()...)
	s.metrics.damaged.Set(float64(len(keys)))
	s.status.update(func(status *Status) { status.Damaged = keys })
	return nil
}

// badFiles are the index files that the compactor skips: those that are damaged, and those that are missing although
// listings have them. They are not moved, so that queries can report what they lack, until the index is rebuilt.
type badFiles struct {
	now func() time.Time

	mu sync.Mutex
	// files are by bucket and key.
	files map[badKey]badFile
}

type badKey struct{ bucket, key string }

type badFile struct {
	objstore.ObjectInfo
	gone bool
	at   time.Time
}

// badRest is how long a bad file is skipped before it is tried again.
const badRest = time.Hour

// add records a bad file. The object may have only a key.
func (b *badFiles) add(in objstore.Bucket, o objstore.ObjectInfo, gone bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.files == nil {
		b.files = map[badKey]badFile{}
	}
	b.files[badKey{in.Name(), o.Key}] = badFile{o, gone, b.now()}
}

// find reports whether a listed object is one of them. One that was written again is not.
func (b *badFiles) find(in objstore.Bucket, o objstore.ObjectInfo) (bad, gone bool) {
	if b == nil {
		return false, false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	k := badKey{in.Name(), o.Key}
	f, ok := b.files[k]
	if !ok || f.Size != o.Size || !f.ModTime.Equal(o.ModTime) || b.now().Sub(f.at) >= badRest {
		delete(b.files, k)
		return false, false
	}
	return true, f.gone
}

// keep removes the files of a table that are no longer listed.
func (b *badFiles) keep(in objstore.Bucket, prefix string, listed map[string]bool) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.files, func(k badKey, _ badFile) bool {
		return k.bucket == in.Name() && strings.HasPrefix(k.key, prefix) && !listed[k.key]
	})
}

// damaged returns the keys of the damaged ones.
func (b *badFiles) damaged() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var keys []string
	for k, f := range b.files {
		if !f.gone {
			keys = append(keys, k.key)
		}
	}
	slices.Sort(keys)
	return keys
}

// without records an index file that is missing or damaged, so that the table is compacted without it. It returns the
// error if a retry may help.
func (s *tableStore) without(ctx context.Context, t *table, f schema.IndexFile, err error) error {
	key := f.Key(t.p.TableKey(t.name))
	gone := errors.Is(err, objstore.ErrNotFound)
	if gone {
		if _, again := t.bucket.Stat(ctx, key); !errors.Is(again, objstore.ErrNotFound) {
			return err
		}
	} else if !isDamaged(err) {
		return err
	}
	s.bad.add(t.bucket, t.objects[f], gone)
	if gone {
		s.logger.Warn("index file listed but missing, skipping", "key", key)
		return nil
	}
	t.damaged++
	s.logger.Error("index file damaged, skipping; run logstore rebuild-index", "key", key, "err", err)
	return nil
}
