package compactor

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/monotime"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// garbageCollector removes the chunks whose deletion marks are due.
type garbageCollector struct {
	cfg     *Config
	periods schema.Periods
	buckets indexBuckets
	chunks  Chunks
	tables  *tableStore
	marks   *markStore
	// uploadIndexes is Deps.UploadIndexes, and may be nil.
	uploadIndexes func(ctx context.Context, age time.Duration) error
	next          *nextPass
	logger        *slog.Logger
	metrics       *metrics
	status        *status
	now           func() time.Time

	// waitsForPeer is true while the removal of chunks waits for a member.
	waitsForPeer bool
}

// collection is what the garbage collection of one bucket knows in one pass. It caches the tables that it has opened.
type collection struct {
	term *leader.Term
	// verdict is nil if the pass has none.
	verdict *verdict
	// exceedsSize is set if the store is above a size bound.
	exceedsSize bool
	manifests   manifests
	// began is when the members were asked for their index rows. The age of a chunk counts up to then.
	began time.Time

	opened map[tableID]*openTable
	// expired has the marks of expired chunks. It is read on first use.
	expired *marks.Dues
}

func (c *collection) closeTables() {
	for _, o := range c.opened {
		o.close()
	}
	c.opened = nil
}

// collectAll removes the chunks whose deletion marks are due. It returns the time of the oldest table change
// that readers may not see yet, which is zero if it is unknown.
func (g *garbageCollector) collectAll(
	ctx context.Context, term *leader.Term, v *verdict, exceedsSize bool,
) (oldestChange time.Time, _ error) {
	var errs []error
	oldestChange = g.now()
	g.metrics.markFiles.Set(0)
	for _, b := range g.buckets.all() {
		// The pass has published further manifests.
		ms, err := readManifests(ctx, b)
		if err != nil {
			oldestChange, errs = time.Time{}, append(errs, err)
			continue
		}
		c := &collection{term: term, verdict: v, exceedsSize: exceedsSize, manifests: ms}
		errs = append(errs, g.collect(ctx, c, b))
		g.next.wakeFor(ms, g.cfg.Staleness, g.now())
		for _, m := range ms {
			if since := m.since(); since.Before(oldestChange) {
				oldestChange = since
			}
		}
	}
	return oldestChange, errors.Join(errs...)
}

// collect removes the chunks of deletion marks that are due, unless a table references them or the retention
// keeps them. It lists the marks afresh, because helpers write marks during a pass.
func (g *garbageCollector) collect(ctx context.Context, c *collection, b objstore.Bucket) error {
	defer g.metrics.sweepTime.Set(0)
	objects, err := g.marks.list(ctx, b)
	if err != nil {
		return err
	}
	c.began = g.now()
	defer c.closeTables()
	due := g.selectDue(c, objects)
	retry := c.began.Add(max(g.cfg.Grace, time.Second))
	if len(due) > 0 && !g.maySweep(ctx, c.exceedsSize) {
		g.next.wake(retry)
		return nil
	}

	var errs []error
	var announced []announcedMarks
	for i := range due {
		if len(announced) == 0 {
			announced, err = g.announce(ctx, c, due[i:])
		}
		if err := errors.Join(err, ctx.Err(), c.term.CheckHeld()); err != nil {
			return errors.Join(append(errs, err)...)
		}
		g.metrics.sweepTime.Set(float64(g.now().Unix()))
		again, err := g.sweep(ctx, c, announced[0])
		announced = announced[1:]
		errs = append(errs, err) // A failure does not stop the others.
		if again {
			g.next.wake(retry)
		}
	}
	return errors.Join(errs...)
}

// selectDue returns the objects that are swept now, and schedules a pass for the others.
func (g *garbageCollector) selectDue(c *collection, objects []marks.Object) (due []marks.Object) {
	for _, o := range objects {
		// A regular pass is soon enough for the kinds that have no chunk to remove as a rule.
		waiting := o.Kind != marks.Kept && o.Kind != marks.LoneRecord
		if waiting {
			g.metrics.markFiles.Inc()
		}
		at, delay := g.marks.arrivals.due(o), g.cfg.chunkDelay()
		ahead := at.After(c.began)
		// Steps of the clock neither shorten nor prolong the delay. But the other kinds may have a longer one.
		hasWaited := monotime.Passed(at.Add(-delay), delay, c.began) && (waiting || !ahead)
		switch {
		case o.HasRecord() && c.verdict == nil: // The retention may keep any of these chunks.
		case hasWaited:
			due = append(due, o)
		case waiting && ahead:
			g.next.wake(at)
		}
	}
	return due
}

