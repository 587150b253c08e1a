package pipeline

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
)

// blockOfLines returns a decoded block with the lines, and its skip index.
func blockOfLines(room int, lines ...string) (*chunk.Batch, *skipindex.Block) {
	b := &chunk.Batch{}
	for i, line := range lines {
		b.Ts, b.Start = append(b.Ts, int64(i)), append(b.Start, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, line...)
		b.End = append(b.End, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, 0x80, '=', 0)
	}
	in := skipindex.Input{Buf: b.Buf, Ts: b.Ts, Start: b.Start, End: b.End}
	in.Catalogue = Catalogue(nil, b, 0, b.Len(), room)
	return b, new(skipindex.Build(in, skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20}))
}

// listing returns the fields of a block as text. A star marks those with a column.
func listing(b *skipindex.Block) (out []string) {
	kinds := []string{"none", "int", "float", "boolean", "duration", "bytes", "string", "array", "object"}
	b.EachField(func(f *skipindex.Field) {
		text := strings.ReplaceAll(f.Name+":"+kinds[f.Kind]+":"+f.Path, skipindex.PathSeparator, "/")
		if text = strings.TrimSuffix(text, ":"); f.Column != nil {
			text += "*"
		}
		out = append(out, text)
	})
	return out
}

func TestCatalogue(t *testing.T) {
	const listed, complete = skipindex.Listed, skipindex.Complete
	f := func(lines []string, json, logfmt skipindex.Coverage, want ...string) {
		t.Helper()
		_, b := blockOfLines(1<<20, lines...)
		require.ElementsMatch(t, want, listing(b))
		require.Equal(t, json, b.Coverage(skipindex.JSON))
		require.Equal(t, logfmt, b.Coverage(skipindex.Logfmt))
	}
	f([]string{`{"a":1,"b":{"c.d":"2s"},"e":[1],"n":null}`, `{"a":1.5,"ok":true,"size":"3KB"}`}, complete, complete,
		"a:float*", "b:object", "b_c_d:duration:b/c.d*", "e:array", "n:none", "ok:boolean*", "size:bytes*")
	f([]string{`{"a":1}`, `{"a":"x=y"}`, "text"}, complete, listed, "a:string*", ":none*")
	f([]string{`a=1 b="x y" word`, "text c=2"}, listed, complete, "a:int*", "b:string*", "c:int*")
	var words []string
	for i := range 2 * maxFields {
		words = append(words, fmt.Sprint("level=info finished request ", i))
	}
	f(append(words, "level=error code=7"), listed, complete, "level:string*", "code:int*")
	f([]string{"plain text"}, listed, complete)
	f([]string{"text c=2"}, listed, listed)
	f(append(strings.Split(strings.Repeat("text c=2\n", 9), "\n"), "a=1"), listed, listed, "a:int")
}

// TestCatalogueIsBounded checks that lines with very many keys, or very long ones, make a partial catalogue that keeps
// its columns.
func TestCatalogueIsBounded(t *testing.T) {
	testshort.Skip(t)
	var many, deep []string
	for i := range 3 * maxSlots {
		many = append(many, fmt.Sprintf(`{"level":"info","user%d":1}`, i))
	}
	deep = append(deep, many[0], strings.Repeat(`{"abc":`, 2000)+"1"+strings.Repeat("}", 2000))
	for _, lines := range [][]string{many, deep} {
		_, b := blockOfLines(1<<20, lines...)
		require.Equal(t, skipindex.Partial, b.Coverage(skipindex.JSON))
		require.LessOrEqual(t, len(listing(b)), maxFields+1)
		require.Contains(t, listing(b), "level:string*")
		_, presence := b.Field(skipindex.JSON, "user5000")
		require.Equal(t, skipindex.Unknown, presence)
	}
}

// TestColumnsWithinRoom checks that few values and numbers get columns before other fields.
func TestColumnsWithinRoom(t *testing.T) {
	var lines []string
	for i := range 500 {
		const format = `{"id":"x%d","user":"u%d","ms":%d,"level":"%c"}`
		lines = append(lines, fmt.Sprintf(format, i, i%100, 100+i%120, 'a'+i%2))
	}
	_, b := blockOfLines(1<<20, lines...)
	require.ElementsMatch(t, []string{"id:string", "user:string*", "ms:int*", "level:string*"}, listing(b))
	_, b = blockOfLines(1200, lines...)
	require.ElementsMatch(t, []string{"id:string", "user:string", "ms:int*", "level:string*"}, listing(b))
}

