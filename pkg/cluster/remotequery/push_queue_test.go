package remotequery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
)

func TestPushesForASlowReaderAreBoundedInBytes(t *testing.T) {
	q := &pushQueue{backlog: membudget.NewBacklog(4 << 20), messages: make(chan []byte, observeQueue)}
	message := make([]byte, 1<<20)
	for range 3 {
		require.True(t, q.add(message))
	}
	require.False(t, q.add(message))
	q.sent(<-q.messages)
	require.True(t, q.add(message))
	q.close()
	require.False(t, q.add(message))
	require.Zero(t, q.backlog.Used())
}
