package shipper

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"logstore/internal/monotime"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// fileSpan is how long rows are added to a file before it is sealed.
const fileSpan = 15 * time.Minute

// commitEntries bounds the chunks whose rows are encoded and written at once: a chunk with ten labels has about two
// kilobytes of rows.
const commitEntries = 16 << 10

// headTable receives the rows of one day, with group commit: entries that arrive during a commit are written together
// by the next one.
type headTable struct {
	local  *localFiles
	period int
	day    int64
	name   string

	mu sync.Mutex
	// pending are the entries of the next commit, which closes waiting.done.
	pending []headEntry
	waiting *commit
	// turn is a semaphore for the goroutine that commits. It guards the fields below.
	turn chan struct{}

	// file receives the rows. It is nil before the first write and after it was sealed.
	file *localFile
	// last is the slot of the newest file.
	last int64
}

// headEntry is a chunk in the table of one day.
type headEntry struct {
	series schema.Series
	chunk  schema.ChunkName
	span   schema.DayRange
}

// commit is the result of one group commit.
type commit struct {
	done chan struct{}
	err  error
}

// put writes entries and returns when they are on disk and visible to lookups. If the context ends before, they may
// still be written.
func (t *headTable) put(ctx context.Context, entries []headEntry) error {
	t.mu.Lock()
	t.pending = append(t.pending, entries...)
	if t.waiting == nil {
		t.waiting = &commit{done: make(chan struct{})}
	}
	c := t.waiting
	t.mu.Unlock()
	select {
	case <-c.done:
	case t.turn <- struct{}{}:
		t.commitPending()
		<-t.turn
	case <-ctx.Done():
		return ctx.Err()
	}
	return c.err
}

// commitPending writes the entries that are pending. The caller holds turn.
func (t *headTable) commitPending() {
	t.mu.Lock()
	entries, c := t.pending, t.waiting
	t.pending, t.waiting = nil, nil
	t.mu.Unlock()
	if c != nil {
		c.err = t.local.write(t.fileFor(t.local.now()), entries)
		close(c.done)
	}
}

// fileFor returns the file for rows that are written now. The caller holds turn.
func (t *headTable) fileFor(now time.Time) *localFile {
	slot := now.Truncate(fileSpan).Unix()
	if t.file != nil && t.file.slot == slot {
		return t.file
	}
	if t.file != nil {
		t.local.seal(t.file)
		t.file = nil
	}
	// Files of an earlier run and flushed files are never reopened, and no name is reused, because readers download a
	// name once. The slot is the name of the first file in it, if the process started before the slot. Other files are
	// named by their time in nanoseconds.
	name := strconv.FormatInt(slot, 10)
	if slot <= max(t.last, t.local.started.Unix()) {
		name = t.local.dirs.uniqueNumber()
	}
	t.last = max(t.last, slot) // The clock may have been set back.
	t.file = newLocalFile(t.local.dirs, t.period, t.day, t.name, name)
	t.file.slot, t.file.slotBegan = slot, monotime.Of(now)-int64(now.Sub(time.Unix(slot, 0)))
	t.local.add(t.file)
	return t.file
}

// seal seals the current file if its slot had begun by before. It waits for a running commit.
func (t *headTable) seal(ctx context.Context, before int64) error {
	select {
	case t.turn <- struct{}{}:
		defer func() { <-t.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if t.file != nil && t.file.slotBegan <= before {
		t.local.seal(t.file)
		t.file = nil
	}
	return nil
}

// write commits entries to a file, at most commitEntries at a time.
func (l *localFiles) write(f *localFile, entries []headEntry) error {
	for len(entries) > 0 {
		n := min(len(entries), commitEntries)
		if err := l.commit(f, entries[:n]); err != nil {
			return err
		}
		entries = entries[n:]
	}
	return nil
}

// commit writes the rows of entries and makes them visible to lookups.
func (l *localFiles) commit(f *localFile, entries []headEntry) error {
	start := time.Now()
	rows, count := f.rows(entries)
	l.noteTenants(f, entries)
	room := l.roomToRemember()
	f.writing.Lock()
	defer f.writing.Unlock()
	err := f.putRows(rows)
	if err == nil {
		f.rememberLocked(entries, room)
		err = pointWritten.Hit()
	}
	l.metrics.commits.WithLabelValues(status(err)).Inc()
	l.metrics.commitDuration.Observe(time.Since(start).Seconds())
	if err != nil {
		return fmt.Errorf("cannot write table %s: %w", f.table, err)
	}
	l.metrics.writtenRows.Add(float64(count))
	for range entries {
		l.metrics.rowsOfChunks.Observe(float64(count) / float64(len(entries)))
	}
	return nil
}

// rows returns the rows of entries by bbolt bucket, and their number. The series and label rows of a stream are written
// once.
func (f *localFile) rows(entries []headEntry) (rows map[string][]schema.Row, count int) {
	type stream struct {
		tenant string
		id     schema.SeriesID
	}
	known := make(map[stream]bool, len(entries))
	buffers := make(map[string]*schema.RowBuffer)
	p := &f.dirs.periods[f.period]
	for i := range entries {
		e := &entries[i]
		tenant, bucket := e.chunk.Tenant, boltindex.SharedBucket
		if f.dirs.cfg.BuildPerTenantIndex {
			bucket = tenant
		}
		b := buffers[bucket]
		if b == nil {
			b = &schema.RowBuffer{}
			buffers[bucket] = b
		}
		if s := (stream{tenant, e.series.ID}); !known[s] {
			known[s] = true
			p.AppendSeries(b, tenant, f.day, e.series.ID, e.series.Labels)
		}
		p.AppendChunk(b, e.span, e.series.ID, e.chunk)
	}
	rows = make(map[string][]schema.Row, len(buffers))
	for bucket, b := range buffers {
		rows[bucket] = b.Rows
		count += len(b.Rows)
	}
	return rows, count
}
