package diskbudget

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInMemoryAgreesWithTheMounts(t *testing.T) {
	mounts, err := os.ReadFile("/proc/self/mounts")
	require.NoError(t, err)
	kinds := map[string]string{}
	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)
		kinds[fields[1]] = fields[2]
	}
	require.False(t, InMemory("/proc"))
	if kinds["/dev/shm"] == "tmpfs" {
		require.True(t, InMemory("/dev/shm"))
	}
}

// The volumes report no size, like a ramfs. Nothing is written to them.
func TestVolumesInMemoryShareTheirBound(t *testing.T) {
	b := New(Deps{
		Space:    func(string) (int64, int64, error) { return 0, 0, nil },
		InMemory: func(string) bool { return true },
		Memory:   800,
	})
	require.Zero(t, b.MemoryBound())
	accounts := []*Account{b.Cache(IndexCopies, t.TempDir(), nil), b.Cache(Blocks, "/proc", nil)}
	require.EqualValues(t, 100, b.MemoryBound())
	for _, a := range accounts {
		require.True(t, a.Take(50))
		require.False(t, a.Take(1))
	}
}
