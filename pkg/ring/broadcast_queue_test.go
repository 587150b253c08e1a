package ring

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestQueueKeepsMessagesOfEqualSize has two members that become active within one interval of gossip.
func TestQueueKeepsMessagesOfEqualSize(t *testing.T) {
	q := newBroadcastQueue(func() int { return 3 }, 1)
	for _, text := range []string{"a: old", "a: new", "b: old", "b: new"} {
		q.QueueBroadcast(message{name: text[:1], b: []byte(text)})
	}

	require.ElementsMatch(t, [][]byte{[]byte("a: new"), []byte("b: new")}, q.GetBroadcasts(0, maxPacket))
	require.Zero(t, q.NumQueued())
}
