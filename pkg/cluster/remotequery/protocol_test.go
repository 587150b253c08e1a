package remotequery

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestOperations checks the names under which the server and the caller measure each call.
func TestOperations(t *testing.T) {
	for call, want := range map[string]struct{ server, caller string }{
		"select-slices": {"select", "select"},
		"open-slices":   {"other", "other"},
		"open":          {"open", "open"},
		"open-blocks":   {"other", "other"},
		"label-names":   {"label-names", "other"},
		"label-values":  {"label-values", "other"},
		"series":        {"series", "other"},
		"stream-sizes":  {"other", "other"},
	} {
		m := startMember(t)
		Serve(m.server, Source{})
		_, err := m.pool.Call(t.Context(), m.addr, call, nil)
		require.ErrorContains(t, err, "invalid query message", call)

		families, err := m.metrics.Gather()
		require.NoError(t, err)
		got := map[string]string{}
		for _, family := range families {
			if first := family.GetMetric()[0]; first.GetHistogram() != nil {
				got[family.GetName()] = first.GetLabel()[0].GetValue()
			}
		}
		require.Equal(t, want.server, got["logstore_rpc_server_duration_seconds"], call)
		require.Equal(t, want.caller, got["loki_ingester_client_request_duration_seconds"], call)
	}
}
