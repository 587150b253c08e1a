package series

import (
	"context"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

// TSDBReader reads the streams of one tenant in a TSDB file, for one lookup. It is not safe for concurrent use.
type TSDBReader struct {
	file tenantTSDB
}

// NewTSDBReader returns a reader of a tenant's streams. shared is set if the file has the streams of all tenants.
// cached has the streams that earlier lookups have decoded, and may be nil.
func NewTSDBReader(index *tsdb.Index, tenant string, shared bool, cached *TSDBStreams) TSDBReader {
	return TSDBReader{file: tenantTSDB{
		Index:  index,
		tenant: tenant,
		shared: shared,
		reader: index.NewReader(),
		cached: cached,
	}}
}

// Select returns the streams with a chunk that overlaps the milliseconds [from, through], ascending by id. It adds
// those that were not cached to decoded.
func (r *TSDBReader) Select(
	ctx context.Context, q Query, from, through int64, periods schema.Periods, decoded *TSDBStreams,
) ([]schema.Series, error) {
	f := &r.file
	if !f.touches(from, through) {
		return nil, nil
	}
	refs, err := match(f, f.query(q))
	if err != nil {
		return nil, err
	}
	var out []schema.Series
	var chunks []schema.ChunkName // of one stream
	for i, ref := range refs {
		if i%1024 == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err := f.reader.Series(ref, &f.last); err != nil {
			return nil, err
		}
		chunks = chunks[:0]
		err = f.last.Chunks(from, through, func(c tsdb.Chunk) error {
			chunks = append(chunks, c.Name(f.tenant, f.last.Fingerprint, periods))
			return nil
		})
		if err != nil {
			return nil, err
		}
		if len(chunks) == 0 {
			continue
		}
		found := schema.Series{Chunks: slices.Clone(chunks)}
		if stream := f.cached.find(ref); stream != nil {
			found.ID, found.Labels = stream.id, stream.labels
		} else {
			if found.Labels, _, err = f.last.Labels(); err != nil {
				return nil, err
			}
			found.ID = schema.SeriesIDOf(found.Labels)
			decoded.add(ref, tsdbStream{id: found.ID, labels: found.Labels})
		}
		if len(out) == cap(out) {
			// Streams are in the order of a hash, so the rest will have about the same share in the time range.
			expected := (len(refs) - i) * (len(out) + 1) / (i + 1)
			out = slices.Grow(out, min(expected, 16*(len(out)+1)))
		}
		out = append(out, found)
	}
	schema.SortSeries(out)
	return out, nil
}

// AddLabels is Set.AddLabels for a file whose time range overlaps the milliseconds [from, through]. It adds nothing of
// any other file.
func (r *TSDBReader) AddLabels(q Query, name string, from, through int64, found map[string]struct{}) error {
	f := &r.file
	if !f.touches(from, through) {
		return nil
	}
	return labelTexts(f, f.query(q), name, found)
}

// tenantTSDB implements streams for a TSDB file.
type tenantTSDB struct {
	*tsdb.Index
	tenant string
	shared bool
	reader *tsdb.Reader
	cached *TSDBStreams
	// last is the stream that was read last.
	last tsdb.Series
}

// query adds a matcher for the tenant if the file has all tenants.
func (f *tenantTSDB) query(q Query) Query {
	if f.shared {
		tenant := labels.MustNewMatcher(labels.MatchEqual, tsdb.TenantLabel, f.tenant)
		q.Matchers = append([]*labels.Matcher{tenant}, q.Matchers...)
	}
	return q
}

func (f *tenantTSDB) labelsOf(ref uint32) (labels.Labels, error) {
	if stream := f.cached.find(ref); stream != nil {
		return stream.labels, nil
	}
	if err := f.reader.Series(ref, &f.last); err != nil {
		return labels.EmptyLabels(), err
	}
	lbls, _, err := f.last.Labels()
	return lbls, err
}

func (f *tenantTSDB) stableHash(_ uint32, lbls labels.Labels) uint64 { return labels.StableHash(lbls) }

// touches reports whether the time range of the file overlaps the milliseconds [from, through].
func (f *tenantTSDB) touches(from, through int64) bool {
	first, last := f.Bounds()
	return first <= through && last >= from
}
