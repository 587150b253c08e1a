package rpc

import (
	"context"
	"crypto/tls"
	"net"

	"google.golang.org/grpc/credentials"

	"logstore/internal/certs"
)

// freshTLS is gRPC's client TLS with the certificate authorities that are valid at the time of each handshake.
type freshTLS struct {
	credentials.TransportCredentials
	tls *tls.Config
}

func newFreshTLS(c *tls.Config) credentials.TransportCredentials {
	return &freshTLS{TransportCredentials: credentials.NewTLS(c), tls: c}
}

// ClientHandshake implements credentials.TransportCredentials.
func (f *freshTLS) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(certs.Current(f.tls)).ClientHandshake(ctx, authority, conn)
}

// Clone implements credentials.TransportCredentials.
func (f *freshTLS) Clone() credentials.TransportCredentials { return newFreshTLS(f.tls) }
