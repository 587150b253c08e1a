package harness

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"logstore/internal/decbuf"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// daily is a bucket with one day of logs, which it copies to other days: their index and skip indexes are as if the
// same lines had been pushed on these days, too. Of their chunks, it stores only those that may contain one of some
// texts.
type daily struct {
	t      *testing.T
	period *schema.PeriodConfig
	bucket objstore.Bucket
	store  *store.Store
	Ship   *shipper.Shipper
	// texts are those that will be searched for. once is the one that only the first day contains.
	texts []string
	once  string
	// streams are those of the day, described its chunks in the order of bundles, with their skip indexes.
	streams   map[uint64]labels.Labels
	Described []describedChunk
}

type describedChunk struct {
	schema.ChunkName
	skipIndex []byte
	// opened is the chunk if its skip index does not rule out all of the texts.
	opened *chunk.Chunk
}

// OpenDaily reads a day from a bucket. file is the configuration of a store with this bucket.
func OpenDaily(t *testing.T, file string, day time.Time, texts []string, once string) *daily {
	t.Helper()
	setup, err := config.Load([]string{"-config.file=" + file}, func(string) (string, bool) { return "", false })
	require.NoError(t, err)
	bs, err := bucketset.New(setup.Config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, bs.Close()) })
	chunks, err := bs.Chunks()
	require.NoError(t, err)
	d := &daily{t: t, period: &bs.Periods[0], texts: texts, once: once, streams: map[uint64]labels.Labels{}}
	d.bucket = chunks[d.period.ObjectStore].Bucket
	cfg := shipper.DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation, cfg.TSDB.CacheLocation = t.TempDir(), t.TempDir(), t.TempDir()
	d.Ship, err = shipper.New(cfg, shipper.Deps{Periods: bs.Periods, Bucket: func(int) objstore.Bucket { return d.bucket }, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	d.store, err = store.New(store.Deps{Periods: bs.Periods, Stores: chunks, Index: d.Ship, SkipIndexes: skipstore.DefaultConfig})
	require.NoError(t, err)
	d.read(bs.Periods, day)
	return d
}

const DailyTenant = "fake"

// read loads the day's chunk references and skip indexes, and opens the chunks that queries read.
func (d *daily) read(periods schema.Periods, day time.Time) {
	d.t.Helper()
	ctx := tenant.Inject(d.t.Context(), DailyTenant)
	all := logql.Selection{Interval: model.Interval{Start: day.UnixNano(), End: day.Add(24 * time.Hour).UnixNano()}}
	series, err := d.Ship.Select(ctx, DailyTenant, all, periods.DayRangesOf(all.Interval))
	require.NoError(d.t, err)
	for _, s := range series {
		for _, c := range s.Chunks {
			d.streams[c.Fingerprint] = s.Labels
			d.Described = append(d.Described, describedChunk{ChunkName: c})
		}
	}
	slices.SortFunc(d.Described, func(x, y describedChunk) int { return skipindex.CompareBundled(x.ChunkRef, y.ChunkRef) })
	var listed []skipstore.ListedBundle
	require.NoError(d.t, d.bucket.List(ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
		name, ok := skipstore.ParseBundleKey(o.Key)
		require.True(d.t, ok, o.Key)
		if !name.HasCopies() {
			listed = append(listed, skipstore.ListedBundle{BundleName: name, Size: o.Size})
		}
		return nil
	}))
	skipIndexes := map[model.ChunkRef][]byte{}
	for i := range listed {
		data, directory, err := listed[i].Read(ctx, d.bucket)
		require.NoError(d.t, err)
		require.NotNil(d.t, directory, listed[i].Key())
		for _, ref := range directory.Refs() {
			skipIndexes[ref] = directory.Object(data, ref)
		}
	}
	shared := d.overlapping()
	for i := range d.Described {
		c := &d.Described[i]
		c.skipIndex = skipIndexes[c.ChunkRef]
		require.NotNil(d.t, c.skipIndex, "each chunk has its skip index in a pack")
		if shared[c.ChunkRef] || d.mayRead(c) {
			c.opened, err = d.store.OpenChunk(ctx, c.ChunkName)
			require.NoError(d.t, err)
		}
	}
}

