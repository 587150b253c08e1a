package app

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
)

func TestLogSaysWhoCanUseThePortsOfACluster(t *testing.T) {
	const (
		cluster = "-memberlist.join=127.0.0.1 "
		local   = "-server.http-listen-address=127.0.0.1 "
		tls     = "-server.grpc-tls-cert-path=c -server.grpc-tls-key-path=k -server.grpc-tls-ca-path=a " +
			"-memberlist.tls-enabled -memberlist.tls-cert-path=c -memberlist.tls-key-path=k "
	)
	for flags, wanted := range map[string][]string{
		"": {
			`INFO msg="listening for gRPC" grpc=:9095 open_to="everybody on the network, since no secret`,
			`gossip=:7946 open_to="everybody on the network`,
		},
		local: {
			`WARN msg="listening for gRPC" grpc=:9095 open_to="everybody on the network`,
			`/ui/ open_to="everybody on this machine, but the gRPC port`,
		},
		local + "-logstore.auth.cluster-secret=s3cret": {
			`INFO msg="listening for gRPC" grpc=:9095 open_to="the holders of logstore.auth.cluster_secret"`,
			`gossip=:7946 open_to="everybody on the network`,
		},
		local + "-server.grpc-listen-address=127.0.0.1 -memberlist.bind-addr=127.0.0.1": {
			`grpc=127.0.0.1:9095 open_to="everybody on this machine"`,
			`gossip=127.0.0.1:7946 open_to="everybody on this machine"`,
			`/ui/ open_to="everybody on this machine"`,
		},
		tls + "-server.grpc-tls-client-auth=VerifyClientCertIfGiven": {
			`grpc=:9095 open_to="everybody on the network`,
			`gossip=:7946 open_to="everybody on the network`,
		},
		tls + "-server.grpc-tls-client-auth=RequireAndVerifyClientCert -memberlist.tls-ca-path=a": {
			`grpc=:9095 open_to="the holders of a client certificate"`,
			`gossip=:7946 open_to="the holders of a client certificate"`,
		},
	} {
		setup, err := config.Load(strings.Fields(cluster+flags), func(string) (string, bool) { return "", false })
		require.NoError(t, err)
		set, err := componentconfig.New(setup.Config, componentconfig.Host{Name: "one"})
		require.NoError(t, err)
		var log strings.Builder
		a := &App{cfg: setup.Config, set: set, logger: slog.New(slog.NewTextHandler(&log, nil))}
		a.logPorts(set.Server.HTTP.Address, set.Server.GRPC.Address)
		for _, want := range wanted {
			require.Contains(t, log.String(), want, flags)
		}
		require.NotContains(t, log.String(), "s3cret")
	}
}
