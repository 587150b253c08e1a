package bundler

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// readsAtOnce bounds the sources that one task reads at a time.
const readsAtOnce = 8

// Task is the merge of some bundles of one tenant and day. Members exchange it as JSON.
type Task struct {
	// Store is the name of the object store that has the bundles.
	Store  string
	Tenant string
	Table  string
	// Generation is that of the new bundles.
	Generation int
	Sources    []Source
}

// Source is a bundle that a task reads.
type Source struct {
	skipstore.ListedBundle
	// Keep has a bit for each row of the bundle's directory, the lowest bit first. Rows without their bit are dropped.
	Keep []byte
}

// Result is the result of a task.
type Result struct {
	Written []skipstore.ListedBundle
	// Damaged is the index of a source that is damaged or missing, and that has ended the task.
	Damaged *int
}

// memoryFor returns the memory that a task needs for sources of a total size.
func memoryFor(size int64) int64 { return size + 2*min(size, maxBundle) }

// mergedState returns the state in the key of a merged bundle. Equal bundles get equal keys.
func mergedState(generation int, data []byte) string {
	return fmt.Sprintf("%sg%xh%016x", skipstore.BundleVersions, generation, xxhash.Sum64(data))
}

// keptRow is a skip index that a task copies.
type keptRow struct {
	ref    model.ChunkRef
	source int
}

// Merge runs a task of this or another member. It waits until the task fits into the memory budget.
func (s *Bundler) Merge(ctx context.Context, task *Task) (Result, error) {
	bucket, size := s.Bucket.Chunks[task.Store].Bucket, int64(0)
	if bucket == nil {
		return Result{}, fmt.Errorf("cannot merge skip index bundles: object store %q is not configured", task.Store)
	}
	for i := range task.Sources {
		b := &task.Sources[i]
		if b.Tenant != task.Tenant || b.Size < 0 || !strings.HasPrefix(b.State, skipstore.BundleVersions) {
			return Result{}, fmt.Errorf("cannot merge skip index bundle %s: it belongs to another tenant or has a "+
				"different format version", b.ID())
		}
		size += b.Size
	}
	need := memoryFor(size)
	if need > s.Memory && len(task.Sources) > 1 {
		return Result{}, fmt.Errorf("cannot merge skip index bundles: the merge needs %d bytes of memory, "+
			"but the limit is %d", need, s.Memory)
	}
	if err := s.memory.Acquire(ctx, min(need, s.Memory)); err != nil {
		return Result{}, err
	}
	defer s.memory.Release(min(need, s.Memory))

	data, directories := make([][]byte, len(task.Sources)), make([]*skipindex.Bundle, len(task.Sources))
	group, readCtx := errgroup.WithContext(ctx)
	group.SetLimit(readsAtOnce)
	for i := range task.Sources {
		group.Go(func() (err error) {
			data[i], directories[i], err = task.Sources[i].Read(readCtx, bucket)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return Result{}, err
	}
	var rows []keptRow
	for i, directory := range directories {
		keep := task.Sources[i].Keep
		if directory == nil || len(keep) != (directory.Len()+7)/8 {
			return Result{Damaged: &i}, nil
		}
		for row, ref := range directory.Refs() {
			if keep[row/8]&(1<<(row%8)) != 0 {
				rows = append(rows, keptRow{ref, i})
			}
		}
	}
	slices.SortFunc(rows, func(x, y keptRow) int { return skipindex.CompareBundled(x.ref, y.ref) })
	rows = slices.CompactFunc(rows, func(x, y keptRow) bool { return x.ref == y.ref })
	return s.writeRows(ctx, bucket, task, rows, func(row keptRow) []byte {
		return directories[row.source].Object(data[row.source], row.ref)
	})
}

// writeRows writes the skip indexes of rows, which are sorted, to new bundles.
func (s *Bundler) writeRows(
	ctx context.Context, bucket objstore.Bucket, task *Task, rows []keptRow, objectOf func(keptRow) []byte,
) (result Result, err error) {
	for len(rows) > 0 {
		w := skipindex.BundleWriter{Tenant: task.Tenant}
		for _, row := range rows {
			object := objectOf(row)
			if _, _, damage := skipindex.Open(object, row.ref); damage != nil {
				result.Damaged = &row.source
				return result, nil //nolint:nilerr // The result reports the damage.
			}
			if w.Len() > 0 && w.Size()+len(object) > maxBundle {
				break
			}
			w.Add(row.ref, object)
		}
		rows = rows[w.Len():]
		data, layout := w.Bytes()
		name := skipstore.BundleName{
			Tenant: task.Tenant,
			Table:  task.Table,
			State:  mergedState(task.Generation, data),
			Part:   len(result.Written),
			First:  w.First(),
			Last:   w.Last(),

			BundleLayout: layout,
		}
		if err := bucket.Put(ctx, name.Key(), data); err != nil {
			return Result{}, fmt.Errorf("cannot write a skip index bundle: %w", err)
		}
		s.metrics.merged.Inc()
		s.metrics.mergedBytes.Add(float64(len(data)))
		result.Written = append(result.Written, skipstore.ListedBundle{BundleName: name, Size: int64(len(data))})
	}
	return result, nil
}
