package rpc

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/network"
)

// refusesOnce is a network that refuses one connection, for a context that has the network as a key.
type refusesOnce struct {
	network.System
	refuse atomic.Bool
}

func (n *refusesOnce) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	if _, marked := ctx.Value(n).(bool); marked && n.refuse.Swap(false) {
		return nil, syscall.ECONNREFUSED
	}
	return n.System.DialContext(ctx, kind, address)
}

// TestStartDuringProbe has a member that begins to listen right after it has refused a probe. It was never pinged, so
// it must not count as unresponsive: callers would not probe it again.
func TestStartDuringProbe(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = 60 * eventually
	starting := startMember(t, cfg)
	sockets := &refusesOnce{}
	cfg.Network = sockets
	p := startPool(t, cfg, nil)
	m, err := p.peer(starting.addr)
	require.NoError(t, err)

	sockets.refuse.Store(true)
	require.False(t, p.probe(context.WithValue(t.Context(), sockets, true), m))
	state, _ := m.state()
	require.Equal(t, Down, state)
}
