package api

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestNoMemberOffersAnEmptiedStream checks that no member waits for a resync of the index, or for the end of the time
// for which flushed chunks stay in memory.
func TestNoMemberOffersAnEmptiedStream(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, "-compactor.compaction-interval=1s", "-compactor.retention-enabled=true",
		"-compactor.delete-request-cancel-period=1ms", "-boltdb.shipper.resync-interval=5m",
		"-ingester.chunks-retain-period=5m")
	at := time.Now().Add(-30 * time.Minute)
	for _, service := range []string{"invoices", "shop"} {
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, c.Members[0].URL, []wire.PushStream{{
			Labels:  fmt.Sprintf(`{service_name=%q, of_%[1]s="x"}`, service),
			Entries: []wire.PushEntry{{Timestamp: at.UnixNano(), Line: []byte("private " + service)}},
		}}))
	}

	span := fmt.Sprintf("&start=%d&end=%d", at.Unix()-60, at.Unix()+60)
	all := url.QueryEscape(`{service_name=~".+"}`)
	offered := func(want bool) {
		for i, p := range c.Members {
			for _, path := range []string{
				"/loki/api/v1/labels?",
				"/loki/api/v1/label/service_name/values?",
				"/loki/api/v1/series?match[]=" + all,
				"/loki/api/v1/detected_labels?query=" + all,
				"/loki/api/v1/index/volume?query=" + all,
				"/logstore/api/v1/search?q=service:invoice",
			} {
				harness.Eventually(t, 30*time.Second, fmt.Sprint(path, " of member ", i, ": ", want), func() bool {
					answer := harness.Request(t, p, http.MethodGet, path+span, "", http.StatusOK)
					return strings.Contains(answer, "invoices") == want
				})
			}
		}
	}
	offered(true)

	request := "/loki/api/v1/delete?query=" + all + url.QueryEscape(` |= "private invoices"`) + span
	harness.Request(t, c.Members[1], http.MethodPost, request, "", http.StatusNoContent)
	offered(false)
}
