package compactor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// maxOpen is how many files are merged at a time; more are merged in steps.
const maxOpen = 256

// table is the index of one day in the bucket.
type table struct {
	period int
	day    int64
	name   string
	p      *schema.PeriodConfig
	bucket objstore.Bucket
	// files are the current ones: none is superseded.
	files []schema.IndexFile
	// stamp is the latest timestamp in the name of a compacted file, superseded ones included.
	stamp int64
	// objects are the files as they were listed. damaged counts those that cannot be read and are not among files; bad
	// records them.
	objects map[schema.IndexFile]objstore.ObjectInfo
	damaged int
	bad     *badFiles
	// revoked are the keys of the index files that do not count, and late those of them that were listed.
	revoked map[string]bool
	late    []string
}

// newTable returns a table whose files are not listed yet.
func (p *pass) newTable(id tableID) *table {
	period := &p.periods[id.period]
	return &table{
		period:  id.period,
		day:     id.day,
		name:    period.Table(id.day),
		p:       period,
		bucket:  p.deps.Bucket(id.period),
		bad:     &p.bad,
		revoked: p.term.Revoked,
	}
}

// listTables returns the tables of all periods, newest first.
func (p *pass) listTables(ctx context.Context) ([]*table, error) {
	var out []*table
	for i := range p.periods {
		b := p.deps.Bucket(i)
		err := shipper.EachTable(ctx, p.periods, i, b, func(day int64, name string) error {
			t := p.newTable(tableID{i, day})
			t.name = name
			out = append(out, t)
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list index tables in %s: %w", b.Name(), err)
		}
	}
	slices.SortFunc(out, func(a, b *table) int { return int(b.day - a.day) })
	return out, nil
}

func (t *table) id() tableID { return tableID{t.period, t.day} }

// prefix returns the prefix of the keys of the table's files.
func (t *table) prefix() string { return t.p.TableKey(t.name) }

// list reads the names of the table's files.
func (t *table) list(ctx context.Context, ms manifests) error {
	var objects []objstore.ObjectInfo
	err := t.bucket.List(ctx, t.prefix(), func(o objstore.ObjectInfo) error {
		objects = append(objects, o)
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot list index table %s: %w", t.name, err)
	}
	t.take(objects, ms)
	return nil
}

// take sets the table's files from a listing.
func (t *table) take(objects []objstore.ObjectInfo, ms manifests) {
	gone := ms.of(t.p, t.name)
	prefix := t.prefix()
	t.files = nil
	t.objects, t.damaged, t.late = map[schema.IndexFile]objstore.ObjectInfo{}, 0, nil
	listed := map[string]bool{}
	for _, o := range objects {
		f, ok := schema.ParseIndexKey(prefix, o.Key)
		if stamp, compacted := t.stampOf(f); ok && compacted {
			t.stamp = max(t.stamp, stamp)
		}
		listed[o.Key] = true
		bad, absent := t.bad.find(t.bucket, o)
		switch {
		case !ok:
		case t.revoked[o.Key]:
			t.late = append(t.late, o.Key)
		case gone[o.Key]: // It is superseded.
		case bad && !absent:
			t.damaged++
		case bad:
		default:
			t.files = append(t.files, f)
			t.objects[f] = o
		}
	}
	t.bad.keep(t.bucket, prefix, listed)
}

// byTenant returns the current files by their tenant. The common files have the empty tenant.
func (t *table) byTenant() map[string][]schema.IndexFile {
	files := map[string][]schema.IndexFile{}
	for _, f := range t.files {
		files[f.Tenant] = append(files[f.Tenant], f)
	}
	return files
}

// state returns the names of the current files: if it is equal, the table has not changed.
func (t *table) state() string { return stateOf(t.files) }

func stateOf(files []schema.IndexFile) string {
	names := make([]string, 0, len(files))
	for _, f := range files {
		names = append(names, f.Tenant+"/"+f.Name)
	}
	slices.Sort(names)
	return strings.Join(names, "\n")
}

// isCompacted reports whether a file is one that a compactor made, in the form of the table's store.
func (t *table) isCompacted(f schema.IndexFile) bool {
	_, ok := t.stampOf(f)
	return ok
}

// allMerged reports whether all of the files have their small chunks merged.
func (t *table) allMerged(files []schema.IndexFile) bool {
	return !slices.ContainsFunc(files, func(f schema.IndexFile) bool { return !t.isMerged(f) })
}

// openTable is a table of which some files are on the local disk: the common files, and those of some tenants.
type openTable struct {
	*table
	// tenants are the tenants whose rows are complete.
	tenants map[string]bool
	dir     string
	copies  []fileCopy
	groups  []*compactionGroup
	// bytes is the size of what was fetched, compressed.
	bytes int64

	recompression recompression
	// stale is set for a sweep.
	stale staleRows

	mu sync.Mutex
	// moved are chunks under old keys, by these keys. A job copies them to the keys that the converted rows have.
	moved map[string]marks.Mark
	// helpersMarks are the keys of the marks of the new chunks that helpers have written and that the plans use.
	helpersMarks []string
}

// fileCopy is a file on the local disk: the copy of an object, or what several were merged into.
type fileCopy struct {
	tenant    string
	compacted bool
	file      *boltindex.File
}

// compactionGroup has the rows that become one file.
type compactionGroup struct {
	// tenant is empty for the common file of all tenants.
	tenant  string
	sources []boltindex.FileBucket
	// dirty is true if the group must be rewritten even if nothing is removed: it has more than one source, or not a
	// compacted one.
	dirty bool
}

// workPrefix begins the names of directories that are of no use after a restart.
const workPrefix = "work-"

// downloads bounds the files that are fetched at a time.
const downloads = 8

// open fetches the common files of a table, the files of the given tenants, and the files of the tenants whose rows
// will move out of the common files. more are local files with rows that count like a common file.
func (c *Compactor) open(ctx context.Context, t *table, tenants map[string]bool, more ...string) (_ *openTable, err error) {
	o := &openTable{table: t, tenants: maps.Clone(tenants), moved: map[string]marks.Mark{}}
	if err := os.MkdirAll(c.cfg.Directory, 0o777); err != nil {
		return nil, fmt.Errorf("cannot open table %s: %w", t.name, err)
	}
	if o.dir, err = os.MkdirTemp(c.cfg.Directory, workPrefix+t.name+"-"); err != nil {
		return nil, fmt.Errorf("cannot open table %s: %w", t.name, err)
	}
	defer func() {
		if err != nil {
			o.close()
		}
	}()
	byTenant := t.byTenant()
	if err := c.fetchInSteps(ctx, o, byTenant[""]); err != nil {
		return nil, err
	}
	for _, path := range more {
		file, err := boltindex.Open(path)
		if err != nil {
			return nil, err
		}
		o.copies = append(o.copies, fileCopy{file: file})
	}
	if err := o.findGroups(); err != nil {
		return nil, err
	}
	for _, u := range o.groups {
		o.tenants[u.tenant] = true
	}
	var together []schema.IndexFile
	for _, tenant := range slices.Sorted(maps.Keys(o.tenants)) {
		switch files := byTenant[tenant]; {
		case tenant == "":
		case len(files) <= maxOpen:
			together = append(together, files...)
		default:
			if err := c.fetchInSteps(ctx, o, files); err != nil {
				return nil, err
			}
		}
	}
	copies, err := c.fetchAll(ctx, o, together)
	if o.copies = append(o.copies, copies...); err != nil {
		return nil, err
	}
	t.files = slices.DeleteFunc(t.files, func(f schema.IndexFile) bool {
		bad, _ := c.bad.find(t.bucket, t.objects[f])
		return bad
	})
	if err := o.findGroups(); err != nil {
		return nil, err
	}
	return o, nil
}

// fetchInSteps fetches the files of one tenant, or the common files. It merges the copies if there are too many.
func (c *Compactor) fetchInSteps(ctx context.Context, o *openTable, files []schema.IndexFile) error {
	for batch := range slices.Chunk(files, maxOpen) {
		copies, err := c.fetchAll(ctx, o, batch)
		o.copies = append(o.copies, copies...)
		if err == nil && len(batch) < len(files) && len(copies) > 1 {
			err = o.mergeCopies(len(copies))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetchAll fetches and opens files.
func (c *Compactor) fetchAll(ctx context.Context, o *openTable, files []schema.IndexFile) ([]fileCopy, error) {
	paths := make([]string, len(files))
	failed := make([]error, len(files))
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(downloads)
	for i, f := range files {
		paths[i] = filepath.Join(o.dir, f.Tenant+strconv.Itoa(len(o.copies))+"-"+strconv.Itoa(i))
		group.Go(func() error {
			failed[i] = c.fetchRows(groupCtx, o, f, paths[i])
			if failed[i] != nil && !isDamaged(failed[i]) && !errors.Is(failed[i], objstore.ErrNotFound) {
				return failed[i]
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	var out []fileCopy
	for i, f := range files {
		if failed[i] != nil {
			if err := c.without(ctx, o.table, f, failed[i]); err != nil {
				return out, err
			}
			continue
		}
		file, err := boltindex.Open(paths[i])
		if err != nil {
			return out, err
		}
		out = append(out, fileCopy{f.Tenant, o.isCompacted(f), file})
		o.bytes += o.objects[f].Size
	}
	return out, nil
}

// fetchAttempts is how often an index file is fetched that arrives damaged, before it counts as damaged.
const fetchAttempts = 3

// fetchRows fetches a file and converts it to rows.
func (c *Compactor) fetchRows(ctx context.Context, o *openTable, f schema.IndexFile, path string) (err error) {
	for range fetchAttempts {
		if err = fetch(ctx, o.table, f, path); err == nil {
			err = c.toRows(o, f, path)
		}
		if !isDamaged(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// mergeCopies merges the last n copies into one, so that the number of open files is bounded.
func (o *openTable) mergeCopies(n int) error {
	at := len(o.copies) - n
	files := make([]*boltindex.File, 0, n)
	for _, c := range o.copies[at:] {
		files = append(files, c.file)
	}
	path := filepath.Join(o.dir, "merged-"+strconv.Itoa(at))
	if err := boltindex.Merge(path, files...); err != nil {
		return err
	}
	for _, f := range files {
		if err := errors.Join(f.Close(), os.Remove(f.Path())); err != nil {
			return err
		}
	}
	file, err := boltindex.Open(path)
	if err != nil {
		o.copies = o.copies[:at]
		return err
	}
	o.copies = append(o.copies[:at], fileCopy{tenant: o.copies[at].tenant, file: file})
	return nil
}

// fetch copies an object to the disk.
func fetch(ctx context.Context, t *table, f schema.IndexFile, path string) error {
	key := f.Key(t.p.TableKey(t.name))
	r, err := objstore.NewReader(ctx, t.bucket, key)
	if err != nil {
		return fmt.Errorf("cannot fetch index file %s: %w", key, err)
	}
	check := boltindex.Check
	if tsdb.IsFile(f.Name) {
		check = func(string) error { return nil } // it is read whole, and checked with that
	}
	if err = boltindex.UnpackWith(path, r, f.Compressed(), check); err != nil {
		return fmt.Errorf("cannot fetch index file %s: %w", key, err)
	}
	return nil
}

// findGroups assigns the buckets of all files to compaction groups.
func (o *openTable) findGroups() error {
	o.groups = nil
	byTenant := map[string]*compactionGroup{}
	get := func(tenant string) *compactionGroup {
		u := byTenant[tenant]
		if u == nil {
			u = &compactionGroup{tenant: tenant}
			byTenant[tenant] = u
			o.groups = append(o.groups, u)
		}
		return u
	}
	for _, c := range o.copies {
		names, err := c.file.Buckets()
		if err != nil {
			return err
		}
		own := get(c.tenant)
		for _, bucket := range names {
			u := own
			if c.tenant == "" && bucket != boltindex.SharedBucket {
				u = get(strings.TrimPrefix(bucket, tenantMark))
				u.dirty = true
			}
			u.sources = append(u.sources, boltindex.FileBucket{File: c.file, Bucket: bucket})
			u.dirty = u.dirty || len(u.sources) > 1
			own.dirty = own.dirty || u != own
		}
		own.dirty = own.dirty || !c.compacted || len(names) == 0
	}
	for _, u := range o.groups {
		u.dirty = u.dirty || (u.tenant == "" && len(u.sources) > 1)
	}
	return nil
}

// superseded returns the keys of the files that a group's new file replaces.
func (o *openTable) superseded(u *compactionGroup) []string {
	var keys []string
	for _, f := range o.files {
		if f.Tenant == u.tenant {
			keys = append(keys, f.Key(o.p.TableKey(o.name)))
		}
	}
	return keys
}

// close removes the local copies. If that fails, they are removed at the next start.
func (o *openTable) close() {
	for _, c := range o.copies {
		_ = c.file.Close()
	}
	_ = os.RemoveAll(o.dir)
}
