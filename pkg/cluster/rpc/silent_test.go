package rpc

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// pipeListener accepts connections within the process.
type pipeListener struct {
	conns chan net.Conn
	done  context.Context
	end   context.CancelFunc
}

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done.Done():
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error   { l.end(); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// TestSilentCaller has a client that connects and sends nothing: a server that shuts down does not wait for it for long.
func TestSilentCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := NewServer(DefaultConfig, prometheus.NewRegistry())
		require.NoError(t, err)
		l := pipeListener{conns: make(chan net.Conn)}
		l.done, l.end = context.WithCancel(t.Context())
		ctx, stop := context.WithCancel(t.Context())
		served := make(chan error)
		go func() { served <- s.Serve(ctx, l) }()
		ours, theirs := net.Pipe()
		l.conns <- theirs
		synctest.Wait()
		begin := time.Now()
		stop()
		require.NoError(t, <-served)
		require.LessOrEqual(t, time.Since(begin), handshakeTimeout)
		require.NoError(t, ours.Close())
	})
}

// lateContext is a context whose deadline has passed before its timer has run, as after the process was suspended.
type lateContext struct{ context.Context }

func (lateContext) Deadline() (time.Time, bool) { return time.Now().Add(-time.Millisecond), true }

// TestLateLook probes a dead member with a context that has expired: this does not change the member's state.
func TestLateLook(t *testing.T) {
	cfg := DefaultConfig
	cfg.Client.PingPeriod = time.Hour
	dead := startMember(t, cfg)
	p := startPool(t, cfg, nil)
	dead.stop()
	m, err := p.peer(dead.addr)
	require.NoError(t, err)
	require.False(t, p.probe(t.Context(), m))
	require.Equal(t, Down, p.PeerState(t.Context(), dead.addr))
	require.False(t, p.probe(lateContext{t.Context()}, m))
	require.Equal(t, Down, p.PeerState(t.Context(), dead.addr))
}
