package componentconfig

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

// A check accepts a host to listen on exactly if it is an IP address, or a name that has one.
func TestListenHosts(t *testing.T) {
	machine := host
	machine.lookup = func(_ context.Context, name string) ([]string, error) {
		if name != "localhost" {
			return nil, errors.New("no such host")
		}
		return []string{"127.0.0.1"}, nil
	}
	for flag, key := range map[string]string{
		"-memberlist.bind-addr=":       "memberlist.bind_addr",
		"-server.http-listen-address=": "server.http_listen_address",
		"-server.grpc-listen-address=": "server.grpc_listen_address",
	} {
		for value, want := range map[string]string{
			"0.0.0.0":        "",
			"::1":            "",
			"localhost":      "",
			"eth0":           "or a resolvable host name",
			"not-an-address": "or a resolvable host name",
			"127.0.0.1:7946": "without port and brackets",
			"[::1]":          "without port and brackets",
			"127.0.0.256":    "neither a host name nor an IP address",
			"127.0.0":        "neither a host name nor an IP address",
			"127.0.0.0/8":    "neither a host name nor an IP address",
			"${POD_IP}":      "neither a host name nor an IP address",
		} {
			args := []string{"-common.path-prefix=" + t.TempDir(), "-memberlist.join=127.0.0.1", flag + value}
			setup, err := config.Load(args, os.LookupEnv)
			require.NoError(t, err)
			if _, err = Check(setup.Config, machine); want == "" {
				require.NoError(t, err, flag+value)
				continue
			}
			require.ErrorContains(t, err, key, flag+value)
			require.ErrorContains(t, err, want, flag+value)
		}
	}
}

func TestOwnAddressInBrackets(t *testing.T) {
	for _, text := range []string{
		`common: {instance_addr: "[fd00::7]"}`,
		`common: {ring: {instance_addr: "[fd00::7]"}}`,
		`ingester: {lifecycler: {address: "[fd00::7]"}}`,
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(dir+"/loki.yaml", []byte(text), 0o600))
		args := []string{"-config.file=" + dir + "/loki.yaml", "-common.path-prefix=" + dir}
		setup, err := config.Load(args, os.LookupEnv)
		require.NoError(t, err)
		settings, err := Check(setup.Config, host)
		require.NoError(t, err, text)
		require.Equal(t, "[fd00::7]:9095", settings.Ring.Addr, text)
	}
}

// Verify finds sockets that overlap, and a host of gossip that is no address although the process does not gossip. Such
// a host does not hinder a start.
func TestVerifySockets(t *testing.T) {
	const join, bind = "-memberlist.join=127.0.0.1 ", "-memberlist.bind-addr="
	const apart = "-server.http-listen-address=127.0.0.1 -server.grpc-listen-address=127.0.0.2 "
	for args, want := range map[string]string{
		bind + "${POD_IP}":                                      "neither a host name nor an IP address",
		join + bind + "127.0.0.1,::1":                           "",
		join + bind + "127.0.0.1,127.0.0.1":                     "overlap",
		join + bind + "0.0.0.0,::":                              "overlap",
		join + "-memberlist.bind-port=3100":                     "port 3100 is already used by server.http_listen_port",
		"-memberlist.bind-port=3100":                            "",
		"-server.grpc-listen-port=3100":                         "port 3100 is already used by server.http_listen_port",
		apart + "-server.grpc-listen-port=3100":                 "",
		"-server.grpc-listen-port=0 -server.http-listen-port=0": "",
	} {
		setup, err := config.Load(append(strings.Fields(args), "-common.path-prefix="+t.TempDir()), os.LookupEnv)
		require.NoError(t, err, args)
		_, err = Check(setup.Config, host)
		require.NoError(t, err, args)
		if _, err = Verify(setup.Config, host); want == "" {
			require.NoError(t, err, args)
			continue
		}
		require.ErrorContains(t, err, want, args)
	}
}

func TestGRPCFollowsHTTPWithoutACluster(t *testing.T) {
	const local = "-server.http-listen-address=127.0.0.1 "
	for flags, want := range map[string]string{
		"":                                     "tcp 127.0.0.1:9095",
		"-server.http-listen-address=":         "tcp :9095",
		local:                                  "tcp 127.0.0.1:9095",
		local + "-server.grpc-listen-address=": "tcp 127.0.0.1:9095",
		local + "-server.grpc-listen-address=0.0.0.0": "tcp 0.0.0.0:9095",
		local + "-memberlist.join=127.0.0.1":          "tcp :9095",

		"-server.http-listen-address=::1 -server.grpc-listen-network=tcp4": "tcp [::1]:9095",
	} {
		setup, err := config.Load(strings.Fields(flags), os.LookupEnv)
		require.NoError(t, err)
		settings, err := New(setup.Config, host)
		require.NoError(t, err)
		require.Equal(t, want, settings.Server.GRPC.Network+" "+settings.Server.GRPC.Address, flags)
	}
}
