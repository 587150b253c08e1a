package logcli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/client"
)

func TestIsWords(t *testing.T) {
	for text, want := range map[string]bool{
		"error": true, "connection refused": true, `"connection refused" now`: true, "user-7": true, "Größe": true,
		"": false, " ": false, `{app="web"}`: false, `{app="web"`: false, "sum(rate(x))": false, "404": false, `|= "error"`: false, "a != b": false,
	} {
		require.Equal(t, want, isWords(text), "%q", text)
	}
}

// TestSearchWords checks that a search selects the streams by the label that covers the most bytes, or by a well-known
// one if a store has no volumes.
func TestSearchWords(t *testing.T) {
	for _, c := range []struct{ volume, labels, text, want string }{
		{
			`{"status":"success","data":{"resultType":"vector","result":[{"metric":{"app":""},"value":[1,"90"]},{"metric":{"job":""},"value":[1,"100"]},{"metric":{"x":""},"value":[1,"100"]}]}}`,
			"", "error", `{job=~".+"} |~ "(?i)error"`,
		},
		{"", `{"status":"success","data":["a","host","z"]}`, `a.b "two words" c`, `{host=~".+"} |~ "(?i)a\\.b" |~ "(?i)two words" |~ "(?i)c"`},
		{"", `{"status":"success"}`, "error", `{service_name=~".+"} |~ "(?i)error"`},
	} {
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := c.labels
			if r.URL.Path == "/loki/api/v1/index/volume" {
				answer = c.volume
			}
			if answer == "" {
				http.Error(w, "volume is disabled", http.StatusBadRequest)
				return
			}
			fmt.Fprint(w, answer)
		}))
		cl, err := client.New(client.Config{Address: srv.URL})
		require.NoError(t, err)
		query, err := searchWords(t.Context(), cl, client.TimeRange{}, c.text)
		require.NoError(t, err)
		require.Equal(t, c.want, query)
		srv.Close()
	}
}

// TestSearchWordsInLongRange searches a range that is too long for one request. Only its oldest part has a stream.
func TestSearchWordsInLongRange(t *testing.T) {
	const day = 24 * time.Hour
	end := time.Date(2026, 1, 31, 0, 0, 0, 0, time.UTC)
	span := client.TimeRange{Start: end.Add(-100 * day), End: end}
	for _, volumes := range []bool{true, false} {
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			from, _ := strconv.ParseInt(r.FormValue("start"), 10, 64)
			to, _ := strconv.ParseInt(r.FormValue("end"), 10, 64)
			isVolume, oldest := strings.HasSuffix(r.URL.Path, "/volume"), from == span.Start.UnixNano()
			switch {
			case isVolume != volumes:
				http.Error(w, "not enabled", http.StatusBadRequest)
			case time.Duration(to-from) > 30*day:
				http.Error(w, "the query time range exceeds the limit", http.StatusBadRequest)
			case isVolume && oldest:
				fmt.Fprint(w, `{"data":{"resultType":"vector","result":[{"metric":{"old":""},"value":[1,"9"]}]}}`)
			case isVolume:
				fmt.Fprint(w, `{"data":{"resultType":"vector","result":[]}}`)
			case oldest:
				fmt.Fprint(w, `{"data":["old"]}`)
			default:
				fmt.Fprint(w, `{"data":[]}`)
			}
		}))
		t.Cleanup(srv.Close)
		cl, err := client.New(client.Config{Address: srv.URL})
		require.NoError(t, err)
		query, err := searchWords(t.Context(), cl, span, "x")
		require.NoError(t, err)
		require.Equal(t, `{old=~".+"} |~ "(?i)x"`, query)
	}
}
