package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// This file has the one reader of a table that a compactor may change meanwhile. Only Check and the commands that show
// or repair single files read index files by themselves.

// tableAttempts is how often ChunksOf reads a table whose files are removed while it reads them.
const tableAttempts = 20

// Contents are the chunks that a table references.
type Contents struct {
	// Table has the files that were listed, including the superseded ones.
	Table
	// Chunks has each chunk once, in the order of CompareRefs.
	Chunks []schema.ChunkName
	// FilesOf has the files that reference each chunk, and are not superseded.
	FilesOf map[model.ChunkRef][]*File
}

// ChunksOf returns the chunks that a table references now, while a compactor may change the table. It ignores t.Files.
//
// The result has all lines that the table had before the call and still has after it. It has no chunk that was replaced
// before the call. It may have both the old and the new chunks of a compaction that happens during the call.
//
// If the error wraps ErrDamaged, the result has the chunks of the intact files.
func (b *Bucket) ChunksOf(ctx context.Context, t Table) (contents *Contents, err error) {
	for attempt := range tableAttempts {
		if contents, err = b.chunksOnce(ctx, t); !errors.Is(err, objstore.ErrNotFound) {
			return contents, err
		}
		// A listing may lag behind the removal.
		if err := backoff.Sleep(ctx, backoff.Delay(10*time.Millisecond, 5*time.Second, attempt)); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("cannot read table %s, whose files keep disappearing: %w", t.Name, err)
}

func (b *Bucket) chunksOnce(ctx context.Context, t Table) (*Contents, error) {
	// The manifests are read before the listing. A later manifest would supersede listed files by unlisted ones.
	var superseded map[string]bool
	if b.Superseded != nil {
		var err error
		if superseded, err = b.Superseded(ctx, b.Index[t.Period], t.Name); err != nil {
			return nil, err
		}
	}
	// A listing is not atomic, so it can miss both a removed file and its replacement. The first listing reveals that.
	t.Files = nil
	listings := []Table{t, t}
	for i := range listings {
		if err := b.listFiles(ctx, t.Period, listings[i:i+1]); err != nil {
			return nil, fmt.Errorf("cannot list table %s in %s: %w", t.Name, b.Index[t.Period].Name(), err)
		}
	}
	t = listings[1]
	for _, earlier := range listings[0].Files {
		isListed := slices.ContainsFunc(t.Files, func(f File) bool { return f.Key == earlier.Key })
		if !isListed && !superseded[earlier.Key] {
			return nil, fmt.Errorf("index file %s: %w", earlier.Key, objstore.ErrNotFound)
		}
	}

	contents := &Contents{Table: t, FilesOf: map[model.ChunkRef][]*File{}}
	var damage error
	for i := range t.Files {
		if superseded[t.Files[i].Key] {
			continue
		}
		err := b.Scan(ctx, &t, &t.Files[i], Visitor{Chunk: contents.collector(&t.Files[i])})
		if err != nil && !errors.Is(err, ErrDamaged) {
			return nil, err
		}
		damage = cmp.Or(damage, err)
	}
	contents.Chunks = sortChunks(contents.Chunks)
	return contents, damage
}

// collector returns a function that adds the chunks of a file.
func (c *Contents) collector(f *File) func(Referenced) error {
	tenant, onlyThis := "", []*File{f}
	return func(n Referenced) error {
		// A tenant is a part of the chunk's key, and would keep the whole key in memory.
		if n.Tenant != tenant {
			tenant = strings.Clone(n.Tenant)
		}
		n.Tenant = tenant
		switch files := c.FilesOf[n.ChunkRef]; {
		case files == nil:
			c.Chunks, c.FilesOf[n.ChunkRef] = append(c.Chunks, n.ChunkName), onlyThis
		case files[len(files)-1] != f:
			c.FilesOf[n.ChunkRef] = append(files, f)
		}
		return nil
	}
}

// EachTable calls fn with the contents of the tables of some days, oldest first. It leaves out the chunks that overlap
// none of the days. progress may be nil.
func (b *Bucket) EachTable(ctx context.Context, days Days, progress Progress, fn func(*Contents) error) error {
	tables, err := b.Tables(ctx, days)
	if err != nil {
		return err
	}
	progress.Add(len(tables), 0)
	for _, table := range tables {
		contents, err := b.ChunksOf(ctx, table)
		if err != nil {
			return err
		}
		isOfOtherDays := func(name schema.ChunkName) bool { return !days.Touch(name.ChunkRef) }
		contents.Chunks = slices.DeleteFunc(contents.Chunks, isOfOtherDays)
		if err := fn(contents); err != nil {
			return err
		}
		progress.Add(0, 1)
	}
	return nil
}

// Indexed returns the chunks that the tables of the days reference, each once and in the order of CompareRefs.
func (b *Bucket) Indexed(ctx context.Context, days Days, progress Progress) ([]schema.ChunkName, error) {
	var tables [][]schema.ChunkName
	err := b.EachTable(ctx, days, progress, func(c *Contents) error {
		tables = append(tables, c.Chunks)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return sortChunks(slices.Concat(tables...)), nil
}

// unnamed returns the keys of those chunks that no intact index file references.
func (b *Bucket) unnamed(ctx context.Context, chunks []schema.ChunkName) (map[string]bool, error) {
	keys := map[string]bool{}
	if len(chunks) == 0 {
		return keys, nil
	}
	days, left := NoDays, map[model.ChunkRef]schema.ChunkName{}
	for _, name := range chunks {
		days, left[name.ChunkRef] = days.With(name.ChunkRef), name
	}
	tables, err := b.Tables(ctx, days)
	if err != nil {
		return nil, err
	}
	for _, table := range tables {
		contents, err := b.ChunksOf(ctx, table)
		if err != nil && !errors.Is(err, ErrDamaged) {
			return nil, err
		}
		for _, name := range contents.Chunks {
			delete(left, name.ChunkRef)
		}
	}
	for name := range maps.Values(left) {
		keys[name.Key()] = true
	}
	return keys, nil
}

// CompareRefs orders chunks by their times first.
func CompareRefs(a, b model.ChunkRef) int {
	if a.From != b.From {
		return cmp.Compare(a.From, b.From)
	}
	return cmp.Or(cmp.Compare(a.Through, b.Through), cmp.Compare(a.Fingerprint, b.Fingerprint),
		cmp.Compare(a.Checksum, b.Checksum), strings.Compare(a.Tenant, b.Tenant))
}

// sortChunks sorts chunks, and keeps each once.
func sortChunks(chunks []schema.ChunkName) []schema.ChunkName {
	slices.SortFunc(chunks, func(a, b schema.ChunkName) int { return CompareRefs(a.ChunkRef, b.ChunkRef) })
	return slices.CompactFunc(chunks, func(a, b schema.ChunkName) bool { return a.ChunkRef == b.ChunkRef })
}
