package cloud_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
	"logstore/pkg/objstore/objstoretest"
)

func newAzure(t testing.TB, cfg cloud.AzureConfig) objstore.Bucket {
	t.Helper()
	cfg.Backoff.MinPeriod, cfg.Backoff.MaxPeriod = time.Millisecond, 10*time.Millisecond
	b, err := cloud.NewAzure(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, objstore.Close(b)) })
	return b
}

func TestAzureOnAzurite(t *testing.T) {
	t.Parallel()
	server := testservers.StartAzurite(t, "chunks")
	cfg := cloud.DefaultAzureConfig()
	cfg.ConnectionString, cfg.Container = server.ConnectionString(), "chunks"
	objstoretest.AcceptanceTest(t, newAzure(t, cfg))
}
