package filesystem

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
)

// directory returns an empty bucket.
func directory(t *testing.T) *Bucket {
	t.Helper()
	f, err := New(Config{Directory: t.TempDir()})
	require.NoError(t, err)
	return f
}

func TestDiskSpace(t *testing.T) {
	needs.Linux(t, "DiskSpace")
	used, size, err := DiskSpace(t.TempDir())
	require.NoError(t, err)
	require.Positive(t, used)
	require.Greater(t, size, used)
}
