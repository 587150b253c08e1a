package security

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/emptypb"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/cluster/rpc"
)

func TestSingleStoreRefusesMembers(t *testing.T) {
	t.Parallel()
	p, port := harness.NewBareProcess(t, t.TempDir()), testservers.FreePort(t)
	p.Args = []string{
		"-server.http-listen-address=127.0.0.1",
		fmt.Sprint("-server.http-listen-port=", p.Port),
		fmt.Sprint("-server.grpc-listen-port=", port),
	}
	p.Start()
	addr := fmt.Sprint("127.0.0.1:", port)
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer conn.Close()

	health, err := grpc_health_v1.NewHealthClient(conn).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{})
	require.NoError(t, err)
	require.Equal(t, grpc_health_v1.HealthCheckResponse_SERVING, health.GetStatus())

	asMember := metadata.AppendToOutgoingContext(t.Context(), "logstore-cluster", "logstore")
	for _, call := range []string{"ping", "push", "select"} {
		err := conn.Invoke(asMember, "/logstore.Member/"+call, &emptypb.Empty{}, &emptypb.Empty{})
		require.ErrorContains(t, err, rpc.ErrSecret.Error(), call)
	}

	require.NoError(t, p.Stop())
	require.Contains(t, p.Log(), "grpc="+addr+` open_to="health checks only`)
	require.Contains(t, p.Log(), `/ui/ open_to="everybody on this machine"`)
}
