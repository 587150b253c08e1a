package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// The journal calls all that a service prints info. Its skip indexes tell the errors all the same.
func TestErrorsOfTheJournalAreCountedWithoutReadingLines(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	const selector = `{unit="shop.service", level="info"}`
	stream, start := wire.PushStream{Labels: selector}, time.Now().Add(-time.Hour)
	for i := range 20_000 {
		line := fmt.Sprintf("%s order %x", []string{"ERROR cannot save", "saved", "sent", "paid"}[i%4], i*7919)
		entry := wire.PushEntry{Timestamp: start.UnixNano() + int64(i)*1e6, Line: []byte(line)}
		stream.Entries = append(stream.Entries, entry)
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	require.NoError(t, p.Stop(), p.Log())
	p.Start()

	count := func(stage string) (lines any, bytesRead int) {
		_, body, err := p.Get("/loki/api/v1/query?query=" +
			url.QueryEscape("sum(count_over_time("+selector+stage+" [2h]))"))
		require.NoError(t, err)
		var answer struct {
			Data struct {
				Result []struct{ Value []any }
				Stats  struct {
					Summary struct{ TotalBytesProcessed int }
				}
			}
		}
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		require.Len(t, answer.Data.Result, 1, body)
		return answer.Data.Result[0].Value[1], answer.Data.Stats.Summary.TotalBytesProcessed
	}
	errors, bytesRead := count(" | __search__=~`? level>=error`")
	require.Equal(t, "5000", errors)
	require.Zero(t, bytesRead)
	_, bytesRead = count(` |~ "order .*7$"`)
	require.Positive(t, bytesRead, "the statistics count the lines that are read")
}
