package distributor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/writeapi"
)

func TestPushThatNoPeerHasStoredIsSynced(t *testing.T) {
	c := newTestCluster(t, 2, 2)
	var syncs int
	var failure error
	c.d.replicas.(*replicatedIngester).syncLocal = func() error {
		syncs++
		return failure
	}
	_, err := c.push(t)
	require.NoError(t, err)
	require.Zero(t, syncs, "the peer has the push")

	c.members[1].fault = fails
	_, err = c.push(t)
	require.NoError(t, err)
	require.Equal(t, 1, syncs)

	failure = errDisk
	_, err = c.push(t)
	require.ErrorIs(t, err, errDisk)
	require.ErrorIs(t, err, writeapi.ErrUnavailable)
}
