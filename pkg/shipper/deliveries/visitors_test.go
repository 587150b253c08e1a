package deliveries

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestVisitors(t *testing.T) {
	for name, hadLogs := range map[string]bool{"a bucket with logs": true, "a bucket without logs yet": false} {
		scenario(t, "a visit to "+name, func(t *testing.T, m *member) {
			own, visited := newBucket("own"), newBucket("visited")
			visited.hadLogs = hadLogs
			for range 2 {
				m.start(own).write().start(visited).write()
				require.Equal(t, []string{"own"}, m.lacking())
				require.NotEmpty(t, m.Unpublished("acme"), "the peers of the visitor ask it")
				require.Empty(t, newMember(t).start(visited).lacking())
			}

			time.Sleep(2 * republishPeriod)
			newMember(t).start(visited)
			require.Empty(t, visited.keys(t, StraysPrefix))
		})
	}
	scenario(t, "a member that stays is no visitor", func(t *testing.T, m *member) {
		right := newBucket("right")
		m.start(newBucket("wrong")).write().start(right).runFor(1)
		require.Empty(t, m.Unpublished("acme"))
		require.Equal(t, []string{"wrong"}, newMember(t).start(right).lacking())
	})
	scenario(t, "nor is one that returns to a bucket in which it had no lines", func(t *testing.T, m *member) {
		right := newBucket("right")
		m.start(right).start(newBucket("wrong")).write().start(right)
		require.Equal(t, []string{"wrong"}, newMember(t).start(right).lacking())
	})
	scenario(t, "peers list the index before the warning ends", func(t *testing.T, m *member) {
		m.start(newBucket("wrong")).write().start(newBucket("right")).settle(Reclaimed)
		require.Empty(t, m.lacking())
		require.NotEmpty(t, m.Unpublished("acme"))
		m.Maintain(t.Context())
		require.Empty(t, m.Unpublished("acme"))
		require.False(t, m.IsVisitor())
	})
	scenario(t, "the first call of Maintain overlaps a periodic one", func(t *testing.T, m *member) {
		m.start(newBucket("wrong")).write().start(newBucket("right")).settle(Reclaimed)
		require.Empty(t, m.lacking())
		m.deps.Announce = func(context.Context) error {
			time.Sleep(time.Second)
			return nil
		}
		var calls sync.WaitGroup
		for range 2 {
			calls.Go(func() { m.Maintain(t.Context()) })
			synctest.Wait()
		}
		calls.Wait()
		require.Empty(t, m.Unpublished("acme"))
	})
	scenario(t, "two clusters share a bucket", func(t *testing.T, m *member) {
		shared := newBucket("shared")
		m.cluster = "staging"
		m.start(shared).write().start(newBucket("wrong")).write().start(shared)
		for cluster, want := range map[string][]string{"staging": {"wrong"}, "production": nil} {
			other := newMember(t)
			other.cluster = cluster
			require.Equal(t, want, other.start(shared).lacking(), cluster)
		}
	})
}
