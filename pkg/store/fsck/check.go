package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Kind is the kind of a problem.
type Kind string

// The kinds of problems.
const (
	// MissingObject: the index references a chunk that is not in the bucket. Queries of its time fail.
	MissingObject Kind = "missing-object"
	// NotIndexed: no file of a day references a chunk that is in the bucket. Queries do not see it.
	NotIndexed Kind = "not-indexed"
	// MissingRows: a chunk is referenced, but other rows that lookups need are missing. Some selectors do not find it.
	MissingRows Kind = "missing-rows"
	// DamagedChunk: the object is corrupt, does not match its key, is archived, or cannot be read from its disk.
	DamagedChunk Kind = "damaged-chunk"
	// DamagedIndex: an index file cannot be read.
	DamagedIndex Kind = "damaged-index"
	// BadRow: a row of an index file cannot be read.
	BadRow Kind = "bad-row"
	// OtherBucket: a member has put lines into another bucket, whose name is the key. Queries of their time warn.
	OtherBucket Kind = "other-bucket"
)

// Problem is one inconsistency.
type Problem struct {
	Kind Kind `json:"kind"`
	// Key is the object's key, of a chunk in the form of the bucket's index.
	Key string `json:"key"`
	// Table is set if the problem is in a table.
	Table  string `json:"table,omitempty"`
	Detail string `json:"detail,omitempty"`
}

// String returns the problem as a line of text.
func (p Problem) String() string {
	s := fmt.Sprintf("%s: %s", p.Kind, p.Key)
	if p.Table != "" {
		s += " in table " + p.Table
	}
	if p.Detail != "" {
		s += ": " + p.Detail
	}
	return s
}

// maxProblems bounds the problems that a report holds.
const maxProblems = 10_000

// Report is the result of a check.
type Report struct {
	Tables     int   `json:"tables"`
	IndexFiles int   `json:"index_files"`
	IndexBytes int64 `json:"index_bytes"`
	Rows       int64 `json:"rows"`
	ChunkRefs  int64 `json:"chunk_refs"`
	Chunks     int   `json:"chunks"`
	ChunkBytes int64 `json:"chunk_bytes"`
	Entries    int64 `json:"entries"`
	// Young counts chunks that are not indexed yet, Redundant those that need not be: all of their entries are in other
	// chunks or were deleted.
	Young     int `json:"young"`
	Redundant int `json:"redundant"`
	// Leaving counts chunks with deletion marks: retention, a delete request or a merge removed them from the index,
	// and their objects are removed later. They are not opened, so Entries lacks theirs. DamagedMarks are the keys of
	// damaged objects, which may have listed more of them.
	Leaving      int      `json:"leaving"`
	DamagedMarks []string `json:"damaged_marks,omitempty"`
	OtherObjects
	// Described counts the chunks that have a skip index in a bundle, Strays the skip indexes that are in none.
	Described   int `json:"described_chunks"`
	Strays      int `json:"stray_sidecars"`
	ProblemsAll int `json:"problems_total"`
	// ByKind counts all problems; Problems holds the first of them.
	ByKind   map[Kind]int `json:"problems_by_kind"`
	Problems []Problem    `json:"problems"`
}

// Options configures a check.
type Options struct {
	Days Days
	// Quick compares only the keys of chunks, and opens no chunk.
	Quick bool
	// Grace is the age up to which a chunk need not be indexed: its rows may not be uploaded yet.
	Grace time.Duration
	// Parallel bounds the objects that are read at a time.
	Parallel int
	// Progress is called with the additional work that was found, and with the work that was done. It may be nil.
	Progress func(more, done int64)
}

// checker holds the content of the index as sorted hashes: a string for each row would need too much memory.
type checker struct {
	b      *Bucket
	opts   Options
	hashes struct{ named, rows []uint64 }
	marked deletionMarks
	faults Faults

	mu        sync.Mutex
	report    Report
	unindexed []orphan
}

