package shipper

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/internal/membudget"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/logql"
	"logstore/pkg/shipper/series"
)

// tableFile is an open file of a table.
type tableFile struct {
	path string
	// Either file or short is nil.
	file  *boltindex.File
	short *series.Short
}

// size returns the size of the bbolt file, which is an estimate for a short form.
func (f tableFile) size() (int64, error) {
	if f.short != nil {
		return shortShare * f.short.Size(), nil
	}
	return f.file.Size()
}

// tableView is the set of open files that a lookup reads of a table.
type tableView struct {
	periods schema.Periods
	decoded *decodedFiles
	metrics *metrics
	key     tableKey
	tenant  string
	files   []tableFile
	// tsdbFiles are the files of store tsdb.
	tsdbFiles []tenantTSDB
	// copies are the paths of the files that are copies of objects.
	copies  []string
	release func()
}

// readTable calls fn with the open files of a table. If a file on the local disk turns out to be damaged or gone, it is
// replaced, and fn is called once more.
func (s scope) readTable(ctx context.Context, key tableKey, tenant string, fn func(*tableView) error) error {
	copies, err := s.tryReadTable(ctx, key, tenant, fn)
	if !isDamage(err) || ctx.Err() != nil {
		return err
	}
	files := s.local.of(key.period, key.day)
	if len(copies) == 0 && len(files) == 0 {
		return err // The damage is in the bucket.
	}
	if len(copies) > 0 {
		s.remote.use(key).hadDamage.Store(true)
		s.logger.Warn("index lookup failed, downloading the files of its table again", "err", err)
	}
	for _, path := range copies {
		s.remote.use(key).c.forget(path)
	}
	for _, f := range files {
		if failed := s.uploader.repair(f); failed != nil {
			return errors.Join(err, failed)
		}
	}
	_, err = s.tryReadTable(ctx, key, tenant, fn)
	return err
}

// tryReadTable calls fn with the open files of a table, and returns the paths of the copies among them. A mapped file
// that was cut causes a memory fault, which becomes an error.
func (s scope) tryReadTable(
	ctx context.Context, key tableKey, tenant string, fn func(*tableView) error,
) (copies []string, err error) {
	v, err := s.openTable(ctx, key, tenant)
	if err != nil {
		return nil, err
	}
	defer v.release()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			copies, err = v.copies, fmt.Errorf("cannot read a mapped index file: %w: %v", boltindex.ErrCorrupt, p)
		default:
			panic(p)
		}
	}()
	err = fn(v)
	for i := range v.tsdbFiles {
		if f := &v.tsdbFiles[i]; f.readEnds() != f.ends {
			err = v.tsdbError(i, fmt.Errorf("%w: the index file was changed while it was open", tsdb.ErrCorrupt))
		}
	}
	return v.copies, err
}

// openTable opens all files of a table that may have rows of a tenant.
func (s scope) openTable(ctx context.Context, key tableKey, tenant string) (*tableView, error) {
	for attempt := 0; ; attempt++ {
		v, err := s.tryOpenTable(ctx, key, tenant)
		// A local file that was removed meanwhile is in the bucket, and a removed segment was merged with others.
		if err == nil || attempt == 5 || !errors.Is(err, fs.ErrNotExist) {
			return v, err
		}
	}
}

func (s scope) tryOpenTable(ctx context.Context, key tableKey, tenant string) (*tableView, error) {
	v := &tableView{periods: s.periods, decoded: s.decoded, metrics: s.metrics, key: key, tenant: tenant}
	var releases []func()
	v.release = func() {
		for _, r := range releases {
			r()
		}
	}
	// The listing is refreshed first: it removes local files whose uploads the compactor has replaced.
	if !s.own {
		s.remote.use(key).need(tenant)
	}
	if err := s.refresh(ctx, key); err != nil {
		return nil, err
	}
	own := make(map[schema.IndexFile]bool)
	for _, f := range s.local.of(key.period, key.day) {
		own[f.object()] = true
		for _, p := range *f.segments.Load() {
			file, r, err := p.open(s.pool)
			if err != nil {
				v.release()
				return nil, err
			}
			v.files = append(v.files, tableFile{path: p.path, file: file})
			releases = append(releases, r)
		}
	}
	if s.own {
		return v, nil
	}
	remote, r, err := s.remote.use(key).open(ctx, func(f schema.IndexFile) bool {
		return (f.Tenant == "" || f.Tenant == tenant) && !own[f] // the others are uploads of local files
	})
	if err != nil {
		v.release()
		return nil, err
	}
	for _, f := range remote {
		v.copies = append(v.copies, f.path)
		switch file := f.file.(type) {
		case *boltindex.File:
			v.files = append(v.files, tableFile{path: f.path, file: file})
		case *shortFile:
			v.files = append(v.files, tableFile{path: f.path, short: file.Short})
		case *tsdbFile:
			streamsKey := fileKey{f.path, tenant}
			cached := s.decoded.cachedStreams(streamsKey)
			v.tsdbFiles = append(v.tsdbFiles, tenantTSDB{
				tsdbFile: file,
				object:   f.object,
				key:      streamsKey,
				reader:   series.NewTSDBReader(file.Index, tenant, f.object.Tenant == "", cached),
			})
		}
	}
	releases = append(releases, r)
	return v, nil
}

