package skipindex

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/model"
)

// idBundle is a bundle of chunks with one block each.
type idBundle struct {
	*Bundle
	data    []byte
	objects [][]byte
}

// newIDBundle returns a bundle with a chunk for each list of lines. metadata may be nil.
func newIDBundle(t testing.TB, chunks [][]string, metadata func(chunk, line int) []model.Pair) *idBundle {
	b, w := &idBundle{}, BundleWriter{Tenant: "acme"}
	for n, lines := range chunks {
		s := &sample{lines: lines}
		for i := range lines {
			s.ts = append(s.ts, int64(i))
		}
		in := s.input()
		if metadata != nil {
			in.Metadata = func(i int, dst []model.Pair) []model.Pair { return append(dst, metadata(n, i)...) }
		}
		o := &ChunkIndex{
			Ref:    model.ChunkRef{Tenant: "acme", Fingerprint: uint64(n)},
			Metas:  make([]BlockMeta, 1),
			Blocks: []Block{Build(in, withChunkFilter)},
		}
		o.BuildChunkFilter()
		b.objects = append(b.objects, o.Append(nil))
		w.Add(o.Ref, b.objects[n])
	}

	data, layout := w.Bytes()
	directory, err := OpenBundle(data[layout.Middle.From:][:layout.IDs.Directory], "acme")
	require.NoError(t, err)
	require.Equal(t, layout, directory.Layout())
	require.Len(t, data, directory.Size())
	b.Bundle, b.data = directory, data
	return b
}

// left returns the numbers of the chunks that the ID table does not rule out.
func (b *idBundle) left(t testing.TB, probes ...Probe) (chunks []int) {
	search := SeekIDs([]Predicate{probes})
	rows := map[uint32][]int{}
	for _, hash := range search.Hashes() {
		page := b.idLayout.Page(len(b.data), hash)
		found, err := b.RowsWith(hash, b.data[page.From:page.To])
		require.NoError(t, err)
		rows[hash] = found
	}
	for n, verdict := range b.Judge(b.Refs(), search, rows) {
		if search == nil || !verdict.RuledOut {
			chunks = append(chunks, n)
		}
	}
	return chunks
}

func TestIDTableLeavesTheChunkOfAnID(t *testing.T) {
	testshort.Skip(t)
	rng := rand.New(rand.NewPCG(1, 1))
	chunks, spans := make([][]string, 30), make([][]string, 30)
	for n := range chunks {
		for range 1 + n*n {
			chunks[n] = append(chunks[n], idKinds["UUID"](rng)+" "+idKinds["32 hex"](rng))
			spans[n] = append(spans[n], idKinds["32 hex"](rng))
		}
		chunks[n] = append(chunks[n], "image "+idKinds["32 hex"](rng)+idKinds["32 hex"](rng))
		spans[n] = append(spans[n], fmt.Sprint(1e12+n))
	}
	b := newIDBundle(t, chunks, func(n, i int) []model.Pair { return []model.Pair{{Name: "id", Value: spans[n][i]}} })
	require.Positive(t, b.idLayout.PageBits)

	wrong := 0
	for n, ref := range b.Refs() {
		require.Equal(t, b.objects[n], b.Object(b.data, ref), "a merge keeps the set")
		uuid, trace, _ := strings.Cut(chunks[n][0], " ")
		last := len(chunks[n]) - 1
		pasted := VerbatimFolded(strings.ToUpper(spans[n][0]))
		for _, probes := range []Predicate{
			{Verbatim(" " + uuid + " ")},
			{Text(trace, false)},
			{Text(chunks[n][last][20:52], false)},
			{Pair("id", spans[n][0])},
			{Pair("id", spans[n][last])},
			{pasted, Attributes(Predicate{pasted}, nil)},
		} {
			left := b.left(t, probes...)
			require.Contains(t, left, n)
			wrong += len(left) - 1
		}
	}
	require.Less(t, wrong, 10)
}

func TestIDTableAnswersOnlyForIDs(t *testing.T) {
	id := Text("id=b553efe73d6a6827,", false)
	require.NotNil(t, SeekIDs([]Predicate{{Text("timeout", false)}, {id}}))
	for _, other := range []Probe{Text("timeout", false), Pair("level", "error"), Metadata(nil, nil), {}} {
		require.Nil(t, SeekIDs([]Predicate{{id, other}}))
	}

	b := newIDBundle(t, [][]string{{"plain"}, {`b553efe73d6a682\u0037`}, {"ta\u017fk12345"}}, nil)
	require.Empty(t, b.left(t, id))
	require.Equal(t, []int{1}, b.left(t, Verbatim(" b553efe73d6a6827 ")), "an escape hides the ID")
	require.Equal(t, []int{2}, b.left(t, Text(" task12345 ", true)), "a long s folds to s")
}

