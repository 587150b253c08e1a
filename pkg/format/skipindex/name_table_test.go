package skipindex

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// attributedInput returns 400 lines with 20 constant attributes, and some that are not. Their order is not that of the
// sizes of their columns.
func attributedInput() Input {
	const entries = 400
	rng := rand.New(rand.NewPCG(1, 1))
	in := Input{Buf: []byte("a line")}
	var all [][]model.Pair
	for i := range entries {
		in.Ts, in.Start, in.End = append(in.Ts, int64(i)*1e9), append(in.Start, 0), append(in.End, 6)
		pairs := []model.Pair{
			{Name: "a_span", Value: fmt.Sprintf("%016x", rng.Uint64())},
			{Name: "b_took", Value: fmt.Sprint(i % 300)},
			{Name: "c_route", Value: fmt.Sprint("/api/", rng.IntN(8))},
			{Name: "d_version", Value: fmt.Sprint(i / 399)},
			{Name: "detected_level", Value: []string{"info", "warn", "error"}[rng.IntN(3)]},
		}
		for k := range 20 {
			if k > 0 || i != 200 {
				pairs = append(pairs, model.Pair{Name: fmt.Sprintf("resource_%02d", k), Value: "always the same"})
			}
		}
		all = append(all, pairs)
	}
	in.Metadata = func(i int, dst []model.Pair) []model.Pair { return append(dst, all[i]...) }
	return in
}

// checkedColumns returns the names that have columns, having compared these with the input.
func checkedColumns(t *testing.T, b *Block, in Input) (names []string) {
	t.Helper()
	for _, p := range in.Metadata(0, nil) {
		columns, ok := b.Columns(nil, func(name string) bool { return name == p.Name })
		if !ok {
			continue
		}
		for i, number := range columns[0].Index {
			want, got := "", ""
			for _, q := range in.Metadata(i, nil) {
				if q.Name == p.Name {
					want = q.Value
				}
			}
			if number > 0 {
				got = columns[0].Values[number-1]
			}
			require.Equal(t, want, got, p.Name)
		}
		names = append(names, p.Name)
	}
	return names
}

func TestColumnsOfMetadataAreKeptCheapestFirst(t *testing.T) {
	in := attributedInput()
	for room, want := range map[int]string{
		100:    "",
		475:    "detected_level",
		1_100:  "d_version detected_level",
		1_500:  "c_route d_version detected_level",
		4_000:  "b_took c_route d_version detected_level",
		20_000: "a_span b_took c_route d_version detected_level",
	} {
		b := Build(in, Options{MaxBytes: 2 * room, ColumnBytes: room})
		require.LessOrEqual(t, b.Bytes(), room)
		got, _, _ := strings.Cut(strings.Join(checkedColumns(t, &b, in), " "), " resource")
		require.Equal(t, want, got, "room %d", room)
	}

	// Constants get room beyond that of the other columns.
	b := Build(in, Options{MaxBytes: 200, ColumnBytes: 100, AttributeBytes: 200})
	require.Contains(t, checkedColumns(t, &b, in), "resource_19")
}

func TestManyNamesAreStoredCompressed(t *testing.T) {
	in := attributedInput()
	built := Build(in, Options{BitsPerKey: 6, MaxBytes: 8000, ColumnBytes: 4000, AttributeShare: 0.18})
	o := &ChunkIndex{Ref: model.ChunkRef{Tenant: "acme"}, Metas: make([]BlockMeta, 1), Blocks: []Block{built}}
	opened, _, err := Open(o.Append(nil), o.Ref)
	require.NoError(t, err)
	require.Equal(t, built.columns, opened.Blocks[0].columns)

	// Releases up to 0.8.0 do not expand the names. They must find that they know nothing of the metadata.
	stored := built
	stored.columns = built.storedColumns()
	require.Less(t, len(stored.columns), len(built.columns)*2/3)
	require.True(t, stored.Times(new(Times)))
	require.False(t, stored.HasColumns(func(name string) bool { return name == "absent" }))
	search := Attributes(Predicate{Text("always", true)}, func(string) bool { return true })
	require.True(t, stored.MayHaveAttribute(&search))

	// Nor does a damaged frame make a name vanish.
	stored.columns = stored.columns[:len(stored.columns)-1]
	stored.expandColumns()
	require.False(t, stored.HasColumns(func(name string) bool { return name == "absent" }))
}

// The bytes of zstd may change with its library, so the fixture is only read.
func TestCompressedNamesStayReadable(t *testing.T) {
	in := attributedInput()
	if os.Getenv("UPDATE_GOLDEN") != "" {
		b := Build(in, Options{MaxBytes: 3000, ColumnBytes: 1500})
		o := &ChunkIndex{Metas: make([]BlockMeta, 1), Blocks: []Block{b}}
		golden(t, "testdata/compressed-names.hex", o.Append(nil))
	}
	o, _, err := Open(readHex(t, "testdata/compressed-names.hex"), model.ChunkRef{})
	require.NoError(t, err)
	require.Len(t, checkedColumns(t, &o.Blocks[0], in), 23)
}
