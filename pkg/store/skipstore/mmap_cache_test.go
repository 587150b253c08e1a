package skipstore

import (
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// eachMapped runs a test with records on the heap, and in memory-mapped files.
func eachMapped(t *testing.T, limit int64, fn func(t *testing.T, s *mmapCache)) {
	t.Helper()
	t.Run("heap", func(t *testing.T) { fn(t, newMmapCache(Config{CacheBytes: limit}.room())) })
	t.Run("files", func(t *testing.T) {
		dir := t.TempDir()
		fn(t, newMmapCache(Config{Directory: dir, DiskBytes: limit}.room()))
		left, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, left, "files have no names")
	})
}

// shelved returns a chunk with a skip index of one line, which differs from those of other chunks.
func shelved(i int) (ref model.ChunkRef, o *skipindex.ChunkIndex) {
	ref = model.ChunkRef{Tenant: "acme", Fingerprint: uint64(i), From: int64(i), Through: int64(i) + 9, Checksum: 7}
	line := "needle-" + strings.Repeat(string(rune('a'+i%26)), 9)
	in := skipindex.Input{Buf: []byte(line), Ts: []int64{int64(i) * 1e6}, Start: []uint32{0}, End: []uint32{uint32(len(line))}}
	b := skipindex.Build(in, skipindex.Options{BitsPerKey: 10, MaxBytes: 1 << 20})
	return ref, &skipindex.ChunkIndex{Ref: ref, Size: 100, Metas: make([]skipindex.BlockMeta, 1), Blocks: []skipindex.Block{b}}
}

func (s *mmapCache) put(t *testing.T, ref model.ChunkRef, o *skipindex.ChunkIndex) {
	t.Helper()
	var b recordBatch
	s.add(&b, &ref, o, skipindex.Whole, 0)
	require.NoError(t, s.keep(&b))
}

// drop removes the record of a chunk from the cache. Its bytes stay where they are.
func (s *mmapCache) drop(ref *model.ChunkRef) {
	h := s.hash(ref)
	s.ring.Lock()
	defer s.ring.Unlock()
	s.places.remove(h)
}

// TestMmapCacheKeepsWhatIsUsed fills a cache several times over, and checks that records which are used all the time stay.
func TestMmapCacheKeepsWhatIsUsed(t *testing.T) {
	testshort.Skip(t)
	const limit = 128 << 10
	eachMapped(t, limit, func(t *testing.T, s *mmapCache) {
		n := 0
		for i := range 2000 {
			ref, o := shelved(i)
			s.put(t, ref, o)
			require.LessOrEqual(t, s.ring.Bytes(), s.ring.Limit())
			for k := range min(i, 5) {
				used, _ := shelved(k)
				_, ok := s.find(nil, &used)
				require.True(t, ok, "%d after %d", k, i)
			}
		}
		for i := range 2000 {
			ref, _ := shelved(i)
			if r, ok := s.find(nil, &ref); ok {
				require.Equal(t, ref, r.Object().Ref)
				n++
			}
		}
		require.Greater(t, n, 100)
		require.Less(t, n, 1000)
		require.Equal(t, n, s.places.count())
		ref, _ := shelved(0)
		s.drop(&ref)
		_, ok := s.find(nil, &ref)
		require.False(t, ok)
	})
}

// TestMmapCacheLargeRecords checks that a record may be larger than a segment, but not take most of the cache.
func TestMmapCacheLargeRecords(t *testing.T) {
	eachMapped(t, 32<<10, func(t *testing.T, s *mmapCache) {
		ref, o := shelved(1)
		for range 6 { // each time twice the blocks
			o.Metas, o.Blocks = append(o.Metas, o.Metas...), append(o.Blocks, o.Blocks...)
		}
		s.put(t, ref, o)
		r, ok := s.find(nil, &ref)
		require.True(t, ok)
		require.Len(t, r.Object().Blocks, 64)
		for range 6 {
			o.Metas, o.Blocks = append(o.Metas, o.Metas...), append(o.Blocks, o.Blocks...)
		}
		other := ref
		other.Checksum++
		s.put(t, other, o)
		_, ok = s.find(nil, &other)
		require.False(t, ok)
	})
}

