package config

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Keys and flags of Loki's reference pages are never reported as unknown, whichever release they are from.
func TestDocumented(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	text, err := os.ReadFile("testdata/documented.txt")
	require.NoError(t, err)
	inList := []string{"attributes_config", "log_attributes", "scope_attributes", "blocked_queries", "configs"}
	refused := []string{"-auth.no-auth-tenant", "-ingester.kafka-ingestion-enabled"} // without them, data would be lost or exposed
	keys, flags := 0, 0
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		switch {
		case line[0] == '#':
			continue
		case line[0] == '-':
			flags++
			_, err := parseFlags([]string{line + "=1"})
			if slices.Contains(refused, line) || strings.HasPrefix(line, "-common.storage.") && err != nil {
				require.ErrorContains(t, err, "unknown flag", line)
				continue
			}
			require.False(t, err != nil && strings.Contains(err.Error(), "unknown flag"), "%s: %v", line, err)
			continue
		}
		keys++
		var doc strings.Builder
		parts := strings.Split(line, ".")
		for i, part := range parts {
			indent := strings.Repeat("  ", i)
			if i > 0 && slices.Contains(inList, parts[i-1]) {
				indent = indent[2:] + "- "
			}
			doc.WriteString(indent + part + ":\n")
		}
		_, err := (&Setup{File: "loki.yaml"}).decode([]byte(doc.String()))
		require.False(t, err != nil && strings.Contains(err.Error(), "unknown key"), "%s: %v", line, err)
	}
	require.Greater(t, keys, 700)
	require.Greater(t, flags, 1000)
}
