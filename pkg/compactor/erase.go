package compactor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// A skip index has values of its chunk's lines. So in the time range of a delete request, a skip index stays only if
// its chunk stays. The rule does not ask why a chunk has gone: a chunk that was merged or has expired before the
// request may have had the same lines.
//
// The rule is applied before a request is marked as processed, so a crash cannot skip it. It is applied again to the
// bundles that the leader has not examined yet. These may come from a member that was frozen or has repeated a failed
// upload, or an earlier release may have processed the request.

// lateBundles is the state of the leader's search for bundles that processed requests have missed.
type lateBundles struct {
	searched time.Time
	clean    map[string]bool
}

// eraseLate applies all processed requests to the bundles that this leader has not examined, twice in a chunk delay.
func (d *deleteState) eraseLate(ctx context.Context, tables []*table) error {
	began := d.now()
	if began.Sub(d.late.searched) < d.cfg.chunkDelay()/2 {
		return nil
	}

	filters := map[string][]*deletes.Filter{}
	for _, r := range d.requests.Requests("") {
		if _, ok := filters[r.Tenant]; !ok {
			filters[r.Tenant] = d.requests.Processed(r.Tenant)
		}
	}
	maps.DeleteFunc(filters, func(_ string, processed []*deletes.Filter) bool { return len(processed) == 0 })
	if len(filters) == 0 {
		return nil
	}

	if d.late.clean == nil {
		d.late.clean = map[string]bool{}
	}
	if err := d.eraseSkipIndexes(ctx, tables, filters, d.late.clean); err != nil {
		return err
	}
	d.late.searched = began
	return nil
}

// eraseSkipIndexes applies the delete requests of some tenants to all bundles but the clean ones.
func (d *deleteState) eraseSkipIndexes(
	ctx context.Context, tables []*table, filters map[string][]*deletes.Filter, clean map[string]bool,
) error {
	census := &chunkCensus{
		periods:    d.periods,
		buckets:    d.buckets,
		chunks:     d.chunks,
		lost:       func(ref model.ChunkRef) bool { return d.writers.lost.has(ref) || d.requests.WasLost(ref) },
		workers:    d.cfg.DeleteWorkers,
		store:      d.tables,
		tables:     tables,
		tenants:    slices.Sorted(maps.Keys(filters)),
		referenced: map[int64]chunkSet{},
	}
	err := d.chunks.EraseSkipIndexes(ctx, &skipstore.Erasure{
		Tenants: census.tenants,
		Overlaps: func(tenant string, first, last int64) bool {
			return slices.ContainsFunc(filters[tenant], func(f *deletes.Filter) bool { return f.Overlaps(first, last) })
		},
		MaxChunkSpan: d.cfg.MaxChunkSpan,
		Gone:         census.gone,
		Clean:        clean,
	})
	if err != nil {
		return fmt.Errorf("cannot apply delete requests to skip indexes: %w", err)
	}
	return nil
}

// chunkSet has the hashes of chunks. It must be sorted before a lookup.
type chunkSet []uint64

func chunkHash(ref model.ChunkRef) uint64 {
	return xxhash.Sum64String(ref.Tenant + "/" + schema.ContentKey(ref))
}

func (s *chunkSet) add(name schema.ChunkName) { *s = append(*s, chunkHash(name.ChunkRef)) }

func (s *chunkSet) has(ref model.ChunkRef) bool {
	_, found := slices.BinarySearch(*s, chunkHash(ref))
	return found
}

// addKey and hasKey are add and has for a set that tells the layouts of keys apart.
func (s *chunkSet) addKey(name schema.ChunkName) { *s = append(*s, xxhash.Sum64String(name.Key())) }

func (s *chunkSet) hasKey(name schema.ChunkName) bool {
	_, found := slices.BinarySearch(*s, xxhash.Sum64String(name.Key()))
	return found
}

// chunkCensus tells which chunks of some tenants stay in the bucket. It reads tables and marks on first use.
type chunkCensus struct {
	periods schema.Periods
	buckets indexBuckets
	chunks  Chunks
	lost    func(model.ChunkRef) bool
	// workers bounds the chunks that are looked for at a time.
	workers int
	store   *tableStore
	tables  []*table
	tenants []string

	// referenced has the chunks of the tables, by day.
	referenced map[int64]chunkSet
	marked     chunkSet
}

// gone returns the chunks that no table references, and that are marked or removed. The other unreferenced chunks are
// orphans without deleted lines, or their rows are on their way. It also returns the lost chunks.
func (s *chunkCensus) gone(ctx context.Context, refs []model.ChunkRef) (map[model.ChunkRef]bool, error) {
	gone := map[model.ChunkRef]bool{}
	var unreferenced []model.ChunkRef
	for _, ref := range refs {
		referenced, err := s.referencedOn(ctx, schema.Day(ref.From))
		if err != nil {
			return nil, err
		}
		if s.lost(ref) {
			gone[ref] = true
		} else if !referenced.has(ref) {
			unreferenced = append(unreferenced, ref)
		}
	}

	if len(unreferenced) > 0 && s.marked == nil {
		s.marked = chunkSet{}
		err := marks.Each(ctx, s.buckets.all(), func(_ marks.Object, m marks.Mark) { s.marked.add(m.Name) })
		if err != nil {
			return nil, err
		}
		slices.Sort(s.marked)
	}

	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(s.workers)
	for _, ref := range unreferenced {
		group.Go(func() error {
			if !s.marked.has(ref) {
				name := schema.ChunkName{ChunkRef: ref, Layout: s.periods.LayoutOf(ref.From)}
				if _, err := s.chunks.StatChunk(ctx, name); !errors.Is(err, objstore.ErrNotFound) {
					return err
				}
			}

			mu.Lock()
			defer mu.Unlock()
			gone[ref] = true
			return nil
		})
	}
	return gone, group.Wait()
}

// referencedOn returns the chunks that the tables of a day reference.
func (s *chunkCensus) referencedOn(ctx context.Context, day int64) (chunkSet, error) {
	set, ok := s.referenced[day]
	if ok {
		return set, nil
	}

	for _, t := range s.tables {
		if t.day != day {
			continue
		}
		if err := s.store.eachReferenced(ctx, t, s.tenants, func(m marks.Mark) { set.add(m.Name) }); err != nil {
			return nil, err
		}
	}
	slices.Sort(set)
	s.referenced[day] = set
	return set, nil
}
