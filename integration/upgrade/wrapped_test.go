package upgrade

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// wrappedEvents is the number of lines that each stream of data/wrapped has in each period. They are a second apart.
const wrappedEvents = 150

// wrappedPeriods has the time of the first of these lines, in seconds, by the schema of the period.
var wrappedPeriods = map[string]int64{"v11": 1798200000, "v13": 1798459200}

// wrappedServices returns the values of service_name in data/wrapped. Each stream has the same events.
//
// Most names are FORMAT.CARRIER. The carrier "two" is Docker's JSON within that of Vector. Three streams are special:
//
//   - json.colours has coloured text within Docker's JSON. Its only fields are customer and user_id.
//   - json.dotnet is json.vector with \u0022 for the inner quotes.
//   - json.among is json.bare, but the events with status 404 that took 900 ms are within Vector's JSON.
func wrappedServices() []string {
	services := []string{"json.colours", "json.dotnet", "json.among"}
	for _, format := range []string{"json", "nested", "logfmt", "text", "access"} {
		for _, carrier := range []string{
			"bare", "docker", "fluent-bit", "vector", "filebeat", "journal", "pack", "gelf",
			"compose", "php-fpm", "two",
		} {
			services = append(services, format+"."+carrier)
		}
	}
	return services
}

// startWrapped starts the store in which 0.17.0 has flushed wrapped lines. It has neither users nor tenants.
func startWrapped(t *testing.T) *store {
	t.Helper()
	s := newStore(t, &releaseDef376f6)
	s.startIn(filepath.Join(s.dir, "wrapped"))
	return s
}

// TestReleasedWrappedLines reads each stream of each period, and compares the lines with those that were pushed.
func TestReleasedWrappedLines(t *testing.T) {
	t.Parallel()
	const pushed = "2c4c43e5e30229822b1bf902a75606b1941000a803390552977cd31268fba89e"
	s := startWrapped(t)
	for schema, first := range wrappedPeriods {
		hash := sha256.New()
		for _, service := range wrappedServices() {
			status, body := s.get(caller{}, "/loki/api/v1/query_range", "query", `{service_name="`+service+`"}`,
				"start", seconds(first), "end", seconds(first+wrappedEvents), "limit", "1000")
			require.Equal(t, http.StatusOK, status, body)
			texts := s.textsOf(body)
			require.Len(t, texts, wrappedEvents, "%s in %s", service, schema)
			slices.Sort(texts) // A response has a stream for each level.
			fmt.Fprintln(hash, strings.Join(texts, "\n"))
		}
		require.Equal(t, pushed, hex.EncodeToString(hash.Sum(nil)), schema)
	}
}
