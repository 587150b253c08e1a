//go:build linux

package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// findDeletedSkipIndex decodes all skip indexes and copies in the bucket, whether their chunks exist or not.
func (w *world) findDeletedSkipIndex(b *fsck.Bucket) (message string) {
	for _, store := range b.Chunks {
		message = cmp.Or(message, w.findDeletedSkipIndexIn(store.Bucket))
	}
	return message
}

func (w *world) findDeletedSkipIndexIn(in objstore.Bucket) string {
	ctx := context.Background()
	var objects []skipstore.ListedBundle
	w.must(in.List(ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
		name, ok := skipstore.ParseBundleKey(o.Key)
		if !ok {
			return fmt.Errorf("invalid key of a bundle: %s", o.Key)
		}
		objects = append(objects, skipstore.ListedBundle{BundleName: name, Size: o.Size})
		return nil
	}))
	bundles, err := skipstore.ExpandShared(ctx, in, objects)
	w.must(err)

	for i := range bundles {
		if bundles[i].HasCopies() {
			if message := w.findDeletedCopy(in, &bundles[i]); message != "" {
				return message
			}
			continue
		}
		data, directory, err := bundles[i].Read(ctx, in)
		if directory == nil {
			return fmt.Sprintf("bundle %s cannot be read: %v", bundles[i].ID(), err)
		}
		for _, ref := range directory.Refs() {
			if ref.Tenant == busyTenant {
				continue
			}
			index, _, err := skipindex.Open(directory.Object(data, ref), ref)
			w.must(err)
			w.count("skip indexes examined")
			for k := range index.Blocks {
				if trace := w.oracle.traceIn(index, &index.Blocks[k]); trace != "" {
					return fmt.Sprintf("skip index %s in %s has %s", schema.ContentKey(ref), bundles[i].ID(), trace)
				}
			}
		}
	}
	return ""
}

// traceIn returns what the skip index of a block says that only deleted lines can explain.
func (o *oracle) traceIn(index *skipindex.ChunkIndex, block *skipindex.Block) (trace string) {
	var times []int64
	values := map[string]bool{"": true}
	for _, l := range o.all {
		if l.presence == forbidden || l.tenant != index.Ref.Tenant || l.Timestamp < block.MinTime ||
			l.Timestamp > block.MaxTime || schema.Fingerprint(l.Stream) != index.Ref.Fingerprint {
			continue
		}
		times = append(times, l.Timestamp)
		for _, pair := range l.Metadata {
			values[pair.Value] = true
		}
		for _, level := range l.levels {
			values[level] = true
		}
		values[logline.DefaultDetector.OfLine([]byte(l.Line)).String()] = true // for skipindex.LineLevels
	}

	if !slices.Contains(times, block.MinTime) || !slices.Contains(times, block.MaxTime) {
		return "the timestamp of a deleted line"
	}
	if block.Unique && block.Entries > len(times) {
		return fmt.Sprintf("%d lines where %d are left", block.Entries, len(times))
	}
	block.EachMetadata(func(c *column.Column) {
		for _, value := range c.Values {
			if !values[value] {
				trace = fmt.Sprintf("the deleted metadata %s=%q", c.Name, value)
			}
		}
	})
	return trace
}

// findStrayShortForm looks for a short form without its index file. The others have only the streams of their files.
func (w *world) findStrayShortForm(b *fsck.Bucket) string {
	for _, in := range b.Index {
		var keys []string
		ofFiles := map[string]bool{}
		w.must(in.List(context.Background(), "", func(o objstore.ObjectInfo) error {
			keys, ofFiles[shipper.ShortKey(o.Key, o.Size)] = append(keys, o.Key), true
			return nil
		}))
		for _, key := range keys {
			if strings.HasPrefix(key, shipper.ShortPrefix) && !ofFiles[key] {
				return fmt.Sprintf("short form %s has outlived its index file", key)
			}
		}
	}
	return ""
}

// findDeletedStream looks in all index files, superseded or not, for a stream of which every line is deleted.
func (w *world) findDeletedStream(b *fsck.Bucket) (message string) {
	// Rows of label names have the empty tenant.
	busyID := schema.SeriesIDOf(busyStream).String()
	left := map[string]bool{busyID: true, busyTenant + busyID: true}
	for _, l := range w.oracle.all {
		if l.presence != forbidden {
			id := schema.SeriesIDOf(l.Stream).String()
			left[id] = true
			left[l.tenant+id] = true
		}
	}

	ctx := context.Background()
	tables, err := b.Tables(ctx, fsck.AllDays)
	w.must(err)
	for _, t := range tables {
		for _, f := range t.Files {
			check := func(tenant string, id schema.SeriesID) {
				if !left[tenant+id.String()] {
					message = fmt.Sprintf("index file %s has the deleted stream %s of %q", f.Key, id, tenant)
				}
			}
			err := b.Scan(ctx, &t, &f, fsck.Visitor{
				Chunk: func(n fsck.Referenced) error {
					check(n.Tenant, n.Series)
					return nil
				},
				Row: func(_ string, _, _ []byte, row schema.ParsedRow, err error) error {
					check(string(row.Tenant), row.Series)
					return err
				},
			})
			if err != nil {
				return err.Error()
			}
		}
	}
	return message
}
