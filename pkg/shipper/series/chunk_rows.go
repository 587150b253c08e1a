package series

import (
	"fmt"
	"iter"
	"math"
	"sort"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// ChunkRows are all chunk rows of a tenant in a file, by stream. Streams ascend by id. It is immutable.
type ChunkRows struct {
	tenant string
	ids    []schema.SeriesID
	// ends are the offsets in chunks after the last chunk of each stream. The chunks of a stream are in the order of
	// schema.SortChunks.
	ends   []uint32
	chunks []chunkRow
	// first and last bound all chunks, in milliseconds.
	first int64
	last  int64
}

// chunkRow is a schema.ChunkName without the tenant. It is smaller and has no pointers for the garbage collector to
// scan.
type chunkRow struct {
	fingerprint           uint64
	from, through         int64
	checksum, kb, entries uint32
	layout                schema.Layout
	sized                 bool
}

// Memory of a stream without its chunks, and of a chunk.
const (
	wholeStreamBytes = 43 + 4
	chunkRowBytes    = 40
)

// Bytes estimates the memory of the rows.
func (w *ChunkRows) Bytes() int64 {
	return wholeStreamBytes*int64(len(w.ids)) + chunkRowBytes*int64(len(w.chunks))
}

func (w *ChunkRows) name(r *chunkRow) schema.ChunkName {
	return schema.ChunkName{
		ChunkRef: model.ChunkRef{Tenant: w.tenant, Fingerprint: r.fingerprint, From: r.from, Through: r.through, Checksum: r.checksum},
		Layout:   r.layout, Sized: r.sized, KB: r.kb, Entries: r.entries,
	}
}

// ReadChunkRows reads the chunk rows of a tenant and day in a file.
func ReadChunkRows(f *boltindex.File, tenant string, day int64) (*ChunkRows, error) {
	w := &ChunkRows{tenant: tenant, first: math.MaxInt64, last: math.MinInt64}
	var chunks []schema.ChunkName // of the last stream
	end := func() {
		if len(chunks) == 0 {
			return
		}
		for _, c := range schema.SortChunks(chunks) {
			w.first, w.last = min(w.first, c.From), max(w.last, c.Through)
			w.chunks = append(w.chunks, chunkRow{
				c.Fingerprint, c.From, c.Through, c.Checksum, c.KB, c.Entries, c.Layout, c.Sized,
			})
		}
		w.ends = append(w.ends, uint32(len(w.chunks)))
		chunks = chunks[:0]
	}
	err := f.View(tenant, func(c *boltindex.Cursor) error {
		const idLen = len(schema.SeriesID{})
		prefix := schema.AppendChunkPrefix(nil, tenant, day, schema.SeriesID{})
		prefix = prefix[:len(prefix)-idLen-1]
		return c.Scan(prefix, func(key, value []byte) error {
			if len(key) <= len(prefix)+idLen {
				return nil
			}
			name, ok, err := chunkOfRow(tenant, key, len(prefix)+idLen+1, value)
			if err != nil || !ok {
				return err
			}
			if id := schema.SeriesID(key[len(prefix):]); len(w.ids) == 0 || w.ids[len(w.ids)-1] != id {
				end()
				w.ids = append(w.ids, id)
			}
			chunks = append(chunks, name)
			return nil
		})
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read chunks of %s in %s: %w", tenant, f.Path(), err)
	}
	end()
	w.ids, w.ends, w.chunks = tight(w.ids), tight(w.ends), tight(w.chunks)
	return w, nil
}

// tight returns a copy without spare capacity.
func tight[T any](s []T) []T { return append(make([]T, 0, len(s)), s...) }

// Overlaps reports whether a chunk may overlap the milliseconds [from, through].
func (w *ChunkRows) Overlaps(from, through int64) bool { return w.last >= from && w.first <= through }

func (r *chunkRow) overlaps(from, through int64) bool { return r.through >= from && r.from <= through }

// AddTo adds to series, ascending by id, their chunks that overlap the milliseconds [from, through].
func (w *ChunkRows) AddTo(series []schema.Series, from, through int64) {
	var slab []schema.ChunkName
	for i, k := range w.common(series) {
		rows := w.rowsOf(k)
		if len(rows) > cap(slab)-len(slab) {
			const most = 256
			slab = make([]schema.ChunkName, 0, max(len(rows), min(len(rows)*min(len(series)-i, len(w.ids)-k), most)))
		}
		first := len(slab)
		slab = w.appendNames(slab, rows, from, through)
		if found := slab[first:len(slab):len(slab)]; len(found) > 0 {
			addChunks(&series[i], found)
		}
	}
}

// SetChunks is AddTo of several files, for series that have no chunks yet. It counts the chunks first, so that the list
// of a stream does not grow with each file.
func SetChunks(series []schema.Series, files []*ChunkRows, from, through int64) {
	if len(files) < 2 {
		for _, w := range files {
			w.AddTo(series, from, through)
		}
		return
	}
	type pair struct{ inSeries, inFile uint32 }
	pairs, counts, total := make([][]pair, len(files)), make([]uint32, len(series)), 0
	for f, w := range files {
		pairs[f] = make([]pair, 0, min(len(series), len(w.ids)))
		for i, k := range w.common(series) {
			if n := countOverlapping(w.rowsOf(k), from, through); n > 0 {
				pairs[f] = append(pairs[f], pair{inSeries: uint32(i), inFile: uint32(k)})
				counts[i] += uint32(n)
				total += n
			}
		}
	}
	slab := make([]schema.ChunkName, total)
	for i, n := range counts {
		if n > 0 {
			series[i].Chunks, slab = slab[:0:n], slab[n:]
		}
	}
	for f, w := range files {
		for _, p := range pairs[f] {
			s := &series[p.inSeries]
			s.Chunks = w.appendNames(s.Chunks, w.rowsOf(int(p.inFile)), from, through)
		}
	}
}

func countOverlapping(rows []chunkRow, from, through int64) (count int) {
	for n := range rows {
		if rows[n].overlaps(from, through) {
			count++
		}
	}
	return count
}

func (w *ChunkRows) appendNames(dst []schema.ChunkName, rows []chunkRow, from, through int64) []schema.ChunkName {
	for n := range rows {
		if rows[n].overlaps(from, through) {
			dst = append(dst, w.name(&rows[n]))
		}
	}
	return dst
}

// rowsOf returns the rows of the stream at a position in ids.
func (w *ChunkRows) rowsOf(k int) []chunkRow {
	if k == 0 {
		return w.chunks[:w.ends[0]]
	}
	return w.chunks[w.ends[k-1]:w.ends[k]]
}

// common yields the positions in series and in ids of the streams that both have. It intersects the two sorted lists by
// galloping search.
func (w *ChunkRows) common(series []schema.Series) iter.Seq2[int, int] {
	return func(yield func(int, int) bool) {
		for i, k := 0, 0; i < len(series) && k < len(w.ids); {
			switch order := series[i].ID.Compare(&w.ids[k]); {
			case order < 0:
				i += gallop(len(series)-i, func(n int) bool { return series[i+n].ID.Compare(&w.ids[k]) >= 0 })
			case order > 0:
				k += gallop(len(w.ids)-k, func(n int) bool { return w.ids[k+n].Compare(&series[i].ID) >= 0 })
			case yield(i, k):
				i, k = i+1, k+1
			default:
				return
			}
		}
	}
}

// gallop returns the smallest number from 1 to n for which reached is true, or n. reached must be monotonic.
func gallop(n int, reached func(int) bool) int {
	step := 1
	for step < n && !reached(step) {
		step *= 2
	}
	low := step/2 + 1
	return low + sort.Search(min(step, n)-low, func(i int) bool { return reached(low + i) })
}

// addChunks adds chunks to those of a stream. The stream owns both lists, with their spare capacity.
func addChunks(s *schema.Series, chunks []schema.ChunkName) {
	if len(s.Chunks) == 0 {
		s.Chunks = chunks
		return
	}
	s.Chunks = append(s.Chunks, chunks...)
}
