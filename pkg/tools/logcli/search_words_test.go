package logcli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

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