// proposal is the content of an object of marks.
type proposal struct {
	// chunks may be removed unless a table references them.
	chunks []marks.Mark
	// kept is set if expired chunks were left out, because the retention keeps them again.
	kept bool
	// damage is the error if only a part of the marks could be read.
	damage error
}

// read returns the chunks that an object proposes for removal. Marks of expired chunks only say that some retention has
// expired these chunks. It may have been corrected since, or the marks may come from a backup.
func (g *garbageCollector) read(ctx context.Context, c *collection, o marks.Object) (proposal, error) {
	chunks, damage := o.Read(ctx)
	if damage != nil && !isDamaged(damage) {
		return proposal{}, damage
	}
	if !o.HasRecord() {
		return proposal{chunks: chunks, damage: damage}, nil
	}

	expired, err := g.marks.readExpired(ctx, o)
	if err != nil {
		return proposal{}, err
	}
	kept := map[string]bool{}
	for _, e := range expired {
		if !c.verdict.inForce.expires(e) {
			kept[e.Name.Key()] = true
		}
	}
	chunks = slices.DeleteFunc(chunks, func(m marks.Mark) bool { return kept[m.Name.Key()] })
	return proposal{chunks: chunks, kept: len(kept) > 0, damage: damage}, nil
}

// object removes the chunks of one object of marks. again is true if some must wait: files that are not removed yet may
// reference them, they were written again recently, or the undo has yet to restore them.
func (g *garbageCollector) object(ctx context.Context, c *collection, o marks.Object) (again bool, err error) {
	proposed, err := g.read(ctx, c, o)
	if err != nil {
		return false, err
	}
	// An index that is still to be restored cannot save a chunk that the retention expires.
	restoring := !o.HasRecord() && g.marks.arrivals.restoring(o, c.began)
	free, waiting, err := g.unnamed(ctx, c, proposed.chunks, restoring)
	if err != nil {
		return false, err
	}
	if c.expired == nil && len(free) > 0 {
		if c.expired, err = marks.ReadDues(ctx, marks.Expired, o.Bucket); err != nil {
			return false, err
		}
	}
	// A chunk that has expired since it got this mark may still come back. Its later mark removes it.
	free = slices.DeleteFunc(free, func(m marks.Mark) bool { return c.expired.Latest(m.Name).After(o.Due) })
	young, err := g.remove(ctx, c, free, o)
	if err != nil {
		return false, err
	}
	if waiting+young > 0 || proposed.kept {
		return true, nil
	}
	if err := pointChunksRemoved.Hit(); err != nil {
		return false, err
	}
	if proposed.damage != nil {
		return false, quarantine(ctx, g.logger, o.Bucket, o.Key, proposed.damage)
	}
	if err := g.keep(ctx, c, o, proposed.chunks); err != nil {
		return false, err
	}
	return false, g.marks.arrivals.remove(ctx, o)
}

