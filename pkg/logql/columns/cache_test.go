package columns

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// each runs a test with columns on the heap and in files.
func each(t *testing.T, limit int64, fn func(t *testing.T, c *Cache)) {
	t.Run("heap", func(t *testing.T) { fn(t, New(Config{MemoryBytes: limit, QueueBytes: 1000}, nil)) })
	t.Run("files", func(t *testing.T) {
		dir := t.TempDir()
		fn(t, New(Config{Directory: dir, DiskBytes: limit}, nil))
		left, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, left, "files have no names")
	})
}

func blockOf(i int) *BlockID {
	return &BlockID{Stream: 1, MinTime: int64(i), MaxTime: int64(i) + 9, Entries: 4, Length: 100, Sum: 7}
}

// column returns a column with the values a, none, b and a, with a prefix.
func columnOf(prefix string) *Builder {
	var b Builder
	b.Set(0, prefix+"a")
	b.Set(2, prefix+"b")
	b.Set(3, prefix+"a")
	return &b
}

// get returns the decoded column 5 of a block, nil if the cache does not have it.
func get(t *testing.T, c *Cache, id *BlockID) *Column {
	encoded, ok := c.Get(nil, id, 5)
	if !ok {
		return nil
	}
	col := new(Column)
	require.True(t, col.Open(encoded, int(id.Entries)))
	return col
}

func values(c *Column) (out []string) {
	for _, number := range c.Index {
		if number > 0 {
			out = append(out, strings.Clone(c.Values[number-1]))
		} else {
			out = append(out, "-")
		}
	}
	return out
}

// TestColumns reads columns of few and of many values back.
func TestColumns(t *testing.T) {
	each(t, 64<<20, func(t *testing.T, c *Cache) {
		for n, different := range []int{0, 1, 2, 300, 70_000} {
			var b Builder
			id := &BlockID{MinTime: int64(n), Entries: uint32(different) + 2}
			want := slices.Repeat([]string{"-"}, different+2)
			for i := range min(2*different, different+1) {
				want[i] = fmt.Sprint(i % different)
				b.Set(i, want[i])
			}
			c.Put(id, 5, &b, 100<<20)
			require.True(t, c.Has(5))
			require.False(t, c.Has(6))
			col := get(t, c, id)
			require.Len(t, col.Values, different)
			require.Equal(t, want, values(col))
			other := *id
			other.Stream++
			require.Nil(t, get(t, c, &other), "a block of another tenant")
		}
	})
}

// TestNumbers checks that values are stored as numbers only if all of them are.
func TestNumbers(t *testing.T) {
	c := New(Config{MemoryBytes: 1 << 20, QueueBytes: 1000}, nil)
	length := func(value string) (float64, error) {
		if value == "xxb" {
			return 0, errors.New("no number")
		}
		return float64(len(value)), nil
	}
	b := columnOf("y")
	require.True(t, b.Convert(Floats, length))
	c.Put(blockOf(1), 5, b, 1000)
	col := get(t, c, blockOf(1))
	require.Equal(t, Floats, col.Kind())
	require.EqualValues(t, 2, col.Number(2))
	require.Equal(t, []string{"ya", "-", "yb", "ya"}, values(col))
	b = columnOf("xx")
	require.False(t, b.Convert(Floats, length))
	c.Put(blockOf(2), 5, b, 1000)
	col = get(t, c, blockOf(2))
	require.Equal(t, Texts, col.Kind())
}

// TestWhatIsUsedStays fills the cache several times over: columns that are read all the time are not evicted.
func TestWhatIsUsedStays(t *testing.T) {
	const limit = 128 << 10
	each(t, limit, func(t *testing.T, c *Cache) {
		for i := range 5000 {
			c.Put(blockOf(i), 5, columnOf(fmt.Sprint(i)), 1000)
			require.LessOrEqual(t, c.ring.Bytes(), int64(limit))
			for k := range min(i, 3) {
				col := get(t, c, blockOf(k))
				require.NotNil(t, col, "%d after %d", k, i)
				require.Equal(t, fmt.Sprintf("%da", k), col.Values[0])
			}
		}
		left := 0
		for i := range 5000 {
			if _, known := c.Get(nil, blockOf(i), 5); known {
				left++
			}
		}
		require.Greater(t, left, 100)
		require.Less(t, left, 2000)
		require.Len(t, c.places, left)
		require.Equal(t, left, c.byColumn[5])
	})
}

// TestLargeColumns checks that columns as large as the lines are refused, and not built again.
func TestLargeColumns(t *testing.T) {
	c := New(Config{MemoryBytes: 8 << 20, QueueBytes: 1000}, nil)
	var b Builder
	for i := range 1000 {
		b.Set(i, fmt.Sprintf("%0100d", i))
	}
	id := &BlockID{Entries: 1000}
	c.Put(id, 5, &b, 110_000)
	require.Nil(t, get(t, c, id))
	c.Build(id, []ID{5}, 1, func([]ID) { t.Error("a refused column is built again") })
	c.Wait()
}

// TestSecondQueryBuilds checks that the second request for columns builds them, each once, and that the queue is
// bounded.
func TestSecondQueryBuilds(t *testing.T) {
	c := New(Config{MemoryBytes: 1 << 20, QueueBytes: 1000}, nil)
	id := blockOf(1)
	require.False(t, c.Ask(id, 9, 100))
	require.False(t, c.Ask(id, 9, 100), "the same request")
	require.True(t, c.Ask(id, 9, 101))
	require.False(t, c.Ask(blockOf(2), 9, 101))
	hold := make(chan struct{})
	built := make(chan []ID, 10)
	build := func(wanted []ID) {
		<-hold
		built <- wanted
		for _, name := range wanted {
			c.Put(id, name, columnOf(""), 1000)
		}
	}
	c.Build(id, []ID{5, 6}, 10, build)
	c.Build(id, []ID{5, 6, 7}, 10, build)
	c.Build(id, []ID{8}, 1000, build) // too much for the queue
	close(hold)
	c.Wait()
	require.Equal(t, []ID{5, 6}, <-built)
	require.Equal(t, []ID{7}, <-built)
	c.Build(id, []ID{5, 6, 7}, 10, build)
	c.Wait()
	require.Empty(t, built)
}

// TestNoRoom checks that a nil cache, as without room, is usable.
func TestNoRoom(t *testing.T) {
	var c *Cache
	require.Nil(t, New(Config{}, nil))
	require.False(t, c.Has(5))
	c.Enter()()
}

// TestBuildingYields checks that building columns pauses until running queries end, if it has used its CPU time.
func TestBuildingYields(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // with more, several build at a time
	c := New(Config{MemoryBytes: 1 << 20, QueueBytes: 1000}, nil)
	c.queue.credit, c.queue.counted = -time.Hour, time.Now()
	leave := c.Enter()
	ran := make(chan int, 2)
	for i := range 2 {
		c.Build(blockOf(i), []ID{5}, 1, func([]ID) { ran <- i })
	}
	require.Equal(t, 0, <-ran)
	time.Sleep(10 * time.Millisecond)
	require.Empty(t, ran)
	leave()
	c.Wait()
	require.Equal(t, 1, <-ran)
}
