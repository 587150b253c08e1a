package fsck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// Bucket is the data of a store: its index tables and chunks.
type Bucket struct {
	Periods schema.Periods
	// Index has the bucket of the tables of each period.
	Index []objstore.Bucket
	// Chunks has the bucket of the chunks of each object_store.
	Chunks map[string]store.ObjectStore
	// Superseded returns the keys of the superseded index files of tables; nil: there are none. ChunksOf skips them.
	Superseded func(ctx context.Context, index objstore.Bucket, tables ...string) (map[string]bool, error)
	// Marked calls fn with the chunks that have deletion marks in a bucket. It returns the keys of damaged objects,
	// which may have listed more chunks. isNew is set for a chunk that the compactor was about to publish. nil: there are
	// none.
	Marked func(ctx context.Context, index objstore.Bucket, fn func(name schema.ChunkName, isNew bool)) (damaged []string, err error)
	// Deleted returns the processed delete requests of a tenant; nil: there are none.
	Deleted func(tenant string) []deletes.Applied
	// Dir is a directory for temporary copies of index files.
	Dir string
	// PerTenantIndex is build_per_tenant_index, for the files that WithIndex writes.
	PerTenantIndex bool
}

// IndexPlaces names the bucket and the prefix of each period's index. The lock of a write-ahead log has this text.
func (b *Bucket) IndexPlaces() string {
	var places []string
	for i := range b.Periods {
		p := &b.Periods[i]
		places = append(places, fmt.Sprintf("%s with the prefix %s", b.Index[i].Name(), p.PathPrefix+p.IndexPrefix))
	}
	return strings.Join(slices.Compact(places), " and ")
}

// Table is a day's index.
type Table struct {
	Period int
	Day    int64
	Name   string
	Files  []File
}

// File is an object of a table.
type File struct {
	schema.IndexFile
	Key     string
	Size    int64
	ModTime time.Time
}

// TSDB reports whether the file is one of store tsdb.
func (f *File) TSDB() bool { return tsdb.IsFile(f.Name) }

// Tables lists the tables of the days, oldest first. A table may have files of both index stores, if that of its period
// was changed.
func (b *Bucket) Tables(ctx context.Context, days Days, opts ...objstore.ListOption) ([]Table, error) {
	var out []Table
	for i := range b.Periods {
		begin := len(out)
		err := shipper.EachTable(ctx, b.Periods, i, b.Index[i], func(day int64, name string) error {
			if days.Contains(day) {
				out = append(out, Table{Period: i, Day: day, Name: name})
			}
			return nil
		})
		if err == nil {
			err = b.listFiles(ctx, i, out[begin:], opts...)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot list index tables in %s: %w", b.Index[i].Name(), err)
		}
	}
	slices.SortFunc(out, func(x, y Table) int { return int(x.Day - y.Day) })
	return out, nil
}

// listFiles sets the files of some tables of a period.
func (b *Bucket) listFiles(ctx context.Context, period int, tables []Table, opts ...objstore.ListOption) error {
	prefixes := make([]string, len(tables))
	for i := range tables {
		prefixes[i] = b.Periods[period].TableKey(tables[i].Name)
	}
	listed, err := objstore.ListDirectories(ctx, b.Index[period], prefixes, opts...)
	for i, prefix := range prefixes {
		for _, o := range listed[prefix] {
			if f, ok := schema.ParseIndexKey(prefix, o.Key); ok {
				file := File{IndexFile: f, Key: o.Key, Size: o.Size, ModTime: o.ModTime}
				tables[i].Files = append(tables[i].Files, file)
			}
		}
	}
	return err
}

// Object is a chunk's object as it was listed.
type Object struct {
	schema.ChunkName
	Size    int64
	ModTime time.Time
}

// Listing is the content of the buckets with chunks.
type Listing struct {
	// Objects are the chunks that overlap the days.
	Objects []Object
	// InWrongStore are the chunks of the days that are in another object store than their period names.
	InWrongStore []schema.ChunkName
	OtherObjects
	// bundles are all bundles, by the days on which their chunks begin.
	bundles map[bundleDay][]skipstore.ListedBundle
}

// OtherObjects counts the objects that are neither chunks nor index files.
type OtherObjects struct {
	// SkipIndexes are those of old versions that are in no bundle: they are never read.
	SkipIndexes    int   `json:"sidecars"`
	SkipIndexBytes int64 `json:"sidecar_bytes"`
	Bundles        int   `json:"sidecar_packs"`
	BundleBytes    int64 `json:"sidecar_pack_bytes"`
	// Own are other objects that only logstore writes: locks, manifests, delete requests.
	Own int `json:"own_objects"`
	// Others are none of these, such as rules, and Example is one of them.
	Others  int    `json:"other_objects"`
	Example string `json:"other_example,omitempty"`
}

// bundleDay is a day of chunks in a bucket.
type bundleDay struct {
	bucket objstore.Bucket
	day    int64
}

