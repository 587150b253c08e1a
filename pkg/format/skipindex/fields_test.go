package skipindex

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

const fieldEntries = 200

// fieldOf returns a field with a column. value returns "" for entries without the field.
func fieldOf(name string, kind FieldKind, value func(entry int) string) Field {
	var b column.Builder
	f := Field{FieldName: FieldName{Name: name}, Kind: kind}
	for i := range fieldEntries {
		if v := value(i); v != "" {
			b.Set(i, v)
			f.Lines++
		}
	}
	f.Values, f.Column = b.Values(), b.Append(nil, fieldEntries)
	return f
}

func blockWith(fields ...Field) Block {
	s := &sample{}
	for i := range fieldEntries {
		s.ts, s.lines = append(s.ts, int64(i)*1e9), append(s.lines, "{}")
	}
	in := s.input()
	in.Catalogue = Catalogue{Coverage: [Parsers]Coverage{Complete, Listed}, Fields: fields}
	return Build(in, wide)
}

func levelOf(entry int) string { return []string{"info", "info", "", "warn"}[entry%4] }

// withFields returns a skip index of three blocks. All have a level. Only the last two have a number and an ID.
func withFields(room int) *ChunkIndex {
	r := rand.New(rand.NewPCG(1, 1))
	o := &ChunkIndex{Ref: model.ChunkRef{Tenant: "acme"}, Metas: make([]BlockMeta, 3)}
	for i := range 3 {
		fields := []Field{
			fieldOf("level", String, levelOf),
			fieldOf("http_ms", Int, func(int) string { return fmt.Sprint(r.IntN(300)) }),
			fieldOf("user", String, func(int) string { return fmt.Sprintf("u%x", r.IntN(300)) }),
		}
		fields[1].Path, fields[1].Irregular = "http"+PathSeparator+"ms", i == 2
		o.Blocks = append(o.Blocks, blockWith(fields[:min(3, 1+2*i)]...))
	}
	o.BuildFields(room)
	return o
}

func valuesOf(t *testing.T, encoded []byte) (values []string) {
	t.Helper()
	var c column.Column
	require.True(t, c.Decode(encoded, fieldEntries))
	for _, number := range c.Index {
		values = append(values, append([]string{""}, c.Values...)[number])
	}
	return values
}

func requireFields(t *testing.T, o *ChunkIndex) {
	t.Helper()
	for i := range o.Blocks {
		b := &o.Blocks[i]
		level, presence := b.Field(JSON, "level")
		require.Equal(t, Present, presence)
		require.Equal(t, []string{"info", "info", "", "warn"}, valuesOf(t, level.Column)[fieldEntries-4:])
		ms, presence := b.Field(JSON, "http_ms")
		require.Equal(t, []Presence{Absent, Present, Present}[i], presence)
		if i > 0 {
			require.Equal(t, []any{"http\x00ms", Int, i == 2}, []any{ms.Path, ms.Kind, ms.Irregular})
			require.NotEmpty(t, valuesOf(t, ms.Column)[0])
		}
		_, presence = b.Field(JSON, "other")
		require.Equal(t, Absent, presence)
		_, presence = b.Field(Logfmt, "level")
		require.Equal(t, Unknown, presence, "logfmt has not read all lines")
		names := 0
		require.True(t, b.EachField(func(*Field) { names++ }))
		require.Equal(t, min(3, 1+2*i), names)
	}
}

// TestFields reads fields from each form of a skip index.
func TestFields(t *testing.T) {
	o := withFields(1 << 20)
	requireFields(t, o)
	data := o.Append(nil)
	opened, _, err := Open(data, o.Ref)
	require.NoError(t, err)
	requireFields(t, opened)
	requireFields(t, recordOf(opened).Object())
	require.Equal(t, opened.Append(nil), recordOf(opened).Object().Append(nil))
	for i := range data {
		bad := slices.Clone(data)
		bad[i] ^= 0x10
		_, _, err := Open(bad, o.Ref)
		require.Error(t, err, "byte %d", i)
	}
}

// TestFieldsOfABundle reads single groups of a bundle, and joins them as the cache does.
func TestFieldsOfABundle(t *testing.T) {
	w := &BundleWriter{Tenant: "acme"}
	for i, o := range []*ChunkIndex{withFields(1 << 20), testObject(), withFields(1 << 20)} {
		o.Ref = model.ChunkRef{Tenant: "acme", From: int64(i)}
		w.Add(o.Ref, o.Append(nil))
	}
	data, layout := w.Bytes()
	bundle, err := OpenBundle(data[layout.Middle.From:], "acme")
	require.NoError(t, err)
	require.Equal(t, layout, bundle.Layout())
	require.Positive(t, layout.Fields)
	for i, ref := range bundle.Refs() {
		require.Equal(t, w.objects[i], bundle.Object(data, ref))
	}
	ref := bundle.Refs()[2]
	at, _ := bundle.Find(ref)
	read := func(parts Parts) Cached {
		o, err := OpenParts(cutParts(data, at), parts, ref)
		require.NoError(t, err)
		return OpenCached(AppendCached(nil, &ref, o, parts, 0))
	}
	_, presence := read(Columns).Object().Blocks[0].Field(JSON, "other")
	require.Equal(t, Unknown, presence, "the catalogue was not read")
	require.False(t, read(Columns).Object().Blocks[0].EachField(func(*Field) {}))

	level := read(FieldParts("level"))
	require.True(t, level.Parts().Has(FieldParts("other")), "its group is empty")
	require.False(t, level.Parts().Has(FieldParts("http_ms")))
	ms, presence := level.Object().Blocks[1].Field(JSON, "http_ms")
	require.Equal(t, Present, presence)
	require.Nil(t, ms.Column)
	both, err := OpenParts(cutParts(data, at), FieldGroup(groupOf("http_ms")), ref)
	require.NoError(t, err)
	require.True(t, both.Join(level))
	requireFields(t, both)

	smaller := withFields(300)
	smaller.Ref = ref
	require.False(t, directoryOf(t, smaller).Join(level), "its groups are at other offsets")
}

