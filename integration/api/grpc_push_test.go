package api

import (
	"compress/zlib"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/auth"
	"logstore/pkg/push/wire"
)

// grpcCompressor is a compression that Go's client lacks. The store does not compress its answers.
type grpcCompressor string

func init() {
	encoding.RegisterCompressor(grpcCompressor("deflate"))
	encoding.RegisterCompressor(grpcCompressor("snappy"))
}

func (c grpcCompressor) Name() string { return string(c) }

func (grpcCompressor) Decompress(r io.Reader) (io.Reader, error) { return r, nil }

func (c grpcCompressor) Compress(w io.Writer) (io.WriteCloser, error) {
	if c == "snappy" {
		return s2.NewWriter(w, s2.WriterSnappyCompat()), nil
	}
	return zlib.NewWriter(w), nil
}

// grpcPusher calls Loki's push with Go's gRPC client.
type grpcPusher struct {
	port        int
	token       string
	tenant      string
	compression string
}

// push sends one entry for each age.
func (c grpcPusher) push(t *testing.T, line string, ages ...time.Duration) error {
	plain := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn, err := grpc.NewClient(fmt.Sprint("127.0.0.1:", c.port), plain)
	require.NoError(t, err)
	defer conn.Close()

	stream := wire.PushStream{Labels: `{app="shop"}`}
	for _, age := range ages {
		entry := wire.PushEntry{Timestamp: time.Now().Add(-age).UnixNano(), Line: []byte(line)}
		stream.Entries = append(stream.Entries, entry)
	}
	message := &emptypb.Empty{}
	message.ProtoReflect().SetUnknown(wire.AppendProto(nil, []wire.PushStream{stream}))
	ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+c.token, "x-scope-orgid", c.tenant)
	return conn.Invoke(ctx, "/logproto.Pusher/Push", message, &emptypb.Empty{}, grpc.UseCompressor(c.compression))
}

// TestGRPCPush checks that users, tenants, limits and ingest rules apply to Loki's push over gRPC.
func TestGRPCPush(t *testing.T) {
	t.Parallel()
	dir, token, memberPort := t.TempDir(), auth.NewToken(), testservers.FreePort(t)
	password, err := auth.HashPassword([]byte("secret"), 4)
	require.NoError(t, err)
	harness.WriteFile(t, dir, "users.yaml", fmt.Sprintf(
		"users: [{name: relay, password_hash: %q, token_hashes: [%q], tenants: [shop], scopes: [read, write]}]",
		password, auth.HashToken([]byte(token))))
	harness.WriteFile(t, dir, "rules.yaml",
		`rules: [{name: mail, match: '{app="shop"}', action: mask, detect: [email]}]`)
	config := harness.WriteFile(t, dir, "store.yaml", `
distributor: {max_recv_msg_size: 200000, max_decompressed_size: 200000}
limits_config: {ingestion_rate_mb: 0.00001, ingestion_burst_size_mb: 0.1}
logstore: {auth: {file: users.yaml}, ingest_rules: {file: rules.yaml}}
`)
	p := harness.NewProcess(t, dir, "-config.file="+config, fmt.Sprint("-server.grpc-listen-port=", memberPort))
	p.Start()
	refused := func(err error, code codes.Code, text string) {
		t.Helper()
		require.ErrorContains(t, err, text)
		require.Equal(t, code, status.Code(err))
	}

	c := grpcPusher{port: p.Port, token: token, tenant: "shop"}
	for _, c.compression = range []string{"gzip", "deflate", "snappy", ""} {
		require.NoError(t, c.push(t, c.compression+" for ann@example.com", 0))
		refused(c.push(t, strings.Repeat("x", 200_000), 0), codes.ResourceExhausted, "larger than 200000 bytes")
	}
	refused(c.push(t, "one of two is stored", 0, 365*24*time.Hour), codes.InvalidArgument, "too old")

	stranger, intruder, misled := c, c, c
	stranger.token = auth.NewToken()
	intruder.tenant = "other"
	misled.port = memberPort
	refused(stranger.push(t, "line", 0), codes.Unauthenticated, auth.ErrBadCredentials.Error())
	refused(intruder.push(t, "line", 0), codes.PermissionDenied, auth.ErrTenant.Error())
	refused(misled.push(t, "line", 0), codes.Unimplemented, fmt.Sprint("HTTP port (server.http_listen_port: ", p.Port))
	reader := &harness.Process{URL: strings.Replace(p.URL, "://", "://relay:secret@", 1)}
	require.Equal(t, 5, count(storedLines(t, reader, "shop", `{app="shop"} != "ann@"`)))

	long := strings.Repeat("x", 80_000)
	require.NoError(t, c.push(t, long, 0))
	refused(c.push(t, long, 0), codes.Unavailable, "rate limit")
}
