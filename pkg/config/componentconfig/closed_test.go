package componentconfig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClusterWithUsersIsClosed(t *testing.T) {
	const (
		users   = "logstore: {auth: {file: users.yaml}}\n"
		cluster = "memberlist: {join_members: [a]}\n"
		client  = "tls_enabled: true, tls_cert_path: c, tls_key_path: k, tls_ca_path: ca"
		gossip  = "memberlist: {join_members: [a], " + client + "}\n"
		calls   = "ingester_client: {grpc_client_config: {" + client + "}}\n"
		server  = "server: {grpc_tls_config: {cert_file: c, key_file: k, client_ca_file: ca, " +
			"client_auth_type: RequireAndVerifyClientCert}}\n"
	)
	unverified := strings.NewReplacer("tls_ca_path: ca", "tls_insecure_skip_verify: true").Replace
	for _, text := range []string{
		users,
		cluster,
		cluster + "logstore: {auth: {file: users.yaml, cluster_secret: s}}",
		users + gossip + calls + server,
	} {
		require.NoError(t, of(t, text).checkClosed(), text)
	}
	for _, text := range []string{
		users + cluster,
		cluster + "logstore: {auth: {file: users.yaml, old_cluster_secret: s}}",
		users + cluster + calls + server,
		users + gossip + calls,
		users + unverified(gossip) + calls + server,
		users + gossip + unverified(calls) + server,
	} {
		of(t, text) // The commands that start no member use such a file.
		_, err := Check(load(t, text), host)
		require.ErrorContains(t, err, "set logstore.auth.cluster_secret", text)
	}
}
