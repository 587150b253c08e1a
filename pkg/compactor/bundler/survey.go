package bundler

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/foreign"
	"logstore/pkg/compactor"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// notesPrefix is the prefix of notes on tables in the bucket of their index.
const notesPrefix = "__logstore__/sidecars/tables/"

// pastTable is a table of a past day with the state of its skip indexes.
type pastTable struct {
	fsck.Table
	// chunks is the bucket of the chunks that begin on its day.
	chunks objstore.Bucket
	// state is a hash of the names of its files, after the versions of skip indexes and bundles.
	state string
	// bundles are the bundles with chunks of its day, of any state.
	bundles []skipstore.ListedBundle
	// merged is when its bundles of this state were completed, zero if they are not.
	merged time.Time
}

// noteKey returns the key of the note on a table with a number of bundles of its state.
func (t *pastTable) noteKey(bundles int) string {
	return fmt.Sprintf("%s%s-%s-%x", notesPrefix, strings.ReplaceAll(t.Name, "/", "-"), t.state, bundles)
}

// note records that the bundles of a table are merged.
func (s *Bundler) note(ctx context.Context, t *pastTable, bundles int) error {
	if err := s.Bucket.Index[t.Period].Put(ctx, t.noteKey(bundles), nil); err != nil {
		return fmt.Errorf("cannot note that it has all skip indexes: %w", err)
	}
	return nil
}

// survey returns the tables of past days that have files, oldest first. It removes outdated notes and bundles. waiting
// is set if there are outdated bundles that may not be removed yet.
func (s *Bundler) survey(ctx context.Context, now time.Time) (tables []*pastTable, waiting bool, err error) {
	past := fsck.Days{From: fsck.AllDays.From, Through: schema.Day(now.Add(-settled).UnixMilli()) - 1}
	superseded, err := s.superseded(ctx) // before the tables are listed, so that these have the replacements
	if err != nil {
		return nil, false, err
	}
	listed, err := s.Bucket.Tables(ctx, past)
	if err != nil {
		return nil, false, err
	}
	for _, t := range listed {
		gone := superseded[s.Bucket.Index[t.Period]]
		if counts := slices.DeleteFunc(slices.Clone(t.Files), func(f fsck.File) bool { return gone[f.Key] }); len(counts) > 0 {
			t.Files = counts
		}
		if len(t.Files) > 0 {
			tables = append(tables, &pastTable{Table: t, chunks: s.Bucket.Chunks[s.Bucket.Periods[t.Period].ObjectStore].Bucket, state: stateOf(&t)})
		}
	}
	bundles, err := s.listBundles(ctx, tables, past)
	if err != nil {
		return nil, false, err
	}
	if err := s.readNotes(ctx, tables); err != nil {
		return nil, false, err
	}
	waiting, err = removeReplaced(ctx, bundles, now)
	return tables, waiting, err
}

// superseded returns the index files in each bucket that were replaced by merged ones. The compactor removes them
// later. This must not change the state of their table, or all its bundles would be rebuilt.
func (s *Bundler) superseded(ctx context.Context) (map[objstore.Bucket]map[string]bool, error) {
	out := map[objstore.Bucket]map[string]bool{}
	for _, b := range s.Bucket.Index {
		if out[b] != nil {
			continue
		}
		gone, err := compactor.Superseded(ctx, b)
		if err != nil {
			return nil, fmt.Errorf("cannot list superseded index files: %w", err)
		}
		out[b] = gone
	}
	return out, nil
}

// stateOf returns the state of a table, on which its bundles depend.
func stateOf(t *fsck.Table) string {
	h := fnv.New128a()
	for i := range t.Files {
		_, _ = h.Write([]byte(t.Files[i].Key + "\n")) // never fails
	}
	return skipstore.BundleVersions + hex.EncodeToString(h.Sum(nil))
}

// listedBundle is a bundle of past days, with the existing tables of these days.
type listedBundle struct {
	objstore.ObjectInfo
	bucket objstore.Bucket
	state  string
	tables []*pastTable
}

