package ingester

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/wal"
)

func TestHasUnflushed(t *testing.T) {
	for name, move := range map[string]func(*node){
		"push":       func(*node) {},
		"page":       (*node).spillAll,
		"checkpoint": (*node).checkpointAll,
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "wal")
			now := time.Now()
			has := func(at time.Time) bool {
				found, err := HasUnflushed(t.Context(), dir, func(from, through int64) bool {
					return from <= at.UnixMilli() && at.UnixMilli() <= through
				})
				require.NoError(t, err)
				return found
			}
			require.False(t, has(now), "there is no log")

			n := start(t, testConfig(dir), newMemStore(), wal.OS)
			defer n.end()
			size := map[bool]int{false: 10, true: 1 << 17}[name == "checkpoint"]
			n.push("acme", app("api", at(now.UnixNano(), string(make([]byte, size)))))
			move(n)
			n.logs.cutAll()
			n.truncator.truncate()
			require.True(t, has(now))
			require.False(t, has(now.Add(-time.Hour)))

			require.NoError(t, n.FlushWait(t.Context()))
			require.False(t, has(now))
		})
	}
}
