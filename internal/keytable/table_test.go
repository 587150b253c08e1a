package keytable

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
)

func TestTableNumbersLikeAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var table Table
	want, length := map[string]int{}, 0
	check := func(key string, n int) {
		if _, known := want[key]; !known {
			want[key] = len(want)
			length += len(key)
		}
		require.Equal(t, want[key], n, "%q", key)
	}
	for range 60 {
		keys := make([]string, random.IntN(200))
		for i := range keys {
			keys[i] = strings.Repeat(fmt.Sprint(random.IntN(2000)), random.IntN(4))
		}
		appendKey := func(dst []byte, i int) []byte { return append(dst, keys[i]...) }
		table.Numbers(nil, len(keys), appendKey, func(i, n int) { check(keys[i], n) })
		single := fmt.Sprint(random.IntN(2000))
		check(single, table.Number([]byte(single)))
	}
	require.Greater(t, table.Len(), 2*pageSize)
	require.Len(t, want, table.Len())
	require.EqualValues(t, length+Overhead*len(want), table.Bytes())
	for key, n := range want {
		require.Equal(t, key, string(table.Key(n)))
	}
}

// A page that grew would copy its keys, and leave room that Bytes does not tell.
func TestLongKeysAreWrittenOnce(t *testing.T) {
	for _, size := range []int{100, 1000, 70_000} {
		var table Table
		key := make([]byte, size)
		first := &table.Key(table.Number(key))[0]
		for i := 1; table.Bytes() < 4<<20; i++ {
			binary.BigEndian.PutUint32(key, uint32(i))
			table.Number(key)
		}
		require.Same(t, first, &table.Key(0)[0])
		room := 0
		for _, page := range table.pages {
			room += cap(page)
		}
		require.Less(t, int64(room), table.Bytes()*5/4, "keys of %d bytes", size)
	}
}

// TestEqualHashes gives all keys the hash of the last slot, so that the probes wrap around.
func TestEqualHashes(t *testing.T) {
	var table Table
	for range 2 {
		for i := range 200 {
			table.reserve(1)
			require.Equal(t, i, table.number(1<<32-1, fmt.Append(nil, i)))
		}
	}
}

func TestNumbersEndsWithItsQuery(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var table Table
	cpu := cpupool.NewSlot(ctx)
	table.Numbers(cpu, 1_000_000, func(dst []byte, i int) []byte { return fmt.Append(dst, i) }, func(int, int) {})
	require.ErrorIs(t, cpu.Err(), context.Canceled)
	require.Less(t, table.Len(), 10_000)
}

func TestValuesOfAKey(t *testing.T) {
	values := []string{"", "a", strings.Repeat("x", 127), "\x00", ""}
	var key []byte
	for _, v := range values {
		key = AppendValue(key, v)
	}
	for i, want := range values {
		before, value, after := Around(key, i)
		require.Equal(t, want, string(value))
		require.Equal(t, string(key), string(before)+string(AppendValue(nil, value))+string(after))
	}
}

// The engine looks up the values of each block anew, and most of them are known.
func TestKnownKeysAllocateNothing(t *testing.T) {
	var table Table
	appendKey := func(dst []byte, i int) []byte {
		return append(append(dst, byte(i)), "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0"...)
	}
	require.Zero(t, testing.AllocsPerRun(10, func() { table.Numbers(nil, 100, appendKey, func(int, int) {}) }))
	require.Equal(t, 100, table.Len())
}
