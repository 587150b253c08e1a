package objstore_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func newAzure(t testing.TB, cfg objstore.AzureConfig) objstore.Bucket {
	t.Helper()
	cfg.Backoff.MinPeriod, cfg.Backoff.MaxPeriod = time.Millisecond, 10*time.Millisecond
	b, err := objstore.NewAzure(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, objstore.Close(b)) })
	return b
}

func TestAzureOnAzurite(t *testing.T) {
	t.Parallel()
	server := testservers.StartAzurite(t, "chunks")
	cfg := objstore.DefaultAzureConfig()
	cfg.ConnectionString, cfg.Container = server.ConnectionString(), "chunks"
	objstoretest.AcceptanceTest(t, newAzure(t, cfg))
}
