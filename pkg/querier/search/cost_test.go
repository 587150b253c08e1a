package search

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCountsReadNoLines has the searches that labels, Bloom filters, columns and outlines answer.
func TestCountsReadNoLines(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 240 {
		status := 200 + 302*(i%2)
		for name, line := range map[string]string{
			"json":   fmt.Sprintf(`{"user":"u%d","method":"GET","url":"/","http":{"status":%d}}`, i%4, status),
			"logfmt": fmt.Sprintf(`user=u%d wait=%dms`, i%4, i%10),
			"text":   fmt.Sprintf(`GET /cart %d 3ms`, status),
		} {
			s.add(serviceStream(name, "env", name), line, detectedLevel, "info")
		}
	}

	for text, want := range map[string]int{
		"user:u1": 120, "wait>7": 48, "user:u1 OR http.status:200": 240, "status:5xx": 240, "level:error": 240,
		"service:text": 240, "env:json -user:u1": 180, "deadlock": 0, "reason:quota": 0,
	} {
		query := s.translate(text).LogQL
		require.Equal(t, want, s.count(query), text)
		require.Zero(t, s.instant("sum(count_over_time("+query+" [1h]))").Stats.BytesProcessed, text)
	}
}
