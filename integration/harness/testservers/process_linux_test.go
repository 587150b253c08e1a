package testservers

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFreePorts checks that no port is returned twice, for as many ports as a run of all tests needs.
func TestFreePorts(t *testing.T) {
	given := map[int]bool{}
	for range 1000 {
		port := FreePort(t)
		require.False(t, given[port])
		given[port] = true
	}
}

// TestFreePortIsReserved checks that a server can stop and start again on its port, which no other test can reserve
// meanwhile.
func TestFreePortIsReserved(t *testing.T) {
	address := FreeAddress(t)
	addr, err := net.ResolveTCPAddr("tcp", address)
	require.NoError(t, err)
	for range 2 {
		_, err := reservePort(addr.Port)
		require.Error(t, err)
		server, err := net.Listen("tcp", address)
		require.NoError(t, err)
		_, err = net.Listen("tcp", address)
		require.Error(t, err)
		require.NoError(t, server.Close())
	}
}
