package engine

import (
	"cmp"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
)

// Value is what a query yields: Streams, Matrix, Vector, *Groups, Scalar or Catalogue.
type Value interface{ Type() string }

// LogStream is a label set of the result and its entries in the query's direction.
type LogStream struct {
	Labels  labels.Labels
	Entries []LogEntry
}

// LogEntry is one line of a result. Metadata and Parsed are filled only with LogRequest.Categorize.
type LogEntry struct {
	Timestamp        int64
	Line             string
	Metadata, Parsed labels.Labels
	// Origin is filled only with LogRequest.Origins.
	Origin Origin
}

// Origin orders an entry among those of the same timestamp: after those of lesser streams, and in its stream by its
// rank. Results of shards are merged by it.
type Origin struct {
	Stream labels.Labels
	// Rank is the entry's place in the result of its run, in the query's direction.
	Rank int
}

// Compare orders origins as the engine orders entries of one time, whatever the direction.
func (o Origin) Compare(p Origin) int {
	return cmp.Or(labels.Compare(o.Stream, p.Stream), cmp.Compare(o.Rank, p.Rank))
}

// Compare orders entries with origins as the engine finds them in a direction.
func (e *LogEntry) Compare(other *LogEntry, d model.Direction) int {
	byTime := cmp.Compare(e.Timestamp, other.Timestamp)
	if d == model.Backward {
		byTime = -byTime
	}
	if byTime != 0 {
		return byTime
	}
	return e.Origin.Compare(other.Origin)
}

// Point is a sample; T is in milliseconds.
type Point struct {
	T int64
	V float64
}

// Series is a label set of a metric result and its samples in ascending order of time.
type Series struct {
	Labels labels.Labels
	Points []Point
	// Rests are the rounding errors of Points, as in Sum: one for each, or none if all are zero. They are set only with
	// MetricRequest.Rests.
	Rests []float64
}

// Sum returns the value of a point with its rest.
func (s *Series) Sum(i int) Sum {
	if s.Rests == nil {
		return Sum{Value: s.Points[i].V}
	}
	return Sum{s.Points[i].V, s.Rests[i]}
}

// SetSum gives a point a value. Points that were appended have no rest before.
func (s *Series) SetSum(i int, v Sum) {
	s.Points[i].V = v.Value
	if v.Rest == 0 && s.Rests == nil {
		return
	}
	for len(s.Rests) < len(s.Points) {
		s.Rests = append(s.Rests, 0)
	}
	s.Rests[i] = v.Rest
}

type (
	// Streams is the result of a log query, sorted by labels.
	Streams []LogStream
	// Matrix is the result of a metric range query, sorted by labels.
	Matrix []Series
	// Vector is the result of an instant metric query: each series has one point. It is sorted by labels, unless a
	// sort of the query has ordered it.
	Vector []Series
	// Scalar is the result of an instant query without series.
	Scalar Point
)

// Type returns the result type as the HTTP API writes it.
func (Streams) Type() string { return "streams" }

// Type returns the result type as the HTTP API writes it.
func (Matrix) Type() string { return "matrix" }

// Type returns the result type as the HTTP API writes it.
func (Vector) Type() string { return "vector" }

// Type returns the result type as the HTTP API writes it.
func (Scalar) Type() string { return "scalar" }

// Stats counts what a query touched.
type Stats struct {
	Streams, ChunksOpened, BlocksDecompressed int64
	// ChunksReaching is how many chunks of a log query continue after the end of its time range, in its direction: a
	// query of the following range reads them again.
	ChunksReaching int64
	// BlocksSkipped were ruled out by their skip index, BlocksDescribed answered by it: none of them was read.
	BlocksSkipped, BlocksDescribed int64
	// BlocksColumnar were answered by columns that earlier queries had built.
	BlocksColumnar int64
	// BytesProcessed and LinesProcessed count what was decompressed and walked (or searched).
	BytesProcessed, LinesProcessed int64
	// PostFilterLines counts the lines that passed the pipeline.
	PostFilterLines, MetadataBytesProcessed int64
	EntriesReturned                         int64
	ExecTime                                time.Duration
	// Parts counts how each part of the query was answered.
	Parts []PartStats

	// What follows is of queries that are run in parts: how many parts the time range was cut into and how many shards
	// the streams, how many runs that took, and how long they waited for their turn.
	Splits, Shards, Subqueries int64
	QueueTime                  time.Duration
	// Results counts requests to the results cache, and Chunks how chunks were fetched.
	Results CacheStats
	Chunks  FetchStats
	// BucketRequests and BucketBytes count all that the query asked of the bucket: index, skip indexes and chunks.
	BucketRequests, BucketBytes int64
	// BytesCountedBefore is the part of a peer's BytesProcessed that its limit of bytes has not counted, as when earlier
	// pages of an export have.
	BytesCountedBefore int64
}

// CacheStats counts the use of a cache by one query.
type CacheStats struct {
	Requests, Requested, Found, Stored int64
	BytesReceived, BytesSent           int64
}

// FetchStats counts how the chunks of one query were fetched.
type FetchStats struct {
	FromCache, FromBucket, BytesFromCache, BytesFromBucket int64
	// Time is the sum over all fetches from the bucket; they run concurrently.
	Time time.Duration
}

// Fields returns the numbers that add up over the parts of a query, in a stable order. Members exchange them, so
// a change of the list needs a new version of subqueries.
func (s *Stats) Fields() []*int64 {
	return []*int64{
		&s.Streams, &s.ChunksOpened, &s.BlocksDecompressed, &s.BlocksSkipped, &s.BlocksDescribed, &s.BytesProcessed, &s.LinesProcessed,
		&s.PostFilterLines, &s.MetadataBytesProcessed, &s.EntriesReturned, &s.Subqueries, (*int64)(&s.QueueTime),
		&s.Chunks.FromCache, &s.Chunks.FromBucket, &s.Chunks.BytesFromCache, &s.Chunks.BytesFromBucket, (*int64)(&s.Chunks.Time),
		&s.ChunksReaching, &s.BlocksColumnar, &s.BucketRequests, &s.BucketBytes, &s.BytesCountedBefore,
	}
}

// Add adds the statistics of another part of the query; ExecTime is left to the caller.
func (s *Stats) Add(o Stats) {
	to := s.Fields()
	for i, n := range o.Fields() {
		*to[i] += *n
	}
	for i := range o.Parts {
		s.AddPart(&o.Parts[i])
	}
}

// Result is a value with the statistics and warnings of its query.
type Result struct {
	Value    Value
	Stats    Stats
	Warnings []string
	// Names is set only for a part of a subexpression with WholeSeries.
	Names SeriesNames
}
