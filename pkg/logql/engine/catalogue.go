package engine

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Catalogue has the fields of all entries of some streams in a time range: their metadata, and the fields of the lines
// that are written in JSON or logfmt.
type Catalogue struct {
	// Fields are sorted by name and source.
	Fields []CatalogueField
	// Partial is set if a bound was reached, so that entries may have further fields.
	Partial bool
}

// Type implements Value.
func (Catalogue) Type() string { return "catalogue" }

// CatalogueField is a field of a Catalogue.
type CatalogueField struct {
	// Name is the label that a query gets, with the suffix _extracted if the stream has a label of that name.
	Name string
	// Source is "json" or "logfmt", and empty for structured metadata.
	Source string
	// Path has the keys that lead to a field of JSON.
	Path []string
	Kind skipindex.FieldKind
	// Arrays is set if some line may have an array in the place of the field.
	Arrays bool
	// Values estimates the number of distinct values. It is the greatest number in a block.
	Values int
	// Group is the value of the label Params.NumbersBy.
	Group string
}

// The bounds of a catalogue.
const (
	maxCatalogueFields = 10_000
	maxCatalogueChunks = 20_000
	// maxCatalogueRead bounds the bytes of lines that are parsed, because their blocks have no catalogue or reach
	// beyond the time range.
	maxCatalogueRead = 32 << 20
	// maxGroupRead is the same for each group of Params.NumbersBy.
	maxGroupRead = 1 << 20
	// catalogueRoom bounds the values that are counted in such a block.
	catalogueRoom = 64 << 10
)

var sourceNames = [...]string{skipindex.JSON: "json", skipindex.Logfmt: "logfmt", sourceMetadata: ""}

// sourceMetadata takes the place of the parser for structured metadata.
const sourceMetadata = skipindex.Parsers

// cataloguer merges the catalogues of blocks.
type cataloguer struct {
	q    *query
	span model.Interval
	// readable is the number of bytes that may still be parsed, for each group.
	readable map[string]*atomic.Int64
	partial  atomic.Bool

	mu     sync.Mutex
	fields map[catalogueKey]*skipindex.Field
}

type catalogueKey struct {
	source skipindex.Parser
	name   string
	group  string
}

// unlistedChunk is a chunk with blocks that may have to be parsed. Without a block index these are all of its blocks.
type unlistedChunk struct {
	boundedChunk
	stream     *stream
	blockIndex logql.BlockIndex
	numbers    []int
}

// runCatalogue returns the catalogue of the streams of a log query. It ignores the stages.
//
// It first merges the catalogues of the blocks within the time range. Then it parses, the newest first, the blocks
// that may add to them.
func (q *query) runCatalogue(ctx context.Context, expr *syntax.LogQuery) (Value, error) {
	c := &cataloguer{q: q, fields: map[catalogueKey]*skipindex.Field{}}
	c.span = model.Interval{Start: q.p.Start, End: max(q.p.End, min(q.p.Start, math.MaxInt64-1)+1)}
	streams, err := q.selectStreams(ctx, expr.Matchers, c.span, func(int64, int64) bool { return true })
	if err != nil {
		return nil, err
	}
	c.allot(streams)
	var chunks []unlistedChunk
	for _, st := range streams {
		for _, p := range st.chunks {
			chunks = append(chunks, unlistedChunk{boundedChunk: p, stream: st})
		}
	}
	slices.SortStableFunc(chunks, func(x, y unlistedChunk) int { return cmp.Compare(y.last, x.last) })
	if len(chunks) > maxCatalogueChunks {
		chunks = chunks[:maxCatalogueChunks]
		c.partial.Store(true)
	}
	q.acct.chunks.Add(int64(len(chunks)))
	for _, pass := range []func(context.Context, *unlistedChunk) error{c.list, c.parse} {
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(q.openers)
		for i := 0; i < len(chunks) && ctx.Err() == nil; i++ {
			g.Go(func() error { return pass(ctx, &chunks[i]) })
		}
		if err := g.Wait(); err != nil {
			return nil, err
		}
	}
	return c.result(), ctx.Err()
}

