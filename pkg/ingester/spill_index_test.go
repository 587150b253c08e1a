package ingester

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// countingFS counts the bytes that are read at offsets of its files, as pages are.
type countingFS struct {
	wal.FS
	bytes atomic.Int64
}

type countingFile struct {
	wal.ReadOnlyFile
	bytes *atomic.Int64
}

func (c *countingFS) Open(name string) (wal.ReadOnlyFile, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return countingFile{f, &c.bytes}, nil
}

func (f countingFile) ReadAt(b []byte, offset int64) (int, error) {
	f.bytes.Add(int64(len(b)))
	return f.ReadOnlyFile.ReadAt(b, offset)
}

// queryOfMinutes returns a query from the minute from up to the minute to, after plainBegin.
func queryOfMinutes(t *testing.T, text string, from, to int) difftest.Params {
	t.Helper()
	expr, err := syntax.Parse(text)
	require.NoError(t, err)
	return difftest.Params{
		Text:      text,
		Expr:      expr,
		Start:     plainBegin + int64(from)*int64(time.Minute),
		End:       plainBegin + int64(to)*int64(time.Minute),
		Step:      time.Minute,
		Limit:     10,
		Direction: model.Backward,
	}
}

// pushSlowStreams pushes a line to each of 300 streams each minute for an hour, and spills them every ten minutes. Only
// one of the ten services writes the word "refund", and one line has the word "zebra".
func pushSlowStreams(n *node) {
	n.t.Helper()
	r := rand.New(rand.NewPCG(1, 2))
	for minute := range 60 {
		var push []writeapi.Stream
		for k := range 300 {
			word := "served"
			if k%10 == 3 {
				word = "refund"
			}
			if k == 77 && minute == 5 {
				word = "zebra"
			}
			line := fmt.Sprintf("%s id=%016x %s", word, r.Uint64(), strings.Repeat("as before ", 40))
			ts := plainBegin + int64(minute)*int64(time.Minute) + 1 + r.Int64N(int64(time.Minute)-1)
			names := map[string]string{"host": fmt.Sprint(k / 10), "service_name": fmt.Sprint("app", k%10)}
			push = append(push, labelled(names, at(ts, line, "level", "info")))
		}
		n.push("t", push...)
		if minute%10 == 9 {
			require.NoError(n.t, n.spiller.spillChunks(n.t.Context(), func(*memChunk) bool { return true }))
		}
	}
}

// TestQueriesReadFewPages checks that what a query reads of pages follows its time range and its matches, also after a
// replay.
func TestQueriesReadFewPages(t *testing.T) {
	testshort.Skip(t)
	dir, fs := t.TempDir(), &countingFS{FS: wal.OS}
	n := start(t, testConfig(dir), newMemStore(), fs)
	pushSlowStreams(n)

	const all = `{service_name=~".+"}`
	for range 2 {
		for _, c := range []struct {
			query string
			from  int
			// share is the most that the query may read of the pages.
			share float64
		}{
			{all, 0, 0.05},
			{all + ` |= "zebra"`, 0, 0.02},
			{all + ` |= "0123456789abcdef0123456789abcdef"`, 0, 0.02},
			{`sum by (service_name) (count_over_time(` + all + `[1m]))`, 1, 0},
			{`sum by (level) (bytes_over_time(` + all + `[1m]))`, 1, 0},
			{`sum(count_over_time(` + all + ` |= "refund" [1m]))`, 1, 0.2},
			{`sum(count_over_time(` + all + ` |= "served" [5m]))`, 60, 0.2},
		} {
			p := queryOfMinutes(t, c.query, c.from, 60)
			fs.bytes.Store(0)
			got, err := ask(t, n.Ingester, p)
			require.NoError(t, err)
			require.LessOrEqual(t, float64(fs.bytes.Load()), c.share*float64(n.logs.checkpoints.Size()), c.query)

			want, err := ask(t, wholeChunks{n.Ingester}, p)
			require.NoError(t, err)
			require.Equal(t, want.Value, got.Value, c.query)
			require.Positive(t, fs.bytes.Load())
		}
		n.end()
		n = start(t, testConfig(dir), newMemStore(), fs)
	}
	n.end()
}

// TestPageOfOneStreamOfFrames replays a page as earlier releases write it: its frames end anywhere within fragments.
func TestPageOfOneStreamOfFrames(t *testing.T) {
	dir := t.TempDir()
	n := start(t, testConfig(dir), newMemStore(), nil)
	var want []entry
	for k := range 40 {
		s := app(fmt.Sprint(k), at(1, strings.Repeat(fmt.Sprint("line", k), 300*(1+k%30))), at(2, "last", "k", "v"))
		n.push("t", s)
		want = append(want, expect("t", s)...)
	}
	w := &spill{}
	n.streams.eachChunk(func(p *memChunk) { w.takeLocked(p) })
	require.Len(t, w.items, 40)
	require.Greater(t, len(w.data), 4*maxFrame)
	record, err := pageEncoding.AppendCompress(appendPage(nil, w), w.data)
	require.NoError(t, err)
	_, err = n.logs.checkpoints.Append(record, wal.AnySegment)
	require.NoError(t, err)
	n.streams.eachChunk(func(p *memChunk) { p.position.replayPage(nil, n.logs.checkpoints.Segment()) })
	n.end()

	n = start(t, testConfig(dir), newMemStore(), nil)
	n.streams.eachChunk(func(p *memChunk) { require.Len(t, p.fragments, 1) })
	require.Equal(t, sorted(want), sorted(inMemory(t, n.Ingester, "t")))
	n.end()
}

// selected is a source that returns what was selected before.
type selected struct {
	logql.Queryable
	streams []logql.Stream
}

func (s selected) Select(context.Context, logql.Selection) ([]logql.Stream, error) {
	return s.streams, nil
}

// TestCountIgnoresEntriesAfterSelect pushes entries between the selection of a chunk and its plan. They may also be in
// a chunk that the query has selected later, and must not be counted twice.
func TestCountIgnoresEntriesAfterSelect(t *testing.T) {
	n := start(t, testConfig(""), newMemStore(), nil)
	defer n.end()
	n.manyStreams = 1
	n.push("t", app("a", at(plainBegin+1, "before")))
	src := selected{streams: []logql.Stream{{Labels: app("a").Labels, Chunks: n.chunks()}}}
	n.push("t", app("a", at(plainBegin+2, "after, in the same fragment")))
	require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
	n.push("t", app("a", at(plainBegin+3, "after, in the head")))

	res, err := ask(t, src, queryOfMinutes(t, `count_over_time({app="a"}[1m])`, 1, 1))
	require.NoError(t, err)
	require.InDelta(t, 1, res.Value.(engine.Matrix)[0].Points[0].V, 0)
}
