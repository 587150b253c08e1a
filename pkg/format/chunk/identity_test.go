package chunk

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// tiedEntries appends n entries with one timestamp and two lines, which only their metadata tells apart.
func tiedEntries(t *testing.T, b *Builder, n int, level string) *Builder {
	for i := range n {
		var metadata []model.Pair
		if level != "" {
			metadata = append(metadata, model.Pair{Name: "detected_level", Value: level})
		}
		if i > 1 {
			metadata = append(metadata, model.Pair{Name: "pod", Value: fmt.Sprint(i)})
		}
		require.NoError(t, b.Append(7, fmt.Append(nil, "line ", i%2), metadata))
	}
	return b
}

func levelsOf(t *testing.T, chunks ...*Chunk) (levels []string) {
	it := Iterate(chunks...)
	for it.Next() {
		level := ""
		if metadata := it.Metadata(); len(metadata) > 0 && !identifies(metadata[0]) {
			level = metadata[0].Value
		}
		levels = append(levels, level)
	}
	require.NoError(t, it.Err())
	return levels
}

// TestALevelIsNoPartOfAnEntry sends entries again with another level or none. Each way to combine the copies keeps the
// first one.
func TestALevelIsNoPartOfAnEntry(t *testing.T) {
	for _, n := range []int{1, 3, 5 * fewEqual} {
		for _, levels := range [][2]string{{"unknown", "error"}, {"error", ""}, {"", "error"}} {
			t.Run(fmt.Sprint(n, levels), func(t *testing.T) {
				want := slices.Repeat(levels[:1], n)
				first := tiedEntries(t, NewBuilder(Version4), n, levels[0])
				second := tiedEntries(t, NewBuilder(Version4), n, levels[1])
				require.Equal(t, want, levelsOf(t, first.Chunk(), second.Chunk()))

				rest, dropped, err := Subtract(MergeOptions{}, second.Chunk(), first.Chunk())
				require.NoError(t, err)
				require.Equal(t, []int{0, n}, []int{rest.Entries(), dropped})

				_, raw, _ := tiedEntries(t, first, n, levels[1]).Cut()
				sealed, err := Seal(raw, compress.Snappy)
				require.NoError(t, err)
				require.Equal(t, n, sealed.Entries)
				require.Equal(t, want, levelsOf(t, &Chunk{Blocks: []Block{sealed}}))
			})
		}
	}
}

func TestIdentityIsUnambiguous(t *testing.T) {
	identities := map[string]bool{}
	for _, e := range []model.Entry{
		{Line: "a\xffb\xffc"},
		{Line: "a\x01b\x01c"},
		{Line: "a", Metadata: []model.Pair{{Name: "b", Value: "c"}}},
		{Line: "a", Metadata: []model.Pair{{Name: "bc"}}},
		{Line: "a"},
	} {
		identities[string(AppendIdentity(nil, []byte(e.Line), e.Metadata))] = true
	}
	require.Len(t, identities, 5)
}

func TestForgottenEntriesAreNotRepeated(t *testing.T) {
	b := new(Batch)
	require.NoError(t, b.Decompress(&tiedEntries(t, NewBuilder(Version4), 3*fewEqual, "").Chunk().Blocks[0]))
	require.NoError(t, b.Decode())
	var seen Duplicates
	for i := range b.Len() {
		require.False(t, seen.Repeated(b, i))
		seen.Forget()
		require.False(t, seen.Repeated(b, i))
		require.True(t, seen.Repeated(b, i))
	}
}
