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
)

// TinyChunk is a chunk that is to be copied.
type TinyChunk struct {
	Ref model.ChunkRef
	// Object is the chunk's object, and SkipIndex its whole encoded skip index. Both are nil if it cannot be read.
	Object    []byte
	SkipIndex []byte
	// Unfiltered is set if the bucket has a skip index without Bloom filters, as after the loss of an earlier copy.
	Unfiltered bool

	// refused is set if the chunk gets no copy.
	refused bool
	// weight is the chunk's part in the size of the bundle, relative to the others.
	weight int
	// trimmed is the skip index that is stored beside the copy.
	trimmed []byte
}

func (c *TinyChunk) share() float64 { return CopyShare * float64(len(c.Object)+len(c.SkipIndex)) }
func (c *TinyChunk) freed() int     { return len(c.SkipIndex) - len(c.trimmed) }

// trim drops parts of the skip index, and returns how many more bytes that frees.
func (c *TinyChunk) trim(d *skipindex.Decoder, parts skipindex.Parts) float64 {
	before := len(c.trimmed)
	if trimmed, err := d.Without(c.SkipIndex, c.Ref, parts); err == nil {
		c.trimmed = trimmed
	}
	return float64(before - len(c.trimmed))
}

// weigh estimates the weight from the chunk's own compression. Its first bytes teach the compressor what the other
// chunks have taught it in a bundle, and so count half.
func (c *TinyChunk) weigh(d *skipindex.Decoder) {
	const firstBytes = 512
	o, _, err := d.Open(c.SkipIndex, c.Ref)
	if c.refused = err != nil || !o.Tiny(); !c.refused {
		size := o.Metas[0].Length + o.SymbolsLength
		c.weight = 1 + size - min(size, firstBytes)/2
	}
}

// fitCopies returns the bundle of some chunks, and trims their skip indexes. spare is the number of bytes that it may
// add besides the shares of these chunks.
func fitCopies(chunks []*TinyChunk, spare float64) (*copies.Writer, error) {
	var d skipindex.Decoder
	for _, c := range chunks {
		c.weigh(&d)
		spare += c.share()
	}
	refuseBySample(&d, chunks, spare)
	for fitting := 1; ; fitting++ {
		w := compressCopies(chunks)
		data, directory, err := w.Bytes()
		if err != nil {
			return nil, err
		}
		tooDear := makeRoom(&d, chunks, len(data)-directory, float64(len(data))-spare)
		if len(tooDear) == 0 || fitting == maxFittings {
			for i, c := range chunks {
				w.Rows[i].Freed = int32(max(0, c.freed()))
			}
			return w, nil
		}
		for _, c := range tooDear {
			c.refused = true
		}
	}
}

// compressCopies returns the bundle of some chunks. It refuses those that cannot be copied.
func compressCopies(chunks []*TinyChunk) *copies.Writer {
	w := &copies.Writer{Tenant: chunks[0].Ref.Tenant}
	var buffer copies.Copy
	for _, c := range chunks {
		if buffer = buffer[:0]; !c.refused {
			buffer = copies.Of(c.Object, buffer)
		}
		c.refused = len(buffer) == 0
		w.Add(c.Ref, buffer, 0)
	}
	return w
}

// refuseBySample refuses the chunks for which a sample shows no room, so that a flush of thousands of streams does not
// compress all of them in vain. A sample compresses worse than the whole, so the estimate is lowered by a fifth.
func refuseBySample(d *skipindex.Decoder, chunks []*TinyChunk, spare float64) {
	const sampled = 32
	if len(chunks) < 8*sampled {
		return
	}
	var sample []*TinyChunk
	weights, sampleWeights := 0.0, 1.0
	for i, c := range chunks {
		if weights += float64(c.weight); i%(len(chunks)/sampled) == 0 {
			sample, sampleWeights = append(sample, c), sampleWeights+float64(c.weight)
		}
	}
	data, directory, _ := compressCopies(sample).Bytes() // The caller meets the same error.
	size := 0.8 * float64(len(data)-directory) * weights / sampleWeights
	for _, c := range makeRoom(d, chunks, int(size), size-spare) {
		c.refused = true
	}
}

// makeRoom trims skip indexes until they have freed the lacking bytes. If that is not enough, it returns the chunks
// that must do without a copy. size is that of all copies.
func makeRoom(d *skipindex.Decoder, chunks []*TinyChunk, size int, lacking float64) (tooDear []*TinyChunk) {
	for _, c := range chunks {
		c.trimmed = c.SkipIndex
	}
	copied := slices.DeleteFunc(slices.Clone(chunks), func(c *TinyChunk) bool { return c.refused })
	slices.SortStableFunc(copied, func(x, y *TinyChunk) int { return cmp.Compare(x.weight, y.weight) })
	weights := 0
	for _, c := range copied {
		weights += c.weight
		if lacking > 0 {
			lacking -= c.trim(d, skipindex.Fields)
		}
	}
	cost := func(c *TinyChunk) float64 {
		return float64(size)*float64(c.weight)/float64(weights) - float64(c.freed())
	}
	for _, c := range copied {
		if lacking > 0 && cost(c) > c.share() {
			lacking -= c.trim(d, skipindex.Fields|skipindex.Filters)
		}
	}
	for _, c := range slices.Backward(copied) {
		if lacking > 0 && cost(c) > c.share() {
			lacking -= cost(c)
			tooDear = append(tooDear, c)
		}
	}
	return tooDear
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