// listBundles lists the bundles of past days, and adds them to their tables.
func (s *Bundler) listBundles(ctx context.Context, tables []*pastTable, past fsck.Days) (out []listedBundle, err error) {
	for _, bucket := range s.chunkBuckets() {
		err := bucket.List(ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
			if foreign.IsFile(o.Key) {
				return nil
			}
			b := listedBundle{ObjectInfo: o, bucket: bucket}
			if name, ok := skipstore.ParseBundleKey(o.Key); ok {
				first, last := name.Days()
				if !past.Contains(last) {
					return nil
				}
				b.state = name.State
				i, _ := slices.BinarySearchFunc(tables, first, func(t *pastTable, day int64) int { return int(t.Day - day) })
				for ; i < len(tables) && tables[i].Day <= last; i++ {
					if t := tables[i]; t.chunks == bucket {
						t.bundles = append(t.bundles, skipstore.ListedBundle{BundleName: name, Size: o.Size})
						b.tables = append(b.tables, t)
					}
				}
			}
			out = append(out, b)
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list bundles of skip indexes in %s: %w", bucket.Name(), err)
		}
	}
	return out, nil
}

// chunkBuckets returns the buckets that may have bundles, without duplicates.
func (s *Bundler) chunkBuckets() (out []objstore.Bucket) {
	for _, o := range s.Bucket.Chunks {
		if !slices.Contains(out, o.Bucket) {
			out = append(out, o.Bucket)
		}
	}
	return out
}

// readNotes sets merged of the tables that have a valid note. It removes other notes, because the table has changed or
// a bundle was lost.
func (s *Bundler) readNotes(ctx context.Context, tables []*pastTable) error {
	byKey := make(map[string]*pastTable, len(tables))
	for _, t := range tables {
		byKey[strings.TrimSuffix(t.noteKey(0), "0")] = t
	}
	seen := map[objstore.Bucket]bool{}
	for _, b := range s.Bucket.Index {
		if seen[b] {
			continue
		}
		seen[b] = true
		var stale []string
		err := b.List(ctx, notesPrefix, func(o objstore.ObjectInfo) error {
			end := strings.LastIndexByte(o.Key, '-') + 1
			bundles, err := strconv.ParseUint(o.Key[end:], 16, 31)
			if t := byKey[o.Key[:end]]; err == nil && t != nil && t.merged.IsZero() && t.own() >= int(bundles) {
				t.merged = o.ModTime
			} else if !foreign.IsFile(o.Key) {
				stale = append(stale, o.Key)
			}
			return nil
		})
		for _, key := range stale {
			err = errors.Join(err, b.Delete(ctx, key))
		}
		if err != nil {
			return fmt.Errorf("cannot read the notes on merged tables: %w", err)
		}
	}
	return nil
}

// own returns the number of bundles of the table's state.
func (t *pastTable) own() (n int) {
	for i := range t.bundles {
		if t.bundles[i].State == t.state {
			n++
		}
	}
	return n
}

// removeReplaced removes the bundles that were replaced at least BundleGrace ago, or whose tables are deleted. waiting is
// set if some may not be removed yet.
func removeReplaced(ctx context.Context, bundles []listedBundle, now time.Time) (waiting bool, err error) {
	var old []listedBundle
	for _, b := range bundles {
		if slices.ContainsFunc(b.tables, func(t *pastTable) bool { return t.merged.IsZero() || t.state == b.state }) {
			continue
		}
		if now.Sub(b.ModTime) <= unnamed || slices.ContainsFunc(b.tables, func(t *pastTable) bool { return now.Sub(t.merged) <= skipstore.BundleGrace }) {
			waiting = true
		} else {
			old = append(old, b)
		}
	}
	return waiting, remove(ctx, old)
}

// removeSingle removes skip indexes outside of bundles, which only old versions wrote and read, some thousands in a
// pass. It reports whether there were any.
func (s *Bundler) removeSingle(ctx context.Context) (some bool, err error) {
	const most = 10_000
	errEnough := errors.New("enough for this pass")
	var single []listedBundle
	for _, bucket := range s.chunkBuckets() {
		err := bucket.List(ctx, skipstore.SinglePrefix, func(o objstore.ObjectInfo) error {
			if len(single) == most {
				return errEnough
			}
			if !foreign.IsFile(o.Key) {
				single = append(single, listedBundle{ObjectInfo: o, bucket: bucket})
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			return false, fmt.Errorf("cannot list skip indexes in %s: %w", bucket.Name(), err)
		}
	}
	s.metrics.pruned.Add(float64(len(single)))
	return len(single) > 0, remove(ctx, single)
}

// remove removes objects concurrently.
func remove(ctx context.Context, objects []listedBundle) error {
	const atOnce = 8
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for _, o := range objects {
		g.Go(func() error {
			if err := o.bucket.Delete(ctx, o.Key); err != nil {
				return fmt.Errorf("cannot remove skip indexes: %w", err)
			}
			return nil
		})
	}
	return g.Wait()
}
