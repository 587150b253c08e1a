package english

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlural(t *testing.T) {
	require.Equal(t, "1 entry", Plural(1, "entry"))
	require.Equal(t, "0 entries", Plural(0, "entry"))
	require.Equal(t, "2 days", Plural(2, "day"))
	require.Equal(t, "12,345 pushes", Plural(12345, "push"))
}