// TestIDTableHasEverySubstring searches for all parts of lines and of values.
func TestIDTableHasEverySubstring(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Of(t), 0))
	for range 20 {
		line := randomIDs(rng) + idKinds["32 hex"](rng) + randomIDs(rng)
		value := randomIDs(rng) + idKinds["32 hex"](rng) + randomIDs(rng)
		pairs := func(int, int) []model.Pair { return []model.Pair{{Name: "id", Value: value}} }
		b := newIDBundle(t, [][]string{{line}}, pairs)
		require.NotEmpty(t, b.left(t, Pair("id", value)))
		for range 300 {
			part := func(text string) string {
				text = text[rng.IntN(len(text)):]
				return text[:rng.IntN(len(text)+1)]
			}
			inLine, inValue, fold := part(line), part(value), rng.IntN(2) == 0
			require.NotEmpty(t, b.left(t, Text(inLine, fold)), "%q in %q", inLine, line)
			require.NotEmpty(t, b.left(t, Attributes(Predicate{Text(inValue, fold)}, nil)), "%q in %q", inValue, value)
		}
	}
}

func TestDamagedIDTable(t *testing.T) {
	b := newIDBundle(t, [][]string{linesOfFixtures, {"none"}}, nil)
	golden(t, "testdata/id-table.hex", b.data)
	page := b.idLayout.Page(len(b.data), 0)
	for i := page.From; i < page.To; i++ {
		damaged := slices.Clone(b.data)
		damaged[i] ^= 0x10
		directory, err := OpenBundle(damaged[b.Layout().Middle.From:], "acme")
		require.NoError(t, err)
		_, err = directory.RowsWith(0, damaged[page.From:page.To])
		require.ErrorIs(t, err, ErrCorrupt)
		require.Nil(t, directory.Object(damaged, directory.ref(0)))
	}
}

// TestDirectoryAgreesWithIDTable checks directories with a valid checksum. If the sets of a bundle without a table
// counted as empty, merging that bundle would rule out its chunks for every ID.
func TestDirectoryAgreesWithIDTable(t *testing.T) {
	for name, c := range map[string]struct {
		hasSet bool
		table  IDLayout
		valid  bool
	}{
		"neither":                      {valid: true},
		"both":                         {hasSet: true, table: IDLayout{PageSize: 4}, valid: true},
		"a set without a table":        {hasSet: true},
		"a table without a set":        {table: IDLayout{PageSize: 4}},
		"pages without a size":         {table: IDLayout{PageBits: 1}},
		"pages that lack the checksum": {hasSet: true, table: IDLayout{PageSize: 3}},
	} {
		w := BundleWriter{Tenant: "acme"}
		w.Add(model.ChunkRef{Tenant: "acme"}, nil)
		w.ids[0].present = c.hasSet
		_, err := OpenBundle(w.appendDirectory(nil, c.table), "acme")
		assert.Equal(t, c.valid, err == nil, name)
	}
}

// FuzzIDs decodes bytes with a valid checksum as a set and as a page.
func FuzzIDs(f *testing.F) {
	b := newIDBundle(f, [][]string{linesOfFixtures, {"none"}}, nil)
	f.Add(b.data[len(b.data)-b.idLayout.PageSize : len(b.data)-4])
	f.Fuzz(func(_ *testing.T, data []byte) {
		data = (&idSetEncoder{out: slices.Clone(data)}).finish()
		decodeIDSet(data)
		directory := &Bundle{rows: b.rows, idLayout: IDLayout{PageSize: len(data)}}
		directory.decodeIDTable(data)
	})
}

func TestJudgeFindsTheChunksThatBothListsHave(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 4))
	for range 300 {
		bundle := &Bundle{tenant: "acme"}
		var refs []model.ChunkRef
		want := map[int]Verdict{}
		bundled, wanted := rng.Float64(), rng.Float64()
		for n := range int32(200) {
			row := bundleRow{from: int64(n / 7), fingerprint: uint64(n)}
			row.ids.present, row.ids.blocks = true, n
			isBundled := rng.Float64() < bundled*bundled
			if isBundled {
				bundle.rows = append(bundle.rows, row)
			}
			if rng.Float64() < wanted*wanted {
				if isBundled {
					want[len(refs)] = Verdict{RuledOut: true, Blocks: n}
				}
				refs = append(refs, model.ChunkRef{Tenant: "acme", From: row.from, Fingerprint: row.fingerprint})
			}
		}
		require.Equal(t, want, maps.Collect(bundle.Judge(refs, IDSearch{{}}, nil)))
	}
}
