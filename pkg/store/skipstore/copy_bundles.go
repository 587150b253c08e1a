package skipstore

import (
	"context"
	"fmt"
	"strings"

	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// A bundle of copies has the key of a bundle of skip indexes, with a layout that none of these can have. So the queries
// of earlier releases pass it over, and their compactors remove it whole when a delete request overlaps it or its
// table changes. They never copy its bytes.

const (
	// FullCopies is the size up to which bundles of copies are merged. A query reads such a bundle whole.
	FullCopies = 1536 << 10
	// maxCopies bounds the bundles of copies that are read. Lines that do not compress may exceed FullCopies.
	maxCopies = 4 * FullCopies
)

// copiesVersion begins the state of a bundle of copies.
var copiesVersion = fmt.Sprintf("cc%02x", copies.Version)

// HasCopies reports whether the name is that of a bundle of copies.
func (n BundleName) HasCopies() bool {
	return strings.HasPrefix(n.State, copiesVersion) && n.Tenant != SharedTenant
}

// fitsCopies reports whether the layout is that of a bundle of copies of a size.
func (n BundleName) fitsCopies(size int64) bool {
	return n.HasCopies() && n.Middle.From == 0 && n.Middle.To > 0 && int64(n.Middle.To) <= size && size <= maxCopies
}

// OnlyDirectory reports whether no row of a bundle of copies has a copy.
func (b *ListedBundle) OnlyDirectory() bool { return int64(b.Middle.To) == b.Size }

// ReadCopies returns a whole bundle of copies and its directory, which is nil if the bundle is missing or damaged.
func (b *ListedBundle) ReadCopies(ctx context.Context, in objstore.Bucket) ([]byte, *copies.Directory, error) {
	return b.readCopies(ctx, in, int(b.Size))
}

// readCopies is ReadCopies for the first bytes of the bundle.
func (b *ListedBundle) readCopies(ctx context.Context, in objstore.Bucket, end int) ([]byte, *copies.Directory, error) {
	if !b.fitsCopies(b.Size) {
		return nil, nil, nil
	}
	data, err := nilIfGone(b.readRange(ctx, in, skipindex.ByteRange{To: end}))
	if err != nil || len(data) != end {
		return nil, nil, err
	}
	directory, _ := copies.Open(data[:b.Middle.To], b.Tenant)
	return data, directory, nil
}

// ReadCopyDirectories is ReadDirectories for bundles of copies.
func ReadCopyDirectories(ctx context.Context, in objstore.Bucket, bundles []ListedBundle) ([]*copies.Directory, error) {
	directories := make([]*copies.Directory, len(bundles))
	err := readEach(ctx, len(bundles), func(ctx context.Context, i int) (err error) {
		_, directories[i], err = bundles[i].readCopies(ctx, in, bundles[i].Middle.To)
		return err
	})
	return directories, err
}

// putCopies uploads a bundle of copies. Only those of generation 0 are also written to the shared cache.
func (s *Store) putCopies(ctx context.Context, g bundleGroup, w *copies.Writer, generation int) (ListedBundle, error) {
	data, directory, err := w.Bytes()
	b := ListedBundle{Size: int64(len(data)), ModTime: s.now()}
	b.Tenant, b.Table, b.State = g.tenant, g.table, newState(copiesVersion, generation)
	b.First, b.Last = w.Span()
	b.Middle.To, b.Fields = directory, len(w.Rows) // The fields of a bundle of skip indexes end before its middle.
	switch {
	case err != nil:
	case generation == 0:
		err = s.upload(ctx, g.bucket, b.Key(), data)
	default:
		err = g.bucket.Put(ctx, b.Key(), data)
	}
	if err != nil {
		return b, fmt.Errorf("cannot write a bundle of tiny chunks for table %s: %w", g.table, err)
	}
	s.metrics.storedBytes.Add(float64(len(data)))
	s.bundles.add(g.bucket, &b)
	return b, nil
}

// MergeCopies replaces bundles of copies of one tenant and day by one with the readable rows that keep accepts, if
// there are any. It removes the sources at once: a query that misses one lists the bundles again.
func (s *Store) MergeCopies(
	ctx context.Context, in objstore.Bucket, sources []ListedBundle, keep func(source int, ref model.ChunkRef) bool,
) (written []ListedBundle, err error) {
	g := sources[0].group(in)
	w := copies.Writer{Tenant: g.tenant}
	for i := range sources {
		data, directory, err := sources[i].ReadCopies(ctx, in)
		if err != nil {
			return nil, err
		}
		if directory == nil {
			continue
		}
		// The rows from a damaged frame on are dropped, and the bundler copies their chunks again.
		_ = directory.ReadAll(data, func(number int, c copies.Copy) {
			if row := &directory.Rows[number]; keep(i, row.ChunkRef) {
				w.Add(row.ChunkRef, c)
			}
		})
	}
	if len(w.Rows) > 0 {
		b, err := s.putCopies(ctx, g, &w, 1)
		if err != nil {
			return nil, err
		}
		written = append(written, b)
	}
	defer s.ListAgainOf(g.table, g.tenant)
	for i := range sources {
		if err := in.Delete(ctx, sources[i].Key()); err != nil {
			return nil, fmt.Errorf("cannot remove a bundle of tiny chunks from the object store: %w", err)
		}
	}
	return written, nil
}

// DropCopies replaces a bundle of copies by one in which the rows of some chunks have no copy. The old bundle goes
// first, so that a bucket which refuses its removal does not get a new one with each attempt.
func (s *Store) DropCopies(
	ctx context.Context, in objstore.Bucket, b *ListedBundle, dropped map[model.ChunkRef]bool,
) error {
	data, directory, err := b.ReadCopies(ctx, in)
	if err == nil {
		err = in.Delete(ctx, b.Key())
	}
	if err != nil || directory == nil {
		return err
	}
	w := copies.Writer{Tenant: b.Tenant}
	damage := directory.ReadAll(data, func(number int, c copies.Copy) {
		ref := directory.Rows[number].ChunkRef
		if dropped[ref] {
			c = nil
		}
		w.Add(ref, c)
	})
	if damage == nil {
		_, _ = s.putCopies(ctx, b.group(in), &w, 1) // Without it, the bundler copies the remaining chunks again.
	}
	return nil
}
