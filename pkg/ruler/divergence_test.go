package ruler

import (
	"context"
	"errors"
	"log/slog"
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
		s := newDivergence(func(context.Context) (map[string]string, error) { return own, nil }, func(context.Context) []cluster.Answer[map[string]string] {
			return []cluster.Answer[map[string]string]{
				{Member: ring.Member{ID: "b"}, Value: other},
				{Member: ring.Member{ID: "dead"}, Err: errors.New("dead")}, {Member: ring.Member{ID: "old"}, Err: rpc.ErrUnknown},
			}
		}, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
		go s.run(t.Context(), time.Minute)
		synctest.Wait()
		require.Empty(t, s.Warnings("acme"), "it may have been written a moment ago")
		time.Sleep(2 * confirm)
		synctest.Wait()
		require.Contains(t, s.Warnings("acme")[0], ": those of b differ")
		require.NotEmpty(t, s.Warnings("theirs"))
		require.Empty(t, s.Warnings("same"))
		other = own
		s.Changed()
		synctest.Wait()
		require.Empty(t, s.Warnings("acme"))
	})
}
