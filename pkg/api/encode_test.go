package api

import (
	"encoding/json"
	"io"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
)

func encoded(t *testing.T, v engine.Value, flags []string) map[string]any {
	t.Helper()
	w := httptest.NewRecorder()
	require.NoError(t, writeResult(nil, w, engine.Result{Value: v, Warnings: []string{"w"}}, flags, len(flags) > 0, nil))
	require.Equal(t, "application/json; charset=UTF-8", w.Header().Get("Content-Type"))
	require.NotContains(t, w.Body.String(), "\n")
	var out map[string]any
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &out))
	require.Equal(t, "success", out["status"])
	require.Equal(t, []any{"w"}, out["warnings"])
	data, ok := out["data"].(map[string]any)
	require.True(t, ok)
	require.Contains(t, data["stats"], "summary")
	return data
}

func TestWriteResult(t *testing.T) {
	lbs := labels.FromStrings("a", "b")
	data := encoded(t, engine.Streams{{Labels: lbs, Entries: []engine.LogEntry{{Timestamp: 1, Line: "x\n", Metadata: labels.FromStrings("m", "1")}, {Timestamp: 2}}}}, []string{"categorize-labels"})
	require.Equal(t, "streams", data["resultType"])
	require.Equal(t, []any{"categorize-labels"}, data["encodingFlags"])
	require.JSONEq(t, `[{"stream":{"a":"b"},"values":[["1","x\n",{"structuredMetadata":{"m":"1"}}],["2","",{}]]}]`, toJSON(t, data["result"]))

	data = encoded(t, engine.Matrix{{Labels: lbs, Points: []engine.Point{{T: 1500, V: 0.1}, {T: 2000, V: 1e21}}}}, nil)
	require.JSONEq(t, `[{"metric":{"a":"b"},"values":[[1.5,"0.1"],[2,"1000000000000000000000"]]}]`, toJSON(t, data["result"]))
	require.NotContains(t, data, "encodingFlags")

	require.JSONEq(t, `[]`, toJSON(t, encoded(t, engine.Vector{}, nil)["result"]))
	require.JSONEq(t, `[3,"2"]`, toJSON(t, encoded(t, engine.Scalar{T: 3000, V: 2}, nil)["result"]))
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	require.NoError(t, err)
	return string(b)
}

type countingWriter struct {
	*httptest.ResponseRecorder
	bytes, writes, largest int
}

func (w *countingWriter) Write(p []byte) (int, error) {
	w.writes++
	w.bytes += len(p)
	w.largest = max(w.largest, len(p))
	return len(p), nil
}

// TestSmallAnswersAreCheap checks that small results do not allocate the buffer for large ones.
func TestSmallAnswersAreCheap(t *testing.T) {
	const answers = 200
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range answers {
		require.NoError(t, writeResult(nil, httptest.NewRecorder(), engine.Result{Value: engine.Scalar{}}, nil, false, nil))
	}
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(answers*flushAt*3/4)) // a pool drops some, under the race detector a quarter
}

// TestLargeAnswersStream encodes results of tens of megabytes and checks that they are written in chunks, and that the
// memory that the encoder allocates does not depend on their size.
func TestLargeAnswersStream(t *testing.T) {
	testshort.SkipMeasurement(t)
	line := strings.Repeat("a line of a log, \"quoted\"\t", 40)
	var streams engine.Streams
	for range 20 {
		s := engine.LogStream{Labels: labels.FromStrings("app", "x")}
		for j := range 2000 {
			s.Entries = append(s.Entries, engine.LogEntry{Timestamp: int64(j), Line: line})
		}
		streams = append(streams, s)
	}
	var matrix engine.Matrix
	for range 100 {
		s := engine.Series{Labels: labels.FromStrings("app", "x")}
		for j := range 11_000 {
			s.Points = append(s.Points, engine.Point{T: int64(j) * 1000, V: float64(j)})
		}
		matrix = append(matrix, s)
	}
	for _, value := range []engine.Value{streams, matrix} {
		w := &countingWriter{ResponseRecorder: httptest.NewRecorder()}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		require.NoError(t, writeResult(nil, w, engine.Result{Value: value}, nil, false, nil))
		runtime.ReadMemStats(&after)
		require.Greater(t, w.bytes, 10<<20)
		require.Greater(t, w.writes, 100)
		require.Less(t, w.largest, 2*flushAt)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(1<<20), "%s of %d bytes", value.Type(), w.bytes)
	}
}

// TestStatistics checks that each figure of a query is in the field that Grafana's query inspector reads.
func TestStatistics(t *testing.T) {
	w := httptest.NewRecorder()
	require.NoError(t, writeResult(nil, w, engine.Result{Value: engine.Streams{}, Stats: engine.Stats{
		BytesProcessed: 4000, LinesProcessed: 200, PostFilterLines: 30, EntriesReturned: 10, MetadataBytesProcessed: 70, ChunksOpened: 9,
		Subqueries: 6, Splits: 3, Shards: 2, QueueTime: 1500 * time.Millisecond, ExecTime: 2 * time.Second,
		Chunks:  engine.FetchStats{FromCache: 5, FromBucket: 4, BytesFromCache: 500, BytesFromBucket: 400, Time: time.Millisecond},
		Results: engine.CacheStats{Requests: 1, Requested: 3, Found: 2, Stored: 1, BytesReceived: 80, BytesSent: 40},
	}}, nil, false, nil))
	var out struct {
		Data struct {
			Stats struct {
				Summary json.RawMessage
				Cache   json.RawMessage
				Querier struct{ Store map[string]any }
			}
		}
	}
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &out))
	stats := out.Data.Stats
	require.JSONEq(t, `{"bytesProcessedPerSecond":2000,"linesProcessedPerSecond":100,"totalBytesProcessed":4000,"totalLinesProcessed":200,
		"execTime":2,"queueTime":1.5,"subqueries":6,"totalEntriesReturned":10,"splits":3,"shards":2,"totalPostFilterLines":30,
		"totalStructuredMetadataBytesProcessed":70}`, string(stats.Summary))
	require.JSONEq(t, `{
		"chunk":{"entriesFound":5,"entriesRequested":9,"entriesStored":4,"bytesReceived":500,"bytesSent":400,"requests":9},
		"result":{"entriesFound":2,"entriesRequested":3,"entriesStored":1,"bytesReceived":80,"bytesSent":40,"requests":1}}`, string(stats.Cache))
	require.InDelta(t, 9, stats.Querier.Store["totalChunksRef"], 0)
	require.InDelta(t, 9, stats.Querier.Store["totalChunksDownloaded"], 0)
	require.InDelta(t, 1e6, stats.Querier.Store["chunksDownloadTime"], 0)
}

func TestEncodingEndsOnceTheClientHasGone(t *testing.T) {
	series := engine.Matrix{{Points: make([]engine.Point, 1)}}
	streams := engine.Streams{{Entries: make([]engine.LogEntry, 1)}}
	for _, value := range []engine.Value{series, engine.Vector(series), streams} {
		e := encoder{err: io.ErrClosedPipe}
		e.value(value, false)
		require.Equal(t, "[]", string(e.buf))
	}
}
