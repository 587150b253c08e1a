package ring

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReusedAddresses(t *testing.T) {
	members := []Member{
		{ID: "just killed", Addr: "a", Healthy: true, Incarnation: 1},
		{ID: "its successor", Addr: "a", Healthy: true, Incarnation: 2},
		{ID: "clock behind", Addr: "b", Healthy: true, Incarnation: 1},
		{ID: "dead", Addr: "b", Incarnation: 2},
		{ID: "self", Addr: "c", Healthy: true, Self: true, Incarnation: 1},
		{ID: "not self", Addr: "c", Healthy: true, Incarnation: 2},
	}
	dropReusedAddresses(members)

	var kept []string
	for _, m := range members {
		require.Equal(t, m.Healthy, m.Addr != "", m.ID)
		if m.Healthy {
			kept = append(kept, m.ID)
		}
	}
	require.Equal(t, []string{"its successor", "clock behind", "self"}, kept)
}
