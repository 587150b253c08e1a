package objstore_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
	"logstore/pkg/objstore/filesystem"
)

// directory returns an empty bucket.
func directory(t *testing.T) objstore.Bucket {
	t.Helper()
	b, err := filesystem.New(filesystem.Config{Directory: t.TempDir()})
	require.NoError(t, err)
	return b
}

// newS3Server starts a server and returns an S3 client for its bucket b.
func newS3Server(t *testing.T, answer http.HandlerFunc) objstore.Bucket {
	t.Helper()
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	cfg := cloud.DefaultS3Config()
	cfg.Endpoint, cfg.BucketNames, cfg.Region = server.URL, []string{"b"}, "us-east-1"
	cfg.AccessKeyID, cfg.SecretAccessKey = "key", "secret"
	cfg.Backoff = objstore.BackoffConfig{MinPeriod: time.Millisecond, MaxPeriod: time.Millisecond, MaxRetries: 2}
	b, err := cloud.NewS3(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	return b
}
