package bundler

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// Bundler builds missing skip indexes of past days. They are missing if Loki wrote the chunks, if skip indexes were
// disabled, if one was lost, or if its version is no longer supported. When a table has all, it merges the table's
// bundles.
//
// A table whose bundles are merged gets a note, an object under notesPrefix with a name derived from the table, its
// files, and the versions of skip indexes and bundles. While these are unchanged, the table is not read again.
type Bundler struct {
	// Bucket has the tables and chunks. Index files are downloaded to its Dir, which is created if necessary.
	Bucket *fsck.Bucket
	// Build builds the skip index of a chunk, which must be in a bundle of its day before the next pass. *store.Store
	// implements it.
	Build func(ctx context.Context, name schema.ChunkName) error
	// PerPass bounds the chunks that a pass reads. With 0, a pass only removes the bundles of deleted tables.
	PerPass int
	// Now is the clock; nil means time.Now.
	Now func() time.Time

	metrics *bundlerMetrics
	// unreadable are the unreadable chunks of tables without a note.
	unreadable map[model.ChunkRef]struct{}
	// room is the remaining work of the pass: 1 for each merged skip index, buildCost for each built one.
	room int
	// idleUntil is when tables are listed again after a pass that had nothing to do.
	idleUntil time.Time
}

type bundlerMetrics struct {
	chunks         *prometheus.CounterVec
	left           prometheus.Gauge
	merged, pruned prometheus.Counter
}

const (
	// settled is the delay after the end of a day before its tables are processed. Until then ingesters still flush
	// chunks, with their skip indexes.
	settled = time.Hour
	// unnamed is how long a bundle may exist before an index file has its chunks, because members upload these files
	// less often.
	unnamed = time.Hour
	// buildCost is the cost of reading a chunk, relative to merging a skip index.
	buildCost = 16
	// idle is the pause after a pass that found all skip indexes.
	idle = time.Hour
	// maxBundle bounds the size of a bundle. While it is written, it is in memory twice, together with a few old
	// bundles.
	maxBundle = 16 << 20
)

// Register registers the metrics of the bundler.
func (s *Bundler) Register(r prometheus.Registerer) {
	f := promauto.With(r)
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	s.metrics = &bundlerMetrics{
		chunks: f.NewCounterVec(prometheus.CounterOpts{
			Name: "logstore_compactor_skipindex_chunks_total",
			Help: "Total number of chunks of past days without a skip index that the compactor read, by result: built, failed.",
		}, []string{"result"}),
		left: f.NewGauge(prometheus.GaugeOpts{
			Name: "logstore_compactor_skipindex_pending_tables",
			Help: "Current number of index tables of past days whose skip indexes are not all built and merged yet.",
		}),
		merged: counter("logstore_compactor_skipindex_bundles_total", "Total number of bundles of skip indexes of past days written by the compactor."),
		pruned: counter("logstore_compactor_skipindex_removed_total", "Total number of skip indexes outside of bundles, written by old versions, that the compactor removed."),
	}
	counter("logstore_compactor_sidecar_packs_joined_total", "Deprecated, always 0. Was the number of bundles of several days.")
}

// Pass builds missing skip indexes of some chunks, and merges bundles, those of the newest days first.
func (s *Bundler) Pass(ctx context.Context) error {
	now := time.Now()
	if s.Now != nil {
		now = s.Now()
	}
	if now.Before(s.idleUntil) {
		return nil
	}
	tables, waiting, err := s.survey(ctx, now)
	if err != nil {
		return err
	}
	open := slices.DeleteFunc(tables, func(t *pastTable) bool { return !t.merged.IsZero() })
	s.metrics.left.Set(float64(len(open)))
	if len(open) == 0 || s.PerPass <= 0 {
		s.unreadable = nil
		some, err := s.removeSingle(ctx)
		if !some && !waiting {
			s.idleUntil = now.Add(idle)
		}
		return err
	}
	if err := os.MkdirAll(s.Bucket.Dir, 0o777); err != nil {
		return fmt.Errorf("cannot make room for index files: %w", err)
	}
	s.room = buildCost * s.PerPass
	for _, t := range slices.Backward(open) {
		if s.room <= 0 {
			return nil
		}
		if err := s.table(ctx, t); err != nil {
			return fmt.Errorf("cannot make the skip indexes of table %s: %w", t.Name, err)
		}
	}
	return nil
}