// List lists the chunks that overlap the days, and counts the other objects.
func (b *Bucket) List(ctx context.Context, days Days, progress func(n int64)) (*Listing, error) {
	l := &Listing{bundles: map[bundleDay][]skipstore.ListedBundle{}}
	for name, o := range b.Chunks {
		err := o.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
			if b.isIndex(info.Key) || takeOwn(l, o.Bucket, info) {
				return nil
			}
			chunk, err := o.ParseChunkKey(info.Key)
			if err != nil {
				l.Others++
				l.Example = info.Key
				return nil //nolint:nilerr // it is counted
			}
			progress(1)
			switch {
			case !days.Touch(chunk.ChunkRef):
			case b.Periods[b.Periods.At(chunk.From)].ObjectStore == name:
				l.Objects = append(l.Objects, Object{ChunkName: chunk, Size: info.Size, ModTime: info.ModTime})
			case b.StoreOf(chunk).Bucket.Name() != o.Bucket.Name():
				l.InWrongStore = append(l.InWrongStore, chunk)
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list chunks in %s: %w", o.Bucket.Name(), err)
		}
	}
	return l, nil
}

// ownPrefix is the prefix of objects that Loki does not have, except skip indexes.
const ownPrefix = "__logstore__/"

// takeOwn counts an object, and returns true, if only logstore writes such objects.
func takeOwn(l *Listing, in objstore.Bucket, info objstore.ObjectInfo) bool {
	if name, ok := skipstore.ParseBundleKey(info.Key); ok {
		l.Bundles++
		l.BundleBytes += info.Size
		first, last := name.Days()
		for day := first; day <= last; day++ {
			d := bundleDay{in, day}
			l.bundles[d] = append(l.bundles[d], skipstore.ListedBundle{BundleName: name, Size: info.Size})
		}
		return true
	}
	if strings.HasPrefix(info.Key, ownPrefix) || strings.HasPrefix(info.Key, skipstore.BundlePrefix) {
		l.Own++
		return true
	}
	if !strings.HasPrefix(info.Key, skipstore.SinglePrefix) {
		return false
	}
	l.SkipIndexes++
	l.SkipIndexBytes += info.Size
	return true
}

// NameOf returns a chunk with the layout of its key.
func (b *Bucket) NameOf(ref model.ChunkRef) schema.ChunkName {
	return schema.ChunkName{ChunkRef: ref, Layout: b.Periods.LayoutOf(ref.From)}
}

// TableDay names a table by its period and day.
type TableDay struct {
	Period int
	Day    int64
}

// TableDay returns the table's period and day.
func (t *Table) TableDay() TableDay { return TableDay{t.Period, t.Day} }

// OwnTable returns the table of the day on which a chunk begins; those of other days that it overlaps reference it,
// too.
func (b *Bucket) OwnTable(ref model.ChunkRef) TableDay {
	return TableDay{b.Periods.At(ref.From), schema.Day(ref.From)}
}

func (b *Bucket) isIndex(key string) bool {
	for i := range b.Periods {
		if p := b.Periods[i].PathPrefix; p != "" && strings.HasPrefix(key, p) {
			return true
		}
	}
	return false
}

// StoreOf returns the object store of a chunk.
func (b *Bucket) StoreOf(c schema.ChunkName) store.ObjectStore {
	return b.Chunks[b.Periods[b.Periods.At(c.From)].ObjectStore]
}

// Get fetches a chunk's object.
func (b *Bucket) Get(ctx context.Context, c schema.ChunkName) ([]byte, error) {
	o := b.StoreOf(c)
	return o.Bucket.Get(ctx, o.ChunkKey(c))
}

// Open fetches and opens a chunk, and retries if its checksum is wrong. If the chunk does not match its key, the error
// wraps chunk.ErrCorrupt or chunk.ErrForeign.
func (b *Bucket) Open(ctx context.Context, c schema.ChunkName) (opened *chunk.Chunk, body []byte, err error) {
	for range attempts {
		if body, err = b.Get(ctx, c); err != nil {
			return nil, nil, err
		}
		if opened, err = chunk.OpenRef(body, c.ChunkRef); !errors.Is(err, chunk.ErrChecksum) {
			break
		}
	}
	return opened, body, err
}

// has reports whether a chunk's object exists.
func (b *Bucket) has(ctx context.Context, c schema.ChunkName) (bool, error) {
	o := b.StoreOf(c)
	_, err := o.Bucket.Stat(ctx, o.ChunkKey(c))
	if errors.Is(err, objstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// temp creates an empty temporary file for an index file, and returns its path.
func (b *Bucket) temp(pattern string) (string, error) {
	f, err := os.CreateTemp(b.Dir, strings.ReplaceAll(pattern, "/", "-")+"-*")
	if err != nil {
		return "", fmt.Errorf("cannot create temporary storage for an index file: %w", err)
	}
	return filepath.Clean(f.Name()), f.Close()
}
