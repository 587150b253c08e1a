package compactor

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/truncate"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

const marksPrefix = "__logstore__/compactor/marks/"

// maxMarks is the greatest number of chunks in one object of marks.
const maxMarks = 100_000

// marksWriter writes deletion marks: chunks of a table whose rows were removed, or that have no rows yet. Each line has
// a stream's ID, a space and a chunk's key. The object is compressed with gzip. Its name begins with the time from which
// on the chunks may be removed, in milliseconds as 16 hex digits.
type marksWriter struct {
	bucket objstore.Bucket
	// prefix begins the keys of the objects, and keys are those of the stored ones.
	prefix string
	keys   []string

	buf   bytes.Buffer
	zip   *gzip.Writer
	count int
	// full are complete objects that are not stored yet: marks are stored after the new files.
	full [][]byte

	// record is the expiry record of the marks in buf, and records are those of full. Only marks of expired chunks have
	// them.
	record  *recordEncoder
	records [][]byte
}

func (c *Compactor) newMarks(b objstore.Bucket, table string) *marksWriter {
	return newMarksDue(b, table, c.newDue())
}

// newDue returns the due time of marks that are written now, in milliseconds.
func (c *Compactor) newDue() int64 { return c.now().Add(c.cfg.chunkDelay()).UnixMilli() }

func newMarksDue(b objstore.Bucket, table string, due int64) *marksWriter {
	return &marksWriter{bucket: b, prefix: fmt.Sprintf("%s%016x-%s", marksPrefix, due, table)}
}

// add marks a chunk.
func (w *marksWriter) add(series schema.SeriesID, key []byte) error {
	if w.zip == nil {
		w.zip = gzip.NewWriter(&w.buf)
	}
	if _, err := fmt.Fprintf(w.zip, "%s %s\n", series[:], key); err != nil {
		return err
	}
	if w.count++; w.count >= maxMarks {
		return w.cut()
	}
	return nil
}

func (w *marksWriter) cut() error {
	if w.count == 0 {
		return nil
	}
	if err := w.zip.Close(); err != nil {
		return err
	}
	w.full = append(w.full, bytes.Clone(w.buf.Bytes()))
	w.buf.Reset()
	w.zip, w.count = nil, 0
	if w.record == nil {
		return nil
	}
	record, err := w.record.close()
	w.record, w.records = nil, append(w.records, record)
	return err
}

// finish stores the marks.
func (w *marksWriter) finish(ctx context.Context) error {
	if err := w.cut(); err != nil {
		return err
	}
	for i, body := range w.full {
		key := fmt.Sprintf("%s-%d.gz", w.prefix, rand.Int64()) // Several members write marks of one table.
		if len(w.records) > 0 {
			if err := w.bucket.Put(ctx, recordKey(key), w.records[i]); err != nil {
				return fmt.Errorf("cannot write an expiry record: %w", err)
			}
		}
		if err := w.bucket.Put(ctx, key, body); err != nil {
			return fmt.Errorf("cannot write marks: %w", err)
		}
		w.keys = append(w.keys, key)
	}
	w.full, w.records = nil, nil
	return objstore.Sync(ctx, w.bucket)
}

// mark is a chunk that may be removed.
type mark struct {
	series schema.SeriesID
	name   schema.ChunkName
}

// readMarks returns the marks of an object. If it is damaged, the error wraps errDamaged, and the marks before the
// damage are returned.
func readMarks(ctx context.Context, b objstore.Bucket, key string) (out []mark, err error) {
	body, err := b.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	damaged := func(what string) error {
		return fmt.Errorf("cannot read marks %s: %w: %s", key, errDamaged, truncate.Short(what))
	}
	zr, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, damaged(err.Error())
	}
	r := bufio.NewReader(zr)
	for {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return out, nil
		}
		if err != nil {
			return out, damaged(err.Error()) // the line ends early, too
		}
		series, chunkKey, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		id, ok := schema.ParseSeriesID([]byte(series))
		name, err := schema.ParseChunkKey(chunkKey)
		if !ok || err != nil {
			return out, damaged(fmt.Sprintf("line %d is %q", len(out)+1, line))
		}
		out = append(out, mark{id, name})
	}
}

// marksDue returns the time from which on the chunks of an object of marks may be removed, in milliseconds.
func marksDue(key string) (due int64, ok bool) {
	text, _, _ := strings.Cut(strings.TrimPrefix(key, marksPrefix), "-")
	due, err := strconv.ParseInt(text, 16, 64)
	return due, err == nil && isMarksKey(key)
}

