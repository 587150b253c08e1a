package querier

import (
	"math"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// volumeScan counts the entries of one stream per step.
type volumeScan struct {
	interval model.Interval
	// step is how long a step is, origin where the first begins: at or before the start of the interval, at a multiple
	// of the step.
	step, origin int64
	bytes        []int64
	entries      int64
	// texts are the names and values of metadata, per step; nil until there are any. density is how much of them comes
	// with a byte of the blocks that are being counted.
	texts   []float64
	density float64
	columns columnMemory
	// limits bound what all tallies of a request read.
	limits engine.Limits
	// sized counts the chunks that were taken from the index, opened those that were read.
	sized, opened int64
	// unsized has the chunks that an estimate has left out.
	unsized []blockplan.Chunk
}

func newVolumeScan(interval model.Interval, step int64) *volumeScan {
	origin := interval.Start
	if step > 0 {
		origin -= mod(origin, step)
	}
	return &volumeScan{interval: interval, step: step, origin: origin, bytes: make([]int64, stepsOf(interval, step))}
}

// reset prepares the scan for another stream, and keeps its memory.
func (t *volumeScan) reset(limits engine.Limits) {
	clear(t.bytes)
	clear(t.texts)
	t.entries, t.density, t.sized, t.opened, t.unsized = 0, 0, 0, 0, nil
	t.limits = limits
}

// stepsOf returns into how many steps the multiples of step cut an interval.
func stepsOf(interval model.Interval, step int64) int {
	if step <= 0 {
		return 1
	}
	return int(max(1, (interval.End-interval.Start+mod(interval.Start, step)+step-1)/step))
}

// at returns the step of a timestamp within the interval.
func (t *volumeScan) at(ts int64) int64 {
	if t.step <= 0 {
		return 0
	}
	return (ts - t.origin) / t.step
}

func (t *volumeScan) add(ts int64, size int) {
	if t.interval.Contains(ts) {
		t.put(t.at(ts), int64(size), 1)
	}
}

// put counts entries of a step.
func (t *volumeScan) put(step, size int64, entries int) {
	t.bytes[step] += size
	t.entries += int64(entries)
	if t.density > 0 {
		if t.texts == nil {
			t.texts = make([]float64, len(t.bytes))
		}
		t.texts[step] += t.density * float64(size)
	}
}

// pairSize is what a pair of metadata counts in each entry, as in chunks and in Loki's index. Its name and value count
// once a chunk, however often they come; they are spread over the chunk's entries.
const pairSize = 8

// empty reports whether nothing of the stream is in the interval.
func (t *volumeScan) empty() bool { return t.entries == 0 && t.sized == 0 }

// bucket returns the step of any timestamp: -1 before the interval, and the number of steps after it.
func (t *volumeScan) bucket(ts int64) int {
	switch {
	case ts < t.interval.Start:
		return -1
	case ts >= t.interval.End:
		return len(t.bytes)
	}
	return int(t.at(ts))
}

// finish adds the names and values of metadata to the bytes.
func (t *volumeScan) finish() {
	for i, n := range t.texts {
		t.bytes[i] += int64(math.Round(n))
	}
}

// addTotalled resets the scan, and counts a whole stream by the totals of its chunks. That takes less time than passing
// it to a worker. It reports false if a chunk has no totals, overlaps another one, or does not lie in one step.
func (t *volumeScan) addTotalled(chunks []logql.LazyChunk, limits engine.Limits) bool {
	if chunkTotalsSwitch.Off() {
		return false
	}
	before := int64(math.MinInt64)
	for k, c := range chunks {
		if !t.within(c.Bounds()) { // Totals may have to count the entries.
			return false
		}
		totals := c.Sizes(logql.Totals)
		if !totals.Exact() || totals.First <= before || !t.within(totals.First, totals.Last) {
			return false
		}
		if k == 0 {
			t.reset(limits)
		}
		t.put(t.at(totals.First), totals.Bytes, totals.Entries)
		before = totals.Last
	}
	t.opened = int64(len(chunks))
	return len(chunks) > 0
}

// merge counts blocks that overlap in time. What is in several of them counts once.
func (t *volumeScan) merge(steps []blockplan.Step) error {
	var all chunk.Chunk
	for i := range steps {
		all.Blocks = append(all.Blocks, *steps[i].Block)
	}
	it := chunk.Iterate(&all)
	defer it.Close()
	for it.Next() {
		size := len(it.Line()) + pairSize*len(it.Metadata())
		if err := t.limits.Budget.Read(int64(size), t.limits); err != nil {
			return err
		}
		t.add(it.Timestamp(), size)
	}
	return it.Err()
}

// lines counts a block whose entries stand in no other.
func (t *volumeScan) lines(blk *chunk.Block) error {
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	if err := b.DecompressForScan(blk); err != nil {
		return err
	}
	if err := t.limits.Budget.Read(int64(len(b.Buf)), t.limits); err != nil {
		return err
	}
	if err := b.Decode(); err != nil {
		return err
	}
	for i, ts := range b.Ts {
		size := int(b.End[i]-b.Start[i]) + pairSize*b.PairCount(i)
		t.add(ts, size)
	}
	return nil
}

// columnMemory is used again for each described block.
type columnMemory struct {
	times   skipindex.Times
	lengths []uint64
	steps   []int64
}

// addColumns counts a block by its columns. If these do not say enough, it counts nothing and returns the reason.
func (t *volumeScan) addColumns(b *skipindex.Block) blockplan.Reason {
	m := &t.columns
	var ok bool
	if !b.Times(&m.times) || !t.place() {
		return blockplan.RoundedTimes
	}
	if m.lengths, ok = b.Lengths(m.lengths[:0]); !ok {
		return blockplan.UnusableColumn
	}
	if b.MetaBytes > 0 {
		columns, complete := b.Columns(nil, nil)
		if !complete {
			return blockplan.MetadataWithoutColumn
		}
		for k := range columns {
			c := &columns[k]
			for i, value := range c.Index {
				if value > 0 {
					m.lengths[i] += pairSize
				}
			}
		}
	}
	for i, step := range m.steps {
		if step >= 0 {
			t.put(step, int64(m.lengths[i]), 1)
		}
	}
	return blockplan.NoReason
}

// within reports whether two timestamps and what is between them lie in one step of the interval.
func (t *volumeScan) within(first, last int64) bool {
	return t.interval.Contains(first) && t.interval.Contains(last) && t.at(first) == t.at(last)
}

// place finds the step of each entry of the described block, -1 for those outside of the interval. It reports false if
// the rounding of the timestamps hides on which side of a bound one of them is.
func (t *volumeScan) place() bool {
	m := &t.columns
	m.steps = m.steps[:0]
	for _, tick := range m.times.Ticks {
		last := tick * m.times.Unit
		first := last
		if !m.times.Exact {
			first = last - m.times.Unit + 1
		}
		switch {
		case t.within(first, last):
			m.steps = append(m.steps, t.at(first))
		case last < t.interval.Start || first >= t.interval.End:
			m.steps = append(m.steps, -1)
		default:
			return false
		}
	}
	return true
}
