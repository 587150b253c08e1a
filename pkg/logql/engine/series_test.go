package engine

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestKeyTable checks that the table finds every key after it has grown and was merged, and adds none twice.
func TestKeyTable(t *testing.T) {
	newStore := func() accumulator { return newWindowAccumulator(&sums, 1) }
	var a, b seriesSet
	const keys = 5000
	for i := range 2 * keys {
		r, grown := a.get(fmt.Append(nil, i%keys), newStore)
		require.Equal(t, i < keys, grown > 0)
		r.sum.add(0, samplePosition{}, 1)
	}
	require.Len(t, a.all, keys)
	for i := keys / 2; i < 2*keys; i++ {
		r, _ := b.get(fmt.Append(nil, i), newStore)
		r.sum.add(0, samplePosition{}, 10)
	}
	a.merge(nil, &b)
	require.Len(t, a.all, 2*keys)
	for i := range 2 * keys {
		r, grown := a.get(fmt.Append(nil, i), newStore)
		require.Zero(t, grown)
		want := 0.0
		if i < keys {
			want += 2
		}
		if i >= keys/2 {
			want += 10
		}
		got, _ := r.sum.get(0)
		require.Equal(t, want, got, "key %d", i)
	}
}

// BenchmarkManyKeys looks up a million keys, each of them twice.
func BenchmarkManyKeys(b *testing.B) {
	for b.Loop() {
		var t seriesSet
		var key [24]byte
		for range 2 {
			for i := range uint64(1_000_000) {
				binary.LittleEndian.PutUint64(key[:], i*0x9e3779b97f4a7c15)
				t.get(key[:], func() accumulator { return nil })
			}
		}
	}
}