// allot sets the bytes that may be parsed.
func (c *cataloguer) allot(streams []*stream) {
	c.readable = map[string]*atomic.Int64{}
	for _, st := range streams {
		if c.readable[c.groupOf(st)] == nil {
			c.readable[c.groupOf(st)] = &atomic.Int64{}
		}
	}

	each := int64(maxCatalogueRead)
	if c.q.p.NumbersBy != "" {
		each = maxGroupRead
	}
	for _, left := range c.readable {
		left.Store(min(each, cmp.Or(c.q.lim.MaxBytesRead, math.MaxInt64)/2/int64(len(c.readable))))
	}
}

func (c *cataloguer) groupOf(st *stream) string { return st.labels.Get(c.q.p.NumbersBy) }

// list merges the catalogues of a chunk's blocks, and notes the blocks for which these do not suffice.
func (c *cataloguer) list(ctx context.Context, u *unlistedChunk) (err error) {
	if p, ok := u.LazyChunk.(logql.LazyChunk); ok {
		u.blockIndex, err = p.BlockIndex(ctx, skipindex.Columns|skipindex.FieldCatalogue|maskParts(p))
	}
	if u.blockIndex == nil || err != nil {
		return err
	}
	slot := cpupool.NewSlot(ctx)
	defer slot.Release()
	if err := slot.Acquire(); err != nil {
		return err
	}
	blocks := u.blockIndex.Blocks()
	for i := range blocks {
		b := &blocks[i]
		if !b.Touches(c.span.Start, c.span.End-1) {
			continue
		}
		inside := c.span.Contains(b.MinTime) && c.span.Contains(b.MaxTime)
		if inside && !masked(u.Mask(), b) && eachListed(b, func(f *skipindex.Field) { c.add(u.stream, f) }) {
			c.q.acct.described.Add(1)
		} else {
			u.numbers = append(u.numbers, i)
		}
	}
	if len(u.numbers) == 0 {
		u.LazyChunk, u.blockIndex = nil, nil // Their memory is not needed for the second pass.
	}
	return nil
}

// eachListed calls fn with the fields and the metadata in the skip index of a block. It reports whether these are all.
func eachListed(b *skipindex.Block, fn func(*skipindex.Field)) bool {
	all := b.EachField(fn) && b.Coverage(skipindex.JSON).ListsAll() && b.Coverage(skipindex.Logfmt).ListsAll()
	if b.MetaBytes == 0 {
		return all
	}
	return b.EachMetadata(func(c *skipindex.Column) {
		f := metadataField(c.Name, c.Values...)
		if c.Values == nil {
			f.Kind = skipindex.String // It has too many values for a column.
		}
		fn(f)
	}) && all
}

func metadataField(name string, values ...string) *skipindex.Field {
	f := &skipindex.Field{FieldName: skipindex.FieldName{Parser: sourceMetadata, Name: name}, Values: len(values)}
	for i := 0; i < len(values) && f.Kind != skipindex.String; i++ {
		f.Kind = f.Kind.With(pipeline.KindOf(values[i]))
	}
	return f
}

// parse merges the fields of the blocks that list has left, as long as the budget lasts.
func (c *cataloguer) parse(ctx context.Context, u *unlistedChunk) error {
	if u.LazyChunk == nil {
		return nil
	}
	opened, err := c.open(ctx, u)
	if opened == nil || err != nil {
		return err
	}
	slot, batch := cpupool.NewSlot(ctx), chunk.GetBatch()
	defer slot.Release()
	defer chunk.PutBatch(batch)
	for i := range slices.Backward(opened.Blocks) {
		block := &opened.Blocks[i]
		if block.Entries == 0 || !c.span.Overlaps(block.MinTime, block.MaxTime) {
			continue
		}
		if !c.mayRead(u.stream) {
			return nil
		}
		if err := c.addBlock(slot, u.stream, block, batch); err != nil {
			return err
		}
	}
	return nil
}

// open returns a chunk with the blocks to parse, nil if there are none or the budget is used up.
func (c *cataloguer) open(ctx context.Context, u *unlistedChunk) (*chunk.Chunk, error) {
	if u.blockIndex == nil {
		if !c.mayRead(u.stream) {
			return nil, nil
		}
		return u.Open(ctx)
	}
	// A block that reaches beyond the time range mostly has no other fields than those within.
	numbers := slices.DeleteFunc(u.numbers, func(i int) bool {
		known := true
		return !masked(u.Mask(), &u.blockIndex.Blocks()[i]) && eachListed(&u.blockIndex.Blocks()[i], func(f *skipindex.Field) {
			known = known && c.has(u.stream, f)
		}) && known
	})
	if len(numbers) == 0 || !c.mayRead(u.stream) {
		return nil, nil
	}
	return u.blockIndex.Read(ctx, numbers)
}

