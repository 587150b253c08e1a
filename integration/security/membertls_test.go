package security

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// memberTLS returns the flags with which members use TLS for gossip and calls, with mutual authentication by the
// certificates of a directory.
func memberTLS(dir string) []string {
	cert, key, ca := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"), filepath.Join(dir, "ca.crt")
	return []string{
		"-memberlist.tls-enabled=true", "-memberlist.tls-cert-path=" + cert, "-memberlist.tls-key-path=" + key,
		"-memberlist.tls-ca-path=" + ca, "-memberlist.tls-server-name=loki",
		"-server.grpc-tls-cert-path=" + cert, "-server.grpc-tls-key-path=" + key, "-server.grpc-tls-ca-path=" + ca,
		"-server.grpc-tls-client-auth=RequireAndVerifyClientCert",
		"-ingester.client.tls-enabled=true", "-ingester.client.tls-cert-path=" + cert, "-ingester.client.tls-key-path=" + key,
		"-ingester.client.tls-ca-path=" + ca, "-ingester.client.tls-server-name=loki",
	}
}

// TestMembersOverTLS has members gossip, push and query over TLS, and checks that the gossip and gRPC ports reject
// clients without a certificate or with one of another authority.
func TestMembersOverTLS(t *testing.T) {
	t.Parallel()
	own, strange := t.TempDir(), t.TempDir()
	harness.NewAuthority(t).Issue(t, own, "loki")
	harness.NewAuthority(t).Issue(t, strange, "loki")
	c := harness.NewCluster(t, 2, memberTLS(own)...)
	l := harness.StartLoad("crash", 2, c.URLs())
	time.Sleep(time.Second)
	l.End()
	require.Zero(t, l.Lost.Load())
	for _, p := range c.Members {
		require.Zero(t, p.Metric("logstore_distributor_degraded_writes_total"), "each line has two copies")
		l.W.Check(t, p.URL)
	}
	for _, port := range []int{c.GRPC, c.Gossip} {
		address := net.JoinHostPort(c.Net+"1", fmt.Sprint(port))
		require.Error(t, shake(t, address, "", time.Minute), "no certificate")
		require.Error(t, shake(t, address, strange, time.Minute), "a stranger's certificate")
		require.NoError(t, shake(t, address, own, 300*time.Millisecond))
	}
	// A member that gossips without TLS cannot join.
	c.Args = nil
	plain := c.Add()
	plain.Launch()
	time.Sleep(3 * time.Second)
	c.WaitView(2, c.Members[0])
}

// shake does a TLS handshake with the certificate of a directory, if any. It returns an error if the server closes the
// connection within a time.
func shake(t *testing.T, address, dir string, within time.Duration) error {
	t.Helper()
	cfg := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}
	if dir != "" {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
		require.NoError(t, err)
		cfg.Certificates = []tls.Certificate{pair}
	}
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: time.Minute}, "tcp", address, cfg)
	if err != nil {
		return err
	}
	defer conn.Close()
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(within)))
	// With TLS 1.3 the client learns only now whether its certificate is rejected. A gRPC server sends data first.
	_, err = conn.Read(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}
