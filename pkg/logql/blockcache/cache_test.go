package blockcache

import (
	"math"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/model"
)

var always = model.Interval{End: math.MaxInt64}

// put caches a block with three entries at each of the timestamps 0, 10, ..., 290.
func put(c *Cache, name string) *Key {
	var b Builder
	for i := range int32(90) {
		b.Add(int64(i/3*10), i, make([]byte, 300), []model.Pair{{Name: "of", Value: name}})
	}
	key := &Key{Mask: name}
	c.View().Put(key, []Bounds{{Last: 290, Entries: 90}}, 0, &b, nil)
	return key
}

func TestEveryRange(t *testing.T) {
	c := New(mapped.Config{MemoryBytes: 1 << 20})
	v := c.View()
	block := v.Get(put(c, "a"), always).Blocks[0]
	var r Range
	for first := int64(0); first < 295; first += 5 {
		for last := first; last < 295; last += 5 {
			require.NoError(t, v.Read(block, first, last, &r))
			from, to := (first+9)/10, last/10+1
			require.Len(t, r.Entries, int(3*(to-from)))
			for i, e := range r.Entries {
				require.Equal(t, int32(3*from)+int32(i), e.Index)
			}
			require.True(t, r.Before < first && (from == 0 || r.Before >= 10*(from-1)))
			require.True(t, r.After > last && (to == 30 || r.After == 10*to))
		}
	}

	v.pinned[block.segment].Data[block.at+headerBytes]++
	require.ErrorIs(t, v.Read(block, 0, 0, &r), ErrUnusable)
}

func TestViewOutlastsEviction(t *testing.T) {
	c := New(mapped.Config{Dir: t.TempDir(), DiskBytes: 64 << 10, MemoryBytes: 64 << 10})
	key, v := put(c, "a"), c.View()
	defer v.Close()
	block := v.Get(key, always).Blocks[0]
	for _, name := range []string{"b", "c", "d", "e"} {
		put(c, name)
	}
	require.Empty(t, v.Get(key, always).Blocks)

	for range 2 {
		var r Range
		require.NoError(t, v.Read(block, 10, 10, &r))
		require.Equal(t, []model.Pair{{Name: "of", Value: "a"}}, r.Entries[0].Pairs(nil))
		c.Clear()
	}
}

func TestIdleCacheIsEmptied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(mapped.Config{MemoryBytes: 1 << 20})
		key := put(c, "a")
		for range 5 {
			time.Sleep(idleTime - time.Second)
			require.Len(t, c.View().Get(key, always).Blocks, 1)
		}
		time.Sleep(2 * idleTime)
		require.True(t, c.Empty())
	})
}

func TestViewEvictsNoOwnBlockWithoutADisk(t *testing.T) {
	c := New(mapped.Config{Dir: os.DevNull, DiskBytes: 8 << 20, MemoryBytes: 1 << 20})
	var b Builder
	b.Add(0, 0, make([]byte, 8000), nil)
	v := c.View()
	defer v.Close()
	for n := uint32(0); !v.Full(); n++ {
		v.Put(&Key{Ref: model.ChunkRef{Checksum: n}}, []Bounds{{Entries: 1}}, 0, &b, nil)
	}
	require.Len(t, v.Get(&Key{}, always).Blocks, 1)
}