// table builds the missing skip indexes of a table, or merges its bundles if none is missing.
func (s *Bundler) table(ctx context.Context, t *pastTable) error {
	old, err := skipstore.OpenBundles(ctx, t.chunks, t.bundles)
	if err != nil {
		return err
	}
	refs, err := s.chunksOf(ctx, t)
	if err != nil {
		return err
	}
	if all, err := s.build(ctx, refs, old); !all || err != nil {
		return err
	}
	bundles, err := s.merge(ctx, t, refs, old)
	if damaged := (*skipstore.DamagedError)(nil); errors.As(err, &damaged) {
		return t.chunks.Delete(ctx, damaged.Key) // The next pass builds its skip indexes again.
	}
	if err != nil {
		return err
	}
	s.metrics.left.Dec()
	return s.note(ctx, t, bundles)
}

// chunksOf returns the chunks that begin on the day of a table, in the order of bundles.
func (s *Bundler) chunksOf(ctx context.Context, t *pastTable) (refs []model.ChunkRef, err error) {
	for i := range t.Files {
		err := s.Bucket.Scan(ctx, &t.Table, &t.Files[i], fsck.Visitor{Chunk: func(n fsck.Referenced) error {
			if n.From >= 0 && s.Bucket.OwnTable(n.ChunkRef) == t.TableDay() {
				refs = append(refs, n.ChunkRef)
			}
			return nil
		}})
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(refs, skipindex.CompareBundled)
	return slices.Compact(refs), nil
}

// build builds missing skip indexes until s.room is used up, and reports whether none was missing.
func (s *Bundler) build(ctx context.Context, refs []model.ChunkRef, old *skipstore.TableBundles) (all bool, err error) {
	all = true
	for _, ref := range refs {
		if _, unreadable := s.unreadable[ref]; unreadable || old.Has(ref) {
			continue
		}
		if s.room <= 0 {
			return false, nil
		}
		s.room -= buildCost
		err := s.Build(ctx, s.Bucket.NameOf(ref))
		switch {
		case errors.Is(err, objstore.ErrNotFound), errors.Is(err, chunk.ErrCorrupt), errors.Is(err, chunk.ErrForeign):
			// The check of the bucket reports such chunks.
			if s.unreadable == nil {
				s.unreadable = map[model.ChunkRef]struct{}{}
			}
			s.unreadable[ref] = struct{}{}
			s.metrics.chunks.WithLabelValues("failed").Inc()
		case err != nil:
			return false, err
		default:
			all = false
			s.metrics.chunks.WithLabelValues("built").Inc()
		}
	}
	return all, nil
}

// merge writes the skip indexes of refs, which are sorted, to new bundles, and returns the number of bundles.
func (s *Bundler) merge(ctx context.Context, t *pastTable, refs []model.ChunkRef, old *skipstore.TableBundles) (bundles int, err error) {
	tenants := map[string][]model.ChunkRef{}
	for _, ref := range refs {
		tenants[ref.Tenant] = append(tenants[ref.Tenant], ref)
	}
	for _, tenant := range slices.Sorted(maps.Keys(tenants)) {
		w, part := skipindex.BundleWriter{Tenant: tenant}, 0
		write := func() error {
			if w.Len() == 0 {
				return nil
			}
			data, middle := w.Bytes()
			name := skipstore.BundleName{Tenant: tenant, Table: t.Name, State: t.state, Part: part, First: w.First(), Last: w.Last(), Middle: middle}
			if err := t.chunks.Put(ctx, name.Key(), data); err != nil {
				return fmt.Errorf("cannot write a bundle: %w", err)
			}
			s.metrics.merged.Inc()
			w, part = skipindex.BundleWriter{Tenant: tenant}, part+1
			return nil
		}
		for _, ref := range tenants[tenant] {
			object, err := old.Take(ctx, ref)
			if err != nil {
				return 0, err
			}
			if object == nil {
				continue // The chunk is unreadable.
			}
			if w.Size()+len(object) > maxBundle {
				if err := write(); err != nil {
					return 0, err
				}
			}
			w.Add(ref, object)
		}
		if err := write(); err != nil {
			return 0, err
		}
		s.room -= len(tenants[tenant])
		bundles += part
		old.Drop(tenant)
	}
	return bundles, nil
}
