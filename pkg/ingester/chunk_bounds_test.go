package ingester

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// keysOf returns the keys of all objects of a store.
func keysOf(s *memStore) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var keys []string
	for ref := range maps.Keys(s.objects) {
		keys = append(keys, schema.ContentKey(ref))
	}
	slices.Sort(keys)
	return keys
}

// sameChunks sends the same pushes to several members, which compress at different speeds and check their streams at
// different intervals. It returns the keys of the chunks that each stored.
func sameChunks(t *testing.T, change func(member int, cfg *Config), missed, late func(member, push int) bool) [][]string {
	t.Helper()
	var all [][]string
	for member := range 2 {
		cfg := testConfig(t.TempDir())
		cfg.BlockSize, cfg.TargetSize, cfg.SmallChunkAge = 8<<10, 15<<10, 0
		cfg.SealWorkers = 1 + 3*member
		cfg.FlushCheck = time.Duration(10+500*member) * time.Millisecond
		change(member, &cfg)
		store := newMemStore()
		n := start(t, cfg, store, nil)
		var held []writeapi.Stream
		rnd := rand.New(rand.NewPCG(1, 2))
		for k := range 2000 {
			var streams []writeapi.Stream
			for _, name := range []string{"a", "b", "c"} {
				var entries []wire.PushEntry
				for e := range 1 + rnd.IntN(4) {
					// Some entries are late.
					ts := int64(k)*int64(2*time.Second) + int64(e) - rnd.Int64N(2)*rnd.Int64N(int64(5*time.Second))
					entries = append(entries, at(ts, fmt.Sprintf("%d %x", k, randBytes(rnd.IntN(1000), 50+rnd.IntN(200)))))
				}
				streams = append(streams, app(name, entries...))
			}
			// One client sends new lines, another one catches up with two other days.
			ago := int64(k%3) * 30 * int64(time.Hour)
			streams = append(streams, app("late", at(int64(k)*int64(2*time.Second)-ago, fmt.Sprintf("%d %x", k, randBytes(k%1000, 100)))))
			if missed(member, k) {
				continue
			}
			if late(member, k) {
				// The next push overtakes it.
				held = streams
				continue
			}
			n.push("t", streams...)
			if held != nil {
				n.push("t", held...)
				held = nil
			}
			if k%10 == 9 {
				// The sealers keep up, as they do unless a member is overloaded.
				n.sealed()
			}
		}
		require.NoError(t, n.FlushWait(t.Context()))
		all = append(all, keysOf(store))
		n.end()
	}
	return all
}

// TestReplicasCutAlike checks that members that got the same pushes store the same objects.
func TestReplicasCutAlike(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	for name, change := range map[string]func(int, *Config){
		"full":   func(_ int, c *Config) { c.SyncPeriod = 0 },
		"synced": func(_ int, c *Config) { c.SyncPeriod, c.TargetSize = 20*time.Minute, 1<<20 },
		"age":    func(_ int, c *Config) { c.SyncPeriod, c.TargetSize, c.MaxChunkAge = 0, 1<<20, 30*time.Minute },
		"small": func(_ int, c *Config) {
			c.SyncPeriod, c.TargetSize, c.BlockSize, c.MaxChunkAge, c.SmallChunkAge = 0, 1<<20, 64<<10, time.Minute, 30*time.Minute
		},
	} {
		t.Run(name, func(t *testing.T) {
			keys := sameChunks(t, change, never, never)
			require.Greater(t, len(keys[0]), 8)
			require.Equal(t, keys[0], keys[1])
		})
	}
}

