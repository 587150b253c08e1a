package ingester

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/internal/diskbudget"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

const smallDiskSize = 4 << 20

// smallDisk is a disk with the files of a directory, and with the bytes of a cache and of other programs.
type smallDisk struct {
	dir     string
	foreign atomic.Int64
	cached  atomic.Int64
}

func (d *smallDisk) used() int64 {
	used := d.foreign.Load() + d.cached.Load()
	_ = filepath.WalkDir(d.dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				used += info.Size()
			}
		}
		return nil
	})
	return used
}

// start starts an ingester with its logs on the disk.
func (d *smallDisk) start(t *testing.T, store *memStore) *node {
	t.Helper()
	cfg := testConfig(d.dir)
	cfg.DiskSpare = 0
	lim, err := limits.New(testLimits())
	require.NoError(t, err)
	space := func(string) (int64, int64, error) { return d.used(), smallDiskSize, nil }
	reg := prometheus.NewRegistry()
	i, err := New(cfg, Deps{
		Store:    store,
		Limits:   lim,
		Periods:  schema.Periods{schema.DefaultPeriod},
		Registry: reg,
		Log:      slog.New(slog.DiscardHandler),
		Disk:     diskbudget.New(diskbudget.Deps{Space: space}),
	})
	require.NoError(t, err)
	n := &node{Ingester: i, t: t, store: store, reg: reg, lim: lim, done: make(chan error, 1)}
	n.run()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	return n
}

func bigPush(k int) writeapi.Stream {
	return app("a", at(int64(k+1), fmt.Sprint(k, strings.Repeat("x", 50<<10))))
}

func bucketIsDown(context.Context, model.ChunkRef) error { return errors.New("the bucket is down") }

// Three times the size of the disk passes through the log. No push is rejected, and no entry is lost.
func TestDrainBeforeTheDiskIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &smallDisk{dir: t.TempDir()}
		n := disk.start(t, newMemStore())
		var want []entry
		for k := range 240 {
			n.push("t", bigPush(k))
			want = append(want, expect("t", bigPush(k))...)
			time.Sleep(10 * time.Millisecond)
		}
		// A flush that ends at this very instant would move its entries while they are collected.
		synctest.Wait()
		require.Equal(t, sorted(want), sorted(append(inMemory(t, n.Ingester, "t"), n.store.all(t)...)))
		require.LessOrEqual(t, n.store.count(), 12, "a drain stores few chunks")
		n.end()
	})
}

// A burst fills the disk within no time while the bucket is down. It is stopped at the threshold, and pushes are
// accepted again when the bucket is back, with or without a restart.
func TestDrainOfAFullDisk(t *testing.T) {
	for _, restart := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			disk, store := &smallDisk{dir: t.TempDir()}, newMemStore()
			store.putObject = bucketIsDown
			n := disk.start(t, store)
			var want []entry
			for k := 0; n.Push(t.Context(), "t", []writeapi.Stream{bigPush(k)}) == nil; k++ {
				want = append(want, expect("t", bigPush(k))...)
				require.Less(t, disk.used(), int64(smallDiskSize*95/100))
			}
			time.Sleep(time.Minute)
			require.ErrorIs(t, n.Push(t.Context(), "t", []writeapi.Stream{bigPush(1000)}), wal.ErrNoSpace)
			if restart {
				n.end()
			}
			store.set(func() { store.putObject = nil })
			if restart {
				n = disk.start(t, store)
			}
			time.Sleep(5 * time.Second)
			synctest.Wait()
			require.Less(t, disk.used(), int64(smallDiskSize/2))
			require.Equal(t, sorted(want), sorted(append(inMemory(t, n.Ingester, "t"), store.all(t)...)))
			n.push("t", bigPush(1000))
			n.end()
		})
	}
}

// A cache gives its bytes back when another program fills the disk, and no push is rejected for them.
func TestCachesRejectNoPush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &smallDisk{dir: t.TempDir()}
		n := disk.start(t, newMemStore())
		var account *diskbudget.Account
		account = n.logs.budget.Cache(diskbudget.Columns, disk.dir, func(int64) { account.Return(disk.cached.Swap(0)) })
		require.True(t, account.Take(smallDiskSize/2))
		disk.cached.Store(smallDiskSize / 2)
		disk.foreign.Store(smallDiskSize / 2)
		time.Sleep(2 * diskCheck)
		n.push("t", bigPush(1))
		require.Zero(t, disk.cached.Load())
		n.end()
	})
}

// Spilled pages keep their segments open. A drain closes them, or the disk would not get their blocks back.
func TestDrainClosesRemovedSegments(t *testing.T) {
	needs.Linux(t, "/proc")
	cfg := testConfig(t.TempDir())
	cfg.ChunkRetain = time.Hour
	n := start(t, cfg, newMemStore(), nil)
	open := func() (count int) {
		links, _ := filepath.Glob("/proc/self/fd/*")
		for _, link := range links {
			if to, _ := os.Readlink(link); strings.HasPrefix(to, cfg.WALDir) {
				count++
			}
		}
		return count
	}
	n.push("t", app("a", at(1, "one")), app("b", at(1, "two")))
	require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
	require.Len(t, inMemory(t, n.Ingester, "t"), 2)
	require.Equal(t, 3, open())
	n.logs.wantDrain()
	require.Eventually(t, func() bool { return open() == 0 }, waitLong, waitShort)
	require.Len(t, n.store.all(t), 2)
	n.end()
}

// The logs are removed while the bucket is down. A restart finds the entries from before and after the removal, also
// those that were in pages and checkpoints, each once.
func TestRemovedLogsAreWrittenAgain(t *testing.T) {
	for _, name := range []string{"", "data", "parts"} {
		synctest.Test(t, func(t *testing.T) {
			disk, store := &smallDisk{dir: t.TempDir()}, newMemStore()
			store.putObject = bucketIsDown
			n := disk.start(t, store)
			pushes := []writeapi.Stream{
				app("paged", at(1, "one", "trace", "1")), bigPush(1), bigPush(2),
				app("paged", at(2, "two")), bigPush(3), app("after", at(3, "three")),
			}
			n.push("t", pushes[0], pushes[1])
			n.push("t", pushes[2])
			n.truncator.checkpoint(t.Context(), n.logs.data.Cut())
			n.truncator.truncate()
			n.push("t", pushes[3], pushes[4])
			require.NoError(t, os.RemoveAll(filepath.Join(disk.dir, name)))
			n.push("t", pushes[5])
			time.Sleep(5 * time.Second)
			require.Positive(t, value(t, n, "logstore_ingester_wal_lost_segments_total"))
			n.end()

			n = disk.start(t, store)
			require.Equal(t, sorted(expect("t", pushes...)), sorted(inMemory(t, n.Ingester, "t")), name)
			n.end()
		})
	}
}
