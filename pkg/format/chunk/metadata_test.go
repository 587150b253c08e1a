package chunk

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// One reader meets several tables, more names than its cache has slots, and names that are equal once sanitized.
func TestMetadataReaderAgainstCleanPairs(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	wanted := func(name string) bool { return strings.HasSuffix(name, "1") }
	reader, batch := MetadataReader{Want: wanted}, GetBatch()
	defer PutBatch(batch)

	for _, names := range []int{3, 400, 10, 3} {
		b := NewBuilder(Version4)
		var want [][]model.Pair
		for i := range 300 {
			var pairs []model.Pair
			for range rng.IntN(12) {
				name := fmt.Sprint([]string{"a.", "a_", "aZ", "9", "b"}[rng.IntN(5)], rng.IntN(names))
				pairs = append(pairs, model.Pair{Name: name, Value: fmt.Sprint(rng.IntN(1000))})
			}
			require.NoError(t, b.Append(int64(i), nil, pairs))
			want = append(want, CleanPairs(pairs))
		}
		require.NoError(t, batch.Decompress(&b.Chunk().Blocks[0]))
		require.NoError(t, batch.Decode())
		require.Equal(t, b.Size(), batch.Size())

		for i, pairs := range want {
			require.True(t, slices.Equal(pairs, batch.Metadata(i, nil)), "%v, not %v", batch.Metadata(i, nil), pairs)
			pairs = slices.DeleteFunc(pairs, func(p model.Pair) bool { return !wanted(p.Name) })
			require.True(t, slices.Equal(pairs, reader.Read(batch, i, nil)), "%v", pairs)
		}
	}
}

func TestSurelyBelowAcceptsNoUnknownSymbol(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	accepted := 0
	for range 50_000 {
		known := 1 + rng.Uint64N(1<<rng.IntN(24))
		var refs []byte
		count, valid := 4+rng.Uint64N(20), true
		for range count {
			ref := rng.Uint64N(known) >> rng.IntN(16)
			if rng.IntN(30) == 0 {
				ref, valid = known+rng.Uint64N(1<<rng.IntN(30)), false
			}
			refs = binary.AppendUvarint(refs, ref)
		}
		if surelyBelow(refs, count, known) {
			require.True(t, valid, "%x has only symbols below %d", refs, known)
			require.False(t, surelyBelow(refs, count+1, known))
			require.False(t, surelyBelow(append(refs, 0x80), count, known))
			accepted++
		}
	}
	require.Greater(t, accepted, 10_000)
}

// BenchmarkManyPairs reads a block whose lines have 36 pairs, of which 24 are constant.
func BenchmarkManyPairs(b *testing.B) {
	const entries = 1000
	builder, batch := NewBuilder(Version4), GetBatch()
	defer PutBatch(batch)
	for i := range entries {
		var pairs []model.Pair
		for k := range 36 {
			value := fmt.Sprint("value ", k, " ", i*(k%3/2)%(k*k+1))
			pairs = append(pairs, model.Pair{Name: fmt.Sprintf("process_runtime_%02d", k), Value: value})
		}
		require.NoError(b, builder.Append(int64(i), []byte("a line"), pairs))
	}
	require.NoError(b, batch.Decompress(&builder.Chunk().Blocks[0]))

	isOne := func(name string) bool { return name == "process_runtime_20" }
	for name, reader := range map[string]*MetadataReader{"all": {}, "one": {Want: isOne}} {
		b.Run(name, func(b *testing.B) {
			var pairs []model.Pair
			for b.Loop() {
				require.NoError(b, batch.Decode())
				for i := range entries {
					pairs = reader.Read(batch, i, pairs[:0])
				}
			}
		})
	}
}
