package ring

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A member that has left or died is reported as lost before reads use a view without it.
func TestLost(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		first := launch(t, testConfig(n, 1))
		var lost atomic.Int64
		first.mu.Lock()
		first.lost = func() {
			require.False(t, first.mu.TryLock())
			if now, _ := first.membersLocked(time.Now()); fewer(now, first.snapshot.Load().members) {
				lost.Add(1) // and the view of readers still has the member
			}
		}
		first.mu.Unlock()
		second, third := launch(t, testConfig(n, 2)), launch(t, testConfig(n, 3))
		time.Sleep(20 * time.Second)
		require.Equal(t, all("ACTIVE", "member-1", "member-2", "member-3"), first.states())
		require.Zero(t, lost.Load(), "whoever joins is no loss")
		second.end()
		time.Sleep(5 * time.Second)
		require.Equal(t, all("ACTIVE", "member-1", "member-3"), first.states())
		require.EqualValues(t, 1, lost.Load())
		third.kill(n)
		time.Sleep(10 * time.Second)
		require.Equal(t, "UNHEALTHY", first.states()["member-3"])
		require.EqualValues(t, 2, lost.Load())
		first.end()
	})
}

// A member that joined and left between two views, or while this one received nothing, is reported as lost, too.
func TestLostUnseen(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		first := launch(t, testConfig(n, 1))
		time.Sleep(20 * time.Second)
		lost := 0
		first.mu.Lock()
		first.lost = func() { lost++ }
		first.mu.Unlock()
		left := memberEntry{ID: "member-9", Body: memberDesc{Version: uint64(time.Now().UnixMilli()), Incarnation: 9, State: Left}, Beat: 1}
		for range 3 {
			first.receive([]memberEntry{left})
			time.Sleep(time.Second)
		}
		first.end()
		require.Equal(t, 1, lost)
	})
}