// overlapping returns the chunks that overlap in time with another one of their stream. They may have the same lines,
// so queries decompress them to count.
func (d *daily) overlapping() map[model.ChunkRef]bool {
	out, last := map[model.ChunkRef]bool{}, map[uint64]model.ChunkRef{}
	for _, c := range d.Described {
		before, ok := last[c.Fingerprint]
		if ok && c.From <= before.Through {
			out[c.ChunkRef], out[before] = true, true
		}
		if !ok || c.Through > before.Through {
			last[c.Fingerprint] = c.ChunkRef
		}
	}
	return out
}

// mayRead reports whether a query reads the chunk: a search for one of the texts in lines or as a trace_id, because
// the filters do not exclude it, or a count, because the skip index does not have all timestamps.
func (d *daily) mayRead(c *describedChunk) bool {
	d.t.Helper()
	o, l, err := skipindex.Open(c.skipIndex, c.ChunkRef)
	require.NoError(d.t, err)
	if slices.ContainsFunc(o.Blocks, func(b skipindex.Block) bool { return !b.HasTimes() }) {
		return true
	}
	parts := skipindex.Bytes{Head: c.skipIndex[:l.Directory], Columns: c.skipIndex[l.Directory:l.Columns]}
	for z, n := 0, (l.Filters-l.Columns)/skipindex.Zones; z < skipindex.Zones; z++ {
		parts.Zones[z] = c.skipIndex[l.Columns+z*n:][:n]
	}
	var probes []skipindex.Probe
	for _, text := range d.texts {
		probes = append(probes, skipindex.Text(text, false), skipindex.Pair("trace_id", text))
	}
	for _, probe := range probes {
		predicates := []skipindex.Predicate{{probe}}
		o, err := skipindex.OpenParts(&parts, skipindex.Wanted(predicates), c.ChunkRef)
		require.NoError(d.t, err)
		if slices.ContainsFunc(o.Blocks, func(b skipindex.Block) bool { return b.MayContain(predicates) }) {
			return true
		}
	}
	return false
}

// insteadOfOnce replaces the text once in the lines of the other days.
const insteadOfOnce = "7f3b18cd-92e1-4f70-8a65-d4c3b2a19087"

// maxDailyPack is the maximum size of a bundle of a past day, in bytes.
const maxDailyPack = 16 << 20

// Repeat writes a copy of the day to the bucket, so many days before the first one.
func (d *daily) Repeat(daysBefore int) {
	d.t.Helper()
	ctx := tenant.Inject(d.t.Context(), DailyTenant)
	by := -time.Duration(daysBefore) * 24 * time.Hour
	entries := make([]schema.IndexEntry, len(d.Described))
	moved := make([]describedChunk, len(d.Described))
	var g errgroup.Group
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i := range d.Described {
		g.Go(func() (err error) {
			c := &d.Described[i]
			if c.opened != nil {
				moved[i], err = d.moveChunk(ctx, c, by)
			} else {
				moved[i], err = moveSkipIndex(c, by)
			}
			entries[i] = schema.IndexEntry{Ref: moved[i].ChunkRef, Labels: d.streams[c.Fingerprint], KB: c.KB, Entries: c.Entries}
			return err
		})
	}
	require.NoError(d.t, g.Wait())
	slices.SortFunc(moved, func(x, y describedChunk) int { return skipindex.CompareBundled(x.ChunkRef, y.ChunkRef) })
	var random [16]byte
	_, _ = rand.Read(random[:])
	name := skipstore.BundleName{Tenant: DailyTenant, Table: d.period.Table(schema.Day(moved[0].From)), State: skipstore.BundleVersions + hex.EncodeToString(random[:])}
	w := skipindex.BundleWriter{Tenant: DailyTenant}
	for i, c := range moved {
		w.Add(c.ChunkRef, c.skipIndex)
		if i == len(moved)-1 || w.Size()+len(moved[i+1].skipIndex) > maxDailyPack {
			var data []byte
			data, name.BundleLayout = w.Bytes()
			name.First, name.Last = w.First(), w.Last()
			require.NoError(d.t, d.bucket.Put(ctx, name.Key(), data))
			w, name.Part = skipindex.BundleWriter{Tenant: DailyTenant}, name.Part+1
		}
	}
	require.NoError(d.t, d.store.PutIndex(ctx, entries))
}

