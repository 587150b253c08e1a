package background

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, done, hold := NewQueue(2), []int{}, make(chan struct{})
		require.True(t, q.Add(func() { <-hold }))
		synctest.Wait() // it runs
		for i := range 4 {
			require.Equal(t, i < 2, q.Add(func() { done = append(done, i) }))
		}
		close(hold)
		synctest.Wait()
		require.Equal(t, []int{0, 1}, done)
		require.True(t, q.Add(func() { done = append(done, 4) }))
		synctest.Wait()
		require.Equal(t, []int{0, 1, 4}, done)
	})
}