// isTSDB reports whether the index store of a table is tsdb.
func (s *Shipper) isTSDB(key tableKey) bool { return s.periods[key.period].Store == schema.StoreTSDB }

// refresh lists a table if its listing has expired. For lookups of local files alone, errors of the bucket are ignored.
func (s scope) refresh(ctx context.Context, key tableKey) error {
	t := s.remote.use(key)
	if !s.own {
		err := t.refresh(ctx, t.c.cfg.ResyncInterval)
		if listed, empty := t.empty(); err == nil && empty {
			s.marker.warnIfEmptied(ctx, listed)
		}
		return err
	}
	_ = t.refresh(logql.WithFetchStats(ctx, &logql.FetchStats{}), t.c.cfg.ResyncInterval)
	return nil
}

// sets returns the decoded streams of each file.
func (v *tableView) sets(ctx context.Context) ([]*series.Set, error) {
	out := make([]*series.Set, 0, len(v.files))
	p := &v.periods[v.key.period]
	for _, f := range v.files {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		set, err := v.decoded.sets.get(fileKey{f.path, v.tenant}, func() (decodedStreams, error) {
			v.metrics.decodes.Inc()
			if f.short != nil {
				return f.short.DecodeSet(v.tenant)
			}
			return series.DecodeSet(f.file, p, v.tenant, v.key.day)
		})
		if err != nil {
			return nil, err
		}
		out = append(out, set.(*series.Set))
	}
	return out, nil
}

// find returns the matching streams of all files, without chunks.
func (v *tableView) find(ctx context.Context, q series.Query) ([]schema.Series, error) {
	sets, err := v.sets(ctx)
	if err != nil {
		return nil, err
	}
	matched := make([][]uint32, len(sets))
	for i, s := range sets {
		if matched[i], err = s.Match(q); err != nil {
			return nil, err
		}
		if err := leaseSeries(ctx, len(matched[i])); err != nil {
			return nil, err
		}
	}
	return series.Union(sets, matched), nil
}

