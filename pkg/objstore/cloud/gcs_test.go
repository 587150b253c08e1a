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

func newGCS(t testing.TB, cfg cloud.GCSConfig) objstore.Bucket {
	t.Helper()
	cfg.Backoff.MinPeriod, cfg.Backoff.MaxPeriod = time.Millisecond, 10*time.Millisecond
	b, err := cloud.NewGCS(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, objstore.Close(b)) })
	return b
}

func TestGCSOnFake(t *testing.T) {
	t.Parallel()
	server := testservers.StartFakeGCS(t, "chunks")
	cfg := cloud.DefaultGCSConfig()
	cfg.Bucket, cfg.Endpoint = "chunks", server.URL()+"/storage/v1/"
	objstoretest.AcceptanceTest(t, newGCS(t, cfg))
}