// Check compares the index with the chunks, both ways.
func Check(ctx context.Context, b *Bucket, opts Options) (*Report, error) {
	opts.Parallel = max(1, opts.Parallel)
	if opts.Progress == nil {
		opts.Progress = func(int64, int64) {}
	}
	c := &checker{b: b, opts: opts, report: Report{ByKind: map[Kind]int{}}}
	began := time.Now()
	tables, err := b.Tables(ctx, opts.Days)
	if err != nil {
		return nil, err
	}
	// Marks are read before the objects are listed: they are removed after their chunks.
	if err := c.marked.read(ctx, b); err != nil {
		return nil, err
	}
	// Objects are listed after the tables: a chunk is written before a table references it.
	listing, err := b.List(ctx, opts.Days, func(int64) {})
	if err != nil {
		return nil, err
	}
	there := make(map[uint64]struct{}, len(listing.Objects))
	for i := range listing.Objects {
		there[hashOf("", listing.Objects[i].Key())] = struct{}{}
	}
	for i := range tables {
		opts.Progress(int64(len(tables[i].Files)), 0)
	}
	opts.Progress(int64(len(listing.Objects)), 0)
	for i := range tables {
		if err := c.table(ctx, &tables[i], there); err != nil {
			return nil, err
		}
	}
	slices.Sort(c.hashes.named)
	slices.Sort(c.hashes.rows)
	// Again, for tables that changed while they were read.
	if err := c.marked.read(ctx, b); err != nil {
		return nil, err
	}
	c.report.DamagedMarks = c.marked.damaged
	if err := c.skipIndexes(ctx, listing); err != nil {
		return nil, err
	}
	if err := c.chunks(ctx, listing.Objects, began); err != nil {
		return nil, err
	}
	if err := c.orphans(ctx, listing.Objects); err != nil {
		return nil, err
	}
	slices.SortFunc(c.report.Problems, func(x, y Problem) int {
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Table, y.Table), cmp.Compare(x.Key, y.Key))
	})
	return &c.report, nil
}

// hashOf hashes a key within a table.
func hashOf(table, key string) uint64 {
	var d xxhash.Digest
	d.Reset()
	_, _ = d.WriteString(table)
	_, _ = d.WriteString("\x00")
	_, _ = d.WriteString(key)
	return d.Sum64()
}

func (c *checker) problem(p Problem) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.report.ProblemsAll++
	c.report.ByKind[p.Kind]++
	if len(c.report.Problems) < maxProblems {
		c.report.Problems = append(c.report.Problems, p)
	}
}

// table reads all files of a table.
func (c *checker) table(ctx context.Context, t *Table, there map[uint64]struct{}) error {
	c.report.Tables++
	for i := range t.Files {
		f := &t.Files[i]
		if err := ctx.Err(); err != nil {
			return err
		}
		c.report.IndexFiles++
		c.report.IndexBytes += f.Size
		err := c.b.Scan(ctx, t, f, Visitor{
			Row:   func(_ string, key, _ []byte, _ schema.ParsedRow, err error) error { return c.row(t, f, key, err) },
			Chunk: func(n Referenced) error { return c.referenced(ctx, t, f, n, there) },
		})
		switch {
		case errors.Is(err, ErrDamaged):
			c.problem(Problem{Kind: DamagedIndex, Key: f.Key, Table: t.Name, Detail: err.Error()})
		case errors.Is(err, objstore.ErrNotFound):
			// It was compacted since it was listed. Its rows are in a file that the next check reads.
		case err != nil:
			return err
		}
		c.opts.Progress(0, 1)
	}
	return nil
}

func (c *checker) row(t *Table, f *File, key []byte, err error) error {
	if err != nil {
		c.problem(Problem{Kind: BadRow, Key: f.Key, Table: t.Name, Detail: fmt.Sprintf("row %q: %v", key, err)})
		return nil
	}
	c.report.Rows++
	if !c.opts.Quick {
		c.hashes.rows = append(c.hashes.rows, hashOf(t.Name, string(key)))
	}
	return nil
}

// referenced checks a chunk that a table references.
func (c *checker) referenced(ctx context.Context, t *Table, f *File, n Referenced, there map[uint64]struct{}) error {
	c.report.ChunkRefs++
	key := n.Key()
	c.hashes.named = append(c.hashes.named, hashOf(t.Name, key))
	if f.TSDB() && !c.opts.Quick {
		c.hashes.rows = append(c.hashes.rows, hashOf(t.Name, tsdbRow(n.Series, key)))
	}
	if _, ok := there[hashOf("", key)]; ok {
		return nil
	}
	// It may have been written after the listing began, or it may be outside of the days' bounds and referenced by two
	// tables.
	ok, err := c.b.has(ctx, n.ChunkName)
	if err == nil && !ok {
		c.problem(Problem{Kind: MissingObject, Key: key, Table: t.Name})
	}
	return err
}

func tsdbRow(id schema.SeriesID, key string) string { return string(id[:]) + "\x00" + key }

func has(sorted []uint64, h uint64) bool {
	_, ok := slices.BinarySearch(sorted, h)
	return ok
}

// chunks checks all chunk objects.
func (c *checker) chunks(ctx context.Context, objects []Object, began time.Time) error {
	err := InParallel(ctx, c.opts.Parallel, objects, func(ctx context.Context, o Object) error { return c.chunk(ctx, &o, began) })
	return cmp.Or(err, c.faults.Err())
}

