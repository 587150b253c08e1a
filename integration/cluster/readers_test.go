package cluster

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// pastCount counts lines of a past hour. It returns their number, the bytes that were read, and the warnings.
func pastCount(t *testing.T, p *harness.Process, hour time.Time, filter string) (
	lines int, read int64, warnings []string,
) {
	t.Helper()
	var answer struct {
		Data struct {
			Result []struct{ Values [][2]any }
			Stats  struct {
				Summary struct{ TotalBytesProcessed int64 }
			}
		}
	}
	warnings = harness.GetJSONOnce(t, p.URL, "/loki/api/v1/query_range", url.Values{
		"query": {fmt.Sprintf(`sum(count_over_time({app="past"} | logfmt | n != %q [10m]))`, filter)},
		"start": {fmt.Sprint(hour.Unix())},
		"end":   {fmt.Sprint(hour.Add(time.Hour).Unix())},
		"step":  {"10m"},
	}, &answer)
	for _, series := range answer.Data.Result {
		for _, point := range series.Values {
			n, err := strconv.Atoi(point[1].(string))
			require.NoError(t, err)
			lines += n
		}
	}
	return lines, answer.Data.Stats.Summary.TotalBytesProcessed, warnings
}

// TestReader adds a reader to two members, and kills it. The reader executes the parts of queries, and asks no member
// about flushed lines. A late line invalidates the cached result.
func TestReader(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2, "-querier.tsdb-max-bytes-per-shard=1KB")
	first, second, reader := c.Members[0], c.Members[1], c.Add()
	reader.Args = append(reader.Args, "-target=read")
	reader.Start()
	c.WaitView(2, c.Members...)

	hour := time.Now().Add(-5 * time.Hour).Truncate(time.Hour)
	push := func(to *harness.Process, n int) error {
		return harness.PushProto(t.Context(), http.DefaultClient, to.URL, []wire.PushStream{{
			Labels:  fmt.Sprintf(`{app="past", n="%d"}`, n),
			Entries: []wire.PushEntry{{Timestamp: hour.Add(time.Minute).UnixNano(), Line: []byte("level=info")}},
		}})
	}
	// finds asks until a complete answer is, or is not, taken from the cache.
	finds := func(p *harness.Process, filter string, want int, cached bool) {
		t.Helper()
		for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
			lines, read, warnings := pastCount(t, p, hour, filter)
			if len(warnings) == 0 {
				require.Equal(t, want, lines)
				if !cached || read == 0 {
					return
				}
			}
			require.True(t, time.Now().Before(end), "warnings %q, %d bytes read", warnings, read)
		}
	}
	require.ErrorContains(t, push(reader, 0), "-target=read")
	for n := range 20 {
		require.NoError(t, push(first, n))
	}
	for n := 0; reader.Metric("logstore_query_parts_total", `outcome="served"`) == 0; n++ {
		require.Less(t, n, 1000, "the reader gets no parts")
		finds(first, fmt.Sprint("memory", n), 20, false)
	}

	c.Members = c.Members[:2]
	c.FlushWait(t)
	for n := 0; reader.Metric("logstore_querier_skipped_members_total") == 0; n++ {
		require.Less(t, n, 1000, "the reader asks members without lines")
		finds(reader, fmt.Sprint("flushed", n), 20, false)
	}
	reader.Kill()
	finds(first, "panel", 20, true)
	require.NoError(t, push(first, 20))
	finds(second, "panel", 21, false)
}
