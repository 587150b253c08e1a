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
	"unsafe"

	"golang.org/x/sync/errgroup"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/blockplan"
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
	// Values estimates the number of distinct values. It is the greatest number in a block.
	Values int
	// Group is the value of the label CatalogueRequest.NumbersBy.
	Group string
}

// The bounds of a catalogue.
const (
	maxCatalogueFields = 10_000
	maxCatalogueChunks = 20_000
	// maxCatalogueRead bounds the bytes of lines that are parsed, because their blocks have no catalogue or reach
	// beyond the time range.
	maxCatalogueRead = 32 << 20
	// maxGroupRead is the same for each group of CatalogueRequest.NumbersBy.
	maxGroupRead = 1 << 20
	// catalogueRoom bounds the values that are counted in such a block.
	catalogueRoom = 64 << 10
)

var sourceNames = [...]string{skipindex.JSON: "json", skipindex.Logfmt: "logfmt", sourceMetadata: ""}

// sourceMetadata takes the place of the parser for structured metadata.
const sourceMetadata = skipindex.Parsers

// cataloguer merges the catalogues of blocks.
type cataloguer struct {
	q *query
	// numbersBy is CatalogueRequest.NumbersBy.
	numbersBy string
	span      model.Interval
	planner   *blockplan.Planner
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
	*blockplan.Chunk
	stream *stream
	plan   blockplan.Plan
}

// runCatalogue returns the catalogue of the streams of a log query. It ignores the stages.
//
// It first merges the catalogues of the blocks within the time range. Then it parses, the newest first, the blocks
// that may add to them.
func (q *query) runCatalogue(ctx context.Context, expr *syntax.LogQuery, numbersBy string) (Value, error) {
	c := &cataloguer{q: q, numbersBy: numbersBy, fields: map[catalogueKey]*skipindex.Field{}}
	c.span = model.Interval{Start: q.common.Start, End: max(q.common.End, min(q.common.Start, math.MaxInt64-1)+1)}
	selector := &syntax.LogQuery{Matchers: expr.Matchers}
	streams, err := q.selectStreams(ctx, selector, c.span, func(int64, int64) bool { return true }, false)
	if err != nil {
		return nil, err
	}
	c.planner = blockplan.New(blockplan.Needs{
		Detail: blockplan.Fields,
		Pins:   q.pins,
		First:  c.span.Start,
		Last:   c.span.End - 1,
	})
	c.allot(streams)
	var chunks []unlistedChunk
	for _, st := range streams {
		for i := range st.chunks {
			chunks = append(chunks, unlistedChunk{Chunk: &st.chunks[i], stream: st})
		}
	}
	slices.SortStableFunc(chunks, func(x, y unlistedChunk) int { return cmp.Compare(y.Last, x.Last) })
	if len(chunks) > maxCatalogueChunks {
		chunks = chunks[:maxCatalogueChunks]
		c.partial.Store(true)
	}
	q.acct.chunks.Add(int64(len(chunks)))
	if err := q.acct.holdPlan(int64(cap(chunks)) * int64(unsafe.Sizeof(unlistedChunk{}))); err != nil {
		return nil, err
	}
	if err := c.each(ctx, chunks, func(*unlistedChunk) int64 { return 0 }, c.list); err != nil {
		return nil, err
	}
	chunks = slices.DeleteFunc(chunks, func(u unlistedChunk) bool { return u.Chunk == nil })
	if err := c.each(ctx, chunks, c.parseBytes, c.parse); err != nil {
		return nil, err
	}
	return c.result(), ctx.Err()
}

// each calls a pass for all chunks, as many at a time as a window allows for their bytes. The pass reports the end of
// its fetch.
func (c *cataloguer) each(
	ctx context.Context, chunks []unlistedChunk, bytes func(*unlistedChunk) int64,
	pass func(ctx context.Context, u *unlistedChunk, fetched func()) error,
) error {
	g, ctx := errgroup.WithContext(ctx)
	window := c.q.newWindow(ctx)
	defer window.Close()
	for i := range chunks {
		ticket := &blockplan.Ticket{}
		if err := window.Enter(ticket, bytes(&chunks[i]), true); err != nil {
			return cmp.Or(g.Wait(), err)
		}
		g.Go(func() error {
			defer window.Leave(ticket)
			return pass(ctx, &chunks[i], func() { window.Fetched(ticket) })
		})
	}
	return g.Wait()
}

