package shipper

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
)

// TestFindUncoveredDoesNotListChunks has a tenant with many pages of chunks in one directory, as in schema v11.
func TestFindUncoveredDoesNotListChunks(t *testing.T) {
	const table = "loki_index_20000"
	for name, buckets := range map[string][]string{"one bucket": {"a"}, "several buckets": {"a", "b"}} {
		t.Run(name, func(t *testing.T) {
			var chunkPages atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				const directory = "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>"
				var page string
				switch r.URL.Query().Get("prefix") {
				case "":
					page = fmt.Sprintf(directory+directory, "fake/", "logs/")
				case "logs/":
					page = fmt.Sprintf(directory, "logs/"+table+"/")
				case "fake/":
					chunkPages.Add(1)
					number, _ := strconv.Atoi(r.URL.Query().Get("continuation-token")) // The first page has none.
					page = fmt.Sprintf("<Contents><Key>fake/%02d:1:2:3</Key></Contents><IsTruncated>%t</IsTruncated>"+
						"<NextContinuationToken>%d</NextContinuationToken>", number, number < 30, number+1)
				}
				_, _ = fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", page)
			}))
			defer server.Close()
			cfg := cloud.DefaultS3Config()
			cfg.Endpoint, cfg.Region, cfg.BucketNames = server.URL, "us-east-1", buckets
			cfg.AccessKeyID, cfg.SecretAccessKey = "key", "secret"
			b, err := cloud.NewS3(cfg, slog.New(slog.DiscardHandler), nil)
			require.NoError(t, err)

			periods := schema.Periods{schema.DefaultPeriod}
			found, err := FindUncovered(t.Context(), periods, func(int) objstore.Bucket { return b })
			require.NoError(t, err)
			require.Len(t, found, 1)
			first, _ := found[0].Ends()
			require.Equal(t, "logs/"+table, first)
			require.EqualValues(t, len(buckets), chunkPages.Load())
		})
	}
}
