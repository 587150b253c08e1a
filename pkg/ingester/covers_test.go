package ingester

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// TestRollingRestart restarts a trio in each order while lines arrive. Each stop of a replica ends a chunk, whether the
// last chunk ends by a flush or by idleness. The stand-in adds one only if it stops while it has lines.
func TestRollingRestart(t *testing.T) {
	for _, order := range testshort.Cases([][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}}) {
		for _, end := range []string{"flush", "idle"} {
			t.Run(fmt.Sprint(order, end), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newTrio(t)
					c.push(500)
					for _, m := range order {
						if m != standIn {
							c.push(3, 1-m, standIn) // The member has left the ring, and has not flushed yet.
						}
						c.stop(m)
						c.push(20)
						c.start(m)
						c.push(500)
						time.Sleep(time.Minute)
					}
					if end == "flush" {
						c.flush()
					} else {
						time.Sleep(time.Hour)
					}
					if order[0] == standIn {
						c.requireStoredOnce(3)
					} else {
						c.requireStoredOnce(4)
					}
					for _, n := range c.running() {
						require.False(t, n.HasUnflushed())
					}
				})
			})
		}
	}
}

// TestCoverWithGap has the first replica miss lines. The second one stores them, and its own index rows find all lines.
func TestCoverWithGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.push(10)
		c.flush()
		c.push(300)
		c.push(7, 1)
		c.push(300)
		c.stop(0)
		time.Sleep(time.Second)
		c.requireStoredOnce(3)
		require.Equal(t, c.pushed, sorted(c.rows[1].all(t)))
	})
}

// TestTrimmedChunkIsNotRetained checks that chunk_retain_period keeps no chunk whose key no object has. A processed
// delete request would not hide lines in it.
func TestTrimmedChunkIsNotRetained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t, func(cfg *Config) { cfg.ChunkRetain = time.Hour })
		c.push(100)
		c.push(1, 1)
		first := c.running()[0]
		c.stop(0)
		c.flush()
		c.requireStoredOnce(2)
		require.Len(t, inMemory(t, first.Ingester, "t1"), 100)
		require.Empty(t, inMemory(t, c.running()[1].Ingester, "t1"))
	})
}

// TestUnusableCovers checks that a replica stores all of its chunk if it may not or cannot read the cover.
func TestUnusableCovers(t *testing.T) {
	for name, spoil := range map[string]func(c *trio){
		"refused": (*trio).setRefuse,
		"damaged": func(c *trio) {
			for _, object := range c.bucket.objects {
				object[len(object)/2]++
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTrio(t)
				c.push(100)
				c.push(1, 1)
				c.stop(0)
				spoil(c)
				c.flush()
				require.Equal(t, 1, c.rows[1].count())
				require.Equal(t, c.pushed, sorted(c.rows[1].all(t)))
			})
		})
	}
}

// TestIdleStandIn checks that a stand-in waits for the chunk of a replica that goes on, and only for such a chunk.
func TestIdleStandIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.push(5, standIn)
		time.Sleep(time.Hour)
		c.requireStoredOnce(1)

		c.push(5, 1, standIn)
		for range 6 {
			time.Sleep(10 * time.Minute)
			c.push(5)
		}
		require.Equal(t, 1, c.bucket.count())
		time.Sleep(time.Hour)
		c.requireStoredOnce(2)
		require.False(t, c.running()[standIn].HasUnflushed())
	})
}

// TestStandInStoresItsLines stops a stand-in whose lines no replica has.
func TestStandInStoresItsLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.push(5, standIn)
		c.stop(standIn)
		c.requireStoredOnce(1)
	})
}

// TestCoversWithOneReplica has a member whose replication factor is still 1 hear from a member with a higher one.
func TestCoversWithOneReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.running()[1].flusher.peers.replicas = nil
		c.push(100)
		c.push(1, 1)
		c.stop(0)
		c.flush()
		require.Equal(t, c.pushed, sorted(c.rows[1].all(t)))
	})
}
