package api

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// grpcPrefixSize is the size of the flag for compression and of the length, which precede a message.
const grpcPrefixSize = 5

// grpcEncodings returns the compressions that the route of a path supports.
func grpcEncodings(path string) string {
	const common = "identity,gzip,zstd,lz4"
	if path == pathPush {
		return common + ",deflate,snappy"
	}
	return common
}

// Violations of gRPC's protocol. grpcCode has their codes.
var (
	errGRPCCount    = errors.New("the call must have exactly one message")
	errGRPCEncoding = errors.New("the compression in grpc-encoding is not supported")
	errGRPCFlag     = errors.New("the gRPC compressed flag must be 0, or 1 with a compression in grpc-encoding")
	errGRPCCut      = errors.New("the gRPC message is truncated")
)

// grpcMessage reads the message of a unary call. It fails unless the call ends where the message ends.
type grpcMessage struct {
	body   io.Reader
	unread int64
	// encoding is empty if the message is not compressed.
	encoding string
}

// openGRPCMessage reads the prefix of a call's message.
func openGRPCMessage(r *http.Request) (*grpcMessage, error) {
	var prefix [grpcPrefixSize]byte
	switch _, err := io.ReadFull(r.Body, prefix[:]); {
	case errors.Is(err, io.EOF):
		return nil, errGRPCCount
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errGRPCCut
	case err != nil:
		return nil, err
	}

	m := &grpcMessage{body: r.Body, unread: int64(binary.BigEndian.Uint32(prefix[1:]))}
	if prefix[0] == 0 {
		return m, nil // A client may name a compression, and not use it for a message.
	}
	m.encoding = strings.ToLower(r.Header.Get("Grpc-Encoding"))
	if prefix[0] != 1 || m.encoding == "" || m.encoding == "identity" {
		return nil, errGRPCFlag
	}
	supported := grpcEncodings(r.URL.Path)
	if !slices.Contains(strings.Split(supported, ","), m.encoding) {
		return nil, fmt.Errorf("%w: use one of %s", errGRPCEncoding, supported)
	}
	return m, nil
}

func (m *grpcMessage) Read(p []byte) (int, error) {
	n, err := m.body.Read(p)
	m.unread -= int64(n)
	switch {
	case m.unread < 0:
		return 0, errGRPCCount
	case m.unread > 0 && errors.Is(err, io.EOF):
		return n, errGRPCCut
	}
	return n, err
}