// mayRead reports whether the budget allows parsing another block. If not, the catalogue is partial.
func (c *cataloguer) mayRead(st *stream) bool {
	if c.readable[c.groupOf(st)].Load() <= 0 {
		c.partial.Store(true)
		return false
	}
	return true
}

// addBlock loads a block into the batch, and merges the fields of its entries within the time range.
func (c *cataloguer) addBlock(slot *cpupool.Slot, st *stream, block *chunk.Block, batch *chunk.Batch) error {
	if err := slot.Acquire(); err != nil {
		return err
	}
	if err := c.q.acct.load(batch, block); err != nil {
		return err
	}
	if err := batch.Decode(); err != nil {
		return err
	}
	c.readable[c.groupOf(st)].Add(-int64(len(batch.Buf)))
	from, _ := slices.BinarySearch(batch.Ts, c.span.Start)
	to, _ := slices.BinarySearch(batch.Ts, c.span.End)
	c.q.acct.lines.Add(int64(to - from))
	found := pipeline.Catalogue(slot, batch, from, to, catalogueRoom)
	if !found.Coverage[skipindex.JSON].ListsAll() || !found.Coverage[skipindex.Logfmt].ListsAll() {
		c.partial.Store(true)
	}
	for i := range found.Fields {
		c.add(st, &found.Fields[i])
	}
	values := map[string]map[string]bool{}
	var pairs []model.Pair
	for i := from; i < to && batch.Meta != nil; i++ {
		pairs = batch.Metadata(i, pairs[:0])
		for _, p := range pairs {
			if values[p.Name] == nil {
				values[p.Name] = map[string]bool{}
			}
			values[p.Name][p.Value] = true
		}
	}
	for name, set := range values {
		c.add(st, metadataField(name, slices.Collect(maps.Keys(set))...))
	}
	return nil
}

// keyOf returns false for an entry of a block's catalogue that is no field of the streams.
func (c *cataloguer) keyOf(st *stream, f *skipindex.Field) (catalogueKey, bool) {
	if c.q.p.NumbersBy != "" && !f.Kind.IsNumber() {
		return catalogueKey{}, false
	}
	listed := f.Kind != skipindex.NoKind && f.Kind != skipindex.Object
	return catalogueKey{f.Parser, pipeline.LabelOf(st.labels, f.Name), c.groupOf(st)}, listed
}

// has reports whether a field would add neither a name nor a kind.
func (c *cataloguer) has(st *stream, f *skipindex.Field) bool {
	key, listed := c.keyOf(st, f)
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.fields[key]
	return !listed || known != nil && known.Kind.With(f.Kind) == known.Kind && (known.Irregular || !f.Irregular)
}

func (c *cataloguer) add(st *stream, f *skipindex.Field) {
	key, listed := c.keyOf(st, f)
	if !listed {
		return
	}
	path := cmp.Or(f.Path, f.Name)
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.fields[key]
	if known == nil {
		if len(c.fields) == maxCatalogueFields {
			c.partial.Store(true)
			return
		}
		known, key.name = &skipindex.Field{}, strings.Clone(key.name)
		c.fields[key] = known
	}
	if known.Path == "" || path < known.Path { // The least path wins, whatever the order of the blocks.
		known.Path = strings.Clone(path)
	}
	known.Kind, known.Values = known.Kind.With(f.Kind), max(known.Values, f.Values)
	known.Irregular = known.Irregular || f.Irregular
}

func (c *cataloguer) result() Catalogue {
	out := Catalogue{Partial: c.partial.Load()}
	for key, f := range c.fields {
		field := CatalogueField{Name: key.name, Source: sourceNames[key.source], Kind: f.Kind, Values: f.Values}
		field.Group = key.group
		if key.source == skipindex.JSON {
			field.Path, field.Arrays = strings.Split(f.Path, skipindex.PathSeparator), f.Irregular
		}
		out.Fields = append(out.Fields, field)
	}
	slices.SortFunc(out.Fields, func(x, y CatalogueField) int {
		return cmp.Or(strings.Compare(x.Name, y.Name), strings.Compare(x.Source, y.Source))
	})
	return out
}