// moveChunk stores a chunk with the same lines at other times, and builds its skip index.
func (d *daily) moveChunk(ctx context.Context, c *describedChunk, by time.Duration) (out describedChunk, err error) {
	b, batch := chunk.NewBuilder(c.opened.Version), chunk.GetBatch()
	defer chunk.PutBatch(batch)
	var pairs []model.Pair
	for i := range c.opened.Blocks {
		if err := errors.Join(batch.Decompress(&c.opened.Blocks[i]), batch.Decode()); err != nil {
			return out, err
		}
		for k, ts := range batch.Ts {
			line := bytes.ReplaceAll(batch.Line(k), []byte(d.once), []byte(insteadOfOnce))
			pairs = batch.Metadata(k, pairs[:0])
			if err := b.Append(ts+int64(by), line, pairs); err != nil {
				return out, err
			}
		}
		b.Cut()
	}
	moved := b.Chunk()
	moved.Tenant, moved.Fingerprint, moved.Labels = c.Tenant, c.Fingerprint, c.opened.Labels
	object, ref, err := chunk.Marshal(moved, chunk.Options{Encoding: c.opened.Encoding, Version4: c.opened.Version >= chunk.Version4})
	if err != nil {
		return out, err
	}
	if _, err := d.store.PutObject(ctx, ref, object); err != nil {
		return out, err
	}
	out.ChunkRef = ref
	o, err := skipstore.DefaultConfig.Describe(object, ref, nil)
	if err == nil {
		out.skipIndex = o.Append(nil)
	}
	return out, err
}

// moveSkipIndex is moveChunk for the skip index alone. Only its timestamps depend on the day.
func moveSkipIndex(c *describedChunk, by time.Duration) (out describedChunk, err error) {
	data := bytes.Clone(c.skipIndex)
	o, l, err := skipindex.Open(data, c.ChunkRef)
	if err != nil {
		return out, err
	}
	if err := moveColumns(data[l.Directory:l.Columns], by); err != nil {
		return out, err
	}
	o.Ref.From, o.Ref.Through = o.Ref.From+by.Milliseconds(), o.Ref.Through+by.Milliseconds()
	for i := range o.Blocks {
		o.Blocks[i].MinTime += int64(by)
		o.Blocks[i].MaxTime += int64(by)
	}
	// The object references the data, and Append computes new checksums.
	out.ChunkRef, out.skipIndex = o.Ref, o.Append(nil)
	return out, nil
}

// moveColumns changes the timestamps in the columns of blocks, whose format is in pkg/format/skipindex/FORMAT.md.
func moveColumns(columns []byte, by time.Duration) error {
	r := decbuf.Buf{B: columns}
	for len(r.B) > 0 {
		unit := map[byte]time.Duration{6: time.Millisecond, 9: time.Second}[r.Byte()&0x0f]
		times := r.Section()
		first, n := binary.Varint(times)
		moved := binary.AppendVarint(nil, first+int64(by/unit))
		if len(moved) != n {
			return fmt.Errorf("the time %d takes %d bytes instead of %d", first, len(moved), n)
		}
		copy(times, moved)
		r.Section() // lengths
		for range 2 * r.Uvarint() {
			r.Section() // names and their values
		}
	}
	if r.Failed() {
		return skipindex.ErrCorrupt
	}
	return nil
}

// Whole returns the number of chunks that each day has in the bucket.
func (d *daily) Whole() (n int) {
	for i := range d.Described {
		if d.Described[i].opened != nil {
			n++
		}
	}
	return n
}
