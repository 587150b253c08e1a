package meaning

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func TestIDsCountInBrackets(t *testing.T) {
	const id = "abcdef12-3456"
	for _, line := range []string{
		"INFO [main] c.a.Orders [requestId=abcdef12-3456] - paid",
		"INFO [user=ann, correlationId=abcdef12-3456, shop=7] paid",
		"INFO [user=ann][X-Request-ID=abcdef12-3456] paid",
		"INFO (request_id=abcdef12-3456) paid",
		"INFO [requestId:abcdef12-3456] paid",
		`INFO request{uri=/pay request_id="abcdef12-3456"}:charge{n=1}: shop: paid`,
		"INFO 【request_id=abcdef12-3456】 paid",
		"INFO got Reply{requestId=99999999} request_id=abcdef12-3456",
	} {
		require.Equal(t, id, read(line).RequestID().Value, line)
	}
	require.Equal(t, id, read("got Reply{requestId=99999999}", "request_id", id).RequestID().Value)
	require.Equal(t, id, read("INFO [trace=abcdef12-3456] paid").Trace().Value)

	for _, line := range []string{
		"INFO [requestId=unavailable] paid",
		"INFO [parentRequestId=abcdef12-3456] paid",
		"INFO Report{trace=java.lang.Exception}",
	} {
		require.Empty(t, read(line).RequestID().Name+read(line).Trace().Name, line)
	}
}

func TestErrorsAndDurationsCountInBracketsButNotInObjects(t *testing.T) {
	f := func(wantError, wantDuration, line string) {
		t.Helper()
		e := read(line)
		duration := e.Duration(labels.EmptyLabels())
		require.Equal(t, []string{wantError, wantDuration}, []string{e.Error.Value, duration.Value}, line)
	}
	f("context canceled", "12ms", `[ERROR] ["cannot read"] [took=12ms] [error="context canceled"]`)
	f("EOF", "3s", "cannot read (error=EOF, elapsed=3s)")
	f("full", "1s", "cannot read [error=EOF] [took=3s] error=full took=1s")
	f("", "", "cannot read [error=connection refused]")
	f("", "", "loaded Lease{duration=30s, error=EXPIRED}")
	f("", "", "loaded lease={duration=30s, error=EXPIRED}")
	f("", "", `got {"error":"EOF","took":"3s"} from the queue`)
	require.Empty(t, read("calling [method=GET path=/cart]").Request().Fields)
}

func TestJSONCountsBeforeTheEndingsOfMonolog(t *testing.T) {
	const line = `[2026-03-17T14:05:09+00:00] app.ERROR: failed {"order":{"id":7},"error":"declined"}`
	for _, end := range []string{"", " ", " []", " [] []", " [] \r\n", ` ["web"]`, ` {"pid":7}`, "\x1b[39m []"} {
		require.Equal(t, "declined", read(line+end).ErrorText(), "%q", end)
	}
	require.Empty(t, read(`INFO got [{"error":"declined"}] []`).ErrorText())
}