// boltSeries is series for the files of boltdb-shipper.
func (v *tableView) boltSeries(ctx context.Context, q series.Query, from, through int64) ([]schema.Series, error) {
	var cached []*series.ChunkRows
	var uncached []tableFile
	for _, f := range v.files {
		if rows, ok := v.decoded.rows.find(fileKey{f.path, v.tenant}); !ok {
			uncached = append(uncached, f)
		} else if rows.Overlaps(from, through) {
			cached = append(cached, rows)
		}
	}
	if len(cached)+len(uncached) == 0 {
		return nil, ctx.Err()
	}
	// All files count here: the labels of a stream need not be in the file that has its chunk.
	found, err := v.find(ctx, q)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	v.metrics.rowStreams.WithLabelValues("cached").Add(float64(len(cached) * len(found)))
	series.SetChunks(found, cached, from, through)
	for _, f := range uncached {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := v.chunks(f, from, through, found); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(found, func(s schema.Series) bool { return len(s.Chunks) == 0 }), nil
}

const (
	// smallFile is the size up to which all chunk rows of a file are decoded at its first lookup.
	smallFile = 256 << 10
	// fileStreamBytes is the approximate minimum size of a stream in a file. If a lookup needs more than one in manyOf
	// of the streams of a larger file, all its chunk rows are decoded and cached.
	fileStreamBytes = 1024
	manyOf          = 32
	// rowShare is the minimum ratio of a file's size to that of its chunk rows in memory.
	rowShare = 4
	// shortShare is about the minimum ratio of a file's size to that of its short form.
	shortShare = 12
)

// chunks adds to streams, ascending by id, their chunks in a file that overlap the milliseconds [from, through].
func (v *tableView) chunks(f tableFile, from, through int64, streams []schema.Series) error {
	if len(streams) == 0 {
		return nil
	}
	key, source := fileKey{f.path, v.tenant}, "cached"
	rows, ok := v.decoded.rows.find(key)
	if !ok {
		source = "read"
	}
	v.metrics.rowStreams.WithLabelValues(source).Add(float64(len(streams)))
	if !ok {
		size, err := f.size()
		if err == nil && size <= min(smallFile+manyOf*fileStreamBytes*int64(len(streams)), rowShare*v.decoded.rows.limit) {
			rows, err = v.decoded.rows.get(key, func() (*series.ChunkRows, error) {
				if f.short != nil {
					return f.short.ReadChunkRows(v.tenant, v.key.day, nil)
				}
				return series.ReadChunkRows(f.file, v.tenant, v.key.day)
			})
		} else if f.short != nil {
			rows, err = f.short.ReadChunkRows(v.tenant, v.key.day, streams)
		}
		if err != nil {
			return err
		}
	}
	if rows != nil {
		rows.AddTo(streams, from, through)
		return nil
	}
	return series.LookupChunks(f.file, v.tenant, v.key.day, from, through, streams)
}

// forTables calls fn concurrently for the existing tables of spans, and returns the results.
func forTables[T any](ctx context.Context, s scope, tenant string, spans []schema.DayRange, fn func(ctx context.Context, v *tableView) (T, error)) ([]T, error) {
	if !s.own {
		s.deliveries.Prepare(ctx, tenant, spans)
	}
	s.deliveries.Warn(ctx, tenant, spans, s.own)
	existing, err := s.withTables(ctx, spans)
	if err != nil {
		return nil, err
	}
	out := make([]T, len(existing))
	err = forEach(ctx, len(existing), s.cfg.Parallelism, func(ctx context.Context, i int) error {
		return s.readTable(ctx, tableKey{existing[i].Period, existing[i].Day}, tenant, func(v *tableView) (err error) {
			out[i], err = fn(ctx, v)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	s.deliveries.Warn(ctx, tenant, spans, s.own)
	return out, s.warnOfLosses(ctx, spans)
}

// forEach calls fn for 0 to n-1, with at most parallelism calls at a time, and returns the first error. A single call
// at a time runs on the caller's goroutine: waking another thread takes longer than most lookups.
func forEach(ctx context.Context, n, parallelism int, fn func(ctx context.Context, i int) error) error {
	if n == 1 || parallelism == 1 {
		for i := range n {
			if err := fn(ctx, i); err != nil {
				return err
			}
		}
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelism)
	for i := range n {
		group.Go(func() error { return fn(ctx, i) })
	}
	return group.Wait()
}

// withTables returns the spans whose tables exist. For a few spans it does not check that in the bucket.
func (s scope) withTables(ctx context.Context, spans []schema.DayRange) ([]schema.DayRange, error) {
	if s.own {
		return s.ownSpans(spans), nil
	}
	found, err := s.remote.existing(ctx, spans, s.local.tables())
	if err == nil && len(found) < len(spans) {
		s.marker.warnIfEmptied(ctx, s.remote.copies.namesListed(spans))
	}
	return found, err
}

func queryOf(sel logql.Selection) series.Query {
	return series.Query{Matchers: sel.Matchers, ShardIndex: sel.ShardIndex, ShardCount: sel.ShardCount}
}

// Select implements Shipper.Select and Own.Select.
func (s scope) Select(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) ([]schema.Series, error) {
	from, through := millis(sel)
	return s.selectSpans(ctx, tenant, sel, spans, func(tableKey) (int64, int64) { return from, through })
}

// Series implements Shipper.Series and Own.Series.
func (s scope) Series(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) ([]schema.Series, error) {
	from, through := millis(sel)
	return s.selectSpans(ctx, tenant, sel, spans, func(key tableKey) (int64, int64) {
		next := (key.day + 1) * schema.MillisPerDay
		switch {
		case !s.isTSDB(key):
			return from, through
		case through > next:
			return from, next - 2
		}
		return from, through - 1
	})
}

// selectSpans returns the matching streams with the chunks that overlap the bounds for each table, in milliseconds,
// both inclusive.
func (s scope) selectSpans(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange, bounds func(key tableKey) (from, through int64)) ([]schema.Series, error) {
	lists, err := forTables(ctx, s, tenant, spans, func(ctx context.Context, v *tableView) ([]schema.Series, error) {
		from, through := bounds(v.key)
		// The lists of the single files are garbage once the table's list is made.
		ofTable, end := membudget.Scope(ctx)
		list, err := v.series(ofTable, queryOf(sel), from, through)
		end()
		if err != nil {
			return nil, err
		}
		return list, leaseList(ctx, list)
	})
	if err != nil {
		return nil, err
	}
	merged, err := mergeLeased(ctx, lists)
	return schema.JoinIDs(merged), err
}

// series returns the matching streams that have chunks which overlap the milliseconds [from, through], with these
// chunks.
func (v *tableView) series(ctx context.Context, q series.Query, from, through int64) ([]schema.Series, error) {
	found, err := v.boltSeries(ctx, q, from, through)
	if err != nil || len(v.tsdbFiles) == 0 {
		return found, err
	}
	lists := [][]schema.Series{found}
	for i := range v.tsdbFiles {
		var decoded series.TSDBStreams
		list, err := v.tsdbFiles[i].reader.Select(ctx, q, from, through, v.periods, &decoded)
		if err != nil {
			return nil, v.tsdbError(i, err)
		}
		v.decoded.keepStreams(v.tsdbFiles[i].key, &decoded)
		lists = append(lists, list)
	}
	return schema.MergeSeries(lists...), nil
}

func (v *tableView) tsdbError(i int, err error) error {
	p := &v.periods[v.key.period]
	return fmt.Errorf("cannot read TSDB index file %s: %w", v.tsdbFiles[i].object.Key(p.TableKey(p.Table(v.key.day))), err)
}

// millis returns the interval in milliseconds, both inclusive, rounded outwards like the bounds of chunks.
func millis(sel logql.Selection) (from, through int64) {
	const ms = int64(time.Millisecond)
	from, through = sel.Interval.Start/ms, (sel.Interval.End-1)/ms
	if sel.Interval.Start%ms < 0 {
		from--
	}
	return from, through
}

// LabelNames implements Shipper.LabelNames and Own.LabelNames.
func (s scope) LabelNames(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) ([]string, error) {
	var exact, daily []schema.DayRange
	for _, span := range spans {
		if p := &s.periods[span.Period]; p.Schema.HasLabelNames() || p.Store == schema.StoreTSDB {
			daily = append(daily, span)
		} else {
			exact = append(exact, span)
		}
	}
	streams, err := s.Select(ctx, tenant, sel, exact)
	if err != nil {
		return nil, err
	}
	names := make(map[string]struct{})
	for i := range streams {
		streams[i].Labels.Range(func(l labels.Label) { names[l.Name] = struct{}{} })
	}
	found, err := forTables(ctx, s, tenant, daily, func(ctx context.Context, v *tableView) (map[string]struct{}, error) {
		return v.texts(ctx, sel, "")
	})
	if err != nil {
		return nil, err
	}
	return sortedKeys(append(found, names)...), nil
}

// LabelValues implements Shipper.LabelValues and Own.LabelValues.
func (s scope) LabelValues(ctx context.Context, tenant, name string, sel logql.Selection, spans []schema.DayRange) ([]string, error) {
	found, err := forTables(ctx, s, tenant, spans, func(ctx context.Context, v *tableView) (map[string]struct{}, error) {
		from, through := millis(sel)
		wholeDay := from <= v.key.day*schema.MillisPerDay && through >= (v.key.day+1)*schema.MillisPerDay-1
		if s.isTSDB(v.key) && !wholeDay {
			return v.valuesWithin(ctx, queryOf(sel), name, from, through)
		}
		return v.texts(ctx, sel, name)
	})
	if err != nil {
		return nil, err
	}
	return sortedKeys(found...), nil
}

// texts merges the results of AddLabels for all files.
func (v *tableView) texts(ctx context.Context, sel logql.Selection, name string) (map[string]struct{}, error) {
	q := queryOf(sel)
	sets, err := v.sets(ctx)
	if err != nil {
		return nil, err
	}
	found := make(map[string]struct{})
	for _, set := range sets {
		if err := set.AddLabels(q, name, found); err != nil {
			return nil, err
		}
	}
	from, through := millis(sel)
	for i := range v.tsdbFiles {
		if err := v.tsdbFiles[i].reader.AddLabels(q, name, from, through, found); err != nil {
			return nil, v.tsdbError(i, err)
		}
	}
	return found, nil
}

func sortedKeys(sets ...map[string]struct{}) []string {
	all := make(map[string]struct{})
	for _, set := range sets {
		maps.Copy(all, set)
	}
	return slices.Sorted(maps.Keys(all))
}
