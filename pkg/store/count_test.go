package store

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
)

// chunkReads counts how often chunks are read from a bucket.
type chunkReads struct {
	objstore.Bucket
	n atomic.Int64
}

func (b *chunkReads) Get(ctx context.Context, key string) ([]byte, error) {
	b.see(key)
	return b.Bucket.Get(ctx, key)
}

func (b *chunkReads) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b.see(key)
	return b.Bucket.GetRange(ctx, key, offset, length)
}

func (b *chunkReads) see(key string) {
	if strings.HasPrefix(key, "acme/") {
		b.n.Add(1)
	}
}

// TestCountsFromIndex counts lines with a tsdb index, which has the number of lines in each chunk: only chunks for
// which that is not enough are read.
func TestCountsFromIndex(t *testing.T) {
	period := schema.DefaultPeriod
	period.Store, period.Schema = schema.StoreTSDB, 13
	periods := schema.Periods{period}
	bucket := &chunkReads{Bucket: objstoretest.NewMemory()}
	cfg := shipper.DefaultConfig
	cfg.TSDBActiveDirectory, cfg.TSDB.CacheLocation = t.TempDir(), t.TempDir()
	ship, err := shipper.New(cfg, shipper.Deps{Periods: periods, Bucket: func(int) objstore.Bucket { return bucket }})
	require.NoError(t, err)
	s, err := New(Deps{Periods: periods, Stores: map[string]ObjectStore{period.ObjectStore: {Bucket: bucket}}, Index: ship})
	require.NoError(t, err)

	// put stores a chunk of lines of a size, one per second. With repeat, the lines on both sides of a block boundary
	// are equal.
	put := func(app string, from, lines, size int, repeat bool) {
		t.Helper()
		b := chunk.NewBuilder(chunk.Version4)
		for i := range lines {
			line, meta := []byte(strings.Repeat("x", size)), []model.Pair{{Name: "odd", Value: "no"}}
			at := midnight + int64(from+i)*int64(time.Second)
			require.NoError(t, b.Append(at, line, meta[:(i+1)%2]))
			if repeat && i == lines/2 {
				b.Cut()
				require.NoError(t, b.Append(at, line, meta[:(i+1)%2]))
			}
		}
		c := b.Chunk()
		c.Labels, c.Tenant = labels.FromStrings("app", app), "acme"
		c.Fingerprint = schema.Fingerprint(c.Labels)
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy, Version4: true})
		require.NoError(t, err)
		require.NoError(t, s.PutChunk(t.Context(), ref, object, c.Labels))
	}
	for i := range 10 {
		put("small", 100*i, 90, 100, false)
	}
	put("large", 0, 900, 200, true)
	put("copied", 0, 90, 100, false)
	put("copied", 10, 90, 100, false)
	put("blank", 0, 3, 0, false)

	ctx := tenant.Inject(t.Context(), "acme")
	for _, c := range []struct {
		query string
		want  float64
		reads int64
	}{
		{`sum(count_over_time({app="small"}[2000s]))`, 900, 0},
		{`sum by (app) (rate({app="small"}[1000s] offset 1000s))`, 0.9, 0},
		{`sum(count_over_time({app="small"}[1050s] offset 900s))`, 850, 1}, // from the 50th second on
		{`sum(count_over_time({app="small"} | odd="no" [2000s]))`, 450, 10},
		{`sum(bytes_over_time({app="small"}[2000s]))`, 90000, 10},
		{`sum(count_over_time({app="large"}[2000s]))`, 900, 1},
		{`sum(count_over_time({app="copied"}[2000s]))`, 100, 2},
		{`sum(count_over_time({app="blank"}[2000s]))`, 3, 1},
	} {
		expr, err := syntax.Parse(c.query)
		require.NoError(t, err)
		before, at := bucket.n.Load(), midnight+1999*int64(time.Second)
		res, err := new(engine.Engine).Run(ctx, s, engine.MetricRequest{
			Query:   engine.Query{Text: c.query, Expr: expr, Start: at, End: at},
			Instant: true,
		}, engine.Limits{})
		require.NoError(t, err)
		require.Len(t, res.Value, 1, c.query)
		require.InDelta(t, c.want, res.Value.(engine.Vector)[0].Points[0].V, 1e-9, c.query)
		require.Equal(t, c.reads, bucket.n.Load()-before, c.query)
	}
}

// TestCountsOfLoki compares the counts in Loki's index with the chunks.
func TestCountsOfLoki(t *testing.T) {
	s, _, _ := caseStore(t, lokibuckets.Open(t, "l37-tsdb-compacted"))
	ctx, counted := tenant.Inject(t.Context(), "acme"), 0
	streams, err := s.Select(ctx, logql.Selection{Interval: model.Interval{End: 1 << 62}})
	require.NoError(t, err)
	for i := range streams {
		for _, p := range streams[i].Chunks {
			sizes := p.Sizes(logql.EntryCount)
			want := sizes.Entries
			if !sizes.Exact() {
				continue
			}
			c, err := p.Open(ctx)
			require.NoError(t, err)
			n := 0
			it := chunk.Iterate(c)
			for it.Next() {
				n++
			}
			require.NoError(t, it.Err())
			it.Close()
			require.Equal(t, want, n, p.Key())
			counted++
		}
	}
	require.Greater(t, counted, 10)
}
