package remotequery

import (
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"logstore/internal/leaktest"
	"logstore/pkg/cluster/rpc"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// eventually is the longest wait on a busy machine, tick the interval of checks.
const (
	eventually = time.Minute
	tick       = 10 * time.Millisecond
)

// member is a server, with the pool of another member that calls it.
type member struct {
	server *rpc.Server
	addr   string
	pool   *rpc.Pool
	// metrics has the series of both.
	metrics *prometheus.Registry
}

func startMember(t *testing.T) *member {
	t.Helper()
	cfg, discard := rpc.DefaultConfig, slog.New(slog.DiscardHandler)
	cfg.Server.Grace = 100 * time.Millisecond
	cfg.Client.HealthCheck = false
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	m := &member{addr: l.Addr().String(), metrics: prometheus.NewRegistry()}
	m.server, err = rpc.NewServer(cfg, m.metrics)
	require.NoError(t, err)
	m.pool, err = rpc.NewPool(cfg, "", nil, m.metrics, discard)
	require.NoError(t, err)

	var running errgroup.Group
	running.Go(func() error { return m.server.Serve(t.Context(), l) })
	running.Go(func() error { return m.pool.Run(t.Context(), func() []string { return []string{m.addr} }) })
	t.Cleanup(func() { require.NoError(t, running.Wait()) })
	return m
}

func (m *member) querier() *Querier { return New(m.addr, Deps{Pool: m.pool}) }
