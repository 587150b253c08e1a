package patterns_test

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/patterns"
)

func TestAggregates(t *testing.T) {
	a := patterns.NewAggregates(10 * second)
	web, bare := labels.FromStrings("app", `a "b"`, "service_name", "web"), labels.FromStrings("app", "c")
	for i := range int64(15) {
		a.Count("x", "web", web, patterns.Line{Timestamp: i * second, Text: []byte("12345"), Level: "info"})
	}
	a.Count("x", "web", web, patterns.Line{Timestamp: 3 * second, Text: []byte("1"), Level: "error"})
	a.Count("y", "bare", bare, patterns.Line{Timestamp: 9 * second})
	got := a.Take(7)
	var lines []string
	for _, l := range got {
		lines = append(lines, l.Tenant+" "+l.Labels.String()+" "+string(l.Line))
	}
	require.Equal(t, []string{
		`x {__aggregated_metric__="web", level="error"} ts=7 bytes=1B count=1 service_name="web" detected_level="error" app="a \"b\""`,
		`x {__aggregated_metric__="web", level="info"} ts=7 bytes=50B count=10 service_name="web" detected_level="info" app="a \"b\""`,
		`x {__aggregated_metric__="web", level="info"} ts=7 bytes=25B count=5 service_name="web" detected_level="info" app="a \"b\""`,
		`y {__aggregated_metric__="unknown_service"} ts=7 bytes=0B count=1 service_name="unknown_service" app="c"`,
	}, lines)
	require.Equal(t, 10*second-1, got[0].Timestamp)
	require.Equal(t, 20*second-1, got[2].Timestamp)
	require.Empty(t, a.Take(8), "everything is taken once")
}