func (c *checker) chunk(ctx context.Context, o *Object, began time.Time) error {
	defer c.opts.Progress(0, 1)
	young := c.opts.Grace > 0 && began.Sub(o.ModTime) < c.opts.Grace
	indexed, leaving := c.indexed(o, young)
	c.mu.Lock()
	c.report.Chunks++
	c.report.ChunkBytes += o.Size
	c.mu.Unlock()
	if c.opts.Quick || leaving {
		return nil
	}
	fetched, err := c.b.Fetch(ctx, o.ChunkName)
	if err != nil {
		return err
	}
	c.faults.Add(fetched)
	opened := fetched.Chunk
	switch fetched.Fault {
	case Missing:
		return nil // it was removed since it was listed
	case Withheld:
		c.problem(Problem{Kind: DamagedChunk, Key: o.Key(), Detail: fmt.Sprintf("%v; it may be intact, so keep it, and make it readable", fetched.Err)})
		return nil
	case Corrupt:
		left := 0
		if opened != nil {
			left = opened.Entries()
		}
		c.problem(Problem{Kind: DamagedChunk, Key: o.Key(), Detail: fmt.Sprintf("%v; %d lines of it can be read", fetched.Err, left)})
		return nil
	}
	entries, err := verifyBlocks(opened)
	if err != nil {
		c.problem(Problem{Kind: DamagedChunk, Key: o.Key(), Detail: err.Error()})
	}
	c.mu.Lock()
	c.report.Entries += entries
	c.mu.Unlock()
	for _, span := range indexed {
		c.rowsOf(o.ChunkName, opened.Labels, span)
	}
	return nil
}

// verifyBlocks verifies the checksum of each block and counts the entries.
func verifyBlocks(c *chunk.Chunk) (entries int64, err error) {
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	for i := range c.Blocks {
		if err := b.Decompress(&c.Blocks[i]); err != nil {
			return entries, fmt.Errorf("block %d: %w", i, err)
		}
		entries += int64(c.Blocks[i].Entries)
	}
	return entries, nil
}

// indexed returns the days whose tables reference a chunk, and records the chunk if a table does not. leaving is true
// if that is because of a deletion mark.
func (c *checker) indexed(o *Object, young bool) (out []schema.DayRange, leaving bool) {
	missing := ""
	for _, span := range c.b.Periods.DayRanges(o.From, o.Through) {
		table := c.b.Periods[span.Period].Table(span.Day)
		switch {
		case !c.opts.Days.Contains(span.Day):
		case has(c.hashes.named, hashOf(table, o.Key())):
			out = append(out, span)
		default:
			missing = table
		}
	}
	switch {
	case missing == "":
	case c.marked.has(o.ChunkName):
		leaving = true
		c.mu.Lock()
		c.report.Leaving++
		c.mu.Unlock()
	case young:
		c.mu.Lock()
		c.report.Young++
		c.mu.Unlock()
	default:
		c.mu.Lock()
		c.unindexed = append(c.unindexed, orphan{o, missing})
		c.mu.Unlock()
	}
	return out, leaving
}

// rowsOf reports a problem if rows are missing in a day whose table references the chunk.
func (c *checker) rowsOf(name schema.ChunkName, lbls labels.Labels, span schema.DayRange) {
	p := &c.b.Periods[span.Period]
	table := p.Table(span.Day)
	var missing []schema.Row
	var all int
	for i, id := range schema.SeriesIDsOf(lbls) {
		if has(c.hashes.rows, hashOf(table, tsdbRow(id, name.Key()))) {
			return
		}
		var rows schema.RowBuffer
		p.AppendSeries(&rows, name.Tenant, span.Day, id, lbls)
		p.AppendChunk(&rows, span, id, name)
		all = len(rows.Rows)
		absent := slices.DeleteFunc(rows.Rows, func(r schema.Row) bool { return has(c.hashes.rows, hashOf(table, string(r.Key))) })
		if i == 0 || len(absent) < len(missing) {
			missing = absent
		}
	}
	switch {
	case len(missing) == 0:
	case p.Store == schema.StoreTSDB:
		c.problem(Problem{Kind: MissingRows, Key: name.Key(), Table: table, Detail: "it is named for other labels than the chunk's, " + lbls.String()})
	default:
		c.problem(Problem{
			Kind: MissingRows, Key: name.Key(), Table: table,
			Detail: fmt.Sprintf("%d of %d rows, such as %q", len(missing), all, missing[len(missing)-1].Key),
		})
	}
}
