package logdiff

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// isListed reports whether the last of some lines is listed as an event. That line comes just before a slowdown, and
// the others so many minutes earlier.
func isListed(t *testing.T, format string, minutes ...float64) bool {
	t.Helper()
	s := slowdown(t, 1800)
	for i, ago := range append(minutes, 0) {
		s.put("db", 1790-60*ago, fmt.Sprintf(format, 97+i))
	}
	return slices.ContainsFunc(s.rows()[0].Events, func(e Event) bool { return e.Service == "db" })
}

func TestRoutineIsNoEvent(t *testing.T) {
	for _, format := range []string{
		"INFO checkpoint %d starting", `{"msg":"job started","run":%d}`, `msg="config reloaded" version=%d`,
	} {
		assert.False(t, isListed(t, format, 60, 45, 30.2, 15.5), format)
		assert.False(t, isListed(t, format, 60, 50, 40, 30, 20, 10), format)

		assert.True(t, isListed(t, format, 180, 120, 60), "hourly: %s", format)
		assert.True(t, isListed(t, format, 60, 40, 20), "every 20 minutes: %s", format)
	}
	assert.True(t, isListed(t, "deployed shop v1.%d.0", 20, 10), "the third release")
	for _, minutes := range [][]float64{{48, 40, 28, 20, 8}, {38, 31, 6}, {47, 17, 15}} {
		assert.True(t, isListed(t, "deployed shop v1.%d.0", minutes...), "a busy hour: %v", minutes)
	}
	assert.True(t, isListed(t, "started pod %d", 0.3, 0.2, 0.1), "a burst")
}

func TestRoutineHidesNoOtherJob(t *testing.T) {
	s := slowdown(t, 1800)
	s.every("db", 900, -3*half+450, 2*half, `{"msg":"job started","job":"vacuum"}`)
	s.put("db", 1790, `{"msg":"job started","job":"export"}`)
	for _, service := range []string{"a", "b", "c"} {
		s.every(service, 900, 1795-6*900, 2*half, "INFO checkpoint starting")
	}
	var services []string
	for _, e := range s.rows()[0].Events {
		services = append(services, e.Service)
	}
	assert.Equal(t, []string{"cron", "db"}, services)
}
