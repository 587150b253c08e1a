package digest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

const begin = int64(1_700_000_000e9)

func slicesOf(t *testing.T, entries []model.Entry) Slices {
	var batch []byte
	for _, e := range entries {
		batch = chunk.AppendEntryWithMetadata(batch, e.Timestamp, []byte(e.Line), e.Metadata)
	}
	s, err := Slices(nil).WithBatch(batch, true, new([]model.Pair))
	require.NoError(t, err)
	return s
}

func chunkOf(t *testing.T, entries []model.Entry) *chunk.Chunk {
	b := chunk.NewBuilder(chunk.Version4)
	for _, e := range entries {
		require.NoError(t, b.Append(e.Timestamp, []byte(e.Line), e.Metadata))
		if b.HeadEntries() == 50 {
			b.Cut()
		}
	}
	return b.Chunk()
}

// drawEntries returns entries in order, with up to a pause between them. Some share their timestamp and their line.
func drawEntries(r *rand.Rand, n int, pause int64) (entries []model.Entry) {
	ts := begin
	for i := range n {
		ts += r.Int64N(pause)
		e := model.Entry{Timestamp: ts, Line: fmt.Sprint(i/2, strings.Repeat(".", 300))}
		if i%2 == 0 {
			e.Metadata = []model.Pair{{Name: "n", Value: fmt.Sprint(i)}}
		}
		entries = append(entries, e)
	}
	return entries
}

// TestDifferencesAgainstPlain has two copies with gaps, in any order and in different chunks. Their difference has
// exactly the timestamps at which one copy lacks an entry.
func TestDifferencesAgainstPlain(t *testing.T) {
	for seed := range testshort.Rounds(200) {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		all := drawEntries(r, 1+r.IntN(400), 2<<r.IntN(34))
		draw := func() (entries []model.Entry, cut int) {
			entries = slices.Clone(all)
			for range r.IntN(3) {
				from := r.IntN(len(entries) + 1)
				entries = slices.Delete(entries, from, min(from+r.IntN(20), len(entries)))
			}
			for range r.IntN(3) * len(entries) / 4 {
				i := r.IntN(len(entries))
				k := max(0, i-r.IntN(1+seed))
				entries[i], entries[k] = entries[k], entries[i]
			}
			return entries, r.IntN(len(entries) + 1)
		}
		own, ownCut := draw()
		peer, cut := draw()
		parts := [][]model.Entry{peer[:cut], peer[cut:]}
		held := Copy{slicesOf(t, own[:ownCut]), slicesOf(t, own[ownCut:])}
		differing := Copy{slicesOf(t, parts[0]), slicesOf(t, parts[1])}.Without(held)

		known := map[string]bool{}
		for _, e := range own {
			known[fmt.Sprint(e)] = true
		}
		for i, part := range parts {
			lacking, want, got := map[int64]bool{}, map[int64][]string{}, map[int64][]string{}
			for _, e := range part {
				lacking[e.Timestamp] = lacking[e.Timestamp] || !known[fmt.Sprint(e)]
			}
			for _, e := range part {
				if lacking[e.Timestamp] {
					want[e.Timestamp] = append(want[e.Timestamp], fmt.Sprint(e.Line, e.Metadata))
				}
			}
			fetched, err := Extract(chunkOf(t, part), differing[i])
			require.NoError(t, err)
			blocks, err := Subtract(fetched.Blocks, chunkOf(t, own).Blocks)
			require.NoError(t, err)
			for it := chunk.Iterate(&chunk.Chunk{Blocks: blocks}); it.Next(); {
				got[it.Timestamp()] = append(got[it.Timestamp()], fmt.Sprint(string(it.Line()), it.Metadata()))
			}
			require.Equal(t, want, got, "seed %d", seed)
		}
	}
}

func TestCopiesDifferOnlyNearTheirDifferences(t *testing.T) {
	for _, pause := range []int64{1e3, 1e7, 1e11} {
		all := drawEntries(rand.New(rand.NewPCG(1, 1)), 4000, pause)
		whole := slicesOf(t, all)
		_, size := whole.Total()
		require.Less(t, whole.Memory(), size/200)
		stored, err := Of(chunkOf(t, all))
		require.NoError(t, err)
		require.Equal(t, whole, stored)

		differing := func(other ...Slices) int {
			_, bytes := Copy{whole}.Without(other)[0].Total()
			return bytes
		}
		swapped := slices.Clone(all)
		for i := 0; i < len(all); i += 20 {
			copy(swapped[i:], slices.Concat(all[i+10:i+20], all[i:i+10]))
		}
		require.Zero(t, differing(slicesOf(t, swapped)), "pushes in another order")
		require.Zero(t, differing(slicesOf(t, all[:1234]), slicesOf(t, all[1234:])), "other chunks")
		require.Less(t, differing(slicesOf(t, all[:len(all)-1])), 400, "one entry behind")
		require.Less(t, differing(slicesOf(t, slices.Concat(all[:2000], all[2005:]))), 3*sliceBytes, "a gap")
		require.Less(t, differing(slicesOf(t, slices.Delete(swapped, 2000, 2005))), 4*sliceBytes, "both")
	}
}
