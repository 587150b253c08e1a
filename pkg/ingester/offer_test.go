package ingester

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestForcedFlushOfUnequalReplicas has one replica flush before the last push reaches it. Its next chunk then
// begins with lines that are stored already.
func TestForcedFlushOfUnequalReplicas(t *testing.T) {
	for behind := range 2 {
		synctest.Test(t, func(t *testing.T) {
			c := newTrio(t)
			for round := 1; round <= 3; round++ {
				c.push(100)
				late := c.push(3, 1-behind)
				var flushes sync.WaitGroup
				for _, n := range c.running() {
					flushes.Go(func() { require.NoError(t, n.FlushWait(t.Context())) })
				}
				time.Sleep(time.Millisecond)
				c.running()[behind].push("t1", late)
				flushes.Wait()
				c.requireStoredOnce(round)
			}
		})
	}
}

// TestForcedFlushOfEqualReplicas has one upload for equal replicas, even if one has cut its blocks early, and even if
// the upload takes longer than a promise lasts.
func TestForcedFlushOfEqualReplicas(t *testing.T) {
	for _, cutEarly := range []bool{false, true} {
		for _, upload := range []time.Duration{time.Second, 3 * promiseTime} {
			synctest.Test(t, func(t *testing.T) {
				c := newTrio(t)
				c.uploadTime = upload
				for round := 1; round <= 2; round++ {
					c.push(100)
					if second := c.running()[1]; cutEarly {
						second.streams.eachChunk(second.sealer.cutLocked)
					}
					c.push(100)
					c.flush()
					c.requireStoredOnce(round)
					require.EqualValues(t, round, c.uploads.Load())
					require.Equal(t, c.pushed, sorted(c.rows[1].all(t)))
				}
			})
		}
	}
}

// TestBrokenPromise has a replica store its chunk although the peer goes on promising a cover.
func TestBrokenPromise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.uploadTime = 2 * time.Minute
		c.push(100)
		begin := time.Now()
		require.NoError(t, c.running()[1].FlushWait(t.Context()))
		require.Less(t, time.Since(begin), c.uploadTime+(maxOffers+1)*promiseTime)
		require.Equal(t, c.pushed, sorted(c.rows[1].all(t)))
	})
}

// TestOverlapClosesNoChunk offers a chunk that begins before the open chunk of a replica. If the replica closed its
// chunk for that offer, its own offer would close the peer's next chunk, and so on while pushes arrive.
func TestOverlapClosesNoChunk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.push(100)
		n := c.running()[0]
		var earlier OfferedChunk
		n.streams.eachChunk(func(p *memChunk) { earlier = n.flusher.offeredLocked(p) })
		earlier.First, earlier.Last = earlier.First-1, earlier.Last-1
		for _, forced := range []bool{false, true} {
			earlier.Forced = forced
			require.Empty(t, n.AnswerOffer(Offer{Chunks: []OfferedChunk{earlier}, Now: true}))
		}
	})
}
