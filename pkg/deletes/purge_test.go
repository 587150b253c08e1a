package deletes

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
)

func TestPurgeFollowsProcessedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := objstoretest.NewMemory()
		leader, idle := newMember(t, b), newMember(t, b)
		process := func() {
			id := leader.add(t, `{app="a"}`, -time.Hour, 0)
			request, _ := leader.request("acme", id)
			require.NoError(t, leader.MergeEvents(t.Context(), request.Parts, noFence))
		}
		process()

		var purges atomic.Int64
		idle.cfg.PurgeAfter, idle.purge = time.Hour, func() { purges.Add(1) }
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- idle.Run(ctx) }()
		leader.add(t, `{app="waiting"}`, -time.Hour, 0)
		time.Sleep(3 * time.Hour)
		require.Zero(t, purges.Load(), "neither a request from before the start nor a waiting one needs a purge")

		// The member gets no broadcasts, and finds the requests by its polls.
		for range 5 {
			process()
			time.Sleep(10 * time.Minute)
		}
		require.Zero(t, purges.Load())
		time.Sleep(20 * time.Minute)
		require.EqualValues(t, 1, purges.Load())
		time.Sleep(24 * time.Hour)
		require.EqualValues(t, 2, purges.Load(), "the later requests share the second purge")
		stop()
		require.NoError(t, <-done)
	})
}

func TestLostChunksAreKnownToAnyLeaderForADay(t *testing.T) {
	bucket, ref := objstoretest.NewMemory(), model.ChunkRef{Tenant: "acme", Checksum: 1}
	leader, next := newMember(t, bucket), newMember(t, bucket)
	request, _ := leader.request("acme", leader.add(t, `{app="a"}`, -time.Hour, 0))
	require.NoError(t, leader.RecordRewritten(t.Context(), request.Parts, nil, nil, schema.ContentKey(ref)))
	require.NoError(t, leader.MergeEvents(t.Context(), request.Parts, noFence))
	require.NoError(t, next.Refresh(t.Context()))
	for _, known := range []bool{true, false} {
		next.clock = next.clock.Add(23 * time.Hour)
		require.NoError(t, next.Forget(t.Context(), next.clock))
		require.Equal(t, known, next.WasLost(ref))
	}
}

func TestLostChunksAreFilteredUntilThePurge(t *testing.T) {
	leader := newMember(t, objstoretest.NewMemory())
	leader.cfg.PurgeAfter = lostFor
	request, _ := leader.request("acme", leader.add(t, `{app="a"}`, -time.Hour, 0))
	require.NoError(t, leader.RecordRewritten(t.Context(), request.Parts, nil, nil, "lost"))
	require.NoError(t, leader.MergeEvents(t.Context(), request.Parts, noFence))
	for _, filtered := range []bool{true, false} {
		leader.clock = leader.clock.Add(leader.cfg.Linger + 2*lostFor - time.Second)
		require.NoError(t, leader.Forget(t.Context(), leader.clock))
		require.Equal(t, filtered, len(leader.PastFilters("acme", "lost")) > 0)
	}
}
