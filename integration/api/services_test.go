package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/analysis/services"
	"logstore/pkg/push/wire"
)

// TestServicesRoute reads two steps and the two before, from memory and from the bucket. Each line lies exactly at the
// beginning of a step.
func TestServicesRoute(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-querier.max-query-series=1")
	p.Start()
	start := time.Now().Add(-time.Hour).Truncate(time.Minute)
	for name, lines := range map[string][]string{
		"cron":   {"job ended"},
		"edge":   {"GET / 502 1s", "GET / 200 2s", "GET / 200 3s", "INFO GET / 503 4s"},
		"shop":   {`{"level":"fatal","took_ms":7}`},
		"worker": {"INFO done", "INFO done", "INFO done, took=5ms"},
	} {
		stream := wire.PushStream{Labels: `{service_name="` + name + `"}`}
		for i, line := range lines {
			at := start.Add(time.Duration(2-len(lines)+i) * time.Minute)
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at.UnixNano(), Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}

	path := fmt.Sprintf("/logstore/api/v1/services?start=%d&end=%d&", start.Unix(), start.Unix()+120)
	requireRows := func() {
		var answer struct {
			Services []struct {
				Name                    string
				Lines, Requests, Errors json.RawMessage
				Latency                 struct{ P95 json.RawMessage }
			}
		}
		_, body, err := p.Get(path + "step=1m")
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		var rows []string
		for _, s := range answer.Services {
			p95 := string(s.Latency.P95)
			rows = append(rows, fmt.Sprintf("{%s %s %s %s {%s}}", s.Name, s.Lines, s.Requests, s.Errors, p95))
		}
		require.Equal(t, "[{cron [0,0,0,1] null null {}} {edge [1,1,1,1] [1,1,1,1] [1,0,0,1] {[1,2,3,4]}} "+
			"{shop [0,0,0,1] null [0,0,0,1] {[null,null,null,7]}} "+
			"{worker [0,1,1,1] null [0,0,0,0] {[null,null,null,0.005]}}]", fmt.Sprint(rows))
	}
	requireRows()
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
	requireRows()

	for _, bad := range []string{"step=1ms", "step=0", "step=1d", "shift=-1h", "only=errors", "scope=prod"} {
		status, body, err := p.Get(path + bad)
		require.NoError(t, err)
		require.Equal(t, http.StatusBadRequest, status, "%s: %s", bad, body)
	}
}

// TestServicesCutTheirSteps has ranges and shifts that are no multiples of the step, and a line in each whole second.
func TestServicesCutTheirSteps(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	base := time.Now().Add(-time.Hour).Truncate(time.Minute).Unix()
	for name, padding := range map[string]int{"busy": 1000, "quiet": 0} {
		stream := wire.PushStream{Labels: `{service_name="` + name + `"}`}
		for i := int64(-600); i <= 600; i++ {
			line := fmt.Appendf(nil, "ERROR took_ms=%d%s", 1000+i, strings.Repeat(" ", padding))
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: (base + i) * 1e9, Line: line})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}

	for _, c := range []struct {
		start, end int64
		shift      string
		lines      []int
	}{
		{10, 50, "", []int{40, 40}},
		{50, 130, "5m", []int{10, 60, 10, 10, 60, 10}},
		{50, 130, "", []int{0, 30, 50, 10, 60, 10}},
		{10, 110, "", []int{90, 10, 50, 50}},
		{0, 130, "", []int{10, 60, 60, 60, 60, 10}},
	} {
		const path = "/logstore/api/v1/services?step=1m&start=%d&end=%d&shift=%s"
		_, body, err := p.Get(fmt.Sprintf(path, base+c.start, base+c.end, c.shift))
		require.NoError(t, err)
		var answer struct {
			Services []struct {
				Lines, Errors []int
				Latency       struct{ P95 []float64 }
			}
		}
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		require.Len(t, answer.Services, 2, body)
		require.Equal(t, c.lines, answer.Services[1].Lines, "%+v", c)
		for _, s := range answer.Services {
			var sums [2]int64
			for i, lines := range s.Lines {
				sums[2*i/len(s.Lines)] += int64(lines)
			}
			require.Equal(t, [2]int64{c.end - c.start, c.end - c.start}, sums, "%+v", c)
			require.Equal(t, s.Lines, s.Errors, "%+v", c)
			require.InDelta(t, 1000+c.end-2, s.Latency.P95[len(s.Lines)-1], 2, "%+v", c)
		}
	}
}