// TestFieldBudget checks which columns get the room of a chunk.
func TestFieldBudget(t *testing.T) {
	testshort.Skip(t)
	without := len(withFields(0).Append(nil))
	seen := map[string]bool{}
	for room := 0; room < 4000; room += 50 {
		o := withFields(room)
		require.LessOrEqual(t, len(o.Append(nil))-without, room)
		var columns []string
		for _, name := range []string{"level", "http_ms", "user"} {
			f, presence := o.Blocks[2].Field(JSON, name)
			require.NotEqual(t, Absent, presence, "%s in %d bytes", name, room)
			if f.Column != nil {
				columns = append(columns, name)
			}
		}
		seen[strings.Join(columns, " ")] = true
	}
	want := map[string]bool{"": true, "level": true, "level http_ms": true, "level http_ms user": true}
	require.Equal(t, want, seen)
	require.Equal(t, Partial, withFields(0).Blocks[2].Coverage(JSON))
	require.Equal(t, Complete, withFields(0).Blocks[0].Coverage(JSON), "its only field is the most frequent one")
}

// TestFieldsOfAChunkAreBounded checks that many blocks with different fields cost no memory for each pair of them.
func TestFieldsOfAChunkAreBounded(t *testing.T) {
	testshort.Skip(t)
	o := &ChunkIndex{}
	for i := range 600 {
		fields := []Field{fieldOf("level", String, levelOf)}
		for k := range 50 {
			fields = append(fields, Field{FieldName: FieldName{Name: fmt.Sprint("p", i, "_", k)}})
		}
		o.Blocks = append(o.Blocks, blockWith(fields...))
	}
	require.LessOrEqual(t, len(o.mergeFields())*len(o.Blocks), maxCells)
	o.BuildFields(1 << 20)
	last := &o.Blocks[599]
	_, presence := last.Field(JSON, "p599_0")
	require.Equal(t, Unknown, presence)
	level, _ := last.Field(JSON, "level")
	require.NotNil(t, level.Column)
}

// TestVerbatim checks that a block with a line that may hide a value is never ruled out for it.
func TestVerbatim(t *testing.T) {
	absent := []Predicate{{Verbatim(" quetzal "), MetadataName("bird")}}
	for line, verbatim := range map[string]bool{
		`{"a":"\u003cb\u003e \u00e9\n\"é"}`: true,
		`{"a":"\u00`:                        true,
		`{"a":"q\u0075etzal"}`:              false,
		`{"a":"\u003c\u002D"}`:              false,
		"a=quet\xffzal":                     false,
	} {
		require.Equal(t, verbatim, IsVerbatim([]byte(line)), line)
		o := chunkOf(t, withChunkFilter, []string{"one"}, []string{"two"}, []string{"three", line}, []string{"four"})
		require.Equal(t, !verbatim, o.Blocks[2].MayContain(absent), line)
		require.False(t, o.Blocks[1].MayContain(absent))
		_, skipped := recordOf(o).CanSkip(absent, 0, 1<<62)
		require.Equal(t, verbatim, skipped, line)
	}
	b := testObject().Blocks[0]
	require.True(t, b.MayContain([]Predicate{{MetadataName("pod")}}))
	require.False(t, b.MayContain([]Predicate{{MetadataName("node")}}))
}

// TestEarlierVersions opens the bundles of the releases up to 0.7.0. They list their chunks, for delete requests, but
// their skip indexes are refused.
func TestEarlierVersions(t *testing.T) {
	for _, file := range []string{"testdata/pack-version2.hex", "testdata/pack-version3.hex"} {
		data := readHex(t, file)
		bundle, err := OpenBundle(data[strings.Index(string(data), bundleMagic):], "acme")
		require.NoError(t, err)
		require.Equal(t, len(data), bundle.Size())
		ref := testObject().Ref
		require.Contains(t, bundle.Refs(), ref)
		_, _, err = Open(bundle.Object(data, ref), ref)
		require.ErrorContains(t, err, "format version")
	}
}

// FuzzFields checks that a damaged catalogue and damaged columns with valid checksums cause no panic.
func FuzzFields(f *testing.F) {
	s := withFields(1 << 20).fields
	catalogue, _, _ := cutFrame(s.parts[0])
	f.Add(catalogue, s.parts[groupOf("level")])
	f.Fuzz(func(_ *testing.T, catalogue, group []byte) {
		s := &storedFields{blocks: 3}
		s.parts.set(0, append(appendSection(binary.AppendUvarint(nil, uint64(len(catalogue))), catalogue), group...))
		s.parts.set(groupOf("level"), group)
		for block := range s.blocks {
			var fields []Field
			s.each(block, func(f *Field) { fields = append(fields, *f) })
			for _, f := range fields {
				found, _ := s.field(f.Parser, f.Name, block, columnFrame)
				new(column.Column).Decode(found.Column, fieldEntries)
			}
		}
	})
}
