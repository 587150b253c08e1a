package diskbudget

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// disk is a volume of 1000 bytes with four caches, which give back exactly what they are asked for.
type disk struct {
	*Budget
	dir      string
	others   atomic.Int64
	accounts [lastKind + 1]*Account
	registry *prometheus.Registry
}

func newDisk(t *testing.T) *disk {
	d := &disk{dir: t.TempDir(), registry: prometheus.NewRegistry()}
	d.Budget = New(Deps{Registerer: d.registry, Space: func(string) (int64, int64, error) {
		held := d.held()
		return d.others.Load() + held[0] + held[1] + held[2] + held[3], 1000, nil
	}})
	for _, kind := range []Kind{IndexCopies, Columns, Blocks, SkipIndexes} {
		d.accounts[kind] = d.Cache(kind, filepath.Join(d.dir, kind.String()), func(bytes int64) {
			d.accounts[kind].Return(min(bytes, d.held()[kind]))
		})
	}
	d.SetLimit(d.dir, Limit{Share: 0.9})
	return d
}

func (d *disk) held() (bytes [lastKind + 1]int64) {
	for kind, a := range d.accounts {
		bytes[kind] = a.bytes.Load()
	}
	return bytes
}

// run runs the budget until the test ends.
func (d *disk) run(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- d.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-done)
	})
	synctest.Wait()
}

func TestAllowance(t *testing.T) {
	for name, c := range map[string]struct {
		others    int64
		limit     Limit
		retention float64
		want      int64
	}{
		"empty":                  {0, Limit{Share: 0.9}, 0, 750},
		"half full":              {500, Limit{Share: 0.9}, 0, 250},
		"within the headroom":    {800, Limit{Share: 0.9}, 0, 20},
		"just below the limit":   {890, Limit{Share: 0.9}, 0, 5},
		"beyond the limit":       {950, Limit{Share: 0.9}, 0, 0},
		"no threshold":           {0, Limit{}, 0, 850},
		"spare raises the limit": {0, Limit{Share: 0.5, Spare: 50}, 0, 800},
		"below retention":        {100, Limit{Share: 0.9}, 0.5, 380},
		"held by retention":      {500, Limit{Share: 0.9}, 0.5, 20},
	} {
		d := newDisk(t)
		d.others.Store(c.others)
		d.SetLimit(d.dir, c.limit)
		d.SetRetention(d.dir, c.retention)
		require.False(t, d.accounts[Columns].Take(c.want+1), name)
		require.True(t, d.accounts[Columns].Take(c.want), name)
		used, cached, _, err := d.Space(d.dir)
		require.NoError(t, err)
		require.Equal(t, c.others, used-cached, name)
	}
}

// Caches give way to more valuable caches and to the files of others, the least valuable first.
func TestCachesGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(t)
		d.run(t)
		require.True(t, d.accounts[Columns].Take(400))
		require.True(t, d.accounts[SkipIndexes].Take(300))
		require.True(t, d.accounts[IndexCopies].Take(200))
		require.False(t, d.accounts[Columns].Take(1))
		require.Equal(t, [...]int64{0, 250, 300, 200}, d.held())
		d.others.Store(300)
		time.Sleep(2 * trimPeriod)
		require.Equal(t, [...]int64{0, 0, 250, 200}, d.held())
	})
}

// A full quota empties the caches although the volume seems to have room, and they stay empty for a while.
func TestEvacuate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(t)
		require.True(t, d.accounts[IndexCopies].Take(10))
		require.True(t, d.Evacuate(filepath.Join(d.dir, "wal")))
		require.Zero(t, d.held())
		require.False(t, d.Evacuate(d.dir), "there is nothing more to free")
		require.False(t, d.accounts[IndexCopies].Take(10))
		time.Sleep(evacuationPause)
		require.True(t, d.accounts[IndexCopies].Take(10))
	})
}

func TestBound(t *testing.T) {
	d := newDisk(t)
	require.EqualValues(t, 250, d.Bound(d.dir, 0.25, 4000))
	require.EqualValues(t, 250, d.Bound(d.dir, 0.25, 0))
	require.EqualValues(t, 100, d.Bound(d.dir, 0.25, 100))
	require.EqualValues(t, 4000, (*Budget)(nil).Bound(d.dir, 0.25, 4000))
}

// Reports count the blocks of each file once, for the innermost owner.
func TestReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(t)
		blocks := func(paths ...string) (bytes int64) {
			for _, path := range paths {
				info, err := os.Stat(filepath.Join(d.dir, path))
				require.NoError(t, err)
				bytes += Occupied(info)
			}
			return bytes
		}
		for _, path := range []string{"wal/1", "wal/hints/1", "wal/hints/2"} {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(d.dir, path)), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(d.dir, path), []byte("x"), 0o600))
		}
		d.Own("wal", filepath.Join(d.dir, "wal"))
		d.Own("hints", filepath.Join(d.dir, "wal", "hints"))
		require.True(t, d.accounts[Columns].Take(10))
		wal, hints := blocks("wal", "wal/1"), blocks("wal/hints", "wal/hints/1", "wal/hints/2")
		d.others.Store(wal + hints + 7)
		d.run(t)

		reports := d.Reports()
		require.Len(t, reports, 1)
		got := map[string]int64{}
		for _, u := range reports[0].Users {
			got[u.Name] = u.Bytes
		}
		require.Equal(t, map[string]int64{
			"wal": wal, "hints": hints, "blocks": 0, "columns": 10, "skip_indexes": 0, "index_copies": 0, Other: 7,
		}, got)
		families, err := d.registry.Gather()
		require.NoError(t, err)
		require.Len(t, families, 5)
	})
}
