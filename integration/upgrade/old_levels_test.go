package upgrade

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestReleasedLevelsPassTheLimitOfBytes counts levels that 0.17.0 took from its skip indexes, whatever the limit was.
func TestReleasedLevelsPassTheLimitOfBytes(t *testing.T) {
	t.Parallel()
	s := newStore(t, &releaseDef376f6)
	s.prepare(filepath.Join(s.dir, "wrapped"))
	s.Args = append(s.Args, "-frontend.max-query-bytes-read=1KB")
	s.Start()
	count := func(stages string) (int, string) {
		return s.get(caller{}, "/loki/api/v1/query", "time", seconds(wrappedPeriods["v11"]+2*wrappedEvents),
			"query", `sum(count_over_time({service_name="json.bare"} `+stages+` [1h]))`)
	}

	for _, stages := range []string{`| detected_level="error"`, `| __search__=~"? level>=error"`} {
		status, body := count(stages)
		require.Equal(t, http.StatusOK, status, body)
		require.Equal(t, "true\n", s.jq(`.data.result[0].value[1] | tonumber > 0`, body))
	}
	_, body := count(`| line_format "{{upper __line__}}" |= "ERROR"`)
	require.Contains(t, body, "too many bytes")
}
