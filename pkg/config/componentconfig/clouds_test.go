package componentconfig

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/objstore"
)

// TestAzurePauses checks that Loki's default pauses, explicit or not, are replaced by those of Azure's SDK, and that other
// values are kept.
func TestAzurePauses(t *testing.T) {
	c := config.Azure{MaxRetries: 5, MinRetryDelay: 10 * time.Millisecond, MaxRetryDelay: 500 * time.Millisecond}
	require.Equal(t, objstore.BackoffConfig{MinPeriod: 800 * time.Millisecond, MaxPeriod: time.Minute, MaxRetries: 5}, Azure(c).Backoff)
	c.MaxRetryDelay = time.Second
	require.Equal(t, objstore.BackoffConfig{MinPeriod: 10 * time.Millisecond, MaxPeriod: time.Second, MaxRetries: 5}, Azure(c).Backoff)
}