// oddLines make a path and a name lead to different values, or hide a value from a search for its text.
var oddLines = []string{
	`{"a":{"b":"x"},"a_b":"200"}`, `{"a_b":"","a":{"b":"500"}}`, `{"a.b":"x"}`, `{"a":{"x":1},"a":{"b":200}}`,
	`{"a":{"x":1},"\u0061":{"b":200}}`, `{"status":"","status":500}`, `{"status":{}}`, `{"size":[500]}`, `[200]`, `"a"`,
	"{\"a\x00b\":200}", `{"":{"status":200}}`, `{"a":{"":{"b":200}}}`, `{" status":200}`, `{"__error__":"x"}`, " ",
	`{"a":[NaN],"size":200}`, `{"a":[1,{"b":oops}]}`,
	`{"status":"\u0078"}`, "{\"status\":\"\xffx\"}", `status="\u0078"`, `{"b":{"y":[{]},"status":{"x":[}]},"path":200}`,
}

// TestStoredColumnsAgainstLines compares the samples of lines with those of the columns in their skip index.
func TestStoredColumnsAgainstLines(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	seed := testseed.Of(t)
	r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 2))}
	compared := 0
	for range 12000 {
		text := r.Query()
		if r.IntN(2) == 0 {
			path := r.Of("a.b", "a_b", `[\"a.b\"]`, "status", "size", "a", "a[0]",
				`[\"\"].status`, `[\" status\"]`, "__error__")
			text = fmt.Sprintf(`sum by (x) (count_over_time({app="a"} | %s x="%s" [1m]))`,
				r.Of("json", "json", `json y="a[0]",`, "logfmt"), path)
		}
		p := samplePipeline(text)
		if p == nil || p.Columnar() == nil || p.FiltersLines() || !p.Grouped() || p.Trivial() || p.ValueIsLength() {
			continue
		}
		lines := make([]string, 1+r.IntN(4))
		for i := range lines {
			lines[i] = r.Of(r.Line(), r.Line(), r.Of(oddLines...))
		}
		c, stream := p.Columnar(), labels.FromStrings("app", "a", r.Of("pod", "level"), "p1")
		batch, block := blockOfLines(1<<20, lines...)
		for i, values := range storedValues(t, c, block) {
			if c.Judge(values) == ReadLine {
				continue
			}
			over := c.ForStream(stream)
			over.SetColumns(values)
			want := sampleOf(p, p.ForStream(stream), batch.Line(i), nil)
			require.Equal(t, want, sampleOf(p, over, nil, nil), "seed %d: %s\nline %d of %q", seed, text, i, lines)
			compared++
		}
	}
	require.Greater(t, compared, 5000)
}

// TestPathsNeedStoredProblems checks that no stored column serves a path if the column of problems had no room. The
// cache would have one that does not mark repeated keys.
func TestPathsNeedStoredProblems(t *testing.T) {
	r, lines := rand.New(rand.NewPCG(1, 1)), make([]string, 2000)
	for i := range lines {
		lines[i] = []string{`{"a":"","a":"x"}`, `{"a":"x"}`, `{"a":"x"`}[r.IntN(3)]
	}
	_, block := blockOfLines(1<<20, lines...)
	o := skipindex.ChunkIndex{Blocks: []skipindex.Block{*block}}
	o.BuildFields(300)
	c := samplePipeline(`sum by (v) (count_over_time({app="a"} | json v="a" [1m]))`).Columnar()
	for i := range c.Columns {
		_, ok := c.Stored(i, &o.Blocks[0])
		require.False(t, ok, "column %d", i)
	}
}

// samplePipeline returns nil for a query without a valid range aggregation.
func samplePipeline(text string) *Pipeline {
	expr, err := syntax.Parse(text)
	if err != nil {
		return nil
	}
	agg, grouping := aggregationOf(expr)
	if agg == nil {
		return nil
	}
	p, _ := BuildSample(agg, grouping)
	return p
}

// storedValues returns the values of each entry, or none if the skip index lacks a column.
func storedValues(t *testing.T, c *Columnar, b *skipindex.Block) [][]ColumnValue {
	values := make([][]ColumnValue, b.Entries)
	for k := range c.Columns {
		data, ok := c.Stored(k, b)
		if !ok {
			return nil
		}
		decoded := column.Column{Index: make([]uint64, b.Entries)}
		require.True(t, data == nil || decoded.Decode(data, b.Entries))
		for i, number := range decoded.Index {
			if values[i] = append(values[i], ColumnValue{}); number > 0 {
				values[i][k] = ColumnValue{Text: decoded.Values[number-1], Present: true}
			}
		}
	}
	return values
}
