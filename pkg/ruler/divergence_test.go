package ruler

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

// TestShared has members with different rules, one that does not respond, and one of an older version.
func TestShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := map[string]string{"acme": "a", "same": "s"}
		other := map[string]string{"same": "s", "theirs": "t"}
		source := fingerprintSource{func(context.Context) (map[string]string, error) { return own, nil }, func(context.Context) []cluster.Answer[map[string]string] {
			return []cluster.Answer[map[string]string]{
				{Member: ring.Member{ID: "b"}, Value: other},
				{Member: ring.Member{ID: "dead"}, Err: errors.New("dead")}, {Member: ring.Member{ID: "old"}, Err: rpc.ErrUnknown},
			}
		}}
		s := newDivergence(source, source, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
		go s.run(t.Context(), time.Minute)
		synctest.Wait()
		require.Empty(t, s.Warnings("acme"), "it may have been written a moment ago")
		time.Sleep(time.Duration(syncedReadings) * confirm)
		synctest.Wait()
		require.Contains(t, s.Warnings("acme")[0], "the rules on b differ")
		require.NotEmpty(t, s.Warnings("theirs"))
		require.Empty(t, s.Warnings("same"))
		other = own
		s.Changed()
		time.Sleep(confirm)
		synctest.Wait()
		require.Empty(t, s.Warnings("acme"))
	})
}

// TestComparisonReadsNoStoreWhileMembersAgree counts the comparisons that make each member list the bucket.
func TestComparisonReadsNoStoreWhileMembersAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int32
		var lags atomic.Bool
		own := func(context.Context) (map[string]string, error) { return map[string]string{"acme": "new"}, nil }
		answer := func(fingerprint string) []cluster.Answer[map[string]string] {
			value := map[string]string{"acme": fingerprint}
			return []cluster.Answer[map[string]string]{{Member: ring.Member{ID: "b"}, Value: value}}
		}
		synced := fingerprintSource{own, func(context.Context) []cluster.Answer[map[string]string] {
			if lags.Load() {
				return answer("old")
			}
			return answer("new")
		}}
		current := fingerprintSource{own, func(context.Context) []cluster.Answer[map[string]string] {
			reads.Add(1)
			return answer("new")
		}}
		s := newDivergence(synced, current, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
		go s.run(t.Context(), time.Minute)
		time.Sleep(time.Hour + time.Second)
		require.Zero(t, reads.Load())
		lags.Store(true)
		time.Sleep(time.Minute + time.Duration(syncedReadings)*confirm)
		require.EqualValues(t, 1, reads.Load())
		require.Empty(t, s.Warnings("acme"), "the other member has only not polled yet")
	})
}
