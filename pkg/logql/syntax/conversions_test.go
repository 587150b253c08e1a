package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseSize(t *testing.T) {
	f := func(s string, want float64) {
		t.Helper()
		got, err := ParseSize(s)
		require.NoError(t, err, s)
		require.Equal(t, want, got, s)
	}
	f("42", 42)
	f("1.5KB", 1500)
	f("1.5kib", 1536)
	f("2Ki", 2048)
	f("3 MiB", 3<<20)
	f("2 GB", 2e9)
	f("1,024b", 1024)
	f("1E", 1e18)
	f("0.5", 0)
	for _, bad := range []string{"", "big", "-1", "1 x", "1 kilobyte", "1.2.3KB", "KB", "99999EB", "1 K,B"} {
		_, err := ParseSize(bad)
		require.Error(t, err, bad)
	}
}
