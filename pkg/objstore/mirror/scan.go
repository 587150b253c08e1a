package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/foreign"
	"logstore/pkg/objstore"
)

const (
	// concurrentReads is the number of objects that a scan reads at a time.
	concurrentReads = 16
	// settled is the age from which an object is recognized by its size and time of modification. Two versions of a
	// younger object may have the same time, because buckets count seconds.
	settled = 10 * time.Second
)

// place is one bucket of a mirror.
type place struct {
	bucket objstore.Bucket
	// hashed are the objects that the last scan found.
	hashed map[string]object
}

// object is an object that a scan has found.
type object struct {
	objstore.ObjectInfo
	hash string
	// read is when the object was read.
	read time.Time
}

// scan is the state of a place during one Sync.
type scan struct {
	*place
	// stored is the journal in the bucket, and entries is what the journal should be.
	stored, entries journal
	objects         map[string]object
}

// scanPlace reads the journal of a place, and then its objects. changed are keys that a listing may not show yet.
func (m *Mirror) scanPlace(ctx context.Context, p *place, changed []string) (*scan, error) {
	s := &scan{place: p, objects: map[string]object{}}
	body, err := p.bucket.Get(ctx, m.journalKey())
	if err == nil {
		if s.stored, err = decodeJournal(body); err != nil {
			err = fmt.Errorf("%w: %w", objstore.ErrCorrupt, err)
		}
	}
	if errors.Is(err, objstore.ErrCorrupt) {
		m.logger.Warn("journal of state damaged, replacing",
			"bucket", p.bucket.Name(), "key", m.journalKey(), "err", err)
	} else if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return nil, err
	}
	maps.DeleteFunc(s.stored, func(key string, _ entry) bool { return !m.owns(key) })

	candidates := map[string]objstore.ObjectInfo{}
	for key, e := range s.stored {
		if e.content() != "" {
			candidates[key] = objstore.ObjectInfo{} // Only the object's own key proves that it is gone.
		}
	}
	err = p.bucket.List(ctx, m.cfg.Prefix, func(info objstore.ObjectInfo) error {
		if m.owns(info.Key) {
			candidates[info.Key] = info
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, key := range changed {
		candidates[key] = objstore.ObjectInfo{}
	}
	if err := s.readObjects(ctx, candidates); err != nil {
		return nil, err
	}
	p.hashed = s.objects
	return s, nil
}

// readObjects finds the hashes of the objects that exist. A candidate that was not listed has a zero ObjectInfo.
func (s *scan) readObjects(ctx context.Context, candidates map[string]objstore.ObjectInfo) error {
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for key, info := range candidates {
		group.Go(func() error {
			o, err := s.readObject(ctx, key, info)
			if errors.Is(err, objstore.ErrNotFound) {
				return nil
			}
			mu.Lock()
			defer mu.Unlock()
			s.objects[key] = o
			return err
		})
	}
	return group.Wait()
}

func (s *scan) readObject(ctx context.Context, key string, info objstore.ObjectInfo) (_ object, err error) {
	last, known := s.hashed[key]
	sameListing := known && last.Size == info.Size && last.ModTime.Equal(info.ModTime)
	if sameListing && last.read.Sub(last.ModTime) > settled && last.hash == s.stored[key].content() {
		return last, nil
	}
	if info.Key == "" {
		if info, err = s.bucket.Stat(ctx, key); err != nil {
			return object{}, err
		}
	}
	read := time.Now()
	body, err := s.bucket.Get(ctx, key)
	return object{ObjectInfo: info, hash: hash(body), read: read}, err
}

// findChanges sets the entries of each scan by comparing its objects with its journal.
func findChanges(scans []*scan, now time.Time) {
	for _, s := range scans {
		s.entries = journal{}
		for key, e := range s.stored {
			if _, exists := s.objects[key]; !exists && e.Removed == 0 {
				e.Version, e.Removed = e.Version+1, now.UnixMilli()
			}
			if e.Removed == 0 || now.Sub(time.UnixMilli(e.Removed)) < tombstoneLife {
				s.entries[key] = e
			}
		}
		for key, o := range s.objects {
			if before := s.stored[key]; before.content() != o.hash {
				s.entries[key] = entry{Hash: o.hash, Version: versionOfChange(scans, key, o, before)}
			}
		}
	}
}

// versionOfChange returns the version of an object that differs from the entry in its place's journal. The object may
// be the copy of an interrupted Sync. Then it has the version of its origin, so that a removal there still wins.
func versionOfChange(scans []*scan, key string, o object, before entry) int64 {
	for _, other := range scans {
		origin := other.stored[key]
		version := origin.Version
		if origin.Removed != 0 {
			version--
		}
		if origin.Hash == o.hash && version > before.Version {
			return version
		}
	}
	return max(o.ModTime.UnixMilli(), before.Version+1)
}

// addFormerRemovals adds tombstones for the removals that earlier releases have recorded in their own way.
func (m *Mirror) addFormerRemovals(ctx context.Context, s *scan, keys []string) error {
	for _, key := range keys {
		if _, known := s.entries[key]; known || m.cfg.RemovedAfter == nil {
			continue
		}
		written, err := m.cfg.RemovedAfter(ctx, s.bucket, key)
		if err != nil {
			return err
		}
		if !written.IsZero() {
			s.entries[key] = entry{Version: written.UnixMilli() + 1, Removed: time.Now().UnixMilli()}
		}
	}
	return nil
}

// allKeys returns the keys that any place has an entry for, in ascending order.
func allKeys(scans []*scan) []string {
	var keys []string
	for _, s := range scans {
		keys = slices.AppendSeq(keys, maps.Keys(s.entries))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// newest returns the entry of a key that wins, and a place that has it. The place is nil for an unknown key.
func newest(scans []*scan, key string) (best entry, where *scan) {
	for _, s := range scans {
		if e, ok := s.entries[key]; ok && (where == nil || e.beats(best)) {
			best, where = e, s
		}
	}
	return best, where
}

func (m *Mirror) journalKey() string { return journalPrefix + m.cfg.Name + ".journal" }

func (m *Mirror) owns(key string) bool {
	if !strings.HasPrefix(key, m.cfg.Prefix) {
		return false
	}
	if m.cfg.Owns != nil {
		return m.cfg.Owns(key)
	}
	return !foreign.IsFile(key)
}
