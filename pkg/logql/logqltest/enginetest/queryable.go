package enginetest

import (
	"context"
	"math"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// Options control how entries are stored in chunks.
type Options struct {
	// BlockEntries and ChunkEntries are the maximum numbers of entries in a block and a chunk; zero means 1000 and
	// 10000.
	BlockEntries, ChunkEntries int
	// Replicas is how many times every entry is stored, in chunks with different boundaries; zero means once.
	Replicas int
	// Live leaves the last block of each chunk a head block: not compressed, not sorted, and with its duplicates.
	Live bool
	// Encoding of the blocks; the zero value is none.
	Encoding compress.Encoding
	// Described gives chunks a block index, with skip indexes of their compressed blocks, built with these options.
	Described *skipindex.Options
	// Bare leaves every n-th chunk of a stream without a block index; zero leaves none.
	Bare int
	// Fresh makes BlockStats return nothing, as if no skip index were in memory.
	Fresh bool
	// Counted gives chunks of a single block the number of their entries, as an index does.
	Counted bool
}

// Queryable holds entries in memory. It is safe for concurrent use once it is filled.
type Queryable struct {
	opts    Options
	mu      sync.Mutex
	streams map[string]*stream
	order   []*stream
	// Opened counts the calls of LazyChunk.Open, Outlined those of BlockIndex, Columns those of them that request
	// columns, Read the blocks that were read through a BlockIndex, and Reads the calls that read them.
	Opened, Outlined, Columns, Read, Reads atomic.Int64
	// Filters counts the calls of BlockIndex that request Bloom filters.
	Filters atomic.Int64
}

type stream struct {
	labels  labels.Labels
	entries []model.Entry
	chunks  []logql.LazyChunk
}

// New returns an empty source.
func New(opts Options) *Queryable {
	if opts.BlockEntries <= 0 {
		opts.BlockEntries = 1000
	}
	if opts.ChunkEntries <= 0 {
		opts.ChunkEntries = 10000
	}
	if opts.Replicas <= 0 {
		opts.Replicas = 1
	}
	return &Queryable{opts: opts, streams: map[string]*stream{}}
}

// Add appends an entry to the stream of the labels.
func (s *Queryable) Add(l labels.Labels, e model.Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := l.String()
	st := s.streams[key]
	if st == nil {
		st = &stream{labels: l}
		s.streams[key] = st
		s.order = append(s.order, st)
	}
	st.entries = append(st.entries, e)
	st.chunks = nil
}

// Select implements logql.Queryable.
func (s *Queryable) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	var out []logql.Stream
	err := s.each(ctx, sel, func(st *stream) error {
		chunks, err := s.build(st)
		if err != nil {
			return err
		}
		o := logql.Stream{Labels: st.labels}
		for _, p := range chunks {
			if first, last := p.Bounds(); sel.Interval.Overlaps(first, last) {
				o.Chunks = append(o.Chunks, p)
			}
		}
		if len(o.Chunks) > 0 {
			out = append(out, o)
		}
		return nil
	})
	return out, err
}

// each calls fn for the streams that match and have entries in the interval.
func (s *Queryable) each(ctx context.Context, sel logql.Selection, fn func(*stream) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.order {
		if err := ctx.Err(); err != nil {
			return err
		}
		if sel.ShardCount > 0 && labels.StableHash(st.labels)%sel.ShardCount != sel.ShardIndex {
			continue
		}
		if slices.ContainsFunc(sel.Matchers, func(m *labels.Matcher) bool { return !m.Matches(st.labels.Get(m.Name)) }) {
			continue
		}
		if err := fn(st); err != nil {
			return err
		}
	}
	return nil
}

// LabelNames implements logql.Queryable.
func (s *Queryable) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	seen := map[string]bool{}
	err := s.each(ctx, sel, func(st *stream) error {
		st.labels.Range(func(l labels.Label) { seen[l.Name] = true })
		return nil
	})
	return sortedKeys(seen), err
}

// LabelValues implements logql.Queryable.
func (s *Queryable) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	seen := map[string]bool{}
	err := s.each(ctx, sel, func(st *stream) error {
		if st.labels.Has(name) {
			seen[st.labels.Get(name)] = true
		}
		return nil
	})
	return sortedKeys(seen), err
}

func sortedKeys(m map[string]bool) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// Series implements logql.Queryable.
func (s *Queryable) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	var out []labels.Labels
	err := s.each(ctx, sel, func(st *stream) error {
		out = append(out, st.labels)
		return nil
	})
	return out, err
}

// build splits the entries of a stream into chunks, if that was not done before. The caller holds the lock.
func (s *Queryable) build(st *stream) ([]logql.LazyChunk, error) {
	if st.chunks != nil {
		return st.chunks, nil
	}
	for r := range s.opts.Replicas {
		// Replicas have other boundaries.
		rest := st.entries
		for n := max(1, s.opts.ChunkEntries*(r+1)/s.opts.Replicas); len(rest) > 0; n = s.opts.ChunkEntries {
			n = min(n, len(rest))
			c, err := s.chunk(st.labels, rest[:n])
			if err != nil {
				return nil, err
			}
			p := &lc{source: s, chunk: c}
			var shown logql.LazyChunk = p
			bare := s.opts.Bare > 0 && len(st.chunks)%s.opts.Bare == 0
			switch {
			case s.opts.Described != nil && !bare:
				if shown, err = describe(p, *s.opts.Described); err != nil {
					return nil, err
				}
			case s.opts.Counted:
				shown = &countedChunk{lc: p}
			}
			st.chunks = append(st.chunks, shown)
			rest = rest[n:]
		}
	}
	return st.chunks, nil
}

func (s *Queryable) chunk(l labels.Labels, entries []model.Entry) (*chunk.Chunk, error) {
	version := byte(chunk.Version3)
	if slices.ContainsFunc(entries, func(e model.Entry) bool { return len(e.Metadata) > 0 }) {
		version = chunk.Version4
	}
	b := chunk.NewBuilder(version)
	cut := func() error {
		index, raw, ok := b.Cut()
		if !ok {
			return nil
		}
		sealed, err := chunk.Seal(raw, s.opts.Encoding)
		if err != nil {
			return err
		}
		b.Replace(index, sealed)
		return nil
	}
	for _, e := range entries {
		if err := b.Append(e.Timestamp, []byte(e.Line), e.Metadata); err != nil {
			return nil, err
		}
		if b.HeadEntries() >= s.opts.BlockEntries {
			if err := cut(); err != nil {
				return nil, err
			}
		}
	}
	if !s.opts.Live {
		if err := cut(); err != nil {
			return nil, err
		}
	}
	c := b.Chunk()
	c.Labels = l
	return c, nil
}

// lc is a chunk in memory.
type lc struct {
	logql.Unindexed
	source *Queryable
	chunk  *chunk.Chunk
}

// Key implements logql.LazyChunk.
func (p *lc) Key() string { return "" }

// Bounds implements logql.LazyChunk. They are rounded to whole milliseconds, as in the bucket's keys.
func (p *lc) Bounds() (first, last int64) {
	first, last = math.MaxInt64, math.MinInt64
	for i := range p.chunk.Blocks {
		first, last = min(first, p.chunk.Blocks[i].MinTime), max(last, p.chunk.Blocks[i].MaxTime)
	}
	const ms = int64(1e6)
	return first / ms * ms, (last + ms - 1) / ms * ms
}

// Open implements logql.LazyChunk.
func (p *lc) Open(ctx context.Context) (*chunk.Chunk, error) {
	p.source.Opened.Add(1)
	return p.chunk, ctx.Err()
}