// TestServicesHaveTheLinesOfTheirRanges has a busy service with a line in each whole second, and ranges that overlap or
// lie apart. A line exactly between two steps counts for the earlier one, but not for a quiet service beside it.
func TestServicesHaveTheLinesOfTheirRanges(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	start := time.Now().Add(-time.Hour).Truncate(time.Minute)
	stream := wire.PushStream{Labels: `{service_name="clock"}`}
	quiet := wire.PushStream{Labels: `{service_name="cron"}`}
	for i := -600; i <= 600; i++ {
		at := start.Add(time.Duration(i) * time.Second).UnixNano()
		line := []byte("ERROR" + strings.Repeat(" tick", 50))
		if stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: line}); i%60 == 0 {
			quiet.Entries = append(quiet.Entries, wire.PushEntry{Timestamp: at, Line: line})
		}
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream, quiet}))

	for _, c := range []struct {
		seconds int64
		shift   string
		lines   []int
	}{
		{60, "1m", []int{60, 60}},
		{180, "1m", []int{61, 60, 59, 61, 60, 59}},
		{180, "3m", []int{61, 60, 59, 61, 60, 59}},
		{120, "9m", []int{61, 59, 61, 59}},
		{120, "12m", []int{0, 0, 61, 59}},
	} {
		const path = "/logstore/api/v1/services?only=counts&step=1m&start=%d&end=%d&shift=%s"
		_, body, err := p.Get(fmt.Sprintf(path, start.Unix(), start.Unix()+c.seconds, c.shift))
		require.NoError(t, err)
		var answer struct {
			Services []struct{ Lines, Errors []int }
		}
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		require.Len(t, answer.Services, 2, body)
		require.Equal(t, c.lines, answer.Services[0].Lines, "%+v", c)
		require.Equal(t, c.lines, answer.Services[0].Errors, "%+v", c)
		for i, lines := range answer.Services[1].Lines {
			require.Equal(t, min(c.lines[i], 1), lines, "%+v", c)
		}
	}
}

// TestServicesCountTheirDurations has each way of reading a duration, among lines that have none or an invalid one.
func TestServicesCountTheirDurations(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	start := time.Now().Add(-time.Hour).Truncate(time.Minute)
	formats := map[string][2]string{
		`{service_name="json"}`:                       {`{"took_ms":%d}`, `{"took_ms":null}`},
		`{service_name="nested"}`:                     {`{"http":{"latency_ms":%d}}`, `{"http":{}}`},
		`{service_name="logfmt"}`:                     {`msg=done took=%dms`, `msg=tick`},
		`{service_name="request"}`:                    {`GET / 200 %dms`, `reloading`},
		`{service_name="text"}`:                       {`INFO done, took=%dms`, `INFO tick`},
		`{service_name="phrase"}`:                     {`LOG:  duration: %d.000 ms  statement: SELECT 1`, `LOG:  tick`},
		`{service_name="stated", duration_unit="ms"}`: {`msg=done took=%d`, `msg=tick took=-`},
	}
	for name, format := range formats {
		stream := wire.PushStream{Labels: name}
		for i := range 100 {
			line := format[1]
			if i%4 == 0 {
				line = fmt.Sprintf(format[0], i)
			}
			at := start.Add(time.Duration(i+1) * 500 * time.Millisecond).UnixNano()
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at, Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}

	for range 2 {
		const path = "/logstore/api/v1/services?only=latency&step=1m&start=%d&end=%d"
		_, body, err := p.Get(fmt.Sprintf(path, start.Unix(), start.Unix()+60))
		require.NoError(t, err)
		var answer services.Overview
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		require.Len(t, answer.Services, len(formats), body)
		for _, s := range answer.Services {
			require.NotNil(t, s.Latency, "%s: %s", s.Name, body)
			require.Equal(t, []int64{0, 25}, s.Latency.Lines, "%s: %s", s.Name, body)
		}
		require.NoError(t, p.Stop(), p.Log())
		p.Start()
	}
}
