package app

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEmptyBucketIsListedSeldom(t *testing.T) {
	const emptyFor = 24*time.Hour + time.Minute
	for name, c := range map[string]struct {
		inMemory bool
		delay    time.Duration
	}{
		"lines are pushed to this member": {inMemory: true, delay: 5 * time.Second},
		"another member uploads an index": {inMemory: false, delay: 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				firstLogs, listings := time.Now().Add(emptyFor), 0
				hasLogs := func() bool { return !time.Now().Before(firstLogs) }
				inMemory := func() bool { return c.inMemory && hasLogs() }
				oldestDay := func(context.Context) time.Time {
					listings++
					if hasLogs() {
						return firstLogs
					}
					return time.Time{}
				}

				oldest, found := awaitLogs(t.Context(), func() bool { return true }, inMemory, oldestDay)
				require.True(t, found)
				require.Equal(t, firstLogs, oldest)
				require.LessOrEqual(t, time.Since(firstLogs), c.delay)
				require.Less(t, listings, 350)
			})
		})
	}
}
