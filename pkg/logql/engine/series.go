package engine

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/pipeline"
)

// rangeSeries is one series of a range aggregation.
type rangeSeries struct {
	// key is the pipeline's group key, if the plan is keyed; else it is made of the labels.
	key         []byte
	labels      labels.Labels
	accumulator accumulator
	// sum is the accumulator of an additive plan.
	sum *windowAccumulator[float64]
	// noted is the last stream that worker.noteNames has compared with the series.
	noted *stream
}

// seriesBytes is about what a series takes besides its labels and cells.
const seriesBytes = 256

// seriesSet finds series by their keys. It is a hash table of its own because queries that group by a parsed label may
// make a series of every other line: series come in slabs, hashes are kept, so that growing touches no key,
// and a look-up without a find costs one hash.
type seriesSet struct {
	// slots are a power of two, at most half of them filled; a series is in the first free slot from its hash on
	// (linear probing).
	slots []seriesSlot
	// all are in the order of insertion.
	all  []*rangeSeries
	slab []rangeSeries
	// keys is the slab of keys.
	keys []byte
}

// seriesSlot has the hash next to its series, so that only series of the same hash are compared: with very many, each
// look goes to memory. It is small and has no pointer, so the garbage collector does not scan the table.
type seriesSlot struct {
	hash uint32
	// number is the index of the series in all, plus one. It is 0 in a free slot.
	number uint32
}

// keySeed keeps senders from choosing keys that collide.
var keySeed = maphash.MakeSeed()

func hashOfKey(key []byte) uint32 { return uint32(maphash.Bytes(keySeed, key)) }

const (
	minSlots   = 64
	maxSlab    = 256
	maxKeySlab = 16 << 10
)

// get returns the series of the key, or makes it with newAccumulator. grown is the memory that this took.
func (t *seriesSet) get(key []byte, newStore func() accumulator) (series *rangeSeries, grown int64) {
	hash := hashOfKey(key)
	if r := t.find(hash, key); r != nil {
		return r, 0
	}
	if len(t.slab) == 0 {
		t.slab = make([]rangeSeries, min(maxSlab, len(t.all)+1))
	}
	r := &t.slab[0]
	t.slab = t.slab[1:]
	*r = rangeSeries{key: t.keep(key), accumulator: newStore()}
	r.sum, _ = r.accumulator.(*windowAccumulator[float64])
	t.insert(hash, r)
	return r, int64(len(key)) + seriesBytes
}

// keep returns a copy of a key.
func (t *seriesSet) keep(key []byte) []byte {
	if len(key) > cap(t.keys)-len(t.keys) {
		t.keys = make([]byte, 0, max(len(key), min(2*cap(t.keys), maxKeySlab)))
	}
	t.keys = append(t.keys, key...)
	return t.keys[len(t.keys)-len(key):]
}

// find returns the series of the key, or nil.
func (t *seriesSet) find(hash uint32, key []byte) *rangeSeries {
	if len(t.slots) == 0 {
		return nil
	}
	mask := uint32(len(t.slots) - 1)
	for i := hash & mask; t.slots[i].number != 0; i = (i + 1) & mask {
		if s := t.slots[i]; s.hash == hash && bytes.Equal(t.all[s.number-1].key, key) {
			return t.all[s.number-1]
		}
	}
	return nil
}

// insert adds a series whose key is not in the table.
func (t *seriesSet) insert(hash uint32, r *rangeSeries) {
	t.all = append(t.all, r)
	if 2*len(t.all) > len(t.slots) {
		t.all = slices.Grow(t.all, len(t.all))
		old := t.slots
		t.slots = make([]seriesSlot, max(minSlots, 2*len(old)))
		for _, s := range old {
			if s.number != 0 {
				t.place(s)
			}
		}
	}
	t.place(seriesSlot{hash, uint32(len(t.all))})
}

func (t *seriesSet) place(s seriesSlot) {
	mask := uint32(len(t.slots) - 1)
	i := s.hash & mask
	for t.slots[i].number != 0 {
		i = (i + 1) & mask
	}
	t.slots[i] = s
}

// merge adds the series of another set, which must not be used any more.
func (t *seriesSet) merge(cpu *cpupool.Slot, other *seriesSet) (grown int64) {
	for _, o := range other.all {
		if !cpu.Work(seriesCost) {
			break
		}
		hash := hashOfKey(o.key)
		if r := t.find(hash, o.key); r != nil {
			grown += r.accumulator.merge(cpu, o.accumulator)
			continue
		}
		t.insert(hash, o)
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
		b.pipe = w.linePipes.For(w.plan.pipe, b.stream.labels, w.plan.pipe.ForStream).WithSlot(w.slot)
	}
	return b.pipe
}

// columns returns the pipeline that reads columns.
func (b *binding) columns(w *worker) *pipeline.Stream {
	if b.over == nil {
		b.over = w.columnPipes.For(w.plan.pipe, b.stream.labels, w.fields.ForStream).WithSlot(w.slot)
	}
	return b.over
}
