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

func TestLaterCallersDoNotOvertake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			m      Mutex
			wg     sync.WaitGroup
			rounds int
		)
		defer wg.Wait()
		wg.Go(func() {
			for range 100 {
				m.Lock()
				time.Sleep(time.Second)
				rounds++
				m.Unlock()
			}
		})
		synctest.Wait()
		m.Lock()
		defer m.Unlock()
		require.Equal(t, 1, rounds)
	})
}
