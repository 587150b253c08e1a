package tsdb

import (
	"math"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// Rows collects streams from rows in the format of store boltdb-shipper. Members write such rows and the compactor
// processes them, with store tsdb, too. Rows can be added in any order, and more than once.
type Rows struct {
	p       *schema.PeriodConfig
	streams []rowStream
	// numbers maps tenants and series to indexes in streams; current is the map of the last row's tenant.
	numbers map[string]map[schema.SeriesID]uint32
	tenant  string
	current map[schema.SeriesID]uint32
	// pairs are the labels of all streams, as indexes in names and values. Consecutive rows mostly share these.
	pairs         []rowLabel
	names, values []string
	// byStream is the memory in which each sorts the pairs.
	byStream []rowLabel
}

// rowStream is a stream with the chunks that rows contain.
type rowStream struct {
	tenant string
	id     schema.SeriesID
	// exists is set by series and label rows. Without them, chunk rows alone do not make a stream.
	exists bool
	// chunks are by fingerprint. Almost every stream has only one.
	chunks []rowChunks
}

// rowChunks are the chunks of a stream that have one fingerprint.
type rowChunks struct {
	fingerprint uint64
	list        []Chunk
}

func (s *rowStream) add(c *schema.ChunkName) {
	i := slices.IndexFunc(s.chunks, func(known rowChunks) bool { return known.fingerprint == c.Fingerprint })
	if i < 0 {
		i, s.chunks = len(s.chunks), append(s.chunks, rowChunks{fingerprint: c.Fingerprint})
	}
	s.chunks[i].list = append(s.chunks[i].list, Chunk{
		From:     c.From,
		Through:  c.Through,
		KB:       uint64(c.KB),
		Entries:  uint64(c.Entries),
		Checksum: c.Checksum,
	})
}

type rowLabel struct{ stream, name, value uint32 }

// NewRows returns empty Rows for a table of a period.
func NewRows(p *schema.PeriodConfig) *Rows {
	return &Rows{p: p, numbers: make(map[string]map[schema.SeriesID]uint32)}
}

// Add parses a row, and does not retain it. Invalid rows are ignored.
func (r *Rows) Add(row schema.Row) error {
	if parsed, err := r.p.ParseRow(row.Key, row.Value); err == nil { // lookups ignore invalid rows, too
		r.AddParsed(&parsed)
	}
	return nil
}

// AddParsed is Add for a parsed row.
func (r *Rows) AddParsed(row *schema.ParsedRow) {
	if row.Kind == schema.KindLabelNames {
		return
	}
	n := r.number(row)
	s := &r.streams[n]
	switch row.Kind {
	case schema.KindSeries:
		s.exists = true
	case schema.KindLabel:
		s.exists = true
		r.names, r.values = appendText(r.names, row.Label), appendText(r.values, row.Value)
		r.pairs = append(r.pairs, rowLabel{n, uint32(len(r.names) - 1), uint32(len(r.values) - 1)})
	case schema.KindChunk:
		if name, err := schema.ParseChunkKeyOf(r.tenant, row.Chunk); err == nil {
			name.SetSize(row.Value)
			s.add(&name)
		}
	}
}

// number returns the index in streams of a row's stream, which it adds if necessary.
func (r *Rows) number(row *schema.ParsedRow) uint32 {
	if r.current == nil || r.tenant != string(row.Tenant) {
		r.tenant = string(row.Tenant)
		if r.current = r.numbers[r.tenant]; r.current == nil {
			r.current = make(map[schema.SeriesID]uint32)
			r.numbers[r.tenant] = r.current
		}
	}
	n, ok := r.current[row.Series]
	if !ok {
		n = uint32(len(r.streams))
		r.current[row.Series] = n
		r.streams = append(r.streams, rowStream{tenant: r.tenant, id: row.Series})
	}
	return n
}

// appendText appends a text unless it equals the last one.
func appendText(list []string, text []byte) []string {
	if n := len(list); n > 0 && list[n-1] == string(text) {
		return list
	}
	return append(list, string(text))
}

// each calls fn with each existing stream and its labels.
func (r *Rows) each(fn func(s *rowStream, lbls labels.Labels)) {
	// The labels are sorted by stream.
	ends := make([]uint32, len(r.streams)+1)
	for _, p := range r.pairs {
		ends[p.stream+1]++
	}
	for i := range r.streams {
		ends[i+1] += ends[i]
	}
	r.byStream = slices.Grow(r.byStream[:0], len(r.pairs))
	sorted := r.byStream[:len(r.pairs)]
	for _, p := range r.pairs {
		sorted[ends[p.stream]] = p
		ends[p.stream]++
	}
	scratch, begin := labels.NewScratchBuilder(16), uint32(0)
	list := make([]labels.Label, 0, 16)
	for i := range r.streams {
		list = list[:0]
		for _, p := range sorted[begin:ends[i]] {
			list = append(list, labels.Label{Name: r.names[p.name], Value: r.values[p.value]})
		}
		begin = ends[i]
		if !r.streams[i].exists {
			continue
		}
		slices.SortFunc(list, func(x, y labels.Label) int { return strings.Compare(x.Name, y.Name) })
		scratch.Reset()
		for k, l := range list {
			if k == 0 || list[k-1].Name != l.Name {
				scratch.Add(l.Name, l.Value)
			}
		}
		fn(&r.streams[i], scratch.Labels())
	}
}

// AppendSeries appends the streams without their chunks, in no order.
func (r *Rows) AppendSeries(dst []schema.Series) []schema.Series {
	dst = slices.Grow(dst, len(r.streams))
	r.each(func(s *rowStream, lbls labels.Labels) { dst = append(dst, schema.Series{ID: s.id, Labels: lbls}) })
	return dst
}

// Labels returns the names and the values of all labels. They have duplicates, but few if the rows were added in order.
// The lists are valid until Reset.
func (r *Rows) Labels() (names, values []string) { return r.names, r.values }

// Reset removes all rows, and keeps their memory for the next ones.
func (r *Rows) Reset() {
	for _, numbers := range r.numbers {
		clear(numbers)
	}
	r.streams, r.pairs, r.names, r.values = r.streams[:0], r.pairs[:0], r.names[:0], r.values[:0]
}

// Index returns the streams as a file, of all tenants if common is set. It returns nil if there are no series: the file
// would have no time bounds. Index takes the chunks out of the Rows, so that they are not in memory twice.
func (r *Rows) Index(common bool) ([]byte, error) {
	b := NewBuilder(VersionOf(r.p.Schema))
	r.each(func(s *rowStream, lbls labels.Labels) {
		tenant := ""
		if common {
			tenant = s.tenant
		}
		for _, c := range s.chunks { // a stream without a chunk is not indexed
			b.Add(tenant, lbls, c.fingerprint, c.list...)
		}
		s.chunks = nil
	})
	r.byStream = nil
	if b.Len() == 0 {
		return nil, nil
	}
	return b.Bytes()
}

// Found is a series with all of its chunks.
type Found struct {
	// Tenant is empty in a file of one tenant.
	Tenant      string
	Labels      labels.Labels
	Fingerprint uint64
	// Chunks are valid until fn returns.
	Chunks []Chunk
}

// Each calls fn with every series in the order of the file.
func (x *Index) Each(fn func(f *Found) error) error {
	refs, err := x.All()
	if err != nil {
		return err
	}
	r := x.NewReader()
	var f Found
	for _, ref := range refs {
		var s Series
		if err := r.Series(ref, &s); err != nil {
			return err
		}
		f.Chunks, f.Fingerprint = f.Chunks[:0], s.Fingerprint
		if f.Labels, f.Tenant, err = s.Labels(); err != nil {
			return err
		}
		err := s.Chunks(math.MinInt64, math.MaxInt64, func(c Chunk) error {
			f.Chunks = append(f.Chunks, c)
			return nil
		})
		if err == nil {
			err = fn(&f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