// unnamed returns the marks of chunks that no index file references. waiting counts those that a superseded or damaged
// file may still reference. Chunks that a readable file references are kept. While a backup is being restored, a
// chunk also waits if its table has no file of its tenant yet.
func (g *garbageCollector) unnamed(
	ctx context.Context, c *collection, chunks []marks.Mark, restoring bool,
) (free []marks.Mark, waiting int, err error) {
	byTable := map[tableID][]int{}
	for i, m := range chunks {
		for _, span := range g.periods.DayRanges(m.Name.From, m.Name.Through) {
			id := tableID{span.Period, span.Day}
			byTable[id] = append(byTable[id], i)
		}
	}
	named, later := make([]bool, len(chunks)), make([]bool, len(chunks))
	for _, id := range slices.SortedFunc(maps.Keys(byTable), func(a, b tableID) int { return int(a.day - b.day) }) {
		tenants := map[string]bool{}
		for _, i := range byTable[id] {
			tenants[chunks[i].Name.Tenant] = true
		}
		o, err := g.table(ctx, c, id, tenants)
		if err != nil {
			return nil, 0, err
		}
		files := o.byTenant()
		for _, i := range byTable[id] {
			found, err := o.names(g.periods, chunks[i])
			if err != nil {
				return nil, 0, err
			}
			named[i] = named[i] || found
			later[i] = later[i] || o.stale.mayHave(chunks[i]) || o.damaged > 0 // a damaged file may name it
			if restoring && len(files[""])+len(files[chunks[i].Name.Tenant]) == 0 {
				later[i] = true
			}
		}
	}
	for i, m := range chunks {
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
func (g *garbageCollector) table(
	ctx context.Context, c *collection, id tableID, tenants map[string]bool,
) (*openTable, error) {
	if o, ok := c.opened[id]; ok {
		// A table that is opened again must still serve its earlier tenants.
		maps.Copy(tenants, o.tenants)
		if len(tenants) == len(o.tenants) {
			return o, nil
		}
		o.close()
		delete(c.opened, id)
	}
	t := g.tables.newTable(id, c.term.Revoked)
	if err := t.list(ctx, c.manifests); err != nil {
		return nil, err
	}
	stale, err := readStaleRows(ctx, t, c.manifests)
	if err != nil {
		return nil, err
	}
	o, err := g.tables.open(ctx, t, tenants)
	if err != nil {
		return nil, err
	}
	o.stale = stale
	if len(c.opened) >= maxSwept {
		c.closeTables()
	}
	if c.opened == nil {
		c.opened = map[tableID]*openTable{}
	}
	c.opened[id] = o
	return o, nil
}

// maxSwept bounds the tables that a collection holds open.
const maxSwept = 8

// names reports whether a file of the table has a row for the chunk.
func (o *openTable) names(ps schema.Periods, m marks.Mark) (bool, error) {
	if _, ok := o.moved[m.Name.Key()]; ok {
		return true, nil // The file has this key, although the converted row has another one.
	}
	var rows schema.RowBuffer
	for _, span := range ps.DayRanges(m.Name.From, m.Name.Through) {
		if span.Period == o.period && span.Day == o.day {
			o.p.AppendChunk(&rows, span, m.Series, m.Name)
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
func (g *garbageCollector) remove(
	ctx context.Context, c *collection, chunks []marks.Mark, of marks.Object,
) (young int, err error) {
	group, removing := errgroup.WithContext(ctx)
	group.SetLimit(g.cfg.DeleteWorkers)
	var mu sync.Mutex
	var refused error
	days := map[int64]int{}
	for _, m := range chunks {
		if removing.Err() != nil {
			break
		}
		group.Go(func() error {
			removed, isYoung, err := g.removeChunk(removing, c, m.Name, of)
			mu.Lock()
			defer mu.Unlock()
			if isYoung {
				young++
			}
			if removed {
				days[schema.Day(m.Name.Through)]++
			}
			if objstore.IsUnreadable(err) {
				refused = err // The other chunks need not wait for this one.
				return nil
			}
			return err
		})
	}
	// A chunk that a power failure brought back would have no mark any more.
	if err = group.Wait(); err == nil && len(chunks) > young {
		err = g.chunks.SyncObjects(ctx)
	}
	for day, n := range days {
		g.status.deleted(dayText(day), n)
		g.logger.Info("unreferenced chunks deleted", "day", dayText(day), "chunks", n)
	}
	return young, cmp.Or(err, refused)
}

func (g *garbageCollector) removeChunk(
	ctx context.Context, c *collection, name schema.ChunkName, of marks.Object,
) (removed, young bool, err error) {
	if err := c.term.CheckHeld(); err != nil {
		return false, false, err
	}
	began := g.now()
	object, err := g.chunks.StatChunk(ctx, name)
	if err == nil && of.Kind == marks.Kept && object.ModTime.Before(of.Since) {
		return false, false, nil
	}
	if err == nil && !monotime.Passed(object.ModTime, g.cfg.chunkDelay(), c.began) {
		return false, true, nil
	}
	absent := errors.Is(err, objstore.ErrNotFound)
	if err == nil || absent {
		err = g.chunks.DeleteChunk(ctx, name)
	}
	g.metrics.sweepSeconds.WithLabelValues(statusOf(err)).Observe(g.now().Sub(began).Seconds())
	if neverWritten := absent && precedesChunks(of); err != nil || neverWritten {
		return false, false, err
	}
	g.metrics.chunksDeleted.Inc()
	return true, false, pointChunkRemoved.Hit()
}
