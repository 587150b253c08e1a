package componentconfig

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/certs"
	"logstore/pkg/config"
)

func loadSyslog(t *testing.T, block, rest string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "logstore.yaml")
	require.NoError(t, os.WriteFile(file, []byte("logstore: {syslog: {"+block+"}}\n"+rest), 0o600))
	setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
	require.NoError(t, err)
	return setup.Config
}

func TestSyslogMistakes(t *testing.T) {
	const single, multi = "auth_enabled: false", "auth_enabled: true"
	f := func(block, rest, want string) {
		t.Helper()
		_, err := Verify(loadSyslog(t, block, rest), ThisHost())
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
	f(`listen_udp: ":1514", listen_tcp: ":1514"`, single, "")
	f(`listen_udp: "[::1]:3100", tenant: ops`, multi, "")
	f(`listen_udp: "1514"`, single, `logstore.syslog.listen_udp: "1514" is not an address with a port`)
	f(`listen_tcp: ":70000"`, single, "is not an address with a port")
	f(`listen_tcp: "127.0.0.300:1514"`, single, "is neither a host name nor an IP address")
	f(`listen_tcp: ":3100"`, single, "port 3100 is already used by server.http_listen_port")
	f(`listen_tcp: ":1514"`, multi, "logstore.syslog.tenant: syslog messages carry no tenant")
	f(`listen_tcp: ":1514", tenant: "a|b"`, multi, "is not a single valid tenant ID")
	f(`listen_tcp: ":1514", tenant: ops`, single, "no query could read the tenant")
	f(`listen_tls: ":6514"`, single, "TLS needs a certificate")
	f(`listen_tls: ":6514", tls_config: {cert_file: missing.pem, key_file: missing.pem}`, single, "missing.pem")
}

func TestSyslogInheritsTLS(t *testing.T) {
	const rest = "auth_enabled: false\nserver: {http_tls_config: " +
		"{cert_file: c, key_file: k, client_ca_file: ca, client_auth_type: VerifyClientCertIfGiven}}"
	f := func(block string, files certs.Files, clientAuth string) {
		t.Helper()
		s, err := New(loadSyslog(t, `listen_tls: ":6514", tls_config: {`+block+"}", rest), ThisHost())
		require.NoError(t, err)
		require.Equal(t, &certs.ServerConfig{Files: files, ClientAuth: clientAuth, NoTickets: true}, s.Syslog.TLS)
	}
	f("", certs.Files{CertFile: "c", KeyFile: "k", CAFile: "ca"}, "VerifyClientCertIfGiven")
	f("client_ca_file: own", certs.Files{CertFile: "c", KeyFile: "k", CAFile: "own"}, "RequireAndVerifyClientCert")
	f("cert_file: c2, key_file: k2", certs.Files{CertFile: "c2", KeyFile: "k2"}, "")
}
