package logcli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestExplain prints what a store reports about the parts of a query.
func TestExplain(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("explain") != "true" {
			http.Error(w, "not asked to explain", http.StatusBadRequest)
			return
		}
		_, _ = w.Write([]byte(`{"data":{"resultType":"matrix","result":[{"metric":{},"values":[[1,"2"]]}],"stats":{},"explain":{"parts":[{"query":"{app=\"a\"} | json",
			"streams":3,"chunks":4,"blocks":{"index":0,"ruled_out":5,"skip_index":0,"columns":60,"vocabulary":7,"lines":2},"bytes_read":250000,"lines_read":900,"advice":["Add labels."]}]}}}`))
	}))
	defer store.Close()
	code, _, errs := runQuery(t, strings.NewReader(""), "-addr="+store.URL, "-explain", `sum(rate({app="a"} | json [1m]))`)
	require.Equal(t, 0, code, errs)
	require.Contains(t, errs, `{app="a"} | json
  streams: 3, chunks: 4
  blocks:  5 ruled out by the skip index, 60 answered by columns, 7 answered by the vocabulary, 2 read
  read:    250kB, 900 lines
  advice:  Add labels.
`)
}

// TestExplainPrintsReasons prints why blocks were read, and what was asked of the bucket.
func TestExplainPrintsReasons(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"data":{"resultType":"matrix","result":[{"metric":{},"values":[[1,"2"]]}],"stats":{},
			"explain":{"bucket_requests":12,"bucket_bytes":340000,"parts":[{"query":"{app=\"a\"}","blocks":{"lines":3},
			"reasons":[{"reason":"a","text":"of this","blocks":1},{"reason":"b","text":"of that","blocks":2}]}]}}}`))
	}))
	defer store.Close()
	code, _, errs := runQuery(t, strings.NewReader(""), "-addr="+store.URL, "-explain", `sum(rate({app="a"}[1m]))`)
	require.Equal(t, 0, code, errs)
	require.Contains(t, errs, `  why:     2 read because of that
  why:     1 read because of this
bucket: 12 requests, 340kB
`)
}
