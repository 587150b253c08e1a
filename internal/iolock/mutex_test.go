package iolock

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Holders follow each other, and virtual time passes while the others wait.
func TestMutex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			m  Mutex
			wg sync.WaitGroup
		)
		begin := time.Now()
		for range 5 {
			wg.Go(func() {
				m.Lock()
				defer m.Unlock()
				time.Sleep(time.Second)
			})
		}
		wg.Wait()
		require.Equal(t, 5*time.Second, time.Since(begin))
		require.Panics(t, m.Unlock)
	})
}
