package componentconfig

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMaxConcurrentIsNotCapped(t *testing.T) {
	require.Equal(t, 64, of(t, "querier: {max_concurrent: 64}").Querier.MaxConcurrent)
}
