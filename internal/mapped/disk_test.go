package mapped

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/internal/diskbudget"
)

const (
	diskSize   = 4 << 20
	heapBytes  = 256 << 10
	recordSize = 8 << 10
)

// smallDisk is a ring on a disk that other programs can fill.
type smallDisk struct {
	*Ring
	budget *diskbudget.Budget
	others atomic.Int64
}

func newSmallDisk(t *testing.T) *smallDisk {
	needs.Linux(t, "/proc")
	d, dir := &smallDisk{}, t.TempDir()
	d.budget = diskbudget.New(diskbudget.Deps{Space: func(string) (int64, int64, error) {
		return d.others.Load() + occupied(dir), diskSize, nil
	}})
	d.budget.SetLimit(dir, diskbudget.Limit{Share: 0.9})
	cfg := Config{Dir: dir, DiskBytes: 1 << 30, MemoryBytes: heapBytes, Budget: d.budget}
	d.Ring = NewRing(cfg, func(uint32, []uint64) {})
	return d
}

// occupied returns the bytes of the open files in a directory.
func occupied(dir string) (size int64) {
	links, _ := filepath.Glob("/proc/self/fd/*")
	for _, link := range links {
		if to, _ := os.Readlink(link); strings.HasPrefix(to, dir+"/") {
			if info, err := os.Stat(link); err == nil {
				size += info.Size()
			}
		}
	}
	return size
}

// put appends a record of equal bytes, and returns a function that reports whether it is still readable.
func (d *smallDisk) put(t *testing.T, pins *Pins, b byte) (intact func() bool) {
	record := bytes.Repeat([]byte{b}, recordSize)
	var seg *Segment
	var stored []byte
	require.NoError(t, d.Append(record, nil, func(number uint32, at int) {
		seg = d.Pin(number)
		stored = seg.Data[at : at+recordSize]
	}))
	require.NotNil(t, seg)
	defer seg.Unpin()
	kept := pins.Keep(seg, stored)
	return func() bool { return bytes.Equal(record, kept) }
}

// A ring stays within the allowance, and its old records make room for new ones.
func TestRingTakesOnlyWhatIsFree(t *testing.T) {
	d := newSmallDisk(t)
	d.others.Store(diskSize / 4)
	for k := range 2 * diskSize / recordSize {
		require.True(t, d.put(t, nil, byte(k))())
	}
	require.InDelta(t, diskSize/2-d.SegmentSize()/2, occupied(d.dir), float64(d.SegmentSize()/2))
	require.Zero(t, d.heap)
}

// The disk gets all its blocks back at once, while a reader goes on reading. New records are on the heap then.
func TestRingGivesBlocksBackUnderReaders(t *testing.T) {
	d := newSmallDisk(t)
	var pins Pins
	defer pins.Release()
	var records []func() bool
	for k := range 100 {
		records = append(records, d.put(t, &pins, byte(k)))
	}
	require.Positive(t, occupied(d.dir))
	var reader sync.WaitGroup
	var stop, wrong atomic.Bool
	reader.Go(func() {
		for last := false; !last; {
			last = stop.Load()
			for _, intact := range records {
				wrong.CompareAndSwap(false, !intact())
			}
		}
	})
	d.others.Store(diskSize)
	d.budget.Trim()
	stop.Store(true)
	reader.Wait()
	require.False(t, wrong.Load())
	require.Zero(t, occupied(d.dir))
	_, cached, _, err := d.budget.Space(d.dir)
	require.NoError(t, err)
	require.Zero(t, cached)

	for k := range 100 {
		require.True(t, d.put(t, nil, byte(k))())
		require.LessOrEqual(t, d.Bytes(), int64(heapBytes))
	}
	require.Zero(t, occupied(d.dir))
}

// A directory that cannot be written costs no record, and nothing of the budget.
func TestRingWithoutItsDirectory(t *testing.T) {
	d := newSmallDisk(t)
	require.NoError(t, os.Remove(d.dir))
	require.NoError(t, os.WriteFile(d.dir, nil, 0o600))
	d.others.Store(1 << 20)
	require.True(t, d.put(t, nil, 1)())
	_, cached, _, err := d.budget.Space(d.dir)
	require.NoError(t, err)
	require.Zero(t, cached)
}

// Rings on a tmpfs share an eighth of the memory, and little of them goes to the heap. On a disk, or with much memory,
// they keep all records.
func TestFilesInMemory(t *testing.T) {
	needs.Linux(t, "/proc")
	const written = 2 << 20
	for name, c := range map[string]struct {
		inMemory bool
		memory   int64
		files    int64
		heap     int64
	}{
		"tmpfs":       {true, 8 << 20, 1 << 20, 512 << 10},
		"much memory": {true, 1 << 30, 3 * written, 0},
		"disk":        {false, 8 << 20, 3 * written, 0},
	} {
		dir, heap := t.TempDir(), int64(0)
		budget := diskbudget.New(diskbudget.Deps{
			Space:    func(string) (int64, int64, error) { return occupied(dir), 1 << 40, nil },
			InMemory: func(string) bool { return c.inMemory },
			Memory:   c.memory,
		})
		for _, kind := range []diskbudget.Kind{diskbudget.SkipIndexes, diskbudget.Columns, diskbudget.Blocks} {
			cfg := Config{Dir: dir, DiskBytes: 1 << 30, MemoryBytes: 64 << 20, Budget: budget, Kind: kind}
			d := &smallDisk{Ring: NewRing(cfg, func(uint32, []uint64) {})}
			t.Cleanup(d.Clear)
			for k := range written / recordSize {
				require.True(t, d.put(t, nil, byte(k))(), name)
			}
			heap += d.heap
		}
		require.Equal(t, c.files, occupied(dir), name)
		require.Equal(t, c.heap, heap, name)
	}
}
