package skipindex

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRecords compares cached records of a skip index, whole or in parts, with the skip index.
func TestRecords(t *testing.T) {
	o := testObject()
	data := []byte("something before!!!!!!!!")
	begin := len(data)
	for _, parts := range []Parts{Whole, Columns, Zone(3) | Zone(9), 0} {
		data = AppendCached(data, &o.Ref, o, parts, 77)
		require.Zero(t, (len(data)-begin)%RecordAlign)
		r := OpenCached(data[begin:])
		begin = len(data)
		require.True(t, r.Is(&o.Ref))
		other := o.Ref
		other.Tenant += "x"
		require.False(t, r.Is(&other))
		require.Equal(t, parts|Fields, r.Parts(), "there are no fields to read")
		_, none := r.None()
		require.False(t, none)
		want, counted := StatsOf(o.Blocks)
		got, ok := r.Totals()
		require.Equal(t, counted, ok)
		require.Equal(t, want, got)

		of := r.Object()
		require.Equal(t, o.Ref, of.Ref)
		require.Equal(t, o.Metas, of.Metas)
		require.Len(t, of.Blocks, len(o.Blocks))
		for i := range o.Blocks {
			a, b := &o.Blocks[i], &of.Blocks[i]
			require.Equal(t, []int64{a.MinTime, a.MaxTime, a.LineBytes, a.MetaBytes}, []int64{b.MinTime, b.MaxTime, b.LineBytes, b.MetaBytes})
			require.Equal(t, []any{a.Entries, a.Unique}, []any{b.Entries, b.Unique})
			require.Equal(t, parts.Has(Columns) && a.HasTimes(), b.HasTimes())
			for z := range Zones {
				if parts.Has(Zone(z)) {
					require.Equal(t, a.filter.zone(z), b.filter.zone(z))
				} else {
					require.Nil(t, b.filter.zone(z))
				}
			}
		}
		if parts == Whole {
			require.Equal(t, o.Append(nil), of.Append(nil))
		}
		for _, text := range []string{"quetzalcoatlus", " first ", "connection refused", "0123456789abcdef", "größe", "GET /index ", ""} {
			predicates := []Predicate{{Text(text, false)}}
			count, out := r.CanSkip(predicates, math.MinInt64, math.MaxInt64)
			left := 0
			for i := range of.Blocks {
				if of.Blocks[i].Entries > 0 && of.Blocks[i].MayContain(predicates) {
					left++
				}
			}
			require.Equal(t, left == 0, out, text)
			if out {
				require.Equal(t, len(of.Blocks), count)
			}
		}
		count, out := r.CanSkip(nil, math.MinInt64, math.MinInt64)
		require.True(t, out, "no block is so old")
		require.Zero(t, count)
	}
	r := OpenCached(AppendCached(nil, &o.Ref, nil, Whole, 77))
	made, none := r.None()
	require.True(t, none)
	require.EqualValues(t, 77, made)
	require.Nil(t, r.Object())
	_, out := r.CanSkip(nil, 0, 0)
	require.False(t, out)
}
