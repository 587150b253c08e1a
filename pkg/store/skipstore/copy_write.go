package skipstore

import (
	"cmp"
	"context"
	"slices"

	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// Copies may add CopyShare to the bytes of a tenant's chunks and skip indexes. Beside large streams that is ample.
// Where it is not, they take the place of parts of their chunks' skip indexes, as far as necessary and in this order:
//
//  1. The columns of fields go. A tiny chunk has room for few, and its lines are parsed quickly.
//  2. The Bloom filters go, of those chunks whose copies cost more than these columns and their own share.
//  3. The largest of the chunks whose copies still cost more get none, and keep their whole skip indexes.

const (
	// CopyShare is how much copies may add to the stored bytes.
	CopyShare = 0.04
	// minCopiedAtFlush is the number of tiny chunks from which an upload copies them. The bundler copies the others.
	minCopiedAtFlush = 32
	// maxCopiedBytes bounds the chunk objects of one new bundle of copies, which takes a quarter to a half of that.
	maxCopiedBytes = 2 * FullCopies
	// maxFittings bounds how often a bundle is compressed again with fewer chunks.
	maxFittings = 3
	// overdraft is the part of their shares by which copies may exceed their room before they are compressed again.
	overdraft = 0.1
	// rowBytes is about the size of a row in the directory of a bundle.
	rowBytes = 22
)

// TinyChunk is a chunk that is to be copied.
type TinyChunk struct {
	Ref model.ChunkRef
	// Object is the chunk's object, and SkipIndex its whole encoded skip index. Both are nil if it cannot be read.
	Object    []byte
	SkipIndex []byte
	// Unfiltered is set if the bucket has a skip index without Bloom filters, as after the loss of an earlier copy.
	Unfiltered bool

	// refused is set if the chunk gets no copy. unfit is set if that is so however much room there is.
	refused bool
	unfit   bool
	// added is set while the chunk has a row in the bundle that is being compressed.
	added bool
	// weight is the chunk's part in the size of the bundle, relative to the others.
	weight int
	// trimmed is the skip index that is stored beside the copy.
	trimmed []byte
	// smaller has the skip index after each of the trimSteps, once it was needed.
	smaller [len(trimSteps)][]byte
}

func (c *TinyChunk) share() float64 { return CopyShare * float64(len(c.Object)+len(c.SkipIndex)) }
func (c *TinyChunk) freed() int     { return len(c.SkipIndex) - len(c.trimmed) }

// The steps by which a skip index makes room.
const (
	dropFields = iota
	dropFilters
)

var trimSteps = [...]skipindex.Parts{dropFields: skipindex.Fields, dropFilters: skipindex.Filters}

// trim takes the next of the trimSteps, and returns how many more bytes that frees.
func (c *TinyChunk) trim(d *skipindex.Decoder, step int) float64 {
	if c.smaller[step] == nil {
		var err error
		if c.smaller[step], err = d.Without(c.trimmed, c.Ref, trimSteps[step]); err != nil {
			return 0
		}
	}
	before := len(c.trimmed)
	c.trimmed = c.smaller[step]
	return float64(before - len(c.trimmed))
}

// weigh estimates the weight from the chunk's own compression. Its first bytes teach the compressor what the other
// chunks have taught it in a bundle, and so count half.
func (c *TinyChunk) weigh(d *skipindex.Decoder) {
	const firstBytes = 512
	o, _, err := d.Open(c.SkipIndex, c.Ref)
	c.unfit = err != nil || !o.Tiny()
	c.refused = c.unfit
	if !c.unfit {
		size := o.Metas[0].Length + o.SymbolsLength
		c.weight = 1 + size - min(size, firstBytes)/2
	}
}

// copyFitting chooses the chunks of a bundle that get copies. Only compression tells their size, and it takes most of
// the time. So each finished frame corrects the choice among the remaining chunks, and few are compressed twice.
type copyFitting struct {
	// chunks are in the order of the bundle, and byWeight has the lightest first.
	chunks   []*TinyChunk
	byWeight []*TinyChunk
	// room is the number of bytes that the bundle may add.
	room    float64
	decoder skipindex.Decoder
}

// fitCopies returns the bundle of some chunks, and trims their skip indexes. spare is the number of bytes that it may
// add besides the shares of these chunks.
func fitCopies(chunks []*TinyChunk, spare float64) (*copies.Writer, error) {
	f := &copyFitting{chunks: chunks, byWeight: slices.Clone(chunks), room: spare}
	for _, c := range chunks {
		c.weigh(&f.decoder)
		f.room += c.share()
	}
	slices.SortStableFunc(f.byWeight, func(x, y *TinyChunk) int { return cmp.Compare(x.weight, y.weight) })
	for fitting := 0; ; fitting++ {
		w := f.compress(fitting == 0)
		if w == nil {
			continue
		}
		data, directory, err := w.Bytes()
		if err != nil {
			return nil, err
		}
		perWeight := float64(len(data)-directory) / weightOf(chunks)
		lacking := f.makeRoom(perWeight, directory)
		isDear := func(c *TinyChunk) bool { return c.cost(perWeight) > c.share() }
		if lacking <= overdraft*(f.room-spare) || !slices.ContainsFunc(chunks, isDear) || fitting == maxFittings {
			for i, c := range chunks {
				w.Rows[i].Freed = int32(max(0, c.freed()))
			}
			return w, nil
		}
		f.restart(perWeight, lacking)
		for _, c := range chunks {
			c.unfit = c.refused // The next bundle must be smaller, whatever its frames suggest.
		}
	}
}

// compress returns the bundle. With mayRestart it returns nil if the first frame shows that room is short, and
// would take it from lighter chunks.
func (f *copyFitting) compress(mayRestart bool) *copies.Writer {
	w := &copies.Writer{Tenant: f.chunks[0].Ref.Tenant}
	var buffer copies.Copy
	for i, c := range f.chunks {
		if buffer = buffer[:0]; !c.refused {
			buffer = copies.Of(c.Object, buffer)
			c.unfit = len(buffer) == 0
		}
		c.refused, c.added = len(buffer) == 0, true
		before := w.Compressed()
		w.Add(c.Ref, buffer, 0)
		if w.Compressed() == before {
			continue
		}

		for _, later := range f.chunks[i+1:] {
			later.refused = later.unfit
		}
		perWeight := float64(w.Compressed()) / weightOf(f.chunks[:i+1])
		lacking := f.makeRoom(perWeight, rowBytes*len(f.chunks))
		if mayRestart && before == 0 && lacking > 0 && f.crowdsOut(f.chunks[:i+1], perWeight) {
			f.restart(perWeight, lacking)
			return nil
		}
		f.refuse(perWeight, lacking)
	}
	return w
}

// crowdsOut reports whether the copies of some chunks take more than half of the room.
func (f *copyFitting) crowdsOut(chunks []*TinyChunk, perWeight float64) bool {
	cost := 0.0
	for _, c := range chunks {
		cost += c.cost(perWeight)
	}
	return cost > f.room/2
}

// weightOf returns the weight of the chunks that get copies, and at least 1.
func weightOf(chunks []*TinyChunk) (weight float64) {
	for _, c := range chunks {
		if !c.refused {
			weight += float64(c.weight)
		}
	}
	return max(1, weight)
}

// cost returns what the copy adds to the stored bytes, if a unit of weight takes perWeight bytes.
func (c *TinyChunk) cost(perWeight float64) float64 {
	if c.refused {
		return 0
	}
	return perWeight*float64(c.weight) - float64(c.freed())
}

// makeRoom trims skip indexes until the copies and a directory fit, and returns how many bytes are still lacking.
func (f *copyFitting) makeRoom(perWeight float64, directory int) (lacking float64) {
	lacking = perWeight*weightOf(f.chunks) + float64(directory) - f.room
	for _, c := range f.byWeight {
		c.trimmed = c.SkipIndex
		if lacking > 0 && !c.refused {
			lacking -= c.trim(&f.decoder, dropFields)
		}
	}
	for _, c := range f.byWeight {
		if lacking > 0 && c.cost(perWeight) > c.share() {
			lacking -= c.trim(&f.decoder, dropFilters)
		}
	}
	return lacking
}

// refuse saves the lacking bytes at the heaviest chunks that are not added yet.
func (f *copyFitting) refuse(perWeight, lacking float64) {
	for _, c := range slices.Backward(f.byWeight) {
		if cost := c.cost(perWeight); lacking > 0 && !c.added && cost > c.share() {
			lacking -= cost
			c.refused = true
		}
	}
}

// restart is refuse among all chunks, for a new bundle.
func (f *copyFitting) restart(perWeight, lacking float64) {
	for _, c := range f.chunks {
		c.added = false
	}
	f.refuse(perWeight, lacking)
}

// writeCopies uploads the copies of some chunks of a group, and trims their skip indexes.
func (s *Store) writeCopies(
	ctx context.Context, g bundleGroup, chunks []*TinyChunk, spare float64, generation int,
) error {
	slices.SortFunc(chunks, func(x, y *TinyChunk) int { return skipindex.CompareBundled(x.Ref, y.Ref) })
	sparePerChunk := spare / float64(len(chunks))
	for len(chunks) > 0 {
		// A few chunks alone would compress badly, so the last bundle takes them, too.
		n := 0
		for size := 0; n < len(chunks) && (size < maxCopiedBytes || len(chunks)-n < minCopiedAtFlush); n++ {
			size += len(chunks[n].Object)
		}
		w, err := fitCopies(chunks[:n], sparePerChunk*float64(n))
		if err == nil {
			_, err = s.putCopies(ctx, g, w, generation)
		}
		if err != nil {
			return err
		}
		chunks = chunks[n:]
	}
	return nil
}

// copyFlushed uploads the copies of a group's new tiny chunks if they are many, and replaces their skip indexes in
// encoded.
func (s *Store) copyFlushed(ctx context.Context, g bundleGroup, f *flushed, encoded map[model.ChunkRef][]byte) error {
	if f == nil || len(f.tiny) < minCopiedAtFlush {
		return nil
	}
	chunks := make([]*TinyChunk, 0, len(f.tiny))
	for ref, object := range f.tiny {
		chunks = append(chunks, &TinyChunk{Ref: ref, Object: object, SkipIndex: encoded[ref]})
	}
	if err := s.writeCopies(ctx, g, chunks, CopyShare*float64(f.otherBytes), 0); err != nil {
		return err
	}
	for _, c := range chunks {
		encoded[c.Ref] = c.trimmed
	}
	return nil
}

// CopyStored uploads the copies of some chunks of one tenant and day whose skip indexes are in the bucket already. The
// copies may add spare bytes besides the shares of these chunks. The skip indexes that change are written to a bundle
// of the given generation, which must be above all others.
func (s *Store) CopyStored(ctx context.Context, chunks []*TinyChunk, spare float64, generation int) error {
	g := s.groupOf(chunks[0].Ref)
	if err := s.writeCopies(ctx, g, chunks, spare, generation); err != nil {
		return err
	}
	changed := map[model.ChunkRef][]byte{}
	for _, c := range chunks {
		regainsFilters := c.Unfiltered && c.SkipIndex != nil && s.cfg.FilterBits > 0
		if c.freed() > 0 || regainsFilters {
			changed[c.Ref] = c.trimmed
		}
	}
	if len(changed) > 0 {
		if err := s.writeGroupBy(ctx, g, changed, generation, putUncached); err != nil {
			return err
		}
	}
	return objstore.Sync(ctx, g.bucket)
}