// collectGarbage removes the chunks of deletion marks that are due, unless a table references them. It returns when the
// next marks are due, 0 if there are none.
func (c *Compactor) collectGarbage(ctx context.Context, b objstore.Bucket, ms manifests, rules *ruleset, undo *undo) (next int64, err error) {
	var keys, records []string
	now := c.now().UnixMilli()
	defer c.metrics.sweepTime.Set(0)
	err = b.List(ctx, allMarksPrefix, func(o objstore.ObjectInfo) error {
		name, ok := parseMarksKey(o.Key)
		if ok && !name.kept {
			c.metrics.markFiles.Inc()
		}
		switch {
		case isRecordKey(o.Key):
			records = append(records, o.Key)
		case !ok: // It is a foreign file.
		case name.expired && undo.spares(o.Key):
		case name.due <= now:
			keys = append(keys, o.Key)
		case name.kept: // A regular pass is soon enough.
		case next == 0 || name.due < next:
			next = name.due
		}
		return nil
	})
	if err != nil {
		return next, fmt.Errorf("cannot list marks: %w", err)
	}
	if err := removeLoneRecords(ctx, b, records, keys, undo, now); err != nil {
		return next, err
	}
	began := c.now()
	retry := now + max(c.cfg.Grace.Milliseconds(), 1000)
	if len(keys) > 0 && !c.maySweep(ctx, rules) {
		return retry, nil
	}
	s := &garbageCollector{c: c, manifests: ms, began: began}
	defer s.close()
	var errs []error
	var announced []sweep
	for i := range keys {
		if len(announced) == 0 {
			announced, err = c.announceSweeps(ctx, b, keys[i:])
		}
		if err := errors.Join(err, ctx.Err(), c.lock.checkHeld()); err != nil {
			return next, errors.Join(append(errs, err)...)
		}
		c.metrics.sweepTime.Set(float64(c.now().Unix()))
		again, err := s.sweep(ctx, b, announced[0])
		announced = announced[1:]
		errs = append(errs, err) // A failure does not stop the others.
		if again && (next == 0 || next > now+c.cfg.Grace.Milliseconds()) {
			next = retry
		}
	}
	return next, errors.Join(errs...)
}

// garbageCollector removes marked chunks. It caches the tables that it opens.
type garbageCollector struct {
	c         *Compactor
	manifests manifests
	tables    map[tableID]*openTable
	// began is when the members were asked for their index rows. The age of a chunk counts up to then.
	began time.Time
	// expired has the marks of expired chunks. It is read on first use.
	expired *markDues
}

type tableID struct {
	period int
	day    int64
}

func (s *garbageCollector) close() {
	for _, o := range s.tables {
		o.close()
	}
	s.tables = nil
}

// object removes the chunks of one object of marks. again is true if some must wait: files that are not removed yet may
// reference them, or they were written again recently.
func (s *garbageCollector) object(ctx context.Context, b objstore.Bucket, key string) (again bool, err error) {
	marks, damage := readMarks(ctx, b, key)
	if damage != nil && !errors.Is(damage, errDamaged) {
		return false, damage
	}
	free, waiting, err := s.unnamed(ctx, marks)
	if err != nil {
		return false, err
	}
	name, _ := parseMarksKey(key)
	if s.expired == nil && len(free) > 0 {
		if s.expired, err = readMarkDues(ctx, func(name marksName) bool { return name.expired }, b); err != nil {
			return false, err
		}
	}
	// A chunk that has expired since it got this mark may still come back. Its later mark removes it.
	free = slices.DeleteFunc(free, func(m mark) bool { return s.expired.latest(m.name) > name.due })
	young, err := s.remove(ctx, free, name)
	if err != nil {
		return false, err
	}
	if waiting+young > 0 {
		return true, nil
	}
	if err := pointChunksRemoved.Hit(); err != nil {
		return false, err
	}
	if damage != nil {
		return false, s.c.quarantine(ctx, b, key, damage)
	}
	if err := s.keep(ctx, b, key, marks); err != nil {
		return false, err
	}
	return false, removeMarks(ctx, b, key)
}