// TestSmallChunksWait checks that a chunk that has not filled a block grows beyond the usual age, but not into another day
// unless it is the first of its stream, and not while the log of checkpoints is long.
func TestSmallChunksWait(t *testing.T) {
	t.Parallel()
	hour := int64(time.Hour)
	for name, c := range map[string]struct {
		times  []int64
		line   int
		long   bool
		chunks int
	}{
		"small":          {times: []int64{0, 3 * hour, 5 * hour}, chunks: 1},
		"too old":        {times: []int64{0, 3 * hour, 7 * hour}, chunks: 2},
		"large":          {times: []int64{0, 3 * hour}, line: 300 << 10, chunks: 2},
		"next day":       {times: []int64{0, 22 * hour, 23 * hour, 25 * hour}, chunks: 3},
		"young next day": {times: []int64{0, 23 * hour, 25 * hour}, chunks: 2},
		"first next day": {times: []int64{22 * hour, 23 * hour, 25 * hour}, chunks: 1},
		"log is long":    {times: []int64{0, 3 * hour, 5 * hour}, long: true, chunks: 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg, store := testConfig(t.TempDir()), newMemStore()
			cfg.SyncPeriod = 0
			n := start(t, cfg, store, nil)
			defer n.end()
			n.flusher.bounds.checkpointsLong.Store(c.long)
			for _, ts := range c.times {
				n.push("t", app("a", at(ts, strings.Repeat("x", c.line+1))))
			}
			require.NoError(t, n.FlushWait(t.Context()))
			require.Equal(t, c.chunks, store.count())
		})
	}
}

// TestSlowStreamGoesOn checks that a stream whose chunk was flushed by the clock is not taken for a new one, and that it
// leaves memory once it is idle.
func TestSlowStreamGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, store := testConfig(t.TempDir()), newMemStore()
		cfg.MaxChunkAge, cfg.SmallChunkAge = time.Minute, 10*time.Minute
		n := build(t, cfg, store, nil)
		n.run()
		defer n.end()
		synctest.Wait()

		n.push("t", app("a", at(day-int64(20*time.Minute), "x")))
		time.Sleep(15 * time.Minute)
		require.Equal(t, 1, store.count())

		n.push("t", app("a", at(day-int64(time.Minute), "x")))
		n.push("t", app("a", at(day+int64(time.Minute), "x")))
		time.Sleep(cfg.ChunkIdle + 2*cfg.FlushCheck)
		require.Equal(t, 3, store.count())
		require.Empty(t, n.Streams())
	})
}

func never(int, int) bool { return false }

// share returns the share of the first member's chunks that the second has as well.
func share(keys [][]string) float64 {
	both := 0
	for _, k := range keys[0] {
		if slices.Contains(keys[1], k) {
			both++
		}
	}
	return float64(both) / float64(len(keys[0]))
}

// TestReplicasAgreeAgain has a member miss some pushes, as in an outage, and receive others in another order: soon its chunks
// are the same as those of the other member again.
func TestReplicasAgreeAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	unsynced := func(_ int, c *Config) { c.SyncPeriod = 0 }
	missed := share(sameChunks(t, unsynced, func(member, push int) bool { return member == 1 && push >= 500 && push < 600 }, never))
	late := share(sameChunks(t, unsynced, never, func(member, push int) bool { return member == 1 && push%300 == 7 }))
	t.Logf("chunks that both members have: %.0f %% if one missed 100 pushes, %.0f %% if seven were late", 100*missed, 100*late)
	require.Greater(t, missed, 0.7)
	require.Greater(t, late, 0.9)
}

// TestSecondWaits checks that a secondary replica stores its chunks later than the primary one, but at once on request.
func TestSecondWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t.TempDir())
		cfg.MaxChunkAge, cfg.SmallChunkAge = time.Hour, 0
		store := newMemStore()
		n := start(t, cfg, store, nil)
		n.flusher.peers.isSecondary = func(_ string, hash uint64) bool { return hash == app("b").Hash }
		for _, name := range []string{"a", "b"} {
			n.push("t", app(name, at(0, "x"), at(int64(40*time.Minute), "x")))
			n.push("t", app(name, at(int64(70*time.Minute), "y")))
		}
		require.Eventually(t, func() bool { return store.count() == 1 }, waitLong, waitShort)
		time.Sleep(50 * time.Millisecond)
		require.Equal(t, 1, store.count())
		require.NoError(t, n.FlushWait(t.Context()))
		require.Equal(t, 4, store.count())
		n.end()
	})
}
