package skipstore

import (
	"context"
	"maps"
	"slices"

	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// A chunk's size alone decides whether it gets a copy (skipindex.ChunkIndex.Tiny). Its skip index stays whole.

const (
	// minCopiedAtFlush is the number of tiny chunks from which an upload copies them. The bundler copies the others.
	minCopiedAtFlush = 32
	// maxCopiedBytes bounds the chunk objects of one new bundle of copies, which takes a quarter to a half of that.
	maxCopiedBytes = 2 * FullCopies
)

// CopyStored uploads the copies of some chunk objects of one tenant and day, past the shared cache. A chunk whose
// object is nil gets a row without a copy.
func (s *Store) CopyStored(ctx context.Context, objects map[model.ChunkRef][]byte) error {
	return s.writeCopies(ctx, objects, 1)
}

// writeCopies uploads the copies of some chunk objects of one group, in one or more bundles.
func (s *Store) writeCopies(ctx context.Context, objects map[model.ChunkRef][]byte, generation int) error {
	var buffer copies.Copy
	for refs := slices.SortedFunc(maps.Keys(objects), skipindex.CompareBundled); len(refs) > 0; {
		g := s.groupOf(refs[0])
		w := copies.Writer{Tenant: g.tenant}
		// A few chunks alone would compress badly, so the last bundle takes them, too.
		for size := 0; len(refs) > 0 && (size < maxCopiedBytes || len(refs) < minCopiedAtFlush); refs = refs[1:] {
			object := objects[refs[0]]
			size += len(object)
			buffer = copies.Of(object, buffer)
			w.Add(refs[0], buffer)
		}
		if _, err := s.putCopies(ctx, g, &w, generation); err != nil {
			return err
		}
	}
	return nil
}