// TestMmapCacheWithoutRoom checks that a cache without room keeps nothing.
func TestMmapCacheWithoutRoom(t *testing.T) {
	eachMapped(t, 0, func(t *testing.T, s *mmapCache) {
		ref, o := shelved(1)
		s.put(t, ref, o)
		require.Zero(t, s.places.count())
	})
}

// TestReadersKeepSegments reads skip indexes whose segments were evicted long ago, while garbage is collected.
func TestReadersKeepSegments(t *testing.T) {
	eachMapped(t, 64<<10, func(t *testing.T, s *mmapCache) {
		var wg sync.WaitGroup
		done := make(chan struct{})
		for range 2 {
			wg.Go(func() {
				var held []*skipindex.ChunkIndex
				pins := &mapped.Pins{}
				for i := 0; ; i++ {
					select {
					case <-done:
						return
					default:
					}
					// Readers that spin on all processors would leave the writer only its share after each preemption.
					if i%50 == 0 {
						runtime.Gosched()
					}
					ref, _ := shelved(i % 1000)
					if r, ok := s.find(pins, &ref); ok {
						held = append(held, r.Object())
					}
					if len(held) < 50 {
						continue
					}
					var times skipindex.Times
					for _, o := range held {
						if b := &o.Blocks[0]; !b.Times(&times) || times.Ticks[0]*times.Unit != o.Ref.From*1e6 {
							t.Errorf("chunk %v has other times: %v", o.Ref, times.Ticks)
							return
						}
					}
					pins.Release()
					held, pins = held[:0], &mapped.Pins{}
				}
			})
		}
		for i := range 1000 {
			ref, o := shelved(i)
			s.put(t, ref, o)
			if i%50 == 0 {
				runtime.GC()
			}
		}
		close(done)
		wg.Wait()
	})
}

// TestMemoryJoinsParts checks that parts of a skip index that were read at different times are merged, and that a missing skip
// index is remembered for a while.
func TestMemoryJoinsParts(t *testing.T) {
	now := time.Unix(1000, 0)
	c, err := New(Deps{Config: Config{CacheBytes: 1 << 20}})
	require.NoError(t, err)
	c.now = func() time.Time { return now }
	ref, whole := shelved(3)
	predicate := []skipindex.Predicate{{skipindex.Text(" needle-zzzzzzzzz ", false)}}

	c.put(ref, nil)
	o, known := c.get(nil, ref, skipindex.Whole)
	require.True(t, known)
	require.Nil(t, o)
	now = now.Add(negativeFor + time.Second)
	_, known = c.get(nil, ref, 0)
	require.False(t, known)

	w := skipindex.BundleWriter{Tenant: ref.Tenant}
	w.Add(ref, whole.Append(nil))
	data, layout := w.Bytes()
	directory, err := skipindex.OpenBundle(data[layout.Middle.From:], ref.Tenant)
	require.NoError(t, err)
	read := func(parts skipindex.Parts) {
		c.unpack(&wantedBundle{}, &bundleRun{whole: true}, &runBytes{directory, bundleBytes{{data: data}}, parts})
	}

	read(skipindex.Columns)
	o, known = c.get(nil, ref, skipindex.Columns)
	require.True(t, known)
	require.True(t, o.Blocks[0].HasTimes())
	require.True(t, o.Blocks[0].MayContain(predicate), "the filters were not read")
	parts, known := c.lacks(nil, ref, skipindex.Whole, false)
	require.False(t, known)
	require.Equal(t, skipindex.Filters, parts)
	totals, ok := c.Totals(&ref)
	require.True(t, ok)
	require.Equal(t, 1, totals.Entries)

	read(skipindex.Filters)
	o, known = c.get(nil, ref, skipindex.Whole)
	require.True(t, known)
	require.Equal(t, whole.Append(nil), o.Append(nil))
	require.False(t, o.Blocks[0].MayContain(predicate))
	c.put(ref, nil) // by a reader that has looked for it in vain meanwhile
	o, _ = c.get(nil, ref, skipindex.Whole)
	require.NotNil(t, o)
	c.cache.drop(&ref)
	_, known = c.get(nil, ref, 0)
	require.False(t, known)
}
