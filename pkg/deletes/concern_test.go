package deletes

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

// TestMayConcern has a member miss the broadcast of a request. After Doubt it knows the request, or that it may not.
func TestMayConcern(t *testing.T) {
	b := &away{Bucket: objstoretest.NewMemory()}
	m, other := newMember(t, b), newMember(t, b.Bucket)
	require.NoError(t, m.Refresh(t.Context()))
	concerns := func(tenant string, first, last time.Duration) bool {
		return m.MayConcern(t.Context(), tenant, t0.Add(first).UnixNano(), t0.Add(last).UnixNano())
	}
	other.add(t, `{app="a"}`, -2*time.Hour, -time.Hour)
	require.False(t, concerns("acme", -time.Hour, 0))

	m.Doubt()
	b.err = errors.New("the bucket is away")
	require.True(t, concerns("bystander", -time.Hour, 0))
	b.err = nil
	require.True(t, concerns("acme", -time.Hour, 0))
	require.False(t, concerns("acme", -time.Minute, 0))
	require.False(t, concerns("bystander", -time.Hour, 0))
}
