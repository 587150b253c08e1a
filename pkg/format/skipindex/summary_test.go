package skipindex

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// TestDigests compares the summary of a record with the record.
func TestDigests(t *testing.T) {
	object := func(blocks int) *ChunkIndex {
		o := &ChunkIndex{Ref: model.ChunkRef{Tenant: "acme", Checksum: 7}, Metas: make([]BlockMeta, blocks)}
		for i := range blocks {
			lines := fmt.Sprintf("request f3447836-198d-426f-be24-%012d done", i)
			o.Blocks = append(o.Blocks, Build(Input{
				Buf: []byte(lines), Start: []uint32{0, 8}, End: []uint32{8, uint32(len(lines))}, Ts: []int64{int64(i) * 1e9, int64(i)*1e9 + 5e8},
			}, Options{BitsPerKey: 12, MaxBytes: 1 << 20}))
		}
		return o
	}
	needles := [][]Predicate{
		nil, {{Text("f3447836-198d-426f-be24-000000000000", false)}}, {{Text("19b2f438-6d7f-480e-a3a5-3a3b064cbdd6", false)}},
		{{Text("nowhere", false), Text("request", false)}}, {{Text("request", true)}, {Text("nowhere", false)}},
	}
	spans := [][2]int64{{math.MinInt64, math.MaxInt64}, {1, 2}, {5e8, 5e8}, {6e8, 7e8}, {-5, -1}}
	excluded := 0
	for _, blocks := range []int{1, 2, 5} {
		o := object(blocks)
		for _, parts := range []Parts{Whole, Columns, Filters, Zone(3) | Zone(9), 0} {
			data := AppendCached(nil, &o.Ref, o, parts, 77)
			r := OpenCached(data)
			d := r.Summary()
			require.True(t, d.Of(o.Ref.Checksum))
			_, none := d.None()
			require.False(t, none)
			want, counted := r.Totals()
			got, ok := d.Totals()
			require.Equal(t, counted, ok)
			require.Equal(t, want, got)
			for i, predicates := range needles {
				for _, span := range spans {
					count, out := r.CanSkip(predicates, span[0], span[1])
					gotCount, gotOut := d.CanSkip(append(data, 1, 2, 3), predicates, span[0], span[1])
					require.Equal(t, out, gotOut, "%d blocks, parts %x, needle %d, span %v", blocks, parts, i, span)
					require.Equal(t, count, gotCount)
					if out {
						excluded++
					}
				}
			}
		}
	}
	require.Greater(t, excluded, 50)

	d := OpenCached(AppendCached(nil, &object(1).Ref, nil, Whole, 77)).Summary()
	made, none := d.None()
	require.True(t, none)
	require.EqualValues(t, 77, made)
	_, ok := d.Totals()
	require.False(t, ok)
}

// TestLargeNumbers has a chunk with more bytes than a summary can represent.
func TestLargeNumbers(t *testing.T) {
	b := Block{MaxTime: 9, Entries: 3, Unique: true, LineBytes: 1 << 33}
	o := &ChunkIndex{Metas: make([]BlockMeta, 1), Blocks: []Block{b}}
	r := OpenCached(AppendCached(nil, &o.Ref, o, Whole, 0))
	d := r.Summary()
	_, ok := d.Totals()
	require.False(t, ok)
	_, ok = r.Totals()
	require.True(t, ok)
}
