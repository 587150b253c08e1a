package engine

import (
	"bytes"
	"hash/maphash"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
)

// rangeSeries is one series of a range aggregation.
type rangeSeries struct {
	// key is the pipeline's group key, if the plan is keyed; else it is made of the labels.
	key         []byte
	hash        uint64
	labels      labels.Labels
	accumulator accumulator
	// sum is the accumulator of an additive plan.
	sum *windowAccumulator[float64]
}

// seriesBytes is about what a series takes besides its labels and cells.
const seriesBytes = 256

// seriesSet finds series by their keys. It is a hash table of its own because queries that group by a parsed label may
// make a series of every other line: series come in slabs, hashes are kept, so that growing and merging touch no key,
// and a look-up without a find costs one hash.
type seriesSet struct {
	// slots are a power of two, at most half of them filled; a series is in the first free slot from its hash on
	// (linear probing).
	slots []seriesSlot
	// all are in the order of insertion.
	all  []*rangeSeries
	slab []rangeSeries
}

// seriesSlot has the hash next to its series, so that only series of the same hash are compared: with very many, each
// look goes to memory.
type seriesSlot struct {
	hash   uint64
	series *rangeSeries
}

// keySeed is the same for all sets, so that their hashes agree.
var keySeed = maphash.MakeSeed()

const (
	minSlots = 64
	maxSlab  = 256
)

// get returns the series of the key, or makes it with newAccumulator. grown is the memory that this took.
func (t *seriesSet) get(key []byte, newStore func() accumulator) (series *rangeSeries, grown int64) {
	hash := maphash.Bytes(keySeed, key)
	if r := t.find(hash, key); r != nil {
		return r, 0
	}
	if len(t.slab) == 0 {
		t.slab = make([]rangeSeries, min(maxSlab, len(t.all)+1))
	}
	r := &t.slab[0]
	t.slab = t.slab[1:]
	*r = rangeSeries{key: bytes.Clone(key), hash: hash, accumulator: newStore()}
	r.sum, _ = r.accumulator.(*windowAccumulator[float64])
	t.insert(r)
	return r, int64(len(key)) + seriesBytes
}

// find returns the series of the key, or nil.
func (t *seriesSet) find(hash uint64, key []byte) *rangeSeries {
	if len(t.slots) == 0 {
		return nil
	}
	mask := uint64(len(t.slots) - 1)
	for i := hash & mask; t.slots[i].series != nil; i = (i + 1) & mask {
		if s := &t.slots[i]; s.hash == hash && bytes.Equal(s.series.key, key) {
			return s.series
		}
	}
	return nil
}

// insert adds a series whose key is not in the table.
func (t *seriesSet) insert(r *rangeSeries) {
	t.all = append(t.all, r)
	if 2*len(t.all) > len(t.slots) {
		old := t.slots
		t.slots = make([]seriesSlot, max(minSlots, 2*len(old)))
		for _, s := range old {
			if s.series != nil {
				t.place(s)
			}
		}
	}
	t.place(seriesSlot{r.hash, r})
}

func (t *seriesSet) place(s seriesSlot) {
	mask := uint64(len(t.slots) - 1)
	i := s.hash & mask
	for t.slots[i].series != nil {
		i = (i + 1) & mask
	}
	t.slots[i] = s
}

// merge adds the series of another set, which must not be used any more.
func (t *seriesSet) merge(other *seriesSet) (grown int64) {
	for _, o := range other.all {
		if r := t.find(o.hash, o.key); r != nil {
			grown += r.accumulator.merge(o.accumulator)
			continue
		}
		t.insert(o)
	}
	return grown
}

// binding is what a worker caches for a stream.
type binding struct {
	stream *stream
	// pipe is nil until an entry is run through it: it costs more than a few entries. So is over, the one over columns.
	pipe, over *pipeline.Stream
	// fixed is the series of all entries that have the labels of the stream alone; nil until there are some.
	fixed *rangeSeries
	// lastKey is the latest key and lastKeyed its series.
	lastKey   []byte
	lastKeyed *rangeSeries
	// last is the latest Result and its series: a Result's address identifies its labels.
	last       *pipeline.Result
	lastSeries *rangeSeries
}

// lines returns the pipeline that reads lines.
func (b *binding) lines(w *worker) *pipeline.Stream {
	if b.pipe == nil {
		b.pipe = w.plan.pipe.ForStream(b.stream.labels).WithSlot(w.slot)
	}
	return b.pipe
}

// columns returns the pipeline that reads columns.
func (b *binding) columns(w *worker) *pipeline.Stream {
	if b.over == nil {
		b.over = w.fields.ForStream(b.stream.labels).WithSlot(w.slot)
	}
	return b.over
}
