package wal

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// countingDisk counts the syncs by name, which fail while broken is set.
type countingDisk struct {
	*slowDisk
	byName atomic.Int64
	broken atomic.Bool
}

func newCountingDisk() *countingDisk {
	return &countingDisk{slowDisk: &slowDisk{FS: OS, named: map[string]bool{}, safe: map[string]int64{}}}
}

func (d *countingDisk) SyncFile(name string) error {
	d.byName.Add(1)
	if d.broken.Load() {
		return errors.New("input/output error")
	}
	return d.slowDisk.SyncFile(name)
}

// survives reports whether a power failure would leave a record.
func (d *countingDisk) survives(dir string, at Position) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	name := segmentName(dir, at.Segment)
	return d.named[name] && d.safe[name] > at.Offset
}

func appendOne(t *testing.T, l *Log) Position {
	at, err := l.Append(record(string(make([]byte, 1000))), AnySegment)
	require.NoError(t, err)
	return at
}

func TestDelayedSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, disk, mayDelay := t.TempDir(), newCountingDisk(), true
		cfg := Config{Dir: dir, SegmentSize: 4096, Sync: true, MayDelaySync: func() bool { return mayDelay }}
		l, err := Open(cfg, disk)
		require.NoError(t, err)

		var all []Position
		for range 7 {
			all = append(all, appendOne(t, l))
		}
		require.Zero(t, disk.syncs.Load()+disk.byName.Load(), "no appender waits")
		synctest.Sleep(time.Second)
		for _, at := range all {
			require.True(t, disk.survives(dir, at), at)
		}
		synctest.Sleep(time.Hour)
		require.EqualValues(t, all[6].Segment, disk.byName.Load(), "one sync for each segment, and none while idle")

		mayDelay = false
		require.True(t, disk.survives(dir, appendOne(t, l)), "the answer is asked for each commit")
		mayDelay = true
		last := appendOne(t, l)
		require.False(t, disk.survives(dir, last))
		require.NoError(t, l.Close())
		require.True(t, disk.survives(dir, last), "a close leaves nothing unsynced")
	})
}

func TestAppendersWaitAfterADelayedSyncHasFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, disk := t.TempDir(), newCountingDisk()
		l, err := Open(Config{Dir: dir, SegmentSize: 4096, Sync: true, MayDelaySync: func() bool { return true }}, disk)
		require.NoError(t, err)
		first := appendOne(t, l)
		l.Cut()
		disk.broken.Store(true)
		synctest.Sleep(time.Second)
		require.Error(t, l.Sync())
		require.True(t, disk.survives(dir, appendOne(t, l)))

		disk.broken.Store(false)
		synctest.Sleep(time.Second)
		require.True(t, disk.survives(dir, first), "the sync is tried again")
		require.False(t, disk.survives(dir, appendOne(t, l)))
		require.NoError(t, l.Close())
	})
}

func TestRecordsOfAKilledProcessAreSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, disk := t.TempDir(), newCountingDisk()
		killed, err := Open(Config{Dir: dir, SegmentSize: 4096}, disk)
		require.NoError(t, err)
		at := appendOne(t, killed)
		require.NoError(t, killed.Close())
		synctest.Sleep(time.Hour)
		require.Zero(t, disk.syncs.Load()+disk.byName.Load(), "without Sync, nothing is synced")

		l, err := Open(Config{Dir: dir, SegmentSize: 4096, Sync: true}, disk)
		require.NoError(t, err)
		synctest.Sleep(time.Second)
		require.True(t, disk.survives(dir, at))
		require.NoError(t, l.Close())
	})
}
