package skipstore

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/internal/shortcut"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// A chunk that waits for its bundle of copies takes a goroutine, which costs more than reading its lines. When many
// chunks wait for one bundle, the query will probably need those of its other days, too. So these are downloaded at
// once, and the planner decompresses their frames when it reaches them.

const (
	// manyCopies is the number of waiting chunks that starts the readahead, and the least number of a batch's chunks
	// for which a bundle is read ahead.
	manyCopies = 64
	// maxCopiesAhead bounds the bundles that are read ahead at a time, and maxCopiesAheadBytes their sizes.
	maxCopiesAhead, maxCopiesAheadBytes = 16, minDownloadedBytes / 3
)

var copyReadaheadSwitch = shortcut.NewSwitch("copy-readahead")

// readCopiesAhead starts downloading the bundles of copies of a batch that are nearest to a chunk, as far as the
// memory budget has room. The goroutines end with the context.
func (s *Store) readCopiesAhead(ctx context.Context, ref *model.ChunkRef, batch *QueryBatch) {
	w := s.wantedWith(*ref, batch)
	if w == nil {
		return
	}
	bundles := s.unreadCopies(w)
	distance := func(b *bundleInfo) int64 { return max(b.First-ref.From, ref.From-b.Last) }
	slices.SortFunc(bundles, func(x, y *bundleInfo) int { return cmp.Compare(distance(x), distance(y)) })

	var ahead []*bundleInfo
	memory, room := membudget.Of(ctx), int64(maxCopiesAheadBytes)
	for _, b := range bundles[:min(len(bundles), maxCopiesAhead)] {
		room -= b.Size
		if room < 0 || !memory.TakeSpare(b.Size) {
			break
		}
		ahead = append(ahead, b)
		go func() {
			defer memory.GiveSpare(b.Size)
			download := func() (*downloadedCopies, error) { return s.downloadCopies(ctx, b.group(w.bucket), b) }
			_, _ = b.downloading.do(ctx, download) // After an error, a chunk that needs the bundle tries again.
		}()
	}
	if earlier := batch.copies.Load(); earlier != nil {
		ahead = append(ahead, (*earlier)[:min(len(*earlier), maxCopiesAhead)]...)
	}
	batch.copies.Store(&ahead)
}

// unreadCopies returns the listed bundles of copies that were never downloaded, and span many chunks of a batch.
func (s *Store) unreadCopies(w *wantedBundles) (out []*bundleInfo) {
	s.bundles.mu.Lock()
	defer s.bundles.mu.Unlock()
	for refs := w.refs; len(refs) > 0; {
		day := refsOn(refs, schema.Day(refs[0].From))
		refs = refs[len(day):]
		l := s.bundles.lists[bundleGroup{w.bundleOwner, s.table(day[0])}]
		if l == nil {
			continue
		}
		for _, b := range l.copies {
			from := sort.Search(len(day), func(i int) bool { return day[i].From >= b.First })
			spansMany := from+manyCopies <= len(day) && day[from+manyCopies-1].From <= b.Last
			if spansMany && !b.OnlyDirectory() && b.downloads.Load() == 0 {
				out = append(out, b)
			}
		}
	}
	return out
}

// pinCopy is mmapCache.pinCopy, and also finds the copies that were read ahead for a batch, which may be nil.
func (s *Store) pinCopy(ref *model.ChunkRef, batch *QueryBatch) (copies.Copy, *mapped.Segment) {
	c, seg := s.cache.pinCopy(ref)
	if c != nil || batch == nil || batch.copies.Load() == nil {
		return c, seg
	}
	for _, b := range *batch.copies.Load() {
		if b.First <= ref.From && ref.From <= b.Last && s.unpackOnce(b, ref) {
			return s.cache.pinCopy(ref)
		}
	}
	return nil, nil
}

// unpackOnce reports whether a bundle is downloaded and has the copy of a chunk. It caches the frame of that copy,
// unless the cache has had it before.
func (s *Store) unpackOnce(b *bundleInfo, ref *model.ChunkRef) bool {
	d := s.bundles.downloadedCopies(b.key)
	if d == nil {
		return false
	}
	row, frame := d.Find(*ref)
	if row == nil || row.Size == 0 {
		return false
	}
	d.unpacking[frame].Lock()
	defer d.unpacking[frame].Unlock()
	if !d.unpacked[frame] {
		s.unpackFrame(b, d, frame, nil)
	}
	return true
}
