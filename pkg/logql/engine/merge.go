package engine

import (
	"math"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
)

// cursor reads one block of a merge.
type cursor struct {
	batch *chunk.Batch
	// sel are the entries that passed the line filters; at is the next of them.
	sel []pipeline.Selected
	at  int
}

// next is the time of the cursor's next entry.
func (c *cursor) next() int64 { return c.batch.Ts[c.sel[c.at]] }

// merge is a k-way merge by time of overlapping blocks, which adds each entry once. Blocks are loaded when the merge
// reaches their start and released at their end.
func (w *worker) merge(b *binding, t task) error {
	var open []*cursor
	defer func() {
		for _, c := range open {
			chunk.PutBatch(c.batch)
		}
	}()
	w.dupes.Reset()
	blocks := t.blocks
	for len(open) > 0 || len(blocks) > 0 {
		for len(blocks) > 0 && (len(open) == 0 || blocks[0].First <= earliestOf(open)) {
			c, err := w.openCursor(&blocks[0], t)
			if err != nil {
				return err
			}
			blocks = blocks[1:]
			if c != nil {
				open = append(open, c)
			}
		}
		if len(open) == 0 {
			continue
		}
		// All entries of the next timestamp, and if one cursor is alone, all of its entries before the others' next.
		until := int64(math.MaxInt64)
		if len(blocks) > 0 {
			until = blocks[0].First
		}
		if err := w.step(b, open, until); err != nil {
			return err
		}
		open = closeEnded(open)
	}
	return nil
}

// earliestOf returns the time of the next entry of all cursors.
func earliestOf(open []*cursor) int64 {
	ts := int64(math.MaxInt64)
	for _, c := range open {
		ts = min(ts, c.next())
	}
	return ts
}

// openCursor loads a block; it returns nil if nothing of it is wanted.
func (w *worker) openCursor(s *blockplan.Step, t task) (*cursor, error) {
	batch := chunk.GetBatch()
	ok, err := w.load(batch, s)
	if !ok || err != nil {
		chunk.PutBatch(batch)
		return nil, err
	}
	low, high := t.part(s)
	from, to := clip(batch.Ts, low, high)
	w.q.acct.lines.Add(int64(to - from))
	c := &cursor{batch: batch, sel: w.plan.pipe.Within(t.stream.labels).Select(w.slot, batch, from, to, nil)}
	if len(c.sel) == 0 {
		chunk.PutBatch(batch)
		return nil, nil
	}
	return c, nil
}

// step adds the entries of the next timestamp. If only one cursor has entries there, it continues to the next timestamp
// of another one, or to until.
func (w *worker) step(b *binding, open []*cursor, until int64) error {
	first, second := open[0], int64(math.MaxInt64)
	for _, c := range open[1:] {
		switch ts := c.next(); {
		case ts < first.next():
			second = first.next()
			first = c
		case ts < second:
			second = ts
		}
	}
	until = min(until, second)
	if first.next() < until {
		return w.addAlone(b, first, until)
	}
	now := first.next()
	j := w.buckets.index(now)
	wanted := w.buckets.wanted(j)
	for _, c := range open {
		for ; c.at < len(c.sel) && c.next() == now; c.at++ {
			if !wanted {
				continue
			}
			if err := w.addOnce(b, c.batch, c.sel[c.at], j); err != nil {
				return err
			}
		}
	}
	// The batches may be released before the next timestamp.
	w.dupes.Reset()
	return nil
}

// addAlone adds the cursor's entries before until.
func (w *worker) addAlone(b *binding, c *cursor, until int64) error {
	j, high := -1, int64(math.MinInt64)
	wanted := false
	for ; c.at < len(c.sel); c.at++ {
		ts := c.next()
		if ts >= until {
			break
		}
		if ts > high {
			j, high = w.bucketAt(ts)
			wanted = w.buckets.wanted(j)
		}
		if !wanted {
			continue
		}
		if err := w.addOnce(b, c.batch, c.sel[c.at], j); err != nil {
			return err
		}
	}
	w.dupes.Reset()
	return nil
}

// closeEnded drops the cursors that have no more entries.
func closeEnded(open []*cursor) []*cursor {
	rest := open[:0]
	for _, c := range open {
		if c.at < len(c.sel) {
			rest = append(rest, c)
			continue
		}
		chunk.PutBatch(c.batch)
	}
	return rest
}
