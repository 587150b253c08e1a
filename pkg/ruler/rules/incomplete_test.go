package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestIncompleteResult checks that an incomplete result can fire an alert, cannot resolve it, and shows in the status.
func TestIncompleteResult(t *testing.T) {
	incomplete := &IncompleteError{Warnings: []string{"a member is missing"}}
	b := newBench(t, "groups: [{name: g, rules: [{alert: A, expr: vector(1)}]}]")
	b.vector, b.err = []Sample{web(1)}, incomplete
	res := b.at(0)
	require.Equal(t, "firing", b.state())
	require.Len(t, res.Alerts, 1)
	require.Equal(t, 1, res.Failed)
	require.Contains(t, b.e.Status("").Rules[0].LastError, "a member is missing")

	b.vector = nil
	res = b.at(2 * time.Minute)
	require.Equal(t, "firing", b.state())
	require.Len(t, res.Alerts, 1, "it is sent again, so that Alertmanager does not let it expire")

	b.set()
	b.at(3 * time.Minute)
	require.Equal(t, "inactive", b.state())
	require.Equal(t, "ok", b.e.Status("").Rules[0].Health)
}

// TestIncompleteRecord checks that a recording rule records an incomplete result, and counts as failed.
func TestIncompleteRecord(t *testing.T) {
	b := newBench(t, "groups: [{name: g, rules: [{record: r, expr: vector(1)}]}]")
	b.vector, b.err = []Sample{web(1)}, &IncompleteError{Warnings: []string{"a member is missing"}}
	res := b.at(0)
	require.Len(t, res.Samples, 1)
	require.Equal(t, 1, res.Failed)
}