// parseBytes estimates the bytes that parse takes of the budget for lines. The window is about as large as that budget,
// so few chunks are fetched in vain.
func (c *cataloguer) parseBytes(u *unlistedChunk) (bytes int64) {
	if u.plan.Index == nil {
		const compression = 4
		return compression * c.planner.FetchBytes(u.Chunk, &u.plan)
	}
	for i := range u.plan.Steps {
		bytes += int64(u.plan.Index.Size(u.plan.Steps[i].Number))
	}
	return max(bytes, c.planner.FetchBytes(u.Chunk, &u.plan))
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
	if c.numbersBy != "" {
		each = maxGroupRead
	}
	for _, left := range c.readable {
		left.Store(min(each, cmp.Or(c.q.lim.MaxBytesRead, math.MaxInt64)/2/int64(len(c.readable))))
	}
}

func (c *cataloguer) groupOf(st *stream) string { return st.labels.Get(c.numbersBy) }

// list merges the catalogues of a chunk's blocks, and notes the blocks for which these do not suffice.
func (c *cataloguer) list(ctx context.Context, u *unlistedChunk, fetched func()) (err error) {
	u.plan, err = c.planner.Plan(ctx, u.stream.labels, u.Chunk, nil)
	if fetched(); u.plan.Index == nil || err != nil {
		return err
	}
	slot := cpupool.NewSlot(ctx)
	defer slot.Release()
	if err := slot.Acquire(); err != nil {
		return err
	}
	var unlisted []blockplan.Step
	for _, s := range u.plan.Steps {
		if s.Access == blockplan.Columns {
			if eachListed(s.Described, func(f *skipindex.Field) { c.add(u.stream, f) }) {
				c.q.acct.described.Add(1)
				continue
			}
			s.FallBack(blockplan.NoCatalogue)
		}
		unlisted = append(unlisted, s)
	}
	if u.plan.Steps = unlisted; len(unlisted) == 0 {
		*u = unlistedChunk{} // Its memory is not needed for the second pass.
	}
	return c.q.acct.holdPlan(blockplan.Memory(unlisted))
}

// eachListed calls fn with the fields and the metadata in the skip index of a block. It reports whether these are all.
func eachListed(b *skipindex.Block, fn func(*skipindex.Field)) bool {
	all := b.EachField(fn) && b.Coverage(skipindex.JSON).ListsAll() && b.Coverage(skipindex.Logfmt).ListsAll()
	if b.MetaBytes == 0 {
		return all
	}
	return b.EachMetadata(func(c *column.Column) {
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
func (c *cataloguer) parse(ctx context.Context, u *unlistedChunk, fetched func()) error {
	defer func() { u.plan = blockplan.Plan{} }() // The plan holds the blocks.
	u.plan.Steps = slices.DeleteFunc(u.plan.Steps, func(s blockplan.Step) bool { return c.addsNothing(u.stream, &s) })
	if c.planner.FetchBytes(u.Chunk, &u.plan) == 0 || !c.mayRead(u.stream) {
		return nil
	}
	err := c.planner.Fetch(ctx, u.stream.labels, u.Chunk, &u.plan)
	if fetched(); err != nil {
		return err
	}

	slot, batch := cpupool.NewSlot(ctx), chunk.GetBatch()
	defer slot.Release()
	defer chunk.PutBatch(batch)
	for i := range slices.Backward(u.plan.Steps) {
		if !c.mayRead(u.stream) {
			return nil
		}
		if err := c.addBlock(slot, u.stream, &u.plan.Steps[i], batch); err != nil {
			return err
		}
	}
	return nil
}

// addsNothing reports whether all fields of a block are known already. A block that reaches beyond the time range
// mostly has no other fields than the blocks within.
func (c *cataloguer) addsNothing(st *stream, s *blockplan.Step) bool {
	known := s.Reason == blockplan.PartlyInRange
	return known && eachListed(s.Described, func(f *skipindex.Field) { known = known && c.has(st, f) }) && known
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
func (c *cataloguer) addBlock(slot *cpupool.Slot, st *stream, s *blockplan.Step, batch *chunk.Batch) error {
	if err := slot.Acquire(); err != nil {
		return err
	}
	if err := c.q.acct.load(batch, s); err != nil {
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
	var pairs, before []model.Pair
	for i := from; i < to && batch.Meta != nil; i++ {
		pairs, before = batch.Metadata(i, before[:0]), pairs
		for k, p := range pairs {
			if k < len(before) && before[k] == p {
				continue // Most attributes are those of the entry before.
			}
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
	if c.numbersBy != "" && !f.Kind.IsNumber() && !logline.NamesStatement(f.Name) {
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
			field.Path = strings.Split(f.Path, skipindex.PathSeparator)
		}
		out.Fields = append(out.Fields, field)
	}
	slices.SortFunc(out.Fields, func(x, y CatalogueField) int {
		return cmp.Or(strings.Compare(x.Name, y.Name), strings.Compare(x.Source, y.Source))
	})
	return out
}
