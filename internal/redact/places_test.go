package redact

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlaces(t *testing.T) {
	f := func(in, want string) {
		t.Helper()
		require.Equal(t, want, Places(in))
		require.Equal(t, want, Places(want))
	}
	f("cannot get object fake/ab:cd: HTTP 503 SlowDown: please", "cannot get object fake/ab:cd: HTTP 503 SlowDown: please")
	f(`Get "http://logs.minio:9000/a/b": dial tcp 10.0.0.7:9000: connect: connection refused`, `Get "<redacted>": dial tcp <redacted>: connect: connection refused`)
	f("read tcp 127.0.0.1:4242->127.0.0.1:9000: read: connection reset by peer", "read tcp <redacted>: read: connection reset by peer")
	f("read tcp [::1]:4242->[::1]:9000: i/o timeout", "read tcp <redacted>: i/o timeout")
	f("dial tcp: lookup minio.internal on 10.0.0.2:53: no such host", "dial tcp: lookup <redacted>: no such host")
	f("dial tcp: lookup minio.internal: no such host", "dial tcp: lookup <redacted>: no such host")
	f("x509: certificate is valid for a.internal, b.internal, not minio", "x509: certificate is valid for <redacted>")
	f("cannot put object a/b: open /var/lib/loki chunks/a/b: permission denied", "cannot put object a/b: open <redacted>: permission denied")
	f("cannot list chunks in http://minio:9000/logs: slow", "cannot list chunks in <redacted>: slow")
	f("cannot list rule groups in s3 http://h:9000/logs: Get \"http://h:9000/logs?prefix=<redacted>\": late", "cannot list rule groups in s3 <redacted>: Get \"<redacted>\": late")
	f("cannot list chunks in s3 our-logs: HTTP 403 AccessDenied", "cannot list chunks in s3 <redacted>: HTTP 403 AccessDenied")
	f("cannot list chunks in filesystem /data/our chunks: late", "cannot list chunks in filesystem <redacted>: late")
	f("the bucket at 10.1.2.3:9000 is slow", "the bucket at <redacted> is slow")

	// In the formats of the standard library.
	dial := &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{IP: net.IPv6loopback, Port: 9000}, Err: errors.New("refused")}
	f(fmt.Sprint(&url.Error{Op: "Get", URL: "https://minio/logs", Err: dial}), `Get "<redacted>": dial tcp <redacted>: refused`)
	f((&fs.PathError{Op: "open", Path: "/data/x", Err: fs.ErrPermission}).Error(), "open <redacted>: permission denied")
}
