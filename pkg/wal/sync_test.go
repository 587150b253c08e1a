package wal

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// slowDisk tracks what would survive a power failure. A sync takes a moment, as on a real disk.
type slowDisk struct {
	FS
	syncs atomic.Int64
	mu    sync.Mutex
	named map[string]bool // files whose directory entries are synced
	made  []string
	safe  map[string]int64
}

func (d *slowDisk) Create(name string) (File, error) {
	f, err := d.FS.Create(name)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.made = append(d.made, name)
	return &slowFile{File: f, disk: d, name: name}, err
}

func (d *slowDisk) SyncDir(dir string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range d.made {
		d.named[name] = true
	}
	return d.FS.SyncDir(dir)
}

func (d *slowDisk) SyncFile(name string) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.safe[name] = info.Size()
	return d.FS.SyncFile(name)
}

type slowFile struct {
	File
	disk *slowDisk
	name string
	size int64
}

func (f *slowFile) WriteAt(p []byte, off int64) (int, error) {
	f.size = max(f.size, off+int64(len(p)))
	return f.File.WriteAt(p, off)
}

func (f *slowFile) Sync() error {
	time.Sleep(time.Millisecond)
	f.disk.syncs.Add(1)
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.disk.safe[f.name] = f.size
	return nil
}

// With Sync, a record is only acknowledged when it would survive a power failure, and many appenders share one sync.
func TestSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		disk := &slowDisk{FS: OS, named: map[string]bool{}, safe: map[string]int64{}}
		l, err := Open(Config{Dir: dir, SegmentSize: 16 << 10, Sync: true}, disk)
		require.NoError(t, err)
		const appenders, each = 32, 20
		var wg sync.WaitGroup
		for a := range appenders {
			wg.Go(func() {
				for n := range each {
					rec := record(fmt.Sprint("payload ", a, n))
					at, err := l.Append(rec, AnySegment)
					if err != nil {
						t.Error(err)
						return
					}
					name := segmentName(dir, at.Segment)
					disk.mu.Lock()
					if !disk.named[name] || disk.safe[name] < at.Offset+int64(len(rec)) {
						t.Errorf("%s at %d is acknowledged and not on the disk", name, at.Offset)
					}
					disk.mu.Unlock()
				}
			})
		}
		wg.Wait()
		require.NoError(t, l.Close())
		require.Less(t, disk.syncs.Load(), int64(appenders*each/4), "appenders share a sync")
	})
}

// BenchmarkSync measures the wait for the disk, by the number of concurrent appenders. TMPDIR selects the disk.
func BenchmarkSync(b *testing.B) {
	for _, synced := range []bool{false, true} {
		for _, appenders := range []int{1, 16, 128} {
			b.Run(fmt.Sprintf("sync=%t/appenders=%d", synced, appenders), func(b *testing.B) {
				l, err := Open(Config{Dir: b.TempDir(), SegmentSize: 64 << 20, Sync: synced}, OS)
				require.NoError(b, err)
				var left atomic.Int64
				left.Store(int64(b.N))
				var wg sync.WaitGroup
				for range appenders {
					wg.Go(func() {
						rec := record(string(make([]byte, 100<<10)))
						for left.Add(-1) >= 0 {
							if at, err := l.Append(rec, AnySegment); err != nil {
								b.Error(err)
							} else if at.Segment > 4 {
								_, _ = l.TruncateBefore(at.Segment - 2)
							}
						}
					})
				}
				wg.Wait()
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "records/s")
				b.ReportMetric(b.Elapsed().Seconds()*1e3*float64(appenders)/float64(b.N), "ms/wait")
				require.NoError(b, l.Close())
			})
		}
	}
}
