package compactor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

type tableID struct {
	period int
	day    int64
}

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