// unnamed returns the marks of chunks that no index file references. waiting counts those that a superseded or damaged
// file may still reference. Chunks that a readable file references are kept.
func (s *garbageCollector) unnamed(ctx context.Context, marks []mark) (free []mark, waiting int, err error) {
	byTable := map[tableID][]int{}
	for i, m := range marks {
		for _, span := range s.c.periods.DayRanges(m.name.From, m.name.Through) {
			id := tableID{span.Period, span.Day}
			byTable[id] = append(byTable[id], i)
		}
	}
	named, later := make([]bool, len(marks)), make([]bool, len(marks))
	for _, id := range slices.SortedFunc(maps.Keys(byTable), func(a, b tableID) int { return int(a.day - b.day) }) {
		tenants := map[string]bool{}
		for _, i := range byTable[id] {
			tenants[marks[i].name.Tenant] = true
		}
		o, err := s.table(ctx, id, tenants)
		if err != nil {
			return nil, 0, err
		}
		if o == nil {
			continue
		}
		for _, i := range byTable[id] {
			found, err := o.names(s.c.periods, marks[i])
			if err != nil {
				return nil, 0, err
			}
			named[i] = named[i] || found
			later[i] = later[i] || o.stale.mayHave(marks[i]) || o.damaged > 0 // a damaged file may name it
		}
	}
	for i, m := range marks {
		switch {
		case named[i]:
		case later[i]:
			waiting++
		default:
			free = append(free, m)
		}
	}
	return free, waiting, nil
}

// table returns a table that is open for some tenants, from the cache if it is there.
func (s *garbageCollector) table(ctx context.Context, id tableID, tenants map[string]bool) (*openTable, error) {
	if o, ok := s.tables[id]; ok {
		if maps.Copy(tenants, o.tenants); len(tenants) == len(o.tenants) {
			return o, nil
		}
		o.close()
		delete(s.tables, id)
	}
	t := s.c.newTable(id)
	if err := t.list(ctx, s.manifests); err != nil {
		return nil, err
	}
	stale, err := readStaleRows(ctx, t, s.manifests)
	if err != nil {
		return nil, err
	}
	o, err := s.c.open(ctx, t, tenants)
	if err != nil {
		return nil, err
	}
	o.stale = stale
	if len(s.tables) >= maxSwept {
		s.close()
	}
	if s.tables == nil {
		s.tables = map[tableID]*openTable{}
	}
	s.tables[id] = o
	return o, nil
}

// maxSwept bounds the tables that a garbageCollector holds open.
const maxSwept = 8

// names reports whether a file of the table has a row for the chunk.
func (o *openTable) names(ps schema.Periods, m mark) (bool, error) {
	if _, ok := o.moved[m.name.Key()]; ok {
		return true, nil // The file has this key, although the converted row has another one.
	}
	var rows schema.RowBuffer
	for _, span := range ps.DayRanges(m.name.From, m.name.Through) {
		if span.Period == o.period && span.Day == o.day {
			o.p.AppendChunk(&rows, span, m.series, m.name)
		}
	}
	for _, row := range rows.Rows {
		for _, c := range o.copies {
			found := false
			err := c.file.ViewBuckets(func(_ string, cur *boltindex.Cursor) error {
				k, _ := cur.Seek(row.Key)
				found = found || bytes.Equal(k, row.Key)
				return nil
			})
			if err != nil || found {
				return found, err
			}
		}
	}
	return false, nil
}

// remove removes chunk objects, except for young ones, which it counts: their lines were pushed again, and the rows may
// not be in the bucket yet.
func (s *garbageCollector) remove(ctx context.Context, marks []mark, of marksName) (young int, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(s.c.cfg.DeleteWorkers)
	var mu sync.Mutex
	days := map[int64]int{}
	for _, m := range marks {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			if err := s.c.lock.checkHeld(); err != nil {
				return err
			}
			began := s.c.now()
			object, err := s.c.deps.Chunks.StatChunk(ctx, m.name)
			if err == nil && of.kept && object.ModTime.UnixMilli() < of.since {
				return nil
			}
			if err == nil && s.began.Sub(object.ModTime) < s.c.cfg.chunkDelay() {
				mu.Lock()
				young++
				mu.Unlock()
				return nil
			}
			absent := errors.Is(err, objstore.ErrNotFound)
			if err == nil || absent {
				err = s.c.deps.Chunks.DeleteChunk(ctx, m.name)
			}
			s.c.metrics.sweepSeconds.WithLabelValues(statusOf(err)).Observe(s.c.now().Sub(began).Seconds())
			if err != nil || absent && of.ofNewChunks {
				return err
			}
			s.c.metrics.chunksDeleted.Inc()
			mu.Lock()
			days[schema.Day(m.name.Through)]++
			mu.Unlock()
			return pointChunkRemoved.Hit()
		})
	}
	err = group.Wait()
	for day, n := range days {
		s.c.status.deleted(dayText(day), n)
		s.c.logger.Info("unreferenced chunks deleted", "day", dayText(day), "chunks", n)
	}
	return young, err
}
