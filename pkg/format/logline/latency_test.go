package logline

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestEachLatencyNameIsLookedUp keeps the quick test of a line in step with the names of durations.
func TestEachLatencyNameIsLookedUp(t *testing.T) {
	names := strings.Fields(`duration dur latency elapsed took rt httpRt time_taken \u0074ook`)
	for _, name := range append(names, latencyPhrases...) {
		for _, spelled := range []string{name, strings.ToUpper(name[:1]) + name[1:]} {
			line := []byte(`{"` + spelled + `":"2s"}`)
			l := new(Reader).LineLatency(line, Statement{})
			require.True(t, l.HasLength(), "%s", line)
		}
	}
}

func FuzzDuration(f *testing.F) {
	for _, line := range []string{
		"LOG:  duration: 1801.7 ms", "duration: ", "Completed 200 OK in ", "Sent 200 in 1m2s", "rt", "ur",
		`{"Duration":1e30,"DownstreamStatus":200}`, `{"error_severity":"LOG","message":"duration: 1 ms"}`,
	} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		new(Reader).Lookup(line, "duration", func(field *Field) bool {
			require.NotEmpty(t, field.Value)
			return true
		})
		for _, s := range []Statement{{}, {Unit: time.Second}, {Field: "a.b"}} {
			l := new(Reader).LineLatency(line, s)
			require.Equal(t, l.Exists(), len(l.AppendText(nil)) > 0)
		}
	})
}

func TestBestOfSeveralDurations(t *testing.T) {
	pairs := ""
	for _, name := range []string{"request_duration", "response_duration", "duration", "db_duration"} {
		isBest := name == "request_duration" || name == "duration"
		pairs += name + "=7 "
		require.Equal(t, isBest, string(new(Reader).LineLatency([]byte(pairs), Statement{}).Field) == name, name)
	}

	// Rules that unwrap the duration of a request keep their samples beside a bare number.
	line := `{"method":"GET","path":"/a","status":200,"duration":1.75,"upstream_response_time":"1.700"}`
	request, _ := new(Reader).Request([]byte(line), Duration)
	require.Equal(t, "1.700", string(request.Append(nil, Duration)))
}
