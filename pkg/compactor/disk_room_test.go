package compactor

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/retention"
	"logstore/pkg/store"
)

// smallDisk is a bucket that shares a disk with the files of other programs. It counts only the chunks.
type smallDisk struct {
	objstore.Bucket
	size       int64
	otherFiles int64
}

func (d *smallDisk) used() int64 {
	used := d.otherFiles
	_ = d.List(context.Background(), "acme/", func(o objstore.ObjectInfo) error {
		used += o.Size
		return nil
	})
	return used
}

func (d *smallDisk) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if d.used() >= d.size {
		return syscall.ENOSPC
	}
	return d.Bucket.Put(ctx, key, body, opts...)
}

func (d *smallDisk) Create(ctx context.Context, key string, body []byte) error {
	if d.used() >= d.size {
		return syscall.ENOSPC
	}
	return d.Bucket.Create(ctx, key, body)
}

// fillTo lets other files take the disk to a percentage.
func (d *smallDisk) fillTo(percent int64) { d.otherFiles += d.size*percent/100 - d.used() }

func (d *smallDisk) report() ([]retention.Disk, error) {
	return []retention.Disk{{Periods: []int{0}, Size: d.size, Used: d.used(), Limit: d.size * 9 / 10}}, nil
}

// putDay stores a chunk of the same size for each day.
func (w *world) putDay(age int) {
	var padding strings.Builder
	for range 400 {
		padding.WriteString(rand.Text())
	}
	w.put("acme", app("a"), line(daysAgo(age), fmt.Sprintf("%s day%02d", padding.String(), age)))
	w.flush()
}

// newDiskWorld returns a store whose ten past days take 4 % of its disk each.
func newDiskWorld(t *testing.T, percent float64) (*world, *smallDisk) {
	return newDiskWorldIn(t, schema.StoreBoltDB, percent)
}

func newDiskWorldIn(t *testing.T, index string, percent float64) (*world, *smallDisk) {
	p := schema.DefaultPeriod
	p.Store = index
	disk := &smallDisk{Bucket: objstoretest.NewMemory(), size: 1 << 40}
	w := newWorldOn(t, disk, schema.Periods{p}, func(cfg *Config, _ *limits.Limits) {
		cfg.MaxDiskPercent, cfg.ShortenAfter = percent, 10*time.Minute
	})
	w.deps.Disks = disk.report
	w.restart()
	time.Sleep(12 * time.Hour)
	for age := 1; age <= 10; age++ {
		w.putDay(age)
	}
	disk.size = disk.used() * 10 / 4
	w.runFor(time.Hour)
	return w, disk
}

func TestBriefExcessExpiresNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := newDiskWorld(t, 80)
		for _, restart := range []bool{false, true} {
			disk.fillTo(86)
			if restart {
				w.restart()
			}
			w.runFor(10 * time.Minute)
			require.Equal(t, 2, w.comp.Status().Retention.Forecast.Losses[0].Days)
			disk.fillTo(50)
			w.runFor(time.Hour)
			require.Empty(t, w.comp.Status().Marked)
			require.Nil(t, w.comp.Status().Retention.Forecast)
		}

		disk.fillTo(86)
		w.runFor(time.Hour)
		require.Len(t, w.stored(), 8, "the excess has lasted")
		disk.fillTo(50)
		w.settle()
		require.Len(t, w.stored(), 10, "it has ended before the chunks were removed")
	})
}

func TestOwnGrowthExpiresAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := newDiskWorld(t, 80)
		disk.fillTo(78)
		w.runFor(time.Hour)
		w.restart()
		w.run()
		w.putDay(0)
		w.run()
		require.Equal(t, map[string]int{dayText(day(daysAgo(10))): 1}, w.comp.Status().Marked)
	})
}

func TestFullDiskIsFreedAtOnce(t *testing.T) {
	for percent, daysLeft := range map[int64]int{95: 7, 100: 6} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, disk := newDiskWorld(t, 60)
				disk.fillTo(percent)
				w.restart()
				w.run()
				require.Len(t, w.chunkKeys(), daysLeft, "pushes have room again, and no more is removed")

				disk.fillTo(50)
				w.restart()
				w.settle()
				require.Len(t, w.stored(), daysLeft)
				w.check()
			})
		})
	}
}

func TestNewBoundWaitsOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := newDiskWorld(t, 0)
		disk.fillTo(100)
		w.cfg.MaxDiskPercent = 80
		w.restart()
		for range 2 {
			require.ErrorIs(t, w.comp.RunOnce(t.Context()), syscall.ENOSPC)
			require.Len(t, w.chunkKeys(), 10)
			time.Sleep(5 * time.Minute)
		}
		w.run()
		require.Len(t, w.chunkKeys(), 6)
	})
}

func TestDangerStartsAPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := newDiskWorld(t, 80)
		disk.fillTo(95)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- w.comp.Run(ctx) }()
		time.Sleep(2 * diskWatchInterval)
		require.Len(t, w.chunkKeys(), 7)
		cancel()
		require.NoError(t, <-ended)
	})
}

func TestSizeBoundSparesOtherStores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(12 * time.Hour)
		remote, local := schema.DefaultPeriod, schema.DefaultPeriod
		remote.ObjectStore, local.From = "s3", daysAgo(5).UTC().Truncate(oneDay)
		remote.From = local.From.Add(-100 * oneDay)
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.MaxBytes = 1 })
		w.periods = schema.Periods{remote, local}
		s3 := objstoretest.NewMemory()
		w.openReadersWith(map[string]store.ObjectStore{"s3": {Bucket: s3}})
		w.deps.Periods, w.deps.Chunks = w.periods, w.store
		w.restart()
		for _, age := range []int{20, 10, 3, 2} {
			w.putDay(age)
		}

		w.settle()
		w.restart()
		w.settle()
		require.Empty(t, w.chunkKeys())
		require.Len(t, w.lines("acme"), 2)
	})
}

// The disk has no byte left for the lock or an index file. A shorter retention frees it, but only after both delays.
func TestShorterRetentionFreesAFullDisk(t *testing.T) {
	inBothStores(t, func(t *testing.T, index string) {
		synctest.Test(t, func(t *testing.T) {
			w, disk := newDiskWorldIn(t, index, 0)
			w.put("acme", app("audit"), line(daysAgo(9), "audit"))
			w.flush()
			disk.fillTo(100)
			w.cfg.RetentionEnabled = true
			w.restart()
			failFor := func(d time.Duration) {
				for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Minute) {
					require.ErrorIs(t, w.comp.RunOnce(t.Context()), syscall.ENOSPC)
					require.Len(t, w.chunkKeys(), 11)
				}
			}
			w.retain(oneDay)
			failFor(time.Hour)
			w.retain(3*oneDay+12*time.Hour, limits.StreamRetention{Selector: `{app="audit"}`, Period: 30 * oneDay})
			failFor(w.cfg.DeleteDelay)
			w.run()
			require.Len(t, w.chunkKeys(), 4)

			w.retain(0)
			w.restart()
			w.settle()
			require.Equal(t, []string{"audit", "day01", "day02", "day03"}, w.stored())
			w.check()
		})
	})
}
