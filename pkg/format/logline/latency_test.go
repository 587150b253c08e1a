package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestEachLatencyNameIsLookedUp keeps the quick test of a line in step with the names of durations.
func TestEachLatencyNameIsLookedUp(t *testing.T) {
	names := strings.Fields(`duration dur latency elapsed took rt httpRt time_taken \u0074ook`)
	for _, name := range append(names, latencyPhrases...) {
		for _, spelled := range []string{name, strings.ToUpper(name[:1]) + name[1:]} {
			line := []byte(`{"` + spelled + `":"2s"}`)
			found := false
			new(Reader).Lookup(line, "duration", func(*Field) bool {
				found = true
				return false
			})
			require.True(t, found, "%s", line)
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
	})
}

func TestBestOfSeveralDurations(t *testing.T) {
	var l Latency
	for _, name := range []string{"request_duration", "response_duration", "duration", "db_duration"} {
		isBest := name == "request_duration" || name == "duration"
		require.Equal(t, isBest, l.Add([]byte(name), []byte("7"), false), name)
	}

	// Rules that unwrap the duration of a request keep their samples beside a bare number.
	line := `{"method":"GET","path":"/a","status":200,"duration":1.75,"upstream_response_time":"1.700"}`
	request, _ := new(Reader).Request([]byte(line), Duration)
	require.Equal(t, "1.700", string(request.Append(nil, Duration)))
}
